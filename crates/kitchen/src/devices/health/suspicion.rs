//! Keeps new pizzas away from a robot that seems to be failing.
//!
//! The kitchen needs up to a minute to be sure that a robot hangs, and a self-test does not prove that a robot can unload. Every pizza that
//! is loaded in the meantime may burn. A doubtful robot still counts as available, and still unloads the pizzas that are in the ovens.

use crate::state::table::{Table, owns_rows};
use crate::{
    Action, Attempt, Device, DeviceId, DeviceKind, Kitchen, Life, Millis, Pizza, PizzaId, PizzaState, Place, Question,
    schedule,
};

/// Allowance for late reports, on top of one and a half times a task's expected duration.
const OVERRUN_MARGIN_MS: Millis = 2_000;

/// Time after which a robot that has lost its trial pizza gets another, although no person has come. Each try may cost a pizza and a slot.
const BENCH_MS: Millis = 300_000;

/// The robots that have not unloaded a pizza since they failed, with the time at which that probation began. Before rules version 11, each
/// further failure renewed the time.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Unproven {
    rows: Table<DeviceId, Millis>,
}

owns_rows!(Unproven, DeviceId, Millis);

impl Unproven {
    pub(crate) fn forget(&mut self, robot: &DeviceId) {
        self.rows.remove(robot);
    }
}

/// Notes that a device has failed or refused a task.
pub(super) fn doubt_robot(kitchen: &mut Kitchen, id: &DeviceId) {
    let is_unloader = kitchen.devices.get(id).is_some_and(|robot| robot.facts.can(Action::Unload));
    let has_begun = kitchen.unproven.contains(id);
    if is_unloader && !has_begun {
        kitchen.unproven.rows.insert(id.clone(), kitchen.now());
    }
}

/// Returns true if no pizza may be loaded for this robot now. After a failure, a robot gets one pizza at a time. `loading` is the pizza in
/// question, if the robot is already reserved for it.
pub(crate) fn is_doubtful(kitchen: &Kitchen, robot: &Device, loading: Option<PizzaId>) -> bool {
    let is_on_trial = |pizza: &Pizza| {
        matches!(pizza.state, PizzaState::Loading | PizzaState::Baking | PizzaState::Baked | PizzaState::Unloading)
            && pizza.exit.as_ref().is_some_and(|exit| exit.device == robot.id)
            && Some(pizza.id) != loading
    };
    robot.facts.can(Action::Unload)
        && (robot.life == Life::Suspect
            || kitchen.obstructions.find_place(&robot.id).is_some()
            // A person's pace varies too much for a slow task to mean anything.
            || (robot.facts.kind != DeviceKind::Human && is_overrunning(kitchen, robot, kitchen.now()))
            || (kitchen.unproven.contains(&robot.id)
                && (kitchen.pizzas.list_active().any(is_on_trial)
                    || list_removals(kitchen, robot).any(|slot| is_left_to_robots(kitchen, slot))
                    || may_have_missed_pizza(kitchen, robot))))
}

/// Returns true if a robot on probation must first take this pizza out, which tests it without risking another.
fn is_left_to_robots(kitchen: &Kitchen, slot: &Place) -> bool {
    !(kitchen.removals.is_asked(slot)
        || schedule::is_off_limits(kitchen, slot)
        || schedule::access::stays_at_exit(kitchen, slot))
}

/// Returns true if a robot on probation has left a pizza in an oven or let one fall off a belt, and a person has been asked about it.
/// Another trial would only fill the next oven, or drop the next pizza.
pub(super) fn awaits_person(kitchen: &Kitchen, robot: &Device) -> bool {
    find_bench_end(kitchen, robot).is_some()
}

/// Returns the future time at which a benched robot gets its next trial. Only the losses of its own probation count against it.
fn find_bench_end(kitchen: &Kitchen, robot: &Device) -> Option<Millis> {
    let began_at = *kitchen.unproven.get(&robot.id)?;
    let left = list_removals(kitchen, robot)
        .filter(|slot| kitchen.removals.is_asked(slot) && !schedule::access::stays_at_exit(kitchen, slot))
        .filter_map(|slot| kitchen.removals.get(slot)?.find_loss_since(began_at));
    let fallen = list_falls(kitchen, robot).filter(|at| *at >= began_at);
    left.chain(fallen).map(|lost_at| lost_at + BENCH_MS).max().filter(|ends_at| *ends_at > kitchen.now())
}

/// Sets a timer for the next trial of each benched robot.
pub(crate) fn time_probations(kitchen: &mut Kitchen) {
    let robots = kitchen.unproven.keys().filter_map(|id| kitchen.devices.get(id));
    let ends = robots.filter_map(|robot| find_bench_end(kitchen, robot));
    if let Some(at) = ends.min() {
        schedule::replan_in(kitchen, at - kitchen.now());
    }
}

/// Returns the time of the latest fall from each of the robot's belts that has an open question. One question covers all falls.
fn list_falls<'k>(kitchen: &'k Kitchen, robot: &'k Device) -> impl Iterator<Item = Millis> + 'k {
    kitchen.incidents.open().filter_map(|incident| match &incident.question {
        Question::PizzaFell { device } if robot.facts.layout.reaches(device) => {
            Some(incident.raised_at.max(kitchen.devices.get(device).map_or(0, |oven| oven.last_fall_at)))
        }
        _ => None,
    })
}

/// Returns true if a pizza is gone from one of the robot's belts, and the kitchen is still waiting for the sensors to confirm that it fell.
fn may_have_missed_pizza(kitchen: &Kitchen, robot: &Device) -> bool {
    let ovens = kitchen.devices.values().filter(|oven| robot.facts.layout.reaches(&oven.id));
    ovens.flat_map(|oven| oven.lanes.values()).any(|lane| lane.ride.is_some() && lane.is_free())
}

fn list_removals<'k>(kitchen: &'k Kitchen, robot: &'k Device) -> impl Iterator<Item = &'k Place> {
    kitchen.removals.keys().filter(|slot| robot.facts.layout.reaches(&slot.device))
}

/// Returns true if a task of this robot is taking much longer than usual.
pub(crate) fn is_overrunning(kitchen: &Kitchen, robot: &Device, now: Millis) -> bool {
    let is_overdue = |attempt: &Attempt| {
        let expected_ms = crate::devices::expected_ms(kitchen, &robot.id, attempt.id.task.job.action(), attempt.typ_ms);
        let held_ms = attempt.held.map_or(0, |held| held.ended_ms);
        let limit_ms = expected_ms.max(attempt.typ_ms) * 3 / 2 + OVERRUN_MARGIN_MS + held_ms;
        attempt.started_at.is_some_and(|at| now > at + limit_ms)
    };
    let attempts = robot.lanes.values().flat_map(|lane| &lane.busy).filter_map(|id| kitchen.attempts.get(id));
    attempts.filter(|attempt| attempt.device == robot.id).any(is_overdue)
}
