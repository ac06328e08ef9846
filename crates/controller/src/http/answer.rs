//! Helpers that request handlers use for reads and writes. The helpers also set the consistency headers on responses.
//!
//! A read waits for the read barrier unless the caller accepts stale data. A write returns after this replica has applied it. The
//! `brigade-index` header gives the log index that the response reflects. If a client starts an event stream from that index, it does not
//! miss any events.

use std::time::Duration;

use axum::http::header::CONTENT_TYPE;
use axum::http::{HeaderName, HeaderValue, StatusCode};
use axum::response::{IntoResponse, Response};
use serde::Serialize;
use tokio::time::{Instant, timeout, timeout_at};

use brigade_kitchen::{AuditContext, Command, Kitchen, Millis, Reply};
use brigade_replica::ReadError;

use super::extract::Consistency;
use super::problems::{Kind, Problem};
use super::state::Api;

/// Header that contains the log index of the state that the response reflects.
pub(crate) const INDEX_HEADER: HeaderName = HeaderName::from_static("brigade-index");
/// Response header for stale reads. It contains the maximum age of the response in milliseconds, or `unknown`.
pub(crate) const STALENESS_HEADER: HeaderName = HeaderName::from_static("brigade-staleness-ms");

/// Maximum time that a request waits for a leader during an election.
pub(crate) const LEADER_WAIT: Duration = Duration::from_millis(1_000);
/// Maximum delay between retries while waiting for a leader.
pub(crate) const RETRY_PAUSE: Duration = Duration::from_millis(50);

/// The response to a small order fits into a buffer of this size.
const BODY_BYTES: usize = 1_024;

/// A response, with the log index of the state that it reflects.
pub(crate) struct Answer<T> {
    pub body: T,
    /// Log index of the last entry that the response reflects.
    pub index: u64,
    /// Maximum age of the response. None for linearizable reads and for writes.
    pub staleness: Option<Staleness>,
    /// HTTP status of the response.
    pub status: StatusCode,
}

/// Maximum age of a stale response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Staleness {
    /// Maximum age in milliseconds: the time since a majority last confirmed this replica as leader.
    AtMost(u64),
    /// The age is unknown, because a follower can't tell how far behind it is.
    Unknown,
}

impl<T> Answer<T> {
    /// Applies `map` to the body, leaving the other fields unchanged.
    pub(crate) fn map<U>(self, map: impl FnOnce(T) -> U) -> Answer<U> {
        Answer { body: map(self.body), index: self.index, staleness: self.staleness, status: self.status }
    }

    /// Returns the headers that say how current the answer is.
    pub(crate) fn list_headers(&self) -> axum::http::HeaderMap {
        let staleness = self.staleness.map(|staleness| match staleness {
            Staleness::AtMost(ms) => (STALENESS_HEADER, HeaderValue::from(ms)),
            Staleness::Unknown => (STALENESS_HEADER, HeaderValue::from_static("unknown")),
        });
        [(INDEX_HEADER, HeaderValue::from(self.index))].into_iter().chain(staleness).collect()
    }
}

impl<T> Answer<Option<T>> {
    /// Unwraps an optional body. If the body is None, returns the error produced by `otherwise`.
    pub(crate) fn or(self, otherwise: impl FnOnce() -> Problem) -> Result<Answer<T>, Problem> {
        let Self { body, index, staleness, status } = self;
        Ok(Answer { body: body.ok_or_else(otherwise)?, index, staleness, status })
    }
}

impl<T> Answer<Result<T, Problem>> {
    /// Converts an `Answer` of a `Result` into a `Result` of an `Answer`.
    pub(crate) fn transpose(self) -> Result<Answer<T>, Problem> {
        let Self { body, index, staleness, status } = self;
        Ok(Answer { body: body?, index, staleness, status })
    }
}

impl<T: Serialize> IntoResponse for Answer<T> {
    fn into_response(self) -> Response {
        // `axum::Json` starts with a small buffer, and writes to it more slowly.
        let mut json = Vec::with_capacity(BODY_BYTES);
        let mut response = match serde_json::to_writer(&mut json, &self.body) {
            Ok(()) => {
                (self.status, [(CONTENT_TYPE, HeaderValue::from_static("application/json"))], json).into_response()
            }
            Err(error) => (StatusCode::INTERNAL_SERVER_ERROR, error.to_string()).into_response(),
        };
        response.headers_mut().extend(self.list_headers());
        response
    }
}

impl Api {
    /// Reads from the kitchen with the given consistency. `read` receives the kitchen and the current kitchen time.
    pub(super) async fn read<T>(
        &self,
        consistency: Consistency,
        read: impl FnOnce(&Kitchen, Millis) -> T,
    ) -> Result<Answer<T>, Problem> {
        let staleness = self.ensure_consistency(consistency).await?;
        Ok(Answer { staleness, ..self.read_now(read) })
    }

    /// Reads the current state of this replica, for example after a write.
    pub(super) fn read_now<T>(&self, read: impl FnOnce(&Kitchen, Millis) -> T) -> Answer<T> {
        let now = self.node().now();
        let (body, index) = self.node().with_kitchen(|kitchen| (read(kitchen, now), kitchen.index()));
        Answer { body, index, staleness: None, status: StatusCode::OK }
    }

    async fn ensure_consistency(&self, consistency: Consistency) -> Result<Option<Staleness>, Problem> {
        match consistency {
            Consistency::Linearizable => self.read_barrier().await.map(|()| None),
            Consistency::Stale => {
                let age = self.node().quorum_age_ms();
                Ok(Some(age.map_or(Staleness::Unknown, Staleness::AtMost)))
            }
        }
    }

    /// Waits for the read barrier. During an election, retries for up to `LEADER_WAIT`.
    async fn read_barrier(&self) -> Result<(), Problem> {
        let limit = Instant::now() + LEADER_WAIT;
        let mut status = self.node().watch_status();
        loop {
            match self.node().read_barrier().await {
                Ok(_) => return Ok(()),
                Err(error @ ReadError::Stopped) => return Err(error.into()),
                Err(error) if Instant::now() > limit => return Err(error.into()),
                // Try again when the status changes, or after a short pause.
                Err(_) => drop(timeout(RETRY_PAUSE, status.changed()).await),
            }
        }
    }

    /// Proposes a caller's command to the log. If the kitchen refuses the command, returns the refusal as a `Problem`.
    pub(super) async fn write(&self, asked: AuditContext, command: Command) -> Result<Reply, Problem> {
        match self.node().propose_for(asked, command, None).await?.reply {
            Reply::Refused(refusal) => Err(refusal.into()),
            reply => Ok(reply),
        }
    }

    /// Waits until the database contains the state at log index `index`. This is needed because a closed order is removed from memory
    /// shortly before it is written to the archive.
    pub(super) async fn wait_until_written(&self, index: u64) -> Result<(), Problem> {
        let mut applied = self.node().applied_watch();
        let limit = Instant::now() + LEADER_WAIT;
        match timeout_at(limit, applied.wait_for(|applied| *applied >= index)).await {
            Ok(Ok(_)) => Ok(()),
            Ok(Err(_)) => Err(ReadError::Stopped.into()),
            Err(_) => Err(Problem::new(
                Kind::TimeLimit,
                "this replica's database is too slow: try again, or use another replica",
            )),
        }
    }
}
