//! Request types for reading or changing the menu entry of a single recipe. Stock requests assume that the recipe has only one ingredient,
//! which has the same ID as the recipe. Each pizza uses one unit of that ingredient.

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
    /// Reads the recipe's availability. The response is `Shown`, with the status REMOVED, MARKED, UNLIMITED or COUNTED. COUNTED includes
    /// the number of pizzas left.
    Show,
}
