//! An after-oven robot's timetable: the periods in which it is busy, and the gaps between them.
//!
//! The timetable takes the observed variation in timing into account: each reservation is padded at both ends, in case the pizza is early
//! or late.

use crate::devices::learned::{Learned, Pace};
use crate::ids::{DeviceId, Millis};

use crate::recipe::{Gate, Recipe};

/// Usual time to inspect a pizza between `unload` and `finish`, in milliseconds.
pub(super) const VERDICT_MS: Millis = 200;

/// Start and end of a period in which a robot is busy.
pub(crate) type Span = (Millis, Millis);

/// An after-oven robot.
#[derive(Clone)]
pub(crate) struct Robot<'k> {
    pub id: &'k DeviceId,
    pub unload: Pace,
    /// The robot's declared unload time. Set to 0 once the kitchen has learned the robot's actual speed.
    pub declared_unload_ms: Millis,
    pub finish: Option<&'k Learned>,
    /// Busy periods, sorted by start time.
    pub spans: Vec<Span>,
}

/// Returns the safety margin to add at each end of a robot's reservation for unloading, in case the bake ends early or late. The margin is
/// 7/8 of `spread_ms`, although one bake in ten is late by more than `spread_ms`. Exceeding the margin is acceptable, because a baked pizza
/// can wait in the oven until its window ends.
pub(crate) fn margin(spread_ms: Millis) -> Millis {
    spread_ms * 7 / 8
}

impl<'k> Robot<'k> {
    /// Returns how long this robot needs to unload a pizza, wait for the verdict and finish the pizza.
    pub(crate) fn exit_ms(&self, recipe: &Recipe) -> Millis {
        self.exit(recipe).0
    }

    /// Returns two durations: the time that this robot is expected to need to unload and finish a pizza, and the extra time that it might
    /// need.
    pub(crate) fn exit(&self, recipe: &Recipe) -> (Millis, Millis) {
        let verdict_ms = if recipe.gates.bake == Gate::None { 0 } else { VERDICT_MS };
        let finish = self.find_finishing_pace(recipe);
        let span = self.unload_ms(recipe) + verdict_ms + finish.mean_ms(recipe.finish_ms);
        (span, finish.spread_ms(recipe.finish_ms))
    }

    pub(crate) fn find_finishing_pace(&self, recipe: &Recipe) -> Pace {
        self.finish.map_or(Pace::default(), |learned| learned.pace(&recipe.id))
    }

    pub(crate) fn unload_ms(&self, recipe: &Recipe) -> Millis {
        self.unload.mean_ms(recipe.transfer_ms).max(self.declared_unload_ms)
    }

    /// Returns the earliest time, at or after `from`, at which the robot can start work that lasts `span` milliseconds. The robot must also
    /// be free for the preceding `before` milliseconds.
    pub(crate) fn gap(&self, from: Millis, before: Millis, span: Millis) -> Millis {
        first_gap(&self.spans, from.saturating_sub(before), before + span) + before
    }

    pub(crate) fn reserve(&mut self, span: Span) {
        let at = self.spans.partition_point(|s| *s <= span);
        self.spans.insert(at, span);
    }
}

/// Returns the start of the first gap that is at least `span` long, searching from `from` onwards. `plan` is the sorted list of busy
/// periods.
fn first_gap(plan: &[Span], from: Millis, span: Millis) -> Millis {
    let mut at = from;
    for (busy_from, busy_until) in plan {
        if at + span <= *busy_from {
            break;
        }
        at = at.max(*busy_until);
    }
    at
}

#[cfg(test)]
mod tests {
    use super::first_gap;

    #[test]
    fn first_gap_returns_earliest_gap_that_fits() {
        let plan = [(10, 20), (25, 40), (60, 70)];
        assert_eq!(first_gap(&plan, 0, 10), 0);
        assert_eq!(first_gap(&plan, 5, 10), 40);
        assert_eq!(first_gap(&plan, 5, 5), 5);
        assert_eq!(first_gap(&plan, 20, 5), 20);
        assert_eq!(first_gap(&plan, 41, 30), 70);
        assert_eq!(first_gap(&[], 7, 30), 7);
    }
}
