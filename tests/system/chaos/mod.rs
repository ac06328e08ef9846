//! Chaos tests. They run kitchens as real processes, then kill or suspend those processes and cut network links.
//!
//! Each test injects one kind of fault. At the end, it checks every invariant against a recorded history. The history is based on what the
//! devices physically did and on the responses that clients received, rather than on the controllers' own view. The invariants and the
//! failure catalogue are in docs/develop/reliability.md.

mod backend;
mod brokers;
mod cuts;
mod devices;
mod harness;
mod kills;
mod menu;
mod random;
mod simulated;
mod slowness;
mod upgrade;
