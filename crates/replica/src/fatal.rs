//! Fail-stop handling: records the replica's first fatal error.
//!
//! This module does not terminate the process. The program watches for the error and exits with `EXIT_CODE`. The error is never cleared,
//! because a failed sync must not be retried.

use std::sync::Arc;

use tokio::sync::watch;

/// Exit code for a process that stopped because its storage or Raft failed (EX_SOFTWARE).
pub const EXIT_CODE: i32 = 70;

/// The reason why this replica must stop. Only the first reason is kept.
#[derive(Clone, Debug)]
pub(crate) struct Fatal(watch::Sender<Option<Arc<str>>>);

impl Default for Fatal {
    fn default() -> Self {
        Self(watch::Sender::new(None))
    }
}

impl Fatal {
    /// Records a fatal error and wakes all watchers. Only the first error is kept.
    pub(crate) fn raise(&self, why: impl Into<String>) {
        let why: Arc<str> = why.into().into();
        self.0.send_if_modified(|reason| {
            let first = reason.is_none();
            if first {
                tracing::error!(reason = %why, "This replica is stopping: {why}");
                *reason = Some(why);
            }
            first
        });
    }

    /// Returns the fatal error, if one has been raised.
    pub(crate) fn reason(&self) -> Option<Arc<str>> {
        self.0.borrow().clone()
    }

    /// Returns a receiver whose value becomes Some when the replica must stop.
    pub(crate) fn watch(&self) -> watch::Receiver<Option<Arc<str>>> {
        self.0.subscribe()
    }

    /// Calls `raise` if `result` is an error, and returns `result` unchanged.
    pub(crate) fn check<T, E: std::fmt::Display>(&self, doing: &str, result: Result<T, E>) -> Result<T, E> {
        if let Err(error) = &result {
            self.raise(format!("{doing}: {error}"));
        }
        result
    }
}

/// A guard that calls `raise` if the guard is dropped during a panic. It is needed because openraft does not report that its worker has
/// exited.
pub(crate) struct PanicGuard(pub Fatal, pub &'static str);

impl Drop for PanicGuard {
    fn drop(&mut self) {
        if std::thread::panicking() {
            let advice = "If every replica stops like this, do not replace them: see \"A log entry crashes every node\" in docs/operate/recovery.md";
            self.0.raise(format!("{} panicked. {advice}", self.1));
        }
    }
}
