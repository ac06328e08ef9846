//! Counts the discards that have left their pizza where it was, so that no robot repeats one for ever.

use serde::{Deserialize, Serialize};

use crate::work::Purpose;
use crate::{Attempt, Content, Kitchen, Outcome, PizzaId, Place};

/// A robot that reports success twice, while a sensor still sees the pizza, will not do better.
const SUCCESSES_MAX: u8 = 2;
/// With the default settings, the last of these tries follows a quarantine, so a short fault does not use them up.
const FAILURES_MAX: u8 = 6;

/// The discards that robots have started on a lane's pizza.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct DiscardTries {
    pizza: PizzaId,
    successes: u8,
    failures: u8,
}

pub(crate) fn count_discard(kitchen: &mut Kitchen, attempt: &Attempt, outcome: &Outcome) {
    let pizza = attempt.id.task.pizza;
    let is_counted = Purpose::of(attempt.id.task) == Purpose::Discard;
    let Some(place) = attempt.touches.last().filter(|place| is_counted && kitchen.devices.holds(place, pizza)) else {
        return;
    };
    kitchen.devices.change_lane(place, |lane| {
        let earlier = lane.discards.filter(|tries| tries.pizza == pizza);
        let tries = lane.discards.insert(earlier.unwrap_or(DiscardTries { pizza, successes: 0, failures: 0 }));
        match outcome {
            Outcome::Succeeded(_) => tries.successes += 1,
            Outcome::Failed(_) | Outcome::Vanished(_) => tries.failures += 1,
            Outcome::NotStarted(_) => {}
        }
    });
}

/// Returns true if the pizza in this lane needs a person, because robots have had all their tries.
pub(crate) fn is_stuck_in_lane(kitchen: &Kitchen, place: &Place) -> bool {
    let Some(lane) = kitchen.devices.lane(place) else { return false };
    lane.discards.is_some_and(|tries| {
        lane.content == Some(Content::Pizza(tries.pizza))
            && (tries.successes >= SUCCESSES_MAX || tries.failures >= FAILURES_MAX)
    })
}
