//! Helpers that wait for other processes.

use std::time::{Duration, Instant};

/// Timeout for `wait_for`. It is generous because the machine may be busy with other tests.
pub const PATIENCE: Duration = Duration::from_secs(90);

/// Polls `ask` until it returns a value. Panics if `PATIENCE` elapses first, with the message "timed out waiting for" followed by `what`.
#[track_caller]
pub fn wait_for<T>(what: &str, ask: impl FnMut() -> Option<T>) -> T {
    let Some(answer) = poll(Duration::from_millis(20), ask) else {
        panic!("timed out after {} s waiting for {what}", PATIENCE.as_secs());
    };
    answer
}

/// Polls `ask` until it returns a value. Returns None if `PATIENCE` elapses first.
pub fn poll<T>(pause: Duration, mut ask: impl FnMut() -> Option<T>) -> Option<T> {
    let limit = Instant::now() + PATIENCE;
    while Instant::now() < limit {
        if let Some(answer) = ask() {
            return Some(answer);
        }
        std::thread::sleep(pause);
    }
    None
}

/// Like `wait_for`, but for asynchronous tests.
pub async fn wait_within<T>(
    timeout: Duration,
    pause: Duration,
    what: &str,
    mut ask: impl AsyncFnMut() -> Option<T>,
) -> T {
    let limit = Instant::now() + timeout;
    loop {
        if let Some(answer) = ask().await {
            return answer;
        }
        assert!(Instant::now() < limit, "timed out after {} s waiting for {what}", timeout.as_secs());
        tokio::time::sleep(pause).await;
    }
}
