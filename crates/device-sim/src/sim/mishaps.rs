//! Faults of a simulated device that a program sets while it runs: a single jam, a late sensor and another mode. Line files have no keys
//! for them.

use std::collections::VecDeque;

use brigade_protocol::{Action, Lane, Millis, Mode};

use super::faults::FaultHandle;

/// The state of a robot's gripper after a jam.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Grip {
    /// A pizza that the robot was holding has fallen to the floor.
    Empty,
    /// The robot holds the task's pizza.
    Full,
    /// The robot holds the task's pizza, but can't tell what it is.
    Unknown,
}

#[derive(Debug, Default)]
pub(super) struct Mishaps {
    jam: Option<(Action, Grip)>,
    sensor_lag_ms: Millis,
    mode: Option<Mode>,
    retreats: bool,
    senses_position: bool,
}

impl FaultHandle {
    /// Makes the next task with this action fail halfway through, with the code JAMMED.
    pub fn jam_next(&self, action: Action, grip: Grip) {
        self.mishaps.lock().jam = Some((action, grip));
    }

    /// Makes the device's sensors show each change this much later.
    pub fn delay_sensors(&self, lag_ms: Millis) {
        self.mishaps.lock().sensor_lag_ms = lag_ms;
    }

    /// Makes a robot leave its place whenever it stops or starts up, and report that it is clear.
    pub fn retreat_on_stop(&self) {
        self.mishaps.lock().retreats = true;
    }

    pub(super) fn retreats(&self) -> bool {
        self.mishaps.lock().retreats
    }

    /// Gives a robot a sensor that says when it is clear.
    pub(crate) fn sense_position(&self) {
        self.mishaps.lock().senses_position = true;
    }

    pub(super) fn senses_position(&self) -> bool {
        self.mishaps.lock().senses_position
    }

    pub fn switch_mode(&self, mode: Mode) {
        self.mishaps.lock().mode = Some(mode);
    }

    /// Calls off a jam that has not happened yet, and returns to automatic mode.
    pub fn end_mishaps(&self) {
        let mut mishaps = self.mishaps.lock();
        (mishaps.jam, mishaps.mode) = (None, None);
    }

    pub(super) fn take_jam(&self, action: Action) -> Option<Grip> {
        self.mishaps.lock().jam.take_if(|(wanted, _)| *wanted == action).map(|(_, grip)| grip)
    }

    pub(super) fn read_mode(&self) -> Mode {
        self.mishaps.lock().mode.unwrap_or(Mode::Automatic)
    }

    pub(super) fn read_sensor_lag_ms(&self) -> Millis {
        self.mishaps.lock().sensor_lag_ms
    }
}

/// The sensors of a device's lanes.
#[derive(Debug)]
pub(super) struct Sensors {
    shown: Vec<Lane>,
    /// The changes that are not shown yet, each with its time. The moves within one lag limit their number.
    pending: VecDeque<(Millis, Vec<Lane>)>,
}

impl Sensors {
    pub(crate) fn new(occupied: Vec<Lane>) -> Self {
        Self { shown: occupied, pending: VecDeque::new() }
    }

    /// Returns the lanes that are shown as occupied, given those that really are.
    pub(crate) fn read(&mut self, now: Millis, lag_ms: Millis, occupied: &[Lane]) -> Vec<Lane> {
        if self.pending.back().map_or(&self.shown, |(_, lanes)| lanes) != occupied {
            self.pending.push_back((now + lag_ms, occupied.to_vec()));
        }
        while self.pending.front().is_some_and(|(at, _)| *at <= now) {
            self.shown = self.pending.pop_front().expect("the queue has a first element").1;
        }
        self.shown.clone()
    }

    pub(crate) fn next_change_at(&self) -> Option<Millis> {
        self.pending.front().map(|(at, _)| *at)
    }
}
