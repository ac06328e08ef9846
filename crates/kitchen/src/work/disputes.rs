//! Handles two cases: a robot and an oven send conflicting reports about a slot, or a discarded pizza is left in a hot oven.
//!
//! A disputed slot is not used until a person has checked it, or until the robot and the oven agree. If a discarded pizza is still in an
//! oven, the heat in its slot is switched off immediately. `removals` then gets the pizza out.

use serde::{Deserialize, Serialize};

use super::attempt::{Attempt, Outcome};
use super::outbox::Op;
use super::{opening, removals};
use crate::ids::{DeviceId, Lane, Millis, PizzaId};
use crate::message::Ending;
use crate::orders::pizza::{Custody, DiscardReason, Pizza, PizzaState, Place};
use crate::people::incident::Question;
use crate::report::{Content, Job};
use crate::{Action, Kitchen, Life, devices, orders, people};

/// How long to keep resending a `heat.off` instruction that the oven has not confirmed, in milliseconds.
const HEAT_OFF_TTL_MS: Millis = 60_000;

/// A robot's report about an oven slot that contradicts the oven's own report.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Claim {
    /// The robot put the pizza in, but the oven detects nothing.
    PutIn,
    /// Something was in the robot's way, but the oven detects nothing.
    Blocked,
    /// The robot found nothing, but the oven detects the pizza.
    FoundNothing,
}

impl Claim {
    /// Returns true if the oven reports something in the slot.
    pub(super) fn oven_reports_occupied(self) -> bool {
        match self {
            Self::PutIn | Self::Blocked => false,
            Self::FoundNothing => true,
        }
    }
}

/// Returns the slot state that a robot's failure code implies, but only if that state conflicts with the oven's report.
pub(super) fn claim_of(kitchen: &Kitchen, attempt: &Attempt, code: &str) -> Option<Claim> {
    let slot = attempt.touches.get(1)?;
    let oven = kitchen.devices.get(&slot.device)?;
    let speaks = oven.facts.can(Action::Bake) && oven.life == Life::Live && oven.fence == kitchen.epoch();
    let sees = speaks.then(|| kitchen.devices.lane(slot))?.map(|lane| lane.content)?;
    match (attempt.id.task.job, code) {
        (Job::Load, "BLOCKED") if sees.is_none() => Some(Claim::Blocked),
        (Job::Unload | Job::Discard, "NOTHING_THERE") if sees == Some(Content::Pizza(attempt.id.task.pizza)) => {
            Some(Claim::FoundNothing)
        }
        _ => None,
    }
}

/// Blocks a disputed slot, switches off the heat in it, and asks a person to check it.
pub(super) fn dispute_slot(kitchen: &mut Kitchen, pizza: PizzaId, robot: &DeviceId, slot: &Place, claim: Claim) {
    if kitchen.devices.lane(slot).is_none_or(|lane| lane.blocked.is_some()) {
        return;
    }
    let question = Question::SlotDisputed { pizza, robot: robot.clone(), place: slot.clone(), claim };
    if !super::stopped::homing::postpone_question(kitchen, slot, &question) {
        let incident = people::raise_incident(kitchen, question, None);
        kitchen.devices.block_lane(slot, incident);
    }
    cut_heat(kitchen, slot);
}

/// Handles a conflict between the robot's and the oven's reports. If the robot found the slot empty, the pizza is remade. If
/// the slot was blocked, the robot still holds the pizza and can load it elsewhere.
pub(super) fn settle_claim(kitchen: &mut Kitchen, attempt: &Attempt, claim: Claim) {
    let (pizza, slot) = (attempt.id.task.pizza, attempt.touches[1].clone());
    dispute_slot(kitchen, pizza, &attempt.device, &slot, claim);
    if claim == Claim::FoundNothing {
        orders::discard(kitchen, pizza, DiscardReason::Lost, true);
    }
}

/// Remakes a pizza if a robot reports having loaded it, but the oven does not detect it. A person is asked to check the slot.
pub(super) fn remake_undetected_pizza(kitchen: &mut Kitchen, pizza: PizzaId, robot: &DeviceId, slot: &Place) {
    dispute_slot(kitchen, pizza, robot, slot, Claim::PutIn);
    orders::discard(kitchen, pizza, DiscardReason::Lost, true);
}

/// Returns true if a blocked lane no longer needs manual attention: the lane is empty, or the oven now agrees with the robot
/// about the disputed slot.
pub(crate) fn is_block_resolved(kitchen: &Kitchen, incident: u64, content: Option<Content>) -> bool {
    match kitchen.incidents.get(&incident).map(|i| &i.question) {
        Some(Question::SlotDisputed { claim, .. }) => claim.oven_reports_occupied() != content.is_some(),
        _ => content.is_none(),
    }
}

