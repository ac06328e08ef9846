//! A pool of connections on which no call waits for ever.
//!
//! sqlx's own pool pings each returned connection without a deadline, so a connection that dies silently keeps its place for good. Here, a
//! connection is reused only after a call that has completed. A call that times out or is cancelled closes it.

use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use futures::stream::{self, BoxStream};
use futures::{FutureExt, StreamExt, TryFutureExt, TryStreamExt};
use parking_lot::Mutex;
use sqlx::any::{AnyQueryResult, AnyRow, AnyStatement, AnyTypeInfo};
use sqlx::{Any, AnyConnection, AssertSqlSafe, Connection, Either, Execute, Executor, SqlStr};
use tokio::sync::{Semaphore, SemaphorePermit};
use tokio::time::{Instant, timeout, timeout_at};

use brigade_host::clock::wall_ms;

use super::backlog::{Backlog, Ticket};
use crate::store::Error;

/// A connection that has been idle for longer than this is tested before use. This is wall-clock time, which also passes while a
/// serverless instance is frozen.
const TRUSTED_IDLE_MS: u64 = 1_000;
/// The share of a call's time that this test may take. The rest is left for a new connection.
const TEST_SHARE: u32 = 5;
/// The SQLSTATE for a write to a standby. The connection is closed, because the address may lead to the new primary by now.
const READ_ONLY: &str = "25006";

/// Clones share the connections.
#[derive(Clone)]
pub(crate) struct Pool(Arc<Inner>);

struct Inner {
    url: String,
    /// Statements that run on each new connection.
    setup: String,
    timeout: Duration,
    permits: Semaphore,
    /// Connections with the wall-clock time of their last use, most recent last.
    idle: Mutex<Vec<(AnyConnection, u64)>>,
    backlog: Backlog,
}

/// A connection that is in use for one call.
pub(crate) struct Lease<'p> {
    pub connection: AnyConnection,
    pub deadline: Deadline<'p>,
    _permit: SemaphorePermit<'p>,
    _ticket: Ticket,
}

#[derive(Clone, Copy)]
pub(crate) struct Deadline<'p>(&'p Inner, Instant);

/// Omits the URL, which may contain a password.
impl std::fmt::Debug for Pool {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Pool")
    }
}

impl Pool {
    pub(crate) fn new(url: &str, setup: String, connections_max: u32, timeout: Duration, backlog: Backlog) -> Self {
        let permits = Semaphore::new(connections_max as usize);
        Self(Arc::new(Inner { url: url.to_owned(), setup, timeout, permits, idle: Mutex::default(), backlog }))
    }

    /// Starts a call. Its time includes the wait for a connection.
    pub(crate) async fn lease(&self) -> Result<Lease<'_>, sqlx::Error> {
        let (_ticket, deadline) = (self.0.backlog.enter(), Deadline(&self.0, Instant::now() + self.0.timeout));
        let permit = timeout_at(deadline.1, self.0.permits.acquire()).await.map_err(|_| sqlx::Error::PoolTimedOut)?;
        let _permit = permit.map_err(|_| sqlx::Error::PoolClosed)?;
        let connection = deadline.limit(self.0.find_connection()).await?;
        Ok(Lease { connection, deadline, _permit, _ticket })
    }

    /// Closes all connections that are not in use.
    pub(crate) fn clear(&self) {
        self.0.idle.lock().clear();
    }
}

impl Inner {
    async fn find_connection(&self) -> Result<AnyConnection, sqlx::Error> {
        let idle = self.idle.lock().pop();
        if let Some((mut connection, used_wall)) = idle {
            let is_fresh = wall_ms().abs_diff(used_wall) <= TRUSTED_IDLE_MS;
            if is_fresh || matches!(timeout(self.timeout / TEST_SHARE, connection.ping()).await, Ok(Ok(()))) {
                return Ok(connection);
            }
            // The others have been idle for even longer.
            self.idle.lock().clear();
        }
        let mut connection = Box::pin(AnyConnection::connect(&self.url)).await?;
        connection.execute(AssertSqlSafe(self.setup.clone())).await?;
        Ok(connection)
    }
}

impl Deadline<'_> {
    /// Fails if `work` takes too long.
    pub(crate) async fn limit<T, E: From<sqlx::Error>>(self, work: impl Future<Output = Result<T, E>>) -> Result<T, E> {
        timeout_at(self.1, work).await.unwrap_or_else(|_| {
            // A connection rarely goes silent alone. The others are tested before their next use.
            self.0.idle.lock().iter_mut().for_each(|(_, used_wall)| *used_wall = 0);
            let why = format!("no response within {} ms (database_timeout_ms)", self.0.timeout.as_millis());
            Err(sqlx::Error::Io(std::io::Error::new(std::io::ErrorKind::TimedOut, why)).into())
        })
    }
}

impl Lease<'_> {
    /// Ends the call, and keeps the connection unless the call's error casts doubt on it.
    pub(crate) fn end(self, error: Option<&sqlx::Error>) {
        let mut idle = self.deadline.0.idle.lock();
        match error.is_none_or(spares_connection) {
            true => idle.push((self.connection, wall_ms())),
            false => idle.iter_mut().for_each(|(_, used_wall)| *used_wall = 0),
        }
    }
}

/// Returns true if the server has refused one statement, and is otherwise well. The SQLSTATE classes 08, 25 and 57P end the session.
pub(crate) fn spares_connection(error: &sqlx::Error) -> bool {
    let is_fatal = |code: &str| code == READ_ONLY || ["08", "25P", "57P"].iter().any(|class| code.starts_with(class));
    error.as_database_error().is_some_and(|error| !error.code().is_some_and(|code| is_fatal(&code)))
}

impl Error {
    pub(crate) fn as_sqlx(&self) -> Option<&sqlx::Error> {
        if let Self::Database(error) = self { Some(error) } else { None }
    }
}

impl<'p> Executor<'p> for &'p Pool {
    type Database = Any;

    fn fetch_many<'e, 'q: 'e, E>(self, query: E) -> BoxStream<'e, Result<Either<AnyQueryResult, AnyRow>, sqlx::Error>>
    where
        'p: 'e,
        E: 'q + Execute<'q, Any>,
    {
        let all = async move {
            let mut lease = self.lease().await?;
            let read: Result<Vec<_>, _> = lease.deadline.limit(lease.connection.fetch_many(query).try_collect()).await;
            lease.end(read.as_ref().err());
            read.map(|rows| stream::iter(rows).map(Ok))
        };
        all.try_flatten_stream().boxed()
    }

    fn fetch_optional<'e, 'q: 'e, E>(self, query: E) -> BoxFuture<'e, Result<Option<AnyRow>, sqlx::Error>>
    where
        'p: 'e,
        E: 'q + Execute<'q, Any>,
    {
        // Reading the whole response leaves nothing pending on the connection.
        self.fetch_all(query).map_ok(|rows| rows.into_iter().next()).boxed()
    }

    fn prepare_with<'e>(
        self,
        sql: SqlStr,
        parameters: &'e [AnyTypeInfo],
    ) -> BoxFuture<'e, Result<AnyStatement, sqlx::Error>>
    where
        'p: 'e,
    {
        Box::pin(async move {
            let mut lease = self.lease().await?;
            let prepared = lease.deadline.limit(lease.connection.prepare_with(sql, parameters)).await;
            lease.end(prepared.as_ref().err());
            prepared
        })
    }
}
