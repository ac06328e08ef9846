//! Sends signed webhooks, for the kitchen and the main backend.
//!
//! The kitchen and the backend each store deliveries together with the status change, and implement `Queue`. This crate stores nothing.
//! It never connects to an internal address unless that address is in `Options::allow`. `api` defines the JSON that the two APIs share.

pub mod api;
mod dispatch;
mod message;
mod sender;
mod targets;

pub use brigade_types::webhook::Secret;
pub use dispatch::{IN_FLIGHT_MAX, Job, Queue, dispatch};
pub use message::sign_message;
pub use sender::Sender;
pub use targets::{Network, Options, TargetError};
