//! The inaccurate clocks of nodes and devices, and the kitchen's time as estimated by a node.

use brigade_kitchen::Millis;

use crate::run::Simulation;

/// A clock with its own starting point and a slightly inaccurate speed.
#[derive(Clone, Copy, Debug)]
pub struct Clock {
    pub offset_ms: Millis,
    /// Speed in millionths of true time: 1,000,000 is exact. The error is at most 1%, as all time-based proofs assume.
    pub speed_ppm: u64,
}

impl Clock {
    /// Returns the time that the clock shows at the given true time.
    pub fn at(&self, now: Millis) -> Millis {
        self.offset_ms + now * self.speed_ppm / 1_000_000
    }

    /// Returns the true time at which the clock will show the given time.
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

    /// Returns a node's wall-clock time. It may jump, and no decision depends on it.
    pub fn wall(&self, node: usize) -> u64 {
        (1_700_000_000_000 + self.now as i64 + self.nodes[node].wall_shift_ms) as u64
    }
}
