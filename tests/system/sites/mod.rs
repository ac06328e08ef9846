//! Tests operational scenarios at a site, using real processes.

mod all_clear;
mod clusters;
mod cold_oven;
mod device_session;
mod doors;
mod names_and_days;
mod retirement;

use brigade_testkit::process;
