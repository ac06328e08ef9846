//! Food-safety records.

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use utoipa::ToSchema;

/// A page of food-safety records.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct FoodPage {
    /// The records on this page. Each record has a field for every non-empty column, plus a `line` field that contains the exact text that
    /// was hashed.
    #[schema(value_type = Vec<std::collections::BTreeMap<String, String>>)]
    pub items: Vec<Map<String, Value>>,
    /// Value of `cursor` for the next page. Null on the last page.
    pub next: Option<String>,
    /// Column names, as in the first line of the CSV file.
    pub header: String,
    /// Head of the hash chain.
    pub chain: ChainView,
}

/// Head of the hash chain that links all records.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ChainView {
    /// Number of records written so far, including those that have since been deleted.
    pub records: u64,
    /// Hash of the last record.
    pub head: String,
}
