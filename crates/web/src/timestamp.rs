//! Dates and times in query parameters and request bodies.

pub use brigade_api::{Moment, Timestamp};
