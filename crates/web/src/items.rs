//! The JSON representation of a list.

use serde::Serialize;
use utoipa::ToSchema;

/// A complete, unpaginated list.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct Items<T> {
    /// The entries of the list.
    pub items: Vec<T>,
}
