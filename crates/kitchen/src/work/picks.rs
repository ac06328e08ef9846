//! Moves a prepared pizza from a station into the gripper that will load it.

use super::opening;
use super::steps::TRIES_MAX;
use crate::schedule::access::{self, Side};
use crate::{Attempt, Custody, DiscardReason, Job, Kitchen, Op, Outcome, Params, PizzaId, Place, orders, people};

pub(crate) fn begin_pick(kitchen: &mut Kitchen, id: PizzaId, gripper: Place) {
    let Some(pizza) = kitchen.pizzas.get(&id) else { return };
    let Some((station, recipe)) = pizza.place().cloned().zip(kitchen.recipes.for_pizza(pizza)) else { return };
    if !access::may_enter(kitchen, &station, Side::Exit) {
        return;
    }
    let params = Params { ms: recipe.transfer_ms, oven: Some(station.clone()), ..Params::default() };
    let start = opening::build_start(kitchen, Job::Pick, vec![gripper, station], params);
    opening::open_attempt(kitchen, id, start);
}

pub(super) fn after_pick(kitchen: &mut Kitchen, attempt: &Attempt, outcome: &Outcome) {
    let id = attempt.id.task.pizza;
    match outcome {
        Outcome::Succeeded(_) => kitchen.pizzas.set_custody(id, Custody::On(attempt.lane().clone())),
        Outcome::NotStarted(_) if attempt.id.number < TRIES_MAX => {}
        Outcome::NotStarted(_) | Outcome::Failed(_) | Outcome::Vanished(_) => {
            orders::discard(kitchen, id, DiscardReason::Dropped, true)
        }
    }
}

/// Settles the station's lane after a pick, even if the pizza has been discarded. The station may have no sensor, so it is told of a
/// success. After a failure, a person must look, because a wrong guess would mix up all later pizzas of a topping line.
pub(super) fn release_station(kitchen: &mut Kitchen, attempt: &Attempt, outcome: &Outcome) {
    let Some(station) = attempt.touches.get(1).filter(|_| attempt.id.task.job == Job::Pick) else { return };
    if kitchen.devices.lane(station).is_none_or(|lane| lane.content.is_none() || lane.blocked.is_some()) {
        return;
    }
    match outcome {
        Outcome::Succeeded(_) => {
            opening::instruct(
                kitchen,
                &station.device,
                Op::ClearLane(station.lane),
                kitchen.settings().start_within_ms,
            );
        }
        Outcome::NotStarted(_) => {}
        Outcome::Failed(_) | Outcome::Vanished(_) => {
            if !super::stopped::homing::postpone_clearing(kitchen, station) {
                people::ask_to_clear(kitchen, station.clone());
            }
        }
    }
}
