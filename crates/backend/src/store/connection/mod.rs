//! Connections and transactions, for SQLite and PostgreSQL.

pub(crate) mod backlog;
pub(crate) mod pool;
pub(crate) mod postgres;
pub(crate) mod writer;
