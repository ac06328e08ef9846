//! The single writer for SQLite. Jobs that arrive while a transaction is being committed share the next transaction.
//!
//! Each job has its own savepoint, so a failed job does not affect the others. A caller gets its job's result only after the commit.

use std::time::Duration;

use futures::future::BoxFuture;
use sqlx::AnyConnection;
use sqlx::AnyPool;
use tokio::sync::{mpsc, oneshot};

use crate::store::Error;

/// Maximum number of jobs in one transaction. This limits how long callers wait.
const GROUP_MAX: usize = 128;
/// Maximum number of queued jobs. When the queue is full, callers wait for room. Each queued job belongs to an in-flight request.
const QUEUE_MAX: usize = 4_096;

/// Sends the job's result to the caller. The argument is the result of the commit.
type Reply = Box<dyn FnOnce(Result<(), Error>) + Send>;
/// A finished job: whether to keep its changes, and its reply callback.
type Done = (bool, Reply);
type Job = Box<dyn for<'c> FnOnce(&'c mut AnyConnection) -> BoxFuture<'c, Done> + Send>;

/// Sends jobs to the writer task. Clones share the task, which ends when the last clone is dropped.
#[derive(Clone)]
pub(crate) struct Writer(mpsc::Sender<Job>, Duration);

impl Writer {
    pub(crate) fn start(pool: AnyPool, timeout: Duration) -> Self {
        let (sender, jobs) = mpsc::channel(QUEUE_MAX);
        brigade_host::task::Task::essential("database-writer", run(pool, jobs)).spawn();
        Self(sender, timeout)
    }

    pub(crate) async fn write<T, F>(&self, job: F) -> Result<T, Error>
    where
        T: Send + 'static,
        F: for<'c> FnOnce(&'c mut AnyConnection) -> BoxFuture<'c, Result<T, Error>> + Send + 'static,
    {
        let (sender, receiver) = oneshot::channel();
        let boxed: Job = Box::new(move |connection| {
            Box::pin(async move {
                let result = if sender.is_closed() { Err(timeout_error()) } else { job(connection).await };
                let keep = result.is_ok();
                let reply = move |commit: Result<(), Error>| {
                    // The caller may have stopped waiting since the job began. The job is committed anyway.
                    let _ = sender.send(commit.and(result));
                };
                (keep, Box::new(reply) as Reply)
            })
        });
        let written = async {
            self.0.send(boxed).await.map_err(|_| writer_stopped_error())?;
            receiver.await.map_err(|_| writer_stopped_error())?
        };
        tokio::time::timeout(self.1, written).await.map_err(|_| timeout_error())?
    }
}

fn timeout_error() -> Error {
    Error::Database(sqlx::Error::PoolTimedOut)
}

fn writer_stopped_error() -> Error {
    Error::Commit("the writer has stopped".to_owned())
}

async fn run(pool: AnyPool, mut jobs: mpsc::Receiver<Job>) {
    let mut group = Vec::with_capacity(GROUP_MAX);
    while jobs.recv_many(&mut group, GROUP_MAX).await > 0 {
        let mut replies = Vec::with_capacity(group.len());
        let result = commit(&pool, group.drain(..), &mut replies).await;
        let cause = result.err().map(|error| error.to_string());
        for reply in replies {
            reply(cause.as_ref().map_or(Ok(()), |cause| Err(Error::Commit(cause.clone()))));
        }
    }
}

async fn commit(pool: &AnyPool, jobs: impl Iterator<Item = Job>, replies: &mut Vec<Reply>) -> Result<(), sqlx::Error> {
    // IMMEDIATE takes the write lock at the start, so no other process can change the data between a job's reads and writes.
    let mut transaction = pool.begin_with("BEGIN IMMEDIATE").await?;
    for job in jobs {
        sqlx::query("SAVEPOINT job").execute(&mut *transaction).await?;
        let (keep, reply) = job(&mut transaction).await;
        replies.push(reply);
        if !keep {
            sqlx::query("ROLLBACK TO job").execute(&mut *transaction).await?;
        }
        sqlx::query("RELEASE job").execute(&mut *transaction).await?;
    }
    transaction.commit().await
}
