//! The request and response types of the HTTP APIs, with their OpenAPI schemas. The controller, the main backend and `brigade ctl` use
//! them. This crate must not depend on a server, the state machine or a database.
//!
//! A client can read the responses of the previous release and of later ones. Unknown fields are ignored, and enumerated values are plain
//! strings. A field that is added to a response must therefore be an `Option`, or have `#[serde(default)]`.

#![warn(unreachable_pub)]

pub mod allergy;
pub mod backend;
mod field_error;
pub mod fields;
pub mod hours;
mod items;
pub mod json;
pub mod kitchen;
pub mod languages;
pub mod menu;
pub mod menu_reading;
mod message;
pub mod orders;
mod timestamp;
pub mod toml_file;
mod wall;
pub mod webhook;
pub mod wording;
mod written_time;

pub use field_error::FieldError;
pub use items::Items;
pub use message::{Language, Message};
pub use timestamp::{Moment, Timestamp};
pub use wall::{parse_rfc3339, rfc3339};
pub use written_time::{WrittenTime, resolve_local};
