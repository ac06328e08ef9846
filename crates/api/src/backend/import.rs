//! Imports that the backend has refused.

use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;

/// A platform's order, or its edit, that was refused and is kept for another try.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct RefusedImportView {
    /// The ID that the order has once it is accepted.
    pub id: String,
    /// Name of the platform.
    pub platform: String,
    /// Name of the shop that sent it.
    pub client: String,
    /// The platform's IDs of the order. Empty if the payload names none.
    pub reference: String,
    /// Why the last try was refused.
    pub reason: String,
    /// Time of the first refusal.
    pub refused_at: String,
    /// The platform's message. A list omits it.
    #[serde(default, skip_serializing_if = "Value::is_null")]
    #[schema(value_type = Object)]
    pub payload: Value,
}
