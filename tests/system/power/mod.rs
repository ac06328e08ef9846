//! Tests real controllers under full disks, damaged or outdated files, power cuts and clock jumps. Clients record every acknowledged order,
//! and every replica must have all of those orders at the end.
//!
//! `make long-power ROUNDS=100 SEED=7` runs more power cuts.

mod clocks;
mod damage;
mod disk;
mod ears;
mod founding;
mod full;
mod image;
mod ledger;
mod rounds;
mod site;

use brigade_testkit::shim;
