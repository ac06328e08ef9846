//! Connections and transactions, for SQLite and PostgreSQL.

pub(crate) mod backlog;
pub(crate) mod pool;
pub(crate) mod postgres;
mod tls;
pub(crate) mod writer;
