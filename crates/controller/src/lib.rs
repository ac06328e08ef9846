//! One controller node of a kitchen. `leader` runs the leadership loop, `http` is the API, `config` reads the
//! configuration, and `node` starts and stops all components.
//!
//! Each of these modules may use only those before it: `config`, `headline`, `leader`, `enrolment`, `upkeep`, `http`, `node`.

#![warn(unreachable_pub)]
#![cfg_attr(not(test), warn(clippy::disallowed_methods))]

mod address;
mod archive;
mod audit_log;
pub mod config;
pub mod enrolment;
mod forecasts;
mod headline;
pub mod http;
pub mod label;
pub mod leader;
mod names;
pub mod node;
mod offers;
mod photos;
mod site;
mod token;
mod upgrade_record;
pub mod upkeep;
