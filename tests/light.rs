//! Tests the program and its parts through their interfaces. The suites share one test program, so that the product is linked once.

mod access;
mod cli;
mod ctl;
mod decoders;
mod enrol;
mod http;
mod human;
mod input;
mod members;
mod releases;
mod restore;
mod robot;
mod session;
mod sites;
mod start;
mod tls;
mod traces;
