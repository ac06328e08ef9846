//! Defines the metadata row. Each of its values belongs to one part of the kitchen; `Meta` is only a copy, for storage and for readers.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::leadership::cluster;
use crate::orders::food_safety;
use crate::people::audit;
use crate::{BackendStanding, InCharge, KitchenStatus, Millis, Rules, devices, is_zero, schedule};

/// The values of all parts that are not in a table. Every entry rewrites this row, so it must stay small.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Meta {
    /// Rules version that `apply` follows.
    #[serde(default)]
    pub rules: Rules,
    /// Replicated time of the last entry.
    pub now: Millis,
    /// Wall-clock time of the last entry.
    pub wall: u64,
    /// Log index of the last entry.
    pub index: u64,
    pub in_charge: Option<InCharge>,
    /// True while the kitchen accepts no new orders.
    pub draining: bool,
    /// Zones on hold. An empty name means the whole kitchen.
    pub held_zones: BTreeSet<String>,
    /// Status after the last entry.
    pub status: KitchenStatus,
    /// Start of the current outage. None while the kitchen can cook.
    #[serde(default)]
    pub out_of_order_since: Option<Millis>,
    /// Longest duration that has ever been configured for start leases. A device may still hold a lease of that length.
    #[serde(default)]
    pub lease_ms_max: Millis,
    /// Number of open pizzas, excluding those that are scheduled for later.
    pub open_pizzas: u32,
    /// Earliest time at which a postponed step can start.
    pub replan_at: Option<Millis>,
    /// Time at which scheduled orders are next reviewed.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub review_at: Option<Millis>,
    /// Kitchen time at which the kitchen last recovered from an outage of unknown length.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub outage_at: Option<Millis>,
    /// How much of that outage has been counted towards the open orders.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub outage_count: Option<crate::orders::outage::OutageCount>,
    /// Earliest kitchen time at which an open order may become overdue.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub overdue_at: Option<Millis>,
    /// True until a new kitchen has received its configured settings and all of its configured menu.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub is_setting_up: bool,
    /// Sequence number of the latest attempt at a discard job. Attempts at other jobs are counted per pizza. That is not possible for
    /// discard jobs, because the pizza has already been removed from the state, so they all share this counter.
    pub discards: u32,
    /// ID of the most recent incident.
    pub incidents: u64,
    /// The kitchen's view of the main backend.
    #[serde(default)]
    pub backend: BackendStanding,
    /// Wall-clock time at which a node first took charge of this kitchen, or of its latest restore. The backend uses it to detect that
    /// outcome numbering has gone back.
    #[serde(default)]
    pub born_wall: u64,
    /// Sequence number of the last outcome queued for the main backend.
    pub feed_last: u64,
    /// Number of closed orders, by result: ready, cancelled, failed, returned.
    pub ended: [u64; 4],
    /// Number of completed orders, as `[on time, late]`.
    #[serde(default)]
    pub promises: [u64; 2],
    /// Accuracy of past forecasts.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub calibration: schedule::outlook::Calibration,
    /// Failure statistics for the after-oven robots.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub reliability: devices::variation::Reliability,
    /// Times at which the most recent pizzas were packed, oldest first.
    #[serde(default)]
    pub packed_at: Vec<Millis>,
    /// Number of packed pizzas.
    pub packed: u64,
    /// Number of discarded pizzas. Since rules version 9, only those that had been started are counted.
    pub discarded: u64,
    /// Head of the chain of food-safety records.
    #[serde(default)]
    pub food: food_safety::Chain,
    /// Sequence number of the last record in the audit log.
    #[serde(default)]
    pub audited: u64,
    /// Sizes of the audit log's sections.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub audit_sections: [audit::SectionSize; audit::Section::ALL.len()],
    /// Number of the last audit record that was delivered to the syslog server.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub audit_sent: u64,
    /// Number of the last webhook delivery.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub deliveries: u64,
    /// Maximum duration of a bake in any oven.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bake_ms_max: Option<Millis>,
    /// Number of orders deleted from the archive.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub orders_let_go: u64,
    /// The `Order::number` of the last order that was deleted from the archive.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub orders_let_go_upto: u64,
    /// This cluster's identity and its claim to the devices.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub cluster: cluster::Cluster,
    /// The last daily number.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub daily_count: crate::orders::numbering::DailyCount,
}

/// Copies a part's values to and from the metadata row. Only the code that loads and writes rows may use this trait.
pub(crate) trait KeptInMeta {
    fn save_to(&self, meta: &mut Meta);
    fn load_from(&mut self, meta: &Meta);
}

/// Stores fields of a part in the metadata row. Each pair names a field of the part, and then the matching field of `Meta`.
macro_rules! keeps_in_meta {
    ($part:ident { $($field:ident: $stored:ident),+ $(,)? }) => {
        impl $crate::state::meta::KeptInMeta for $part {
            fn save_to(&self, meta: &mut $crate::Meta) {
                $(meta.$stored.clone_from(&self.$field);)+
            }

            fn load_from(&mut self, meta: &$crate::Meta) {
                $(self.$field.clone_from(&meta.$stored);)+
            }
        }
    };
}
pub(crate) use keeps_in_meta;
