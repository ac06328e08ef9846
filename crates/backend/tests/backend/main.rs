//! Tests the main backend over real HTTP, with simulated kitchens. Most tests run against both SQLite and PostgreSQL.

mod audit;
mod cancelling;
mod contract;
mod exchanging;
mod imports;
mod isolation;
#[path = "../../../../tests/support/fake_kitchen.rs"]
mod kitchen;
mod leases;
mod menu;
mod operating;
mod order_changes;
mod orders;
mod polling;
mod postgres;
mod routes;
mod states;
mod support;
mod tokens;
mod two_instances;
mod upgrading;
mod webhooks;
