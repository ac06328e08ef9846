//! Models clock drift on nodes and devices, and each node's estimate of kitchen time.

use brigade_kitchen::Millis;

use crate::run::Simulation;

/// A clock with its own offset and a slight drift.
#[derive(Clone, Copy, Debug)]
pub struct Clock {
    pub offset_ms: Millis,
    /// Clock rate in parts per million, where 1,000,000 means no drift. All time-based safety proofs assume that the drift is at most 1%,
    /// so the simulation stays within that limit.
    pub speed_ppm: u64,
}

impl Clock {
    /// Converts true time to this clock's reading.
    pub fn at(&self, now: Millis) -> Millis {
        self.offset_ms + now * self.speed_ppm / 1_000_000
    }

    /// Converts a reading of this clock to true time.
    pub fn when(&self, shown: Millis) -> Millis {
        (shown.saturating_sub(self.offset_ms) * 1_000_000).div_ceil(self.speed_ppm)
    }
}

impl Simulation {
    /// Returns a node's time (CLOCK_BOOTTIME).
    pub fn mono(&self, node: usize) -> Millis {
        self.nodes[node].clock.at(self.now)
    }

    /// Returns the kitchen's time as estimated by a node.
    pub fn kitchen_now(&self, node: usize) -> Millis {
        self.nodes[node].kitchen_clock.anchor().at_boottime(self.mono(node))
    }

    /// Returns a node's wall-clock time. It may jump, which affects only scheduled orders.
    pub fn wall(&self, node: usize) -> u64 {
        (1_700_000_000_000 + self.now as i64 + self.nodes[node].wall_shift_ms) as u64
    }
}
