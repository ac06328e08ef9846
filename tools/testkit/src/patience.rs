//! Helpers that wait for other processes. They all use the same timeout.

use std::time::{Duration, Instant};

/// Timeout for `wait_for`. It is generous because the machine may be busy with other tests.
pub const PATIENCE: Duration = Duration::from_secs(90);

/// Polls `ask` until it returns a value. Panics if `PATIENCE` elapses first, with the message "timed out waiting for" followed by `what`.
#[track_caller]
pub fn wait_for<T>(what: &str, mut ask: impl FnMut() -> Option<T>) -> T {
    let limit = Instant::now() + PATIENCE;
    while Instant::now() < limit {
        if let Some(answer) = ask() {
            return answer;
        }
        std::thread::sleep(Duration::from_millis(20));
    }
    panic!("timed out after {} s waiting for {what}", PATIENCE.as_secs());
}
