//! Transactions on PostgreSQL. Behind a pooler such as PgBouncer, each transaction repeats its settings, because it may get another session.

use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use sqlx::{AnyConnection, AssertSqlSafe, Connection, Executor};

use super::backlog::Backlog;
use super::pool::{Pool, spares_connection};
use super::tls::require_verification;
use crate::Options;
use crate::store::{Error, migrations};

/// Key of the advisory lock that lets one instance migrate at a time. Order IDs use keys of 32 bits.
const MIGRATION_LOCK: i64 = 0x6272_6967_6164_6501;
const BEGIN: &str = "BEGIN ISOLATION LEVEL READ COMMITTED";
/// A condition on `pg_settings`. sqlx sends this parameter when it connects. A pooler drops it, or repeats it with `SET`, which gives it
/// another source.
const IS_DIRECT: &str = "name = 'extra_float_digits' AND source = 'client'";

#[derive(Clone)]
pub(crate) struct Postgres {
    pub pool: Pool,
    /// True if each connection is a session of its own, whose settings last.
    pub owns_sessions: bool,
    begin: Arc<str>,
}

impl Postgres {
    pub(crate) async fn open(options: &Options, backlog: Backlog) -> Result<Self, Error> {
        // The server gives up first, so that the connection survives. A frozen holder of a lock is ended before its waiters give up.
        let (statement_ms, idle_ms) = (options.database_timeout_ms * 4 / 5, options.database_timeout_ms / 2);
        // Reads run outside transactions. Generic plans save planning each statement again, and all statements are written for one index.
        // The JIT compiler would spend 25 ms on a statement whose cost is only overestimated.
        let setup = format!(
            "SET statement_timeout = {statement_ms}; SET plan_cache_mode = force_generic_plan; SET jit = off; \
             SELECT set_config('idle_in_transaction_session_timeout', '{idle_ms}', false), \
             set_config('default_transaction_isolation', 'read committed', false) FROM pg_settings WHERE {IS_DIRECT}"
        );
        let timeout = Duration::from_millis(options.database_timeout_ms);
        let url = require_verification(&options.database).map_err(Error::open)?;
        let pool = Pool::new(&url, setup, options.connections, timeout, backlog);
        let mut lease = pool.lease().await.map_err(Error::open)?;
        migrate(&mut lease.connection, options.database_timeout_ms).await?;
        let probe = AssertSqlSafe(format!("SELECT 1 AS one FROM pg_settings WHERE {IS_DIRECT}"));
        let owns_sessions = !lease.deadline.limit(lease.connection.fetch_all(probe)).await?.is_empty();
        lease.end(None);
        let begin = match owns_sessions {
            true => BEGIN.to_owned(),
            false => format!(
                "{BEGIN}; SELECT set_config('statement_timeout', '{statement_ms}', true), \
                 set_config('idle_in_transaction_session_timeout', '{idle_ms}', true)"
            ),
        };
        Ok(Self { pool, owns_sessions, begin: begin.into() })
    }

    pub(crate) async fn write<T, F>(&self, job: F) -> Result<T, Error>
    where
        F: for<'c> FnOnce(&'c mut AnyConnection) -> BoxFuture<'c, Result<T, Error>>,
    {
        let mut lease = self.pool.lease().await?;
        let result = lease.deadline.limit(transact(&mut lease.connection, self.begin.clone(), job)).await;
        lease.end(result.as_ref().err().and_then(Error::as_sqlx));
        result
    }
}

async fn transact<T, F>(connection: &mut AnyConnection, begin: Arc<str>, job: F) -> Result<T, Error>
where
    F: for<'c> FnOnce(&'c mut AnyConnection) -> BoxFuture<'c, Result<T, Error>>,
{
    let result = match connection.execute(AssertSqlSafe(begin)).await {
        Ok(_) => job(connection).await,
        Err(error) => Err(error.into()),
    };
    // A connection that is about to be closed needs no rollback.
    if result.as_ref().err().and_then(Error::as_sqlx).is_none_or(spares_connection) {
        connection.execute(if result.is_ok() { "COMMIT" } else { "ROLLBACK" }).await?;
    }
    result
}

/// Migrates in one transaction. It has no time limit, because it may have to build an index of all orders.
async fn migrate(connection: &mut AnyConnection, idle_ms: u64) -> Result<(), Error> {
    let mut transaction = connection.begin_with(BEGIN).await?;
    let lock = format!(
        "SET LOCAL statement_timeout = 0; SET LOCAL idle_in_transaction_session_timeout = {idle_ms}; \
         SELECT 1 AS one FROM pg_advisory_xact_lock({MIGRATION_LOCK})"
    );
    transaction.execute(AssertSqlSafe(lock)).await?;
    migrations::migrate(&mut transaction).await?;
    Ok(transaction.commit().await?)
}
