//! Estimates actual task durations from successful attempts, per device, action and recipe.
//!
//! A pace is the ratio of measured time to recipe time, in thousandths. A robot that always takes 10% longer than the recipe says
//! has a pace of 1,100, whatever it makes. Paces are integers within fixed limits, so that a single wrong report can't distort
//! the plan much.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::variation::{Reliability, Variation};
use super::{Devices, variation};
use crate::ids::{DeviceId, Millis, RecipeId};
use crate::state::meta::keeps_in_meta;
use crate::state::table::{Table, owns_rows};
use crate::vocabulary::Action;
use crate::{Attempt, Kitchen};

/// Limits for a measured pace, in thousandths.
const PACE_MIN: u32 = 250;
const PACE_MAX: u32 = 4_000;
/// Maximum number of recipes tracked individually. Other recipes fall back to the device's overall pace.
const RECIPES_MAX: usize = 32;
/// Minimum number of samples before a per-recipe pace is used.
const SAMPLES_MIN: u32 = 5;
/// Size of the moving average's window, in samples. Once the window is full, each new sample has a weight of one eighth.
const WINDOW: u32 = 8;

/// A device's pace, in thousandths of the planned time, and how much that pace varies.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pace {
    /// Number of samples, capped at 1,000.
    pub seen: u32,
    /// Moving average, weighted towards recent samples.
    pub mean: u32,
    /// Mean absolute deviation.
    pub deviation: u32,
    /// Long-term statistics.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub variation: Variation,
}

/// The initial estimate is the recipe time, ±3%.
impl Default for Pace {
    fn default() -> Self {
        Self { seen: 0, mean: 1_000, deviation: 20, variation: Variation::default() }
    }
}

impl Pace {
    fn learn(&mut self, permille: u32) {
        self.seen = (self.seen + 1).min(1_000);
        self.deviation = towards(self.deviation, permille.abs_diff(self.mean), (self.seen + 1).clamp(2, WINDOW));
        self.mean = towards(self.mean, permille, self.seen.clamp(2, WINDOW));
    }

    /// Returns the mean duration of a task planned to take `ms`.
    pub fn mean_ms(&self, ms: Millis) -> Millis {
        ms * u64::from(self.mean) / 1_000
    }

    /// Returns the 90th-percentile duration of a task planned to take `ms`.
    pub(crate) fn p90_ms(&self, ms: Millis) -> Millis {
        self.mean_ms(ms) + self.spread_ms(ms)
    }

    /// Returns the difference between the 90th percentile and the mean. For uniformly or normally distributed durations, this difference is
    /// 1.6 times the mean absolute deviation.
    pub fn spread_ms(&self, ms: Millis) -> Millis {
        ms * u64::from(self.deviation) * 16 / 10_000
    }
}

/// Moves `from` towards `to` by 1/`parts` of the distance, but by at least 1, so that it eventually reaches `to`.
fn towards(from: u32, to: u32, parts: u32) -> u32 {
    let step = from.abs_diff(to).div_ceil(parts);
    if to > from { from + step } else { from - step }
}

/// Timing statistics learned for one action, either for a single device or across all devices.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Learned {
    /// Pace across all recipes.
    pub overall: Pace,
    /// Pace for each recipe.
    pub recipes: BTreeMap<RecipeId, Pace>,
    /// True if the device's last task of this kind took far too long.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub has_overrun: bool,
}

impl Learned {
    /// Returns the overall pace and the recipe's pace after one more sample. The second is None if the recipe is not tracked.
    fn compute_paces(&self, recipe: Option<&RecipeId>, permille: u32) -> (Pace, Option<Pace>) {
        let learn = |mut pace: Pace| {
            pace.learn(permille);
            pace.variation.learn(permille, pace.mean);
            pace
        };
        let overall = learn(self.overall);
        let new =
            (self.recipes.len() < RECIPES_MAX).then_some(Pace { seen: 0, variation: Variation::default(), ..overall });
        (overall, recipe.and_then(|id| self.recipes.get(id).copied().or(new)).map(learn))
    }

    /// Returns the pace for a recipe, falling back to the overall pace until there are enough samples.
    pub fn pace(&self, recipe: &RecipeId) -> Pace {
        self.recipes.get(recipe).filter(|p| p.seen >= SAMPLES_MIN).copied().unwrap_or(self.overall)
    }
}

/// The learned times of each action, by device. The key None stands for all devices.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Paces {
    rows: Table<(Option<DeviceId>, Action), Learned>,
    pub(super) reliability: Reliability,
}

owns_rows!(Paces, (Option<DeviceId>, Action), Learned);
keeps_in_meta!(Paces { reliability: reliability });

impl Paces {
    pub(crate) fn reliability(&self) -> Reliability {
        self.reliability
    }

    /// Returns a device's learned timing statistics for an action. Falls back to the statistics for all devices if this device has not
    /// completed the action yet.
    pub(crate) fn find(&self, device: &DeviceId, action: Action) -> Option<&Learned> {
        self.get(&(Some(device.clone()), action)).or_else(|| self.get(&(None, action)))
    }

    /// Returns a device's expected pace for the given action and recipe.
    pub(crate) fn pace(&self, device: &DeviceId, action: Action, recipe: &RecipeId) -> Pace {
        self.find(device, action).map_or(Pace::default(), |l| l.pace(recipe))
    }
}

