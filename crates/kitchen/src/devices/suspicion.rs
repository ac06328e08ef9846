//! Keeps new pizzas away from a robot that seems to be failing. Since rules version 9.
//!
//! The kitchen needs up to a minute to be sure that a robot hangs, and a self-test does not prove that a robot can unload. Every pizza that
//! is loaded in the meantime may burn. A doubtful robot still counts as available, and still unloads the pizzas that are in the ovens.

use crate::table::{Table, owns_rows};
use crate::{
    Action, Attempt, Device, DeviceId, DeviceKind, Incident, Kitchen, Life, Millis, Pizza, PizzaId, PizzaState, Place,
    Question,
};

/// Allowance for late reports, on top of one and a half times a task's expected duration.
const OVERRUN_MARGIN_MS: Millis = 2_000;

/// The robots that have not unloaded a pizza since they last failed, with the time of that failure.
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
    if kitchen.rules().doubts_robots() && kitchen.devices.get(id).is_some_and(|robot| robot.facts.can(Action::Unload)) {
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
    kitchen.rules().doubts_robots()
        && robot.facts.can(Action::Unload)
        && (robot.life == Life::Suspect
            || kitchen.obstructions.find_place(&robot.id).is_some()
            // A person's pace varies too much for a slow task to mean anything.
            || (robot.facts.kind != DeviceKind::Human && is_overrunning(kitchen, robot, kitchen.now()))
            || (kitchen.unproven.contains(&robot.id)
                && (kitchen.pizzas.list_active().any(is_on_trial)
                    || list_removals(kitchen, robot).next().is_some()
                    || may_have_missed_pizza(kitchen, robot))))
}

/// Returns true if a robot has failed, and a person has been asked about a pizza that it left in an oven or let fall off a belt. Another
/// trial would only fill the next oven, or drop the next pizza.
pub(super) fn awaits_person(kitchen: &Kitchen, robot: &Device) -> bool {
    let is_fall = |incident: &Incident| matches!(&incident.question, Question::PizzaFell { device } if robot.facts.layout.reaches(device));
    kitchen.unproven.contains(&robot.id)
        && (list_removals(kitchen, robot).any(|slot| kitchen.removals.is_asked(slot))
            || kitchen.incidents.open().any(is_fall))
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
        let expected_ms = super::expected_ms(kitchen, &robot.id, attempt.id.task.job.action(), attempt.typ_ms);
        let held_ms = attempt.held.map_or(0, |held| held.ended_ms);
        let limit_ms = expected_ms.max(attempt.typ_ms) * 3 / 2 + OVERRUN_MARGIN_MS + held_ms;
        attempt.started_at.is_some_and(|at| now > at + limit_ms)
    };
    let attempts = robot.lanes.values().flat_map(|lane| &lane.busy).filter_map(|id| kitchen.attempts.get(id));
    attempts.filter(|attempt| attempt.device == robot.id).any(is_overdue)
}
