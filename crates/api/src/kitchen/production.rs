//! Counts of the pizzas that a kitchen has made.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// Pizzas made in a period.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct Production {
    /// Start of the current business day (RFC 3339, UTC).
    pub today_starts_at: String,
    /// One row for each group that has pizzas, sorted by day and group.
    pub items: Vec<ProductionRow>,
}

/// Pizza counts for one group on one business day.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ProductionRow {
    /// Date of the business day.
    pub day: String,
    /// The group: a recipe ID, a device ID, or the start of a quarter hour (RFC 3339, UTC). Empty if pizzas are grouped by day.
    pub group: String,
    pub packed: u64,
    /// Pizzas that were started and thrown away, including burnt ones.
    pub discarded: u64,
    pub burnt: u64,
}
