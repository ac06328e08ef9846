//! The types of the main backend's API. Wall-clock times are in UTC, in RFC 3339 format.
//!
//! Several types have the same name as one of a kitchen, but other fields or limits. Types that are the same in both APIs are elsewhere in
//! this crate, or in `brigade_protocol`.

pub mod audit;
pub mod health;
pub mod import;
pub mod kitchen;
pub mod menu;
pub mod operation;
pub mod order;
pub mod overview;
pub mod place;
pub mod rollout;
pub mod state;
pub mod token;
