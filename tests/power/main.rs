//! Tests real controllers with full disks, damaged or outdated files, data lost in a power cut, and clocks that jump. Clients record every
//! acknowledged order. At the end, every replica must have all of them.
//!
//! `make power ROUNDS=100 SEED=7` runs more power cuts.

mod clocks;
mod damage;
mod disk;
mod ears;
mod full;
mod image;
mod ledger;
#[path = "../support/patience.rs"]
mod patience;
mod rounds;
mod shim;
mod site;
