//! Defines `Device`, the trait that firmware authors implement. The session decides when each task may start. The device carries out the
//! tasks and reports the results.

use serde_json::{Map, Value};

use super::session::{Notice, Session};
use brigade_protocol::{
    Attempt, Condition, Facts, Fault, Hold, Lane, Millis, Mode, Observation, Photo, ProgramId, TaskStart,
};

/// A machine, as seen by the session. No method may block.
pub trait Device: Send {
    /// Returns the device's identity and capabilities.
    fn facts(&self) -> Facts;

    /// Returns the current status: sensors, switches, and the pizzas on the device.
    fn status(&mut self, now: Millis) -> Status;

    /// Starts this task immediately. The session has already checked that the task may start. `poll` must then report the progress and the
    /// result.
    fn start(&mut self, now: Millis, task: &TaskStart);

    /// Stops this task safely. Once the machine has come to a stop, `poll` must report `End::Cancelled`, or another result if the task had
    /// already ended.
    fn stop(&mut self, now: Millis, attempt: &Attempt);

    /// Returns true if the device has its own watchdog. That watchdog must stop a task after `max_ms`, and then report a failure with the
    /// code WATCHDOG. A machine that can't stop instantly needs its own watchdog, because the session's watchdog reports the failure
    /// without waiting for the machine to stop.
    fn has_watchdog(&self) -> bool {
        false
    }

    /// Pauses all work that can be paused if `held` is true, and resumes it if `held` is false. Ovens keep heating.
    fn hold(&mut self, now: Millis, held: bool);

    /// Returns true if the machine stands still because of a hold. Only then are its tasks reported as PAUSED.
    fn pauses_on_hold(&self) -> bool {
        false
    }

    /// For robots: called for each task that has not paused within a second of a hold. Must end the motion, as `stop` does.
    fn stop_for_hold(&mut self, now: Millis, attempt: &Attempt) {
        self.stop(now, attempt);
    }

    /// For ovens: called when a pizza has been in this slot for too long. Switch the heat off, or eject the pizza to the warm shelf.
    fn on_overdue(&mut self, now: Millis, lane: Lane);

    /// For ovens: switches off the heat of this slot immediately. The session has already ended any bake there.
    fn heat_off(&mut self, now: Millis, lane: Lane) {
        self.on_overdue(now, lane);
    }

    /// For ovens that declare `changeover_ms`: begins to change to this program. The oven is empty.
    fn set_program(&mut self, now: Millis, program: &ProgramId) {
        let _ = (now, program);
    }

    /// Called when a person or a robot has emptied this lane. A device without a sensor must then report the lane as empty.
    fn on_lane_cleared(&mut self, now: Millis, lane: Lane) {
        let _ = (now, lane);
    }

    /// Runs a self-test. Called only while no task is active.
    fn selftest(&mut self, now: Millis) {
        let _ = now;
    }

    /// Returns true if `poll_selftest` reports the outcome of each self-test. Otherwise, a self-test counts as passed once it has begun.
    fn reports_selftest(&self) -> bool {
        false
    }

    /// Returns whether the self-test has passed, once it has ended. The kitchen waits for 10 s by default.
    fn poll_selftest(&mut self, now: Millis) -> Option<bool> {
        let _ = now;
        None
    }

    /// Returns all events since the last call.
    fn poll(&mut self, now: Millis) -> Vec<DeviceEvent>;

    /// Returns the time at which `poll` should next be called, if the device knows it. `poll` is called at least every 20 ms.
    fn next_poll(&self, now: Millis) -> Option<Millis> {
        let _ = now;
        None
    }

    /// Called whenever the session makes a decision about an instruction or a task. Intended for logging or display.
    fn on_notice(&mut self, now: Millis, notice: &Notice) {
        let _ = (now, notice);
    }

    /// Called when the controller announces a new list of brokers. Store it if the configured brokers may be replaced over time.
    fn on_brokers(&mut self, brokers: &[String]) {
        let _ = brokers;
    }

    /// Called after each session step, so that a user interface, such as the tablet page, can be refreshed.
    fn on_step(&mut self, now: Millis, session: &Session) {
        let _ = (now, session);
    }
}

/// Current status of a device.
#[derive(Clone, Debug, PartialEq)]
pub struct Status {
    /// Operating mode: whether the controller or a person controls the device.
    pub mode: Mode,
    /// STOPPED, ABORTED or SUSPENDED, if one of them applies. If None, the session derives the condition from its tasks.
    pub condition: Option<Condition>,
    /// True while an emergency stop is pressed or has not been reset.
    pub estop: bool,
    /// False while the device is not accepting new tasks, for example during cleaning. New tasks are then refused with REJECTED_BUSY.
    pub accepts: bool,
    /// Pizzas that are physically on the device. An oven may leave the `pizza` field unset, because the session looks up the pizza's ID in
    /// the bake task.
    pub holds: Vec<Hold>,
    /// Currently active errors.
    pub errors: Vec<Fault>,
    /// Amount of each ingredient in the device. If a `prep` task changes an amount, update this field by the time the task ends.
    pub hoppers: brigade_protocol::dish::Amounts,
    /// Telemetry, for display.
    pub telem: Option<Map<String, Value>>,
    /// The tasks that may start now. Used when a person stands in for a robot and starts each task manually. If None, any task listed in a
    /// lease may start.
    pub begins: Option<Vec<Attempt>>,
}

impl Default for Status {
    fn default() -> Self {
        let (condition, holds, errors, telem, begins) = (None, vec![], vec![], None, None);
        Self {
            mode: Mode::Automatic,
            condition,
            estop: false,
            accepts: true,
            holds,
            errors,
            hoppers: Default::default(),
            telem,
            begins,
        }
    }
}

/// An event on a device.
#[derive(Clone, Debug, PartialEq)]
pub enum DeviceEvent {
    /// A task made progress.
    Progress {
        attempt: Attempt,
        /// Progress in percent, 0 to 100.
        pct: u8,
    },
    /// A task ended.
    Ended { attempt: Attempt, end: End },
    /// A camera made an observation.
    Seen(Observation),
    /// A camera has stored the photo for an inspection. Report this before the task's end.
    Photographed { attempt: Attempt, photo: Photo },
}

/// Result of a task that ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum End {
    /// The task succeeded.
    Finished {
        /// A camera's verdict: PASS, FAIL or UNSURE. Empty for other devices.
        code: String,
        /// Temperature at the end, in tenths of a degree Celsius, if the device measures it.
        temp_dc: Option<i32>,
    },
    /// The task failed.
    Failed {
        /// Failure code: DROPPED, JAMMED, …
        code: String,
        /// Human-readable explanation.
        detail: String,
    },
    /// The task was stopped on request.
    Cancelled,
}
