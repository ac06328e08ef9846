//! A replica's data directory: the RocksDB database with the log, the rows, the archive and the events, and the identity file beside it.

pub mod archive;
pub mod events;
#[cfg(test)]
mod figures;
pub mod identity;
mod keeper;
pub mod log_store;
pub mod manifest;
pub mod open;
pub mod replay;
pub mod space;
pub mod state_machine;
pub mod store;
#[cfg(test)]
mod suite;
pub mod tail;
pub mod writer;
