//! Long-term statistics for sampling futures: how much task times vary, and how often work fails. Since rules version 6.
//!
//! A `Pace` follows changes quickly, but is too noisy to estimate a risk of one in a thousand.

use brigade_planner::{Ms, Time};
use serde::{Deserialize, Serialize};

use crate::{Action, DeviceId, Kitchen, Millis, Rules};

/// Number of samples after which older ones fade.
const WINDOW: i64 = 64;
/// The planned time, in the unit of a `Variation`.
const PLANNED: i64 = 100_000;
/// Variance that is assumed until there are samples: evenly distributed within ±10%.
const INITIAL_VARIANCE: i64 = (PLANNED / 10).pow(2) / 3;
/// Differences below 0.5% are caused by message delays.
const RESOLUTION: i64 = PLANNED / 200;

/// Mean and variance of the difference between measured and planned times, in 100,000ths of the planned time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Variation {
    count: i64,
    mean: i64,
    variance: i64,
}

impl Variation {
    /// `recent_permille` is the short-term mean. If it drifts away, the device has changed, and old samples fade faster.
    pub(super) fn learn(&mut self, permille: u32, recent_permille: u32) {
        let offset = |permille: u32| i64::from(permille) * PLANNED / 1_000 - PLANNED - self.mean;
        let deviation = self.variance.isqrt();
        let has_changed = offset(recent_permille).abs() > deviation + 4 * RESOLUTION;
        // One interrupted task must not make the kitchen cautious for hours.
        let limit = if self.count < 3 { i64::MAX } else { 3 * deviation + PLANNED / 5 };
        let error = offset(permille).clamp(-limit, limit);
        self.count = (self.count + 1).min(if has_changed { 8 } else { WINDOW });
        self.mean += error / self.count;
        self.variance = (self.variance + error * error / self.count) * (self.count - 1) / self.count;
    }

    /// Returns the statistics of a part, such as one device, if they clearly differ from those of the whole.
    pub(crate) fn refine(self, part: Self) -> Self {
        let (whole, own) = (self.variance + RESOLUTION.pow(2), part.variance + RESOLUTION.pow(2));
        let is_known = part.count >= 8;
        let is_shifted = (part.mean - self.mean).pow(2) * part.count > 9 * if is_known { own } else { whole };
        let differs = is_shifted || (is_known && own > 2 * whole) || (part.count >= 4 && 32 * own < whole);
        if differs || part.count >= WINDOW / 2 { part } else { self }
    }

    /// Returns the duration of a task that is planned to take `ms`.
    pub(crate) fn estimate(self, ms: Millis) -> Time {
        let is_exact = self.count >= 2 && self.variance < RESOLUTION.pow(2) || self.count == 1 && self.mean == 0;
        let doubt = if is_exact || self.count >= WINDOW / 4 { 0 } else { 2 * INITIAL_VARIANCE };
        let variance = (self.variance * (self.count + 2) + doubt) / (self.count + 2);
        // A mean that chance can explain is less reliable than the recipe.
        let mean = if self.mean.pow(2) * self.count > 4 * variance { self.mean } else { 0 };
        let width = (3 * variance).isqrt().min((PLANNED + mean) * 3 / 4);
        Time { mean: (ms as Ms * (PLANNED + mean) / PLANNED).max(1), width: ms as Ms * width / PLANNED }
    }
}

/// Working time after which the counts of a `Reliability` are halved.
const MEMORY_MS: Millis = 16 * 3_600_000;

/// Recent failures and working time of all after-oven robots.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reliability {
    milli_failures: u64,
    worked_ms: Millis,
}

impl Reliability {
    /// Returns the mean time between failures of one robot. It is 500 hours in a new kitchen.
    pub(crate) fn estimate_mtbf_ms(self) -> Millis {
        (self.worked_ms + 1_800_000) * 1_000 / (self.milli_failures + 1)
    }
}

impl Kitchen {
    pub(super) fn learn_reliability(&mut self, device: &DeviceId, worked_ms: Millis, failures: u64) {
        if self.rules() >= Rules::FUTURES && self.devices.get(device).is_some_and(|d| d.facts.can(Action::Unload)) {
            let record = &mut self.meta.reliability;
            let divisor = 1 + u64::from(record.worked_ms > MEMORY_MS);
            record.worked_ms = record.worked_ms / divisor + worked_ms.min(MEMORY_MS);
            record.milli_failures = record.milli_failures / divisor + 1_000 * failures;
        }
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
    fn timed_and_early_ovens_are_told_apart_from_noisy_ones() {
        let all = learn_all((0..200).map(|n| 900 + n * 67 % 201), 1_000);
        assert!((18_000..22_000).contains(&all.estimate(200_000).width), "{all:?}");
        assert_eq!(all.refine(learn_all([1_000; 4], 1_000)).estimate(200_000), Time::exact(200_000));
        assert_eq!(all.refine(learn_all([800; 2], 800)).estimate(200_000), Time::exact(160_000));
        assert_eq!(all.refine(learn_all([950, 1_080], 1_000)), all);
    }
}
