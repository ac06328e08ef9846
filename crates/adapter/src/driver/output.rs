//! Reads a program's output line by line, with limits so that it can't exhaust the adapter's memory or flood the log.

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
            if limited.read_until(b'\n', &mut line).await.map_err(Failure::unreachable)? == 0 {
                return Ok(None);
            }
            self.count_bytes(line.len())?;
            tokio::task::consume_budget().await;
            if !line.trim_ascii().is_empty() {
                return Ok(Some(String::from_utf8_lossy(line.trim_ascii()).into_owned()));
            }
        }
    }

    fn count_bytes(&mut self, length: usize) -> Result<(), Failure> {
        if self.window_start.elapsed() > WINDOW {
            (self.window_start, self.bytes, self.logged_lines) = (Instant::now(), 0, 0);
        }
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
