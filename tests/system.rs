//! Tests whole kitchens and fleets under faults. Most of these tests wait on real time, so `make test` runs only a sample.

mod chaos;
mod demo;
mod fleet;
mod flood;
mod install;
mod power;
