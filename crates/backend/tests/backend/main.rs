//! Tests the main backend over real HTTP, with simulated kitchens. Most tests run against both SQLite and PostgreSQL.

mod audit;
mod cancelling;
mod chain;
mod contract;
mod edits;
mod exchanging;
mod head_office;
mod hosted;
mod import_choices;
mod imports;
mod isolation;
mod leases;
mod menu;
mod menu_document;
mod operating;
mod order_changes;
mod orders;
mod overload;
mod polling;
mod promises;
mod reach;
mod refused_imports;
mod restoring;
mod retention;
mod rollouts;
mod routes;
mod schemas;
mod serverless;
mod sessions;
mod states;
mod support;
mod tokens;
mod two_instances;
mod upgrading;
mod webhooks;

use brigade_testkit::{fake_kitchen as kitchen, postgres};
