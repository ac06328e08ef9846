//! The checklist of a new kitchen.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The steps that set a kitchen up.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct Checklist {
    /// True until the kitchen has packed 20 pizzas. Its page shows the checklist on the first screen for that long.
    pub is_new: bool,
    /// The steps, in the recommended order.
    pub items: Vec<ChecklistItem>,
}

/// One step.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct ChecklistItem {
    /// `menu`, `devices`, `guard`, `hours`, `people`, `nodes`, `backups`, `alerts` or `pizza`.
    pub id: String,
    pub is_done: bool,
}

impl Checklist {
    pub fn new(is_new: bool, steps: &[(&str, bool)]) -> Self {
        let items = steps.iter().map(|(id, is_done)| ChecklistItem { id: (*id).to_owned(), is_done: *is_done });
        Self { is_new, items: items.collect() }
    }
}
