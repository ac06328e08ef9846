//! The JSON types of the API. They are separate from the kitchen's internal types, so that the internal types can change without affecting
//! the API.
//!
//! Durations are in milliseconds, and their field names end in `_ms`. Points in time are given as offsets, relative either to now or to
//! when the order was placed. The offsets are measured in kitchen time. Where the wall-clock time is known, it is also given in RFC 3339
//! format (UTC). These modules do not read the clock: the handlers pass in `now`.

pub mod audit;
pub mod cluster;
pub mod device;
pub mod event;
pub(super) mod guests;
pub mod history;
pub mod hold;
pub mod incident;
pub mod kitchen;
pub mod log;
pub mod menu;
pub mod order;
pub mod pizza;
pub(in crate::http) mod priced;
pub mod quote;
pub mod recipe;
pub mod time;
pub mod token;
pub mod words;

use serde::Serialize;

pub use brigade_api::Items;

/// Returns the name of an enum variant as the kitchen serializes it.
pub(super) fn word<T: Serialize>(value: &T) -> String {
    match serde_json::to_value(value) {
        Ok(serde_json::Value::String(word)) => word,
        Ok(other) => other.to_string(),
        Err(_) => String::new(),
    }
}
