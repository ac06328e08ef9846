//! Standard output and the log of a process. Writing to them must never stop the process.
//!
//! The standard library's `println!` panics if its reader has gone, as `head` or `tee` may. A program therefore imports this crate's macros
//! of the same names, with `#[macro_use] extern crate`.

use std::fmt::Arguments;
use std::io::{self, ErrorKind, Write};
use std::process::ExitCode;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::sync::{OnceLock, mpsc};
use std::time::Duration;

use parking_lot::Mutex;
use tracing_appender::non_blocking::{NonBlocking, NonBlockingBuilder, WorkerGuard};

/// Number of lines that may wait for a slow reader. That is about two megabytes.
const QUEUE_LINES: usize = 8_192;
/// Time that a reader has for the last lines.
const FLUSH_LIMIT: Duration = Duration::from_secs(1);

static QUEUE: OnceLock<NonBlocking> = OnceLock::new();
static LOG_THREAD: Mutex<Option<WorkerGuard>> = Mutex::new(None);
static UNWRITTEN_LINES: AtomicU64 = AtomicU64::new(0);
static IS_OUTPUT_LOST: AtomicBool = AtomicBool::new(false);

/// Like the standard macro, but never panics.
#[macro_export]
macro_rules! print {
    ($($words:tt)*) => { $crate::output::write_output(format_args!($($words)*)) };
}

/// Like the standard macro, but never panics.
#[macro_export]
macro_rules! println {
    () => { $crate::print!("\n") };
    ($($words:tt)*) => { $crate::print!("{}\n", format_args!($($words)*)) };
}

/// Like the standard macro, but never panics. The line goes to `Log`.
#[macro_export]
macro_rules! eprintln {
    () => { $crate::eprintln!("") };
    ($($words:tt)*) => { $crate::output::write_error(format_args!("{}\n", format_args!($($words)*))) };
}

#[doc(hidden)]
pub fn write_output(text: Arguments<'_>) {
    // A reader that has gone wants no more. Any other error, such as a full disk, has lost something that was wanted.
    let error = io::stdout().write_fmt(text).err().filter(|error| error.kind() != ErrorKind::BrokenPipe);
    if let Some(error) = error.filter(|_| !IS_OUTPUT_LOST.swap(true, Relaxed)) {
        crate::eprintln!("brigade: can't write the output: {error}");
    }
}

#[doc(hidden)]
pub fn write_error(text: Arguments<'_>) {
    let _ = Log.write(text.to_string().as_bytes());
}

/// A writer to standard error that never fails. After `queue_log`, it never waits either. Each write must be one whole line.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Log;

impl Write for Log {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        match QUEUE.get().filter(|_| LOG_THREAD.lock().is_some()) {
            Some(queue) => queue.clone().write(line),
            None => Destination.write(line),
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Standard error. It counts its errors instead of returning them.
struct Destination;

impl Write for Destination {
    fn write(&mut self, line: &[u8]) -> io::Result<usize> {
        UNWRITTEN_LINES.fetch_add(u64::from(io::stderr().write_all(line).is_err()), Relaxed);
        Ok(line.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Puts a queue and a thread between `Log` and standard error. The program must then end with `conclude`.
pub fn queue_log() {
    let open = || {
        let queue = NonBlockingBuilder::default().lossy(true).buffered_lines_limit(QUEUE_LINES);
        let (log, thread) = queue.thread_name("log").finish(Destination);
        *LOG_THREAD.lock() = Some(thread);
        log
    };
    QUEUE.get_or_init(open);
}

/// Returns the number of lines that were dropped, because the log was closed, full or not read in time.
pub fn count_dropped_lines() -> u64 {
    UNWRITTEN_LINES.load(Relaxed) + QUEUE.get().map_or(0, |log| log.error_counter().dropped_lines() as u64)
}

/// Writes the waiting lines. Call this before the process ends or replaces itself.
pub fn close_log() {
    let Some(thread) = LOG_THREAD.lock().take() else { return };
    let (closed, waiting) = mpsc::channel::<()>();
    // If the queue is full, the guard complains on standard output, which may be the same full pipe.
    if std::thread::Builder::new().spawn(move || drop((thread, closed))).is_ok() {
        let _ = waiting.recv_timeout(FLUSH_LIMIT);
    }
}

/// Closes the log, and returns the exit code of the process. A command's success does not count if a task has failed, or output was lost.
pub fn conclude(code: ExitCode) -> ExitCode {
    close_log();
    let has_failed = crate::task::find_failure().is_some() || IS_OUTPUT_LOST.load(Relaxed);
    if has_failed && code == ExitCode::SUCCESS { ExitCode::FAILURE } else { code }
}
