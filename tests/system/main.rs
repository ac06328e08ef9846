//! Tests whole kitchens and fleets, and the data of earlier releases. Most of these tests are heavy, so `make test` runs only a sample.

mod chaos;
mod demo;
mod enrol;
mod fleet;
mod flood;
mod human;
mod input;
mod install;
mod members;
mod newer_backup;
mod power;
mod releases;
mod restore;
mod robot;
mod sites;
mod tls;
