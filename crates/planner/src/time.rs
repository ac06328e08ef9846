//! Uncertain times, and the seeded generator that samples them.

/// Milliseconds. A point in time is relative to the present, and negative if it is in the past.
pub type Ms = i64;

/// Later than any planned time, and small enough for sums.
pub(crate) const NEVER: Ms = 1 << 42;

/// A duration or a point in time that is evenly distributed within `mean` ± `width`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Time {
    pub mean: Ms,
    pub width: Ms,
}

impl Time {
    pub fn exact(mean: Ms) -> Self {
        Self { mean, width: 0 }
    }

    pub fn delay(self, ms: Ms) -> Self {
        Self { mean: self.mean + ms, ..self }
    }

    /// Returns the remaining time of a task that has not ended after `elapsed`. The longer it is overdue, the longer it may take.
    pub fn deduct(self, elapsed: Ms) -> Self {
        let earliest = (self.mean - self.width - elapsed).max(1);
        let latest = (self.mean + self.width - elapsed).abs().max(earliest);
        Self { mean: (earliest + latest) / 2, width: (latest - earliest) / 2 }
    }
}

/// Mixes a value into a hash (SplitMix64).
pub fn mix(hash: u64, value: u64) -> u64 {
    let z = (hash ^ value).wrapping_add(0x9E37_79B9_7F4A_7C15);
    let z = (z ^ (z >> 30)).wrapping_mul(0xBF58_476D_1CE4_E5B9);
    let z = (z ^ (z >> 27)).wrapping_mul(0x94D0_49BB_1331_11EB);
    z ^ (z >> 31)
}

/// A generator that gives the same numbers on every machine.
pub(crate) struct Dice(pub u64);

impl Dice {
    /// Returns a number from 0 to `count` − 1.
    pub fn pick(&mut self, count: usize) -> usize {
        self.0 = self.0.wrapping_add(0x9E37_79B9_7F4A_7C15);
        (((mix(self.0, 0) >> 32) * count as u64) >> 32) as usize
    }

    pub fn draw_luck(&mut self) -> Luck {
        // The second term adds short tails, because a width is only an estimate.
        let bits = self.pick(1 << 20) as i64;
        Luck((bits >> 9) - 1_024 + (bits & 511) - 256)
    }
}

/// A deviation from the mean, in 1,024ths of the width.
#[derive(Clone, Copy, Default)]
pub(crate) struct Luck(i64);

impl Luck {
    pub fn apply(self, time: Time) -> Ms {
        time.mean + ((time.width * self.0) >> 10)
    }
}
