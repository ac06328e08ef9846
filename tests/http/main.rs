//! Tests the HTTP API and the operator's command line with real replicas, sockets and disks, but without devices.

mod access;
mod audit;
mod cluster;
mod ctl;
mod description;
mod doors;
mod dot_ids;
mod effects;
mod errors;
mod events;
mod fuzz;
mod holds;
mod kitchen;
mod menu;
mod order_changes;
mod orders;
mod origins;
mod page;
mod quotes;
mod remake;
mod shares;
mod site;
mod support;
mod syslog;
mod texts;
mod thieves;
