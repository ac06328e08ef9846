//! The paged list of kitchens that head office works with.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use brigade_protocol::overview::Sentence;

use super::kitchen::KitchenState;
use crate::fields::Extensible;
use crate::kitchen::headline::Level;

/// One page of kitchens, and totals for all kitchens that the caller may see.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct OverviewPage {
    /// The kitchens on this page.
    pub items: Vec<KitchenSummary>,
    /// Number of kitchens that match the query.
    pub total: usize,
    pub counts: KitchenCounts,
    /// Names of the groups, at most 200.
    pub groups: Vec<String>,
    /// Earliest start of the period that `figures` cover, which is in each kitchen's own business days. Present if the query has `days`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub since: Option<String>,
}

/// Numbers of kitchens, regardless of the query.
#[derive(Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct KitchenCounts {
    pub all: usize,
    /// Kitchens that have stopped or can't be reached.
    pub alarm: usize,
    /// Kitchens that need attention.
    pub warning: usize,
    /// Kitchens that are outside their opening hours.
    pub closed: usize,
}

/// A kitchen in a few fields.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct KitchenSummary {
    pub id: String,
    /// Display name.
    pub name: String,
    #[schema(value_type = KitchenState)]
    pub status: Extensible<KitchenState>,
    /// The level of the kitchen's headline. It is higher if the backend knows of a problem that the kitchen can't see.
    #[schema(value_type = Level)]
    pub level: Extensible<Level>,
    /// The first sentences of the headline that the kitchen's staff see. Empty if the kitchen can't be reached.
    pub messages: Vec<Sentence>,
    /// Time when the next order is expected to be ready, if the headline mentions it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next_order_at: Option<String>,
    /// Time of the last contact; null before the first contact.
    pub last_contact_at: Option<String>,
    pub open_orders: u64,
    pub open_pizzas: u64,
    pub open_incidents: u64,
    /// Number of escalations that have not been acknowledged.
    pub open_escalations: u64,
    /// Release of the kitchen's software. Empty before the first report.
    pub version: String,
    /// Rules version. Null if the kitchen has not reported it.
    pub rules: Option<u32>,
    /// Configuration version that the kitchen is using.
    pub configuration: u64,
    /// Configuration version that the kitchen should use.
    pub configuration_wanted: u64,
    /// Whether the kitchen rejected part of the configuration.
    pub configuration_rejected: bool,
    /// Present if the query has `days`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub figures: Option<Figures>,
}

/// A kitchen's results in a period, including local orders.
#[derive(Clone, Copy, Debug, Serialize, Deserialize, ToSchema)]
pub struct Figures {
    pub pizzas_packed: u64,
    pub pizzas_discarded: u64,
    /// Share of the finished orders that were on time, in thousandths. Null if there were none.
    pub punctual_permille: Option<u64>,
    /// Share of the started pizzas that were discarded, in thousandths. Null if there were none, or if the kitchen's count included other pizzas.
    pub waste_permille: Option<u64>,
}

/// A page of kitchens, with the results that `figures` lacks.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct ComparedPage {
    #[serde(flatten)]
    pub page: OverviewPage,
    /// The results of each kitchen on the page, by ID. Empty unless the query has `days`.
    #[serde(default)]
    pub results: BTreeMap<String, KitchenResults>,
}

impl ComparedPage {
    pub fn new(page: OverviewPage, results: BTreeMap<String, KitchenResults>) -> Self {
        Self { page, results }
    }
}

/// A kitchen's sales in a period, and the part of that period which its figures cover.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct KitchenResults {
    /// Value of the ready orders in minor units, by currency. Null if the kitchen has not reported it.
    pub sales: Option<BTreeMap<String, u64>>,
    /// The time from which `sales` counts (RFC 3339, UTC). Null if it covers the whole period.
    pub sales_since: Option<String>,
    /// The time from which `figures` counts (RFC 3339, UTC). Null if it covers the whole period.
    pub figures_since: Option<String>,
}
