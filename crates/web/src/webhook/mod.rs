//! Sends signed webhooks for the kitchen and the main backend.
//!
//! This module stores nothing. The kitchen and the backend each implement `Queue`, and store a delivery together with the status change that
//! caused it. The sender never connects to an internal address unless that address is in `Options::allow`. The `api` module has the parts
//! of the handlers that both APIs share.

pub mod alerts;
mod allowance;
pub mod api;
mod damper;
mod dispatch;
mod headers;
mod message;
mod news;
mod outbox;
mod problems;
mod sender;
mod services;
mod targets;

pub use damper::Damper;
pub use dispatch::{IN_FLIGHT_MAX, Job, Queue, dispatch, send_due};
pub use message::{format_secret, sign_message};
pub use problems::{ProblemList, Problems, Severity, describe_upkeep};
pub use sender::Sender;
pub use services::{SERVICE_PREFIX, SERVICES};
pub use targets::{Network, Options, TargetError};
