//! Tests the program and its parts through their interfaces. The suites share one test program, so that the product is linked once.

mod access;
mod brokers;
mod cli;
mod config_keys;
mod ctl;
mod decoders;
mod http;
mod session;
mod start;
mod traces;
