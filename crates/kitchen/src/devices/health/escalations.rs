//! Records the devices that have failed too often.

use serde::{Deserialize, Serialize};

use crate::state::table::{Table, owns_rows};
use crate::{DeviceId, Millis};

/// Number of escalations that are kept.
const ESCALATIONS_MAX: u64 = 100;

/// A record of a device that has failed too often.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Escalation {
    pub device: DeviceId,
    /// Number of failures within `within_ms`.
    pub failures: u32,
    pub within_ms: Millis,
    /// Kitchen time of the escalation.
    pub at: Millis,
    /// Wall-clock time of the escalation, for display.
    pub wall: u64,
}

/// The latest escalations, by sequence number.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Escalations {
    rows: Table<u64, Escalation>,
}

owns_rows!(Escalations, u64, Escalation);

impl Escalations {
    pub(in crate::devices) fn record(&mut self, escalation: Escalation) {
        let number = self.keys().next_back().map_or(1, |n| n + 1);
        self.rows.insert(number, escalation);
        let oldest: Vec<u64> = self.keys().copied().take_while(|n| n + ESCALATIONS_MAX <= number).collect();
        for number in oldest {
            self.rows.remove(&number);
        }
    }
}
