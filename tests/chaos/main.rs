//! Chaos tests. They run kitchens as real processes, then kill or suspend those processes and cut network links.
//!
//! Each test injects one kind of fault. At the end, it checks every invariant against a recorded history. The history contains the devices'
//! physical actions and the responses to clients, not the controllers' own view. The invariants and the failure catalogue are in
//! docs/develop/reliability.md.

mod backend;
mod brokers;
mod cuts;
mod devices;
mod harness;
mod kills;
mod menu;
mod random;
mod upgrade;
