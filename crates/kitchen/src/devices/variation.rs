//! Long-term statistics that the planner uses to generate random scenarios: how much task times vary, and how often tasks fail.
//!
//! A `Pace` reacts quickly to changes, but is too noisy to estimate a one-in-a-thousand risk.

use brigade_planner::{Ms, Time};
use serde::{Deserialize, Serialize};

use crate::{Action, DeviceId, Kitchen, Millis};

/// Window size of the moving average, in samples.
const WINDOW: i64 = 64;
/// The planned time (100%), in the fixed-point units that `Variation` uses.
const PLANNED: i64 = 100_000;
/// Variance assumed until samples are available. It corresponds to a uniform distribution within ±10%.
const INITIAL_VARIANCE: i64 = (PLANNED / 10).pow(2) / 3;
/// Differences below 0.5% are treated as noise from message delays.
const RESOLUTION: i64 = PLANNED / 200;

/// Mean and variance of the difference between measured and planned times. The unit is 1/100,000 of the planned time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Variation {
    count: i64,
    mean: i64,
    variance: i64,
}

impl Variation {
    /// Adds a sample. `recent_permille` is the short-term mean. If the short-term and long-term means drift apart, the device's speed is
    /// assumed to have changed, and older samples are given less weight.
    pub(super) fn learn(&mut self, permille: u32, recent_permille: u32) {
        let offset = |permille: u32| i64::from(permille) * PLANNED / 1_000 - PLANNED - self.mean;
        let deviation = self.variance.isqrt();
        let has_changed = offset(recent_permille).abs() > deviation + 4 * RESOLUTION;
        // Clamp outliers, so that a single interrupted task does not inflate the estimates for hours.
        let limit = if self.count < 3 { i64::MAX } else { 3 * deviation + PLANNED / 5 };
        let error = offset(permille).clamp(-limit, limit);
        self.count = (self.count + 1).min(if has_changed { 8 } else { WINDOW });
        self.mean += error / self.count;
        self.variance = (self.variance + error * error / self.count) * (self.count - 1) / self.count;
    }

    /// Chooses between the overall statistics (`self`) and the statistics for a subset, such as one device (`part`). Returns `part` if it
    /// clearly differs from `self`, or if it has enough samples. Otherwise, returns `self`.
    pub(crate) fn refine(self, part: Self) -> Self {
        let (whole, own) = (self.variance + RESOLUTION.pow(2), part.variance + RESOLUTION.pow(2));
        let is_known = part.count >= 8;
        let is_shifted = (part.mean - self.mean).pow(2) * part.count > 9 * if is_known { own } else { whole };
        let differs = is_shifted || (is_known && own > 2 * whole) || (part.count >= 4 && 32 * own < whole);
        if differs || part.count >= WINDOW / 2 { part } else { self }
    }

    /// Estimates the actual duration of a task that is planned to take `ms`.
    pub(crate) fn estimate(self, ms: Millis) -> Time {
        let is_exact = self.count >= 2 && self.variance < RESOLUTION.pow(2) || self.count == 1 && self.mean == 0;
        let doubt = if is_exact || self.count >= WINDOW / 4 { 0 } else { 2 * INITIAL_VARIANCE };
        let variance = (self.variance * (self.count + 2) + doubt) / (self.count + 2);
        // Use the recipe time unless the measured mean differs from it by a statistically significant amount.
        let mean = if self.mean.pow(2) * self.count > 4 * variance { self.mean } else { 0 };
        let width = (3 * variance).isqrt().min((PLANNED + mean) * 3 / 4);
        Time { mean: (ms as Ms * (PLANNED + mean) / PLANNED).max(1), width: ms as Ms * width / PLANNED }
    }
}

/// The counters in `Reliability` are halved after this much working time.
const MEMORY_MS: Millis = 16 * 3_600_000;

/// Recent failure count and total working time across all after-oven robots.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reliability {
    milli_failures: u64,
    worked_ms: Millis,
}

impl Reliability {
    /// Returns a robot's mean time between failures. The initial estimate for a new kitchen is 500 hours.
    pub(crate) fn estimate_mtbf_ms(self) -> Millis {
        (self.worked_ms + 1_800_000) * 1_000 / (self.milli_failures + 1)
    }
}

pub(super) fn learn_reliability(kitchen: &mut Kitchen, device: &DeviceId, worked_ms: Millis, failures: u64) {
    if kitchen.devices.get(device).is_some_and(|d| d.facts.can(Action::Unload)) {
        let record = &mut kitchen.learned.reliability;
        let divisor = 1 + u64::from(record.worked_ms > MEMORY_MS);
        record.worked_ms = record.worked_ms / divisor + worked_ms.min(MEMORY_MS);
        record.milli_failures = record.milli_failures / divisor + 1_000 * failures;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn learn_all(samples: impl IntoIterator<Item = u32>, recent: u32) -> Variation {
        let mut variation = Variation::default();
        samples.into_iter().for_each(|permille| variation.learn(permille, recent));
        variation
    }

    #[test]
    fn refine_uses_device_statistics_only_if_they_differ_significantly() {
        let all = learn_all((0..200).map(|n| 900 + n * 67 % 201), 1_000);
        assert!((18_000..22_000).contains(&all.estimate(200_000).width), "{all:?}");
        assert_eq!(all.refine(learn_all([1_000; 4], 1_000)).estimate(200_000), Time::exact(200_000));
        assert_eq!(all.refine(learn_all([800; 2], 800)).estimate(200_000), Time::exact(160_000));
        assert_eq!(all.refine(learn_all([950, 1_080], 1_000)), all);
    }
}
