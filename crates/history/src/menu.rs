//! Requests about one recipe. Stock requests assume that each pizza uses one unit of an ingredient with the same ID as the recipe.

use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum MenuAsk {
    MarkSoldOut,
    MarkAvailable,
    Remove,
    Count {
        level: u64,
    },
    ForgetCount,
    Deliver {
        id: String,
        amount: u64,
    },
    /// Reads the menu. The answer is `Shown`, with the status REMOVED, MARKED, UNLIMITED, or COUNTED with the number of pizzas left.
    Show,
}
