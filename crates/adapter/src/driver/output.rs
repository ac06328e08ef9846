//! Reads a program's output line by line, with limits so that it can't exhaust the adapter's memory or flood the log.

use std::future::poll_fn;
use std::pin::pin;
use std::time::{Duration, Instant};

use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncReadExt, BufReader};

use crate::message::Failure;
use crate::reading::MESSAGE_BYTES_MAX;
use brigade_protocol::DeviceId;

const WINDOW: Duration = Duration::from_secs(10);
const WINDOW_BYTES_MAX: usize = 1_024 * 1_024;
/// Minimum number of bytes that each line counts towards the output limit. Even short lines take time to process.
const LINE_BYTES_MIN: usize = 32;
const WINDOW_LOG_LINES_MAX: usize = 100;
const LOG_CHARS_MAX: usize = 500;

pub(super) struct Output<R> {
    reader: BufReader<R>,
    window_start: Instant,
    bytes: usize,
    logged_lines: usize,
}

impl<R: AsyncRead + Unpin> Output<R> {
    pub(super) fn new(pipe: Option<R>) -> Self {
        let reader = BufReader::new(pipe.expect("programs are started with pipes"));
        Self { reader, window_start: Instant::now(), bytes: 0, logged_lines: 0 }
    }

    /// Returns the next line that is not blank, or None at the end of the output.
    pub(super) async fn read_line(&mut self) -> Result<Option<String>, Failure> {
        loop {
            let mut line = Vec::new();
            let mut limited = (&mut self.reader).take(MESSAGE_BYTES_MAX as u64 + 1);
            let (length, has_waited) = detect_wait(limited.read_until(b'\n', &mut line)).await;
            if length.map_err(Failure::unreachable)? == 0 {
                return Ok(None);
            }
            // A window lasts until the pipe is empty. Otherwise, a slow computer would never read enough of a flood to notice it.
            if has_waited && self.window_start.elapsed() > WINDOW {
                (self.window_start, self.bytes, self.logged_lines) = (Instant::now(), 0, 0);
            }
            self.count_bytes(line.len())?;
            tokio::task::consume_budget().await;
            if !line.trim_ascii().is_empty() {
                return Ok(Some(String::from_utf8_lossy(line.trim_ascii()).into_owned()));
            }
        }
    }

    fn count_bytes(&mut self, length: usize) -> Result<(), Failure> {
        self.bytes += length.max(LINE_BYTES_MIN);
        if length > MESSAGE_BYTES_MAX || self.bytes > WINDOW_BYTES_MAX {
            return Err(Failure::bad_output(
                "the program printed a line longer than 64 KiB, or too much output within 10 s",
            ));
        }
        Ok(())
    }

    pub(super) fn log_line(&mut self, id: &DeviceId, line: &str) {
        self.logged_lines += 1;
        if self.logged_lines <= WINDOW_LOG_LINES_MAX {
            let text: String = line.chars().filter(|c| !c.is_control()).take(LOG_CHARS_MAX).collect();
            tracing::info!("Device {id} printed: {text}");
        }
    }

    /// Logs all lines, and stores the latest one in `last`.
    pub(super) async fn log_lines(mut self, id: &DeviceId, last: &mut String) -> Result<(), Failure> {
        while let Some(line) = self.read_line().await? {
            self.log_line(id, &line);
            *last = line;
        }
        Ok(())
    }
}

/// Returns the result of a read, and whether it had to wait for data.
async fn detect_wait<T>(read: impl Future<Output = T>) -> (T, bool) {
    // Otherwise, Tokio would also suspend the read to let other tasks run.
    let mut read = pin!(tokio::task::unconstrained(read));
    let mut has_waited = false;
    let result = poll_fn(|context| {
        let poll = read.as_mut().poll(context);
        has_waited |= poll.is_pending();
        poll
    });
    (result.await, has_waited)
}

#[cfg(test)]
mod tests {
    use tokio::io::{AsyncWriteExt, duplex};

    use super::*;

    const LINES_MAX: usize = WINDOW_BYTES_MAX / LINE_BYTES_MIN;

    #[tokio::test]
    async fn flood_fails_however_slowly_it_is_read() {
        let flood = "y\n".repeat(LINES_MAX + 1);
        let mut output = Output::new(Some(flood.as_bytes()));
        for _ in 0..LINES_MAX {
            assert!(output.read_line().await.is_ok());
        }
        output.window_start -= 2 * WINDOW;
        assert!(output.read_line().await.is_err());
    }

    #[tokio::test]
    async fn program_may_print_again_after_a_pause() {
        let (mut program, pipe) = duplex(64);
        let mut output = Output::new(Some(pipe));
        output.bytes = WINDOW_BYTES_MAX;
        output.window_start -= 2 * WINDOW;
        let (line, _) = tokio::join!(biased; output.read_line(), program.write_all(b"y\n"));
        assert_eq!(line.ok().flatten().as_deref(), Some("y"));
    }
}
