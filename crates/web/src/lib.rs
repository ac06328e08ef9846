//! Shared code for all HTTP APIs in this project: the server with its limits, problem documents, strict JSON parsing, and webhooks.
//!
//! This crate does not depend on the kitchen or the main backend. The controller's `http` module and the backend use it.

#![warn(unreachable_pub)]
#![cfg_attr(not(test), warn(clippy::disallowed_methods))]

pub mod access;
pub mod budget;
pub mod calendar;
mod describe;
mod escape;
pub mod extract;
pub mod guest;
mod host;
pub mod invitation;
pub mod languages;
pub mod menu;
mod nulls;
pub mod page;
mod problem;
mod proxy;
pub mod qr;
pub mod routing;
pub mod search;
mod serve;
pub mod shares;
mod shop_description;
mod stream;
pub mod telemetry;
pub mod ticket;
pub mod webhook;

pub use describe::{Conventions, Header, Shape, complete, stream_message};
pub use extract::{Fault, bearer, last_event_id, page_limit, parse_json};
pub use host::is_allowed_host;
pub use problem::{Document, ProblemKind, TYPE_PREFIX};
pub use proxy::{is_listed_origin, locate_order};
pub use serve::{Limits, Peer, StayConnected, serve, serve_with};
pub use shop_description::select_description;
pub use stream::{IDLE, event_stream};
