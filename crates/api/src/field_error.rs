//! The error for a request whose field has an invalid value.

use std::fmt;

/// An invalid value, and the path of its field, such as `weekly.mon` or `recipes.funghi.bake_ms`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FieldError {
    pub field: String,
    pub why: String,
}

impl FieldError {
    pub fn new(field: impl ToString, why: impl ToString) -> Self {
        Self { field: field.to_string(), why: why.to_string() }
    }
}

impl fmt::Display for FieldError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.field, self.why)
    }
}

impl std::error::Error for FieldError {}
