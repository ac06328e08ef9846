//! Fault injection for a simulated device. The settings can be changed while the device is running.

use std::sync::Arc;

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

use brigade_device::runtime::LinkFaults;
use brigade_protocol::Message;

/// Faults to inject into a device. All are off by default.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Faults {
    /// No message is sent or received. Running tasks continue.
    pub silent: bool,
    /// Duration of tasks, as a percentage of the normal duration: 200 means half speed. Bakes are not affected.
    pub slow_pct: u32,
    /// Tasks make no progress. Heartbeats and the watchdog still work.
    pub stuck: bool,
    /// Tasks make no progress, and the watchdog is broken. Heartbeats still work.
    pub frozen: bool,
    /// The emergency stop is pressed: motion stops, but heat stays on.
    pub estop: bool,
    /// All new tasks are refused with REJECTED_BUSY.
    pub refuse: bool,
    /// All tasks except bakes and `home` fail halfway through, with the code JAMMED.
    pub fail: bool,
    /// Every state message is sent twice.
    pub double_report: bool,
    /// Number of upcoming state messages to drop.
    pub lost_reports: u32,
    /// Camera: percentage of inspections that wrongly return FAIL.
    pub wrong_verdict_pct: u8,
    /// Camera: percentage of inspections that return UNSURE.
    pub unsure_pct: u8,
    /// Oven: the heat stays on even when `on_overdue` should switch it off.
    pub heat_stays_on: bool,
    /// Oven: the chamber is at room temperature. Bakes still end on time, and report that temperature.
    pub cold: bool,
}

impl Default for Faults {
    fn default() -> Self {
        Self {
            silent: false,
            slow_pct: 100,
            stuck: false,
            frozen: false,
            estop: false,
            refuse: false,
            fail: false,
            double_report: false,
            lost_reports: 0,
            wrong_verdict_pct: 0,
            unsure_pct: 0,
            heat_stays_on: false,
            cold: false,
        }
    }
}

impl Faults {
    /// Returns true if these faults stop a conveyor's belt.
    pub(super) fn stops_belt(&self) -> bool {
        self.stuck || self.frozen || self.estop
    }
}

/// Shared handle to a device's fault injection settings.
#[derive(Clone, Debug, Default)]
pub struct FaultHandle {
    faults: Arc<Mutex<Faults>>,
    pub(super) mishaps: Arc<Mutex<super::mishaps::Mishaps>>,
}

impl FaultHandle {
    pub fn new(faults: Faults) -> Self {
        Self { faults: Arc::new(Mutex::new(faults)), mishaps: Arc::default() }
    }

    /// Returns a copy of the current fault injection settings.
    pub fn get(&self) -> Faults {
        self.faults.lock().clone()
    }

    /// Updates the fault injection settings.
    pub fn change(&self, change: impl FnOnce(&mut Faults)) {
        change(&mut self.faults.lock());
    }
}

impl LinkFaults for FaultHandle {
    fn copies(&mut self, message: &Message) -> u8 {
        let is_state = matches!(message, Message::State(_));
        let mut copies = 1;
        self.change(|faults| {
            if faults.silent {
                copies = 0;
            } else if is_state && faults.lost_reports > 0 {
                faults.lost_reports -= 1;
                copies = 0;
            } else if is_state && faults.double_report {
                copies = 2;
            }
        });
        copies
    }

    fn can_receive(&self) -> bool {
        !self.get().silent
    }

    fn has_watchdog(&self) -> bool {
        !self.get().frozen
    }
}
