//! The faults that a line file can give a simulated device.

use serde::{Deserialize, Serialize};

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