impl Devices {
    /// Returns a device's declared typical and maximum durations for an action. Both are 0 if the action is not declared.
    pub(crate) fn declared_ms(&self, device: &DeviceId, action: Action) -> (Millis, Millis) {
        let facts = self.get(device).map(|d| &d.facts.actions);
        let fact = facts.and_then(|actions| actions.iter().find(|fact| fact.action == action));
        fact.map_or((0, 0), |fact| (fact.typ_ms, fact.max_ms))
    }
}

/// Updates the pace estimates from a successful attempt.
pub(crate) fn learn_from_attempt(kitchen: &mut Kitchen, attempt: &Attempt) {
    let Some(started_at) = attempt.started_at.filter(|_| attempt.typ_ms > 0) else { return };
    if attempt.times.is_some_and(|times| times.is_estimated) {
        return;
    }
    let took_ms = attempt.ended_at(kitchen.now()).saturating_sub(started_at);
    let permille = (took_ms * 1_000 / attempt.typ_ms).clamp(u64::from(PACE_MIN), u64::from(PACE_MAX)) as u32;
    let recipe = kitchen.pizzas.get(&attempt.id.task.pizza).map(|p| p.recipe.clone());
    let action = attempt.id.task.job.action();
    variation::learn_reliability(kitchen, &attempt.device, took_ms, 0);
    // Initially, assume that a new device is as fast as the others.
    let others = kitchen.learned.get(&(None, action)).map_or(Pace::default(), |l| l.overall);
    let new = Learned { overall: Pace { seen: 0, variation: Variation::default(), ..others }, ..Learned::default() };
    if is_first_overrun(kitchen, &attempt.device, action, permille, &new) {
        return;
    }
    for device in [Some(attempt.device.clone()), None] {
        let key = (device, action);
        let before = kitchen.learned.get(&key);
        let (overall, own) = before.unwrap_or(&new).compute_paces(recipe.as_ref(), permille);
        let own = recipe.clone().zip(own);
        let is_same = |before: &Learned| {
            before.overall == overall && own.as_ref().is_none_or(|(id, pace)| before.recipes.get(id) == Some(pace))
        };
        if before.is_some_and(is_same) {
            continue;
        }
        match kitchen.learned.rows.get_mut(&key) {
            Some(learned) => {
                learned.overall = overall;
                learned.recipes.extend(own);
            }
            None => kitchen
                .learned
                .rows
                .insert(key, Learned { overall, recipes: own.into_iter().collect(), has_overrun: false }),
        }
    }
}

/// Returns true for a task that took half as long again as the slow ones so far, unless the one before did too. Such a task has hung for a
/// while. If it counted, the planner would avoid its device, and so never learn that it has recovered. A person's pace does vary that much.
fn is_first_overrun(kitchen: &mut Kitchen, device: &DeviceId, action: Action, permille: u32, new: &Learned) -> bool {
    let is_machine = kitchen.devices.get(device).is_some_and(|it| it.facts.kind != crate::DeviceKind::Human);
    let Some(known) = kitchen.learned.find(device, action).filter(|_| is_machine) else {
        return false;
    };
    let has_overrun = u64::from(permille) > known.overall.p90_ms(1_000) * 3 / 2;
    if has_overrun == known.has_overrun {
        return false;
    }
    let key = (Some(device.clone()), action);
    let own = kitchen.learned.get(&key).unwrap_or(new).clone();
    kitchen.learned.rows.insert(key, Learned { has_overrun, ..own });
    has_overrun
}

/// Returns the expected duration of an action on this device, averaged over all recipes. If the device has never completed the action,
/// its declared duration is used as a lower bound.
pub(crate) fn expected_ms(kitchen: &Kitchen, device: &DeviceId, action: Action, ms: Millis) -> Millis {
    let usual = kitchen.learned.find(device, action).map_or(ms, |l| l.overall.mean_ms(ms));
    usual.max(provisional_ms(kitchen, device, action))
}

/// Returns the duration that a device declares for an action, or 0 once the device has completed that action.
pub(crate) fn provisional_ms(kitchen: &Kitchen, device: &DeviceId, action: Action) -> Millis {
    let is_new = !kitchen.learned.contains(&(Some(device.clone()), action));
    if is_new { kitchen.devices.declared_ms(device, action).0 } else { 0 }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn after(seen: impl IntoIterator<Item = u32>) -> Pace {
        let mut pace = Pace::default();
        seen.into_iter().for_each(|permille| pace.learn(permille));
        pace
    }

    #[test]
    fn spread_is_zero_if_all_times_are_equal() {
        let pace = after([1_000; 20]);
        assert_eq!((pace.mean, pace.spread_ms(60_000)), (1_000, 0));
    }

    #[test]
    fn mean_and_p90_converge_to_measured_time() {
        let pace = after([1_300; 60]);
        assert_eq!((pace.mean_ms(1_000), pace.p90_ms(1_000)), (1_300, 1_300));
    }

    #[test]
    fn p90_is_accurate_for_uniform_distribution() {
        // The samples are evenly distributed from 900 to 1,100, so 90% are below 1,080.
        let pace = after((0..400u32).map(|n| 900 + n * 67 % 201));
        assert!((1_050..=1_110).contains(&pace.p90_ms(1_000)), "{pace:?}");
        assert!((960..=1_040).contains(&pace.mean), "{pace:?}");
    }

    #[test]
    fn p90_recovers_after_single_outlier() {
        let pace = after([1_000; 20].into_iter().chain([4_000]).chain([1_000; 40]));
        assert!(pace.p90_ms(1_000) < 1_050, "{pace:?}");
    }
}
