//! The main backend: accepts orders from clients, tracks every kitchen, and assigns each order to the most suitable one.
//!
//! All its state is in a database. Three pure modules make the decisions, and the simulation runs the same code: `orders::order::Standing::decide`
//! (how an input changes an order), `kitchens::watch::Watch` (when a kitchen's lease has expired) and `orders::routing::choose_kitchen`. The other modules:
//!
//! - `instance` puts the parts together. Each part is a struct that holds `core` and the few other parts that it uses.
//! - `orders` accepts, routes, changes and cancels orders.
//! - `kitchens` keeps their places, areas and groups and the routing table, and `configuration` their recipes and settings.
//! - `exchange` talks to kitchens, and calls those that can't call the backend.
//! - `keeper` does the periodic work, `housekeeping` deletes old data, and `serverless` does both without background tasks.
//! - `feed` follows the changes of other instances, and `recovery` acts when the database has lost changes.
//! - `health` sheds load, and watches the background tasks.
//! - `api` serves clients and operators.
//! - `access` identifies callers, and `tokens` issues and revokes their tokens.
//! - `store` accesses the database.
//!
//! The backend talks to kitchens only through `protocol::exchange`. It uses the `kitchen` crate only to check recipes and settings.

#![warn(unreachable_pub)]
#![cfg_attr(not(test), warn(clippy::disallowed_methods))]

mod access;
pub mod api;
mod clock;
pub mod configuration;
mod core;
pub mod declared;
mod exchange;
mod feed;
mod health;
mod housekeeping;
pub mod import;
mod input;
mod instance;
mod keeper;
pub mod kitchens;
mod options;
pub mod orders;
pub mod recovery;
mod serverless;
mod signals;
pub mod store;

pub use crate::core::Clock;
pub use access::tokens::{NewToken, TokenError};
pub use exchange::{ExchangeError, Waiting};
pub use health::Overloaded;
pub use input::{ReservedId, check_new_id};
pub use instance::Backend;
pub use kitchens::registering::RegisterError;
pub use options::{BackupOptions, Options, StartedPolicy, contains_password};
pub use orders::amendment::{ChangeError, OrderEdit};
pub use orders::refusals::{CancelError, PlaceError};
pub use store::Error;
