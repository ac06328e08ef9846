//! Throttles backups so that they do not delay orders. An unthrottled backup would saturate one CPU core and the disk.

use std::io::{self, Write};
use std::time::{Duration, Instant};

/// Maximum speed of a backup. At this speed, a backup of a million orders takes half a minute.
const BYTES_PER_SECOND_MAX: f64 = 64.0 * 1_048_576.0;

/// A writer throttled to `BYTES_PER_SECOND_MAX`.
pub(super) struct Paced<W> {
    to: W,
    began: Instant,
    bytes: u64,
}

impl<W> Paced<W> {
    pub(crate) fn new(to: W) -> Self {
        Self { to, began: Instant::now(), bytes: 0 }
    }

    pub(crate) fn into_inner(self) -> W {
        self.to
    }
}

impl<W: Write> Write for Paced<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let due = Duration::from_secs_f64(self.bytes as f64 / BYTES_PER_SECOND_MAX);
        std::thread::sleep(due.saturating_sub(self.began.elapsed()));
        let written = self.to.write(bytes)?;
        self.bytes += written as u64;
        Ok(written)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.to.flush()
    }
}
