//! Tests the main backend over real HTTP, with simulated kitchens. Most tests run against both SQLite and PostgreSQL.

mod cancelling;
mod contract;
mod exchanging;
#[path = "../../../../tests/support/fake_kitchen.rs"]
mod kitchen;
mod leases;
mod operating;
mod orders;
mod polling;
mod postgres;
mod routes;
mod states;
mod support;
mod two_instances;
