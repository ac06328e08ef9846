//! How a robot gets out of a place after a stop, and the evidence that it is out.
//!
//! Nothing here may be assumed. A released program succeeds at actions that it does not know, so `home` must be declared, and its response
//! must say that the arm is clear.

use std::time::Duration;

use tokio::sync::watch;

use super::declarations::Declarations;
use super::message::{Answer, Failure, Message};
use brigade_protocol::Mode;

/// Time that a machine gets for its first reading after a stop. Without this wait, staff would be asked about a robot that is clear, and a
/// robot would be sent home before its protective stop is known.
const READING_TIMEOUT: Duration = Duration::from_secs(1);

/// Fails a `home` whose response does not say that the arm is out of the way.
pub(super) fn require_clear(response: Message) -> Answer {
    match response.clear {
        Some(true) => Ok(response),
        Some(false) | None => Err(Failure::new("NOT_CLEAR", r#"the response to `home` must contain "clear": true"#)),
    }
}

/// Whether a robot has been outside all places since it last moved.
pub(super) struct Position {
    pub stop_retreats: bool,
    has_home: bool,
    reading: watch::Sender<Reading>,
}

#[derive(Default)]
struct Reading {
    is_clear: Option<bool>,
    /// True once the machine has sent `clear`.
    has_sensor: bool,
    /// The count of stops at the machine's last `mode` or `estop`, if it has sent any.
    switches_read_at: Option<u64>,
    stops: u64,
}

impl Position {
    pub(crate) fn new(declared: Declarations) -> Self {
        Self { stop_retreats: declared.stop_retreats, has_home: declared.home, reading: watch::Sender::default() }
    }

    /// Returns None if the machine has sent no reading since it last moved.
    pub(crate) fn read_clear(&self) -> Option<bool> {
        self.reading.borrow().is_clear
    }

    /// Drops a reading from inside a place, because a task that succeeds ends outside.
    pub(crate) fn note_success(&self) {
        self.reading.send_modify(|reading| reading.is_clear = reading.is_clear.filter(|is_clear| *is_clear));
    }

    pub(crate) fn note_motion(&self) {
        self.reading.send_modify(|reading| reading.is_clear = None);
    }

    pub(crate) fn count_stops(&self) -> u64 {
        self.reading.borrow().stops
    }

    /// `stops` is the count from when the status was requested. A status from before the last stop is stale.
    pub(crate) fn note_status(&self, status: &Message, stops: u64) {
        self.reading.send_modify(|reading| {
            reading.has_sensor |= status.clear.is_some();
            if status.mode.is_some() || status.estop.is_some() {
                reading.switches_read_at = reading.switches_read_at.max(Some(stops));
            }
            // A person may move the arm anywhere.
            let is_manual = status.mode.is_some_and(|mode| mode != Mode::Automatic);
            if reading.stops == stops && (status.clear.is_some() || is_manual) {
                reading.is_clear = status.clear;
            }
        });
    }

    /// Drops all earlier readings, because the arm may have coasted into a place since.
    pub(crate) fn note_stop(&self, response: &Message) {
        self.reading.send_modify(|reading| {
            reading.stops += 1;
            reading.is_clear = response.clear.or(self.stop_retreats.then_some(true));
        });
    }

    /// Waits briefly for the first reading since the last stop, if the machine has sent any before.
    pub(crate) async fn await_reading(&self) {
        let mut readings = self.reading.subscribe();
        let next = readings.wait_for(|reading| {
            let knows_switches = reading.switches_read_at.is_none_or(|stops| stops == reading.stops);
            (reading.is_clear.is_some() || !reading.has_sensor) && (knows_switches || !self.has_home)
        });
        drop(tokio::time::timeout(READING_TIMEOUT, next).await);
    }
}
