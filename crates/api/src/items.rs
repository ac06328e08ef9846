//! The JSON representation of a list.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// A complete, unpaginated list.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct Items<T> {
    /// The entries of the list.
    pub items: Vec<T>,
}
