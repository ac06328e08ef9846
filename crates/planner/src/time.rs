//! Uncertain times, and the seeded random number generator used to sample them.

/// Milliseconds. Points in time are relative to now, so past times are negative.
pub type Ms = i64;

/// A time later than any planned time, but small enough that adding to it does not overflow.
pub(crate) const NEVER: Ms = 1 << 42;

/// A duration or a point in time that is uniformly distributed over `mean` ± `width`.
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

    /// Estimates the remaining time for a task that has already been running for `elapsed`. The more overdue the task is, the higher the
    /// upper bound of the estimate.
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

/// A random number generator that produces the same sequence on every machine.
pub(crate) struct SeededRng(pub u64);

impl SeededRng {
    /// Returns a number from 0 to `count` − 1.
    pub(crate) fn pick(&mut self, count: usize) -> usize {
        self.0 = self.0.wrapping_add(0x9E37_79B9_7F4A_7C15);
        (((mix(self.0, 0) >> 32) * count as u64) >> 32) as usize
    }

    pub(crate) fn draw_deviation(&mut self) -> Deviation {
        // The result is the sum of two random terms. The smaller term lets a sample fall slightly outside `mean` ± `width`, because `width`
        // is only an estimate.
        let bits = self.pick(1 << 20) as i64;
        Deviation((bits >> 9) - 1_024 + (bits & 511) - 256)
    }
}

/// A random deviation from the mean, in units of `Time::width` / 1,024.
#[derive(Clone, Copy, Default)]
pub(crate) struct Deviation(i64);

impl Deviation {
    pub(crate) fn apply(self, time: Time) -> Ms {
        time.mean + ((time.width * self.0) >> 10)
    }
}