/// If a discarded pizza is still in an oven, switches off the heat in its slot, and has the pizza removed.
pub(crate) fn clear_oven_of(kitchen: &mut Kitchen, pizza: &Pizza) {
    if let Custody::Between(gripper, slot) = &pizza.custody {
        dispute_if_undetected(kitchen, pizza.id, &gripper.device, slot);
    }
    let is_inside = matches!(pizza.state, PizzaState::Baking | PizzaState::Baked | PizzaState::Unloading)
        && pizza.left_oven_at.is_none();
    // If the pizza is still baking on a conveyor, don't request its removal yet. `clear_lanes` does that once the bake has ended.
    let is_inside = is_inside && (pizza.state != PizzaState::Baking || kitchen.devices.ride_of(pizza).is_none());
    if let Some(slot) = pizza.oven.as_ref().filter(|slot| is_inside && kitchen.devices.holds(slot, pizza.id)) {
        request_removal(kitchen, pizza.id, slot);
        removals::note_load(kitchen, pizza, slot);
    }
}

/// Switches off the heat in a slot that holds a discarded pizza, and has the pizza removed.
/// Does nothing if the removal has already been requested.
pub(crate) fn request_removal(kitchen: &mut Kitchen, pizza: PizzaId, slot: &Place) {
    if removals::add_removal(kitchen, pizza, slot) {
        cut_heat(kitchen, slot);
    }
}

/// Blocks the slot if a robot has loaded an already discarded pizza, but the oven does not detect that pizza.
pub(super) fn check_discarded_load(kitchen: &mut Kitchen, attempt: &Attempt, outcome: &Outcome) {
    let pizza = attempt.id.task.pizza;
    let was_loaded = attempt.id.task.job == Job::Load && matches!(outcome, Outcome::Succeeded(_));
    if was_loaded && !kitchen.pizzas.contains(&pizza) {
        dispute_if_undetected(kitchen, pizza, &attempt.device, &attempt.touches[1]);
    }
}

pub(crate) fn dispute_if_undetected(kitchen: &mut Kitchen, pizza: PizzaId, robot: &DeviceId, slot: &Place) {
    let is_undetected = kitchen.devices.lane(slot).is_some_and(|lane| lane.content.is_none());
    if is_undetected && !devices::postpone_dispute(kitchen, slot, robot) {
        dispute_slot(kitchen, pizza, robot, slot, Claim::PutIn);
    }
}

/// Handles an oven's rejection of `heat.off`. Discards the pizza in the slot, so that a robot or a person takes it out.
pub(super) fn heat_off_rejected(kitchen: &mut Kitchen, slot: &Place) {
    if let Some(Content::Pizza(pizza)) = kitchen.devices.lane(slot).and_then(|lane| lane.content) {
        orders::discard(kitchen, pizza, DiscardReason::BakeFailed, true);
    }
}

/// Switches off the heat in a slot, except on a conveyor, where doing so would spoil the other pizzas.
pub(crate) fn cut_heat(kitchen: &mut Kitchen, slot: &Place) {
    if kitchen.devices.conveyor(&slot.device).is_none() {
        send_heat_off(kitchen, slot);
    }
}

/// Tells an oven to switch off the heat in a slot, unless that instruction is already in the outbox.
fn send_heat_off(kitchen: &mut Kitchen, slot: &Place) {
    let op = Op::HeatOff(slot.lane);
    if !kitchen.outbox.contains_op(&slot.device, &op) {
        opening::instruct(kitchen, &slot.device, op, HEAT_OFF_TTL_MS);
    }
}

/// Switches off the heat in every slot of an oven, at an operator's request. Any bakes in progress are cancelled, and their pizzas are
/// remade.
pub(crate) fn cut_all_heat(kitchen: &mut Kitchen, oven: &DeviceId) {
    let lanes: Vec<Lane> = kitchen.devices.get(oven).map(|d| d.lanes.keys().copied().collect()).unwrap_or_default();
    for lane in lanes {
        send_heat_off(kitchen, &Place { device: oven.clone(), lane });
    }
}

/// Closes `RemoveFromOven` incidents once the oven reports that the pizza is gone.
pub(crate) fn close_emptied_ovens(kitchen: &mut Kitchen, oven: &DeviceId) {
    let is_gone = |question: &Question| match question {
        Question::RemoveFromOven { pizza, place } => place.device == *oven && !kitchen.devices.holds(place, *pizza),
        _ => false,
    };
    let open = kitchen.incidents.open().filter(|i| is_gone(&i.question));
    for incident in open.map(|i| i.id).collect::<Vec<_>>() {
        people::close_incident(kitchen, incident, Ending::PizzaOutOfOven);
    }
}
