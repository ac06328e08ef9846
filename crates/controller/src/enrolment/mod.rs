//! The duties of a node that `brigade init` or `brigade join` has set up. Such a node follows the replicated state for its broker's users
//! and its timers, and renews its certificates. While it leads, it also adds and removes the nodes that invitations have admitted.
//!
//! `node.rs` starts these tasks. The routes in `http::routes::enrolment` admit newcomers.

pub(crate) mod backend_search;
pub mod keys;
pub(crate) mod logins;
pub(crate) mod member_list;
pub(crate) mod neighbours;
pub(crate) mod renewal;
pub(crate) mod roster;
pub mod rotation;
pub mod timers;

pub use crate::config::enrolment::Options;
