//! A replica's data directory: the RocksDB database with the log, the rows, the archive and the events, and the identity file beside it.

pub(crate) mod archive;
pub(crate) mod events;
#[cfg(test)]
mod figures;
pub(crate) mod identity;
mod keeper;
pub(crate) mod log_store;
pub(crate) mod manifest;
pub(crate) mod open;
mod purge;
pub(crate) mod replay;
pub(crate) mod space;
pub(crate) mod state_machine;
pub(crate) mod store;
#[cfg(test)]
mod suite;
pub(crate) mod tail;
pub(crate) mod writer;
