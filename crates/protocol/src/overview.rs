//! A kitchen as its staff see it. The kitchen reports this to the backend, which shows it to head office.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// Maximum number of questions in an overview.
pub const QUESTIONS_MAX: usize = 20;
/// Maximum number of devices in an overview.
pub const DEVICES_MAX: usize = 100;

/// The headline, the open questions and the devices of a kitchen.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
#[schema(as = KitchenOverview)]
pub struct Overview {
    /// Severity of the headline: `ok`, `warning` or `alarm`.
    pub level: String,
    /// The sentences of the headline, most important first.
    pub messages: Vec<Sentence>,
    /// Time when the next order is expected to be ready (RFC 3339), if the headline mentions it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub next_order_at: Option<String>,
    /// The oldest open questions; at most 20.
    pub questions: Vec<Sentence>,
    /// The devices, with those that are not working first; at most 100.
    pub devices: Vec<DeviceSummary>,
}

/// A sentence that the reader's page translates.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Sentence {
    /// Translation key. Keys can change between releases.
    pub key: String,
    /// Values for the text's placeholders.
    pub values: BTreeMap<String, String>,
    /// The sentence in English, for a reader that does not know the key.
    pub text: String,
}

/// A device and its state.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct DeviceSummary {
    pub id: String,
    pub kind: String,
    pub state: String,
}
