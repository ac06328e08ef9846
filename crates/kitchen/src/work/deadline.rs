//! Handles deadlines, which are part of the replicated state. When a deadline passes, the leader proposes `DeadlinesDue`, and `apply`
//! determines which deadline has passed.

use super::attempt::AttemptState;
use super::stopped::stranded_food;
use super::{Attempts, burning, disputes, doubt, gates, outcome, steps};
use crate::command::{Life, Reply};
use crate::ids::{DeviceId, Millis, PizzaId};
use crate::message::{Denial, DeviceReason};
use crate::orders::pizza::{Custody, DiscardReason, Pizza, PizzaState, Place};
use crate::report::{AttemptId, Job};
use crate::{Attempt, Device, Kitchen, devices, orders, people};

/// Maximum time that a loaded oven may wait for the lease that it needs to start baking, in milliseconds. This is long enough for an
/// election and a broker failover.
const LEASE_WAIT_MS: Millis = 10_000;

/// An action that is due at a certain time.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Due {
    Attempt(AttemptId),
    Proof(AttemptId),
    BakeByClock(PizzaId),
    Burns(PizzaId),
    Stale(PizzaId),
    Transfer(PizzaId),
    Verdict(PizzaId),
    Device(DeviceId),
    Incident(u64),
    Instruction(crate::InstructionId),
    Return,
    Review,
    Replan,
}

impl Attempts {
    /// Returns true if the kitchen does not expect the oven to report the end of this pizza's bake, for example because the oven is lost.
    pub(crate) fn is_bake_unmonitored(&self, pizza: &Pizza) -> bool {
        self.latest(pizza.id, Job::Bake).is_none_or(|a| a.state == AttemptState::Unknown)
    }
}

/// Returns the earliest deadline, in kitchen time. The leader proposes `DeadlinesDue` at that time.
pub(crate) fn next_deadline(kitchen: &Kitchen) -> Option<Millis> {
    deadlines(kitchen).into_iter().map(|(at, _)| at).min()
}

pub(crate) fn handle_deadlines(kitchen: &mut Kitchen) -> Result<Reply, Denial> {
    let now = kitchen.now();
    let mut due = deadlines(kitchen);
    due.retain(|(at, _)| *at <= now);
    due.sort();
    if due.is_empty() {
        return Ok(Reply::Unchanged);
    }
    for (_, due) in due {
        handle_due(kitchen, due);
    }
    Ok(Reply::Done)
}

/// Returns all deadlines. Pizzas in the queue have none, so the number of deadlines depends on the number of devices and not
/// on the number of orders.
fn deadlines(kitchen: &Kitchen) -> Vec<(Millis, Due)> {
    let mut all = Vec::with_capacity(2 * kitchen.devices.len());
    kitchen.attempts.values().for_each(|a| attempt_deadlines(kitchen, a, &mut all));
    kitchen.pizzas.list_active().for_each(|p| pizza_deadlines(kitchen, p, &mut all));
    kitchen.devices.values().for_each(|d| device_deadlines(d, &mut all));
    let open = kitchen.incidents.open();
    all.extend(open.filter_map(|i| Some((i.decides_itself_at?, Due::Incident(i.id)))));
    all.extend(
        kitchen
            .outbox
            .values()
            .filter(|i| is_dead_letter(kitchen, i))
            .map(|i| (i.created_at + i.ttl_ms, Due::Instruction(i.id))),
    );
    all.extend(orders::return_due_at(kitchen).map(|at| (at, Due::Return)));
    all.extend(kitchen.orders.review_at().map(|at| (at, Due::Review)));
    all.extend(kitchen.orders.overdue_at().map(|at| (at, Due::Replan)));
    all.extend(kitchen.replan.at().map(|at| (at, Due::Replan)));
    all
}

/// Returns true if no attempt needs this instruction any more. Such an instruction is removed from the outbox when its TTL expires.
fn is_dead_letter(kitchen: &Kitchen, instruction: &crate::Instruction) -> bool {
    match &instruction.op {
        crate::Op::Start(task) => !kitchen.attempts.contains(&task.attempt),
        crate::Op::Cancel(attempt) => !kitchen.attempts.contains(attempt),
        crate::Op::Acknowledge(_)
        | crate::Op::SelfTest
        | crate::Op::Hold
        | crate::Op::Resume
        | crate::Op::ClearLane(_)
        | crate::Op::SetProgram(_)
        | crate::Op::HeatOff(_) => true,
    }
}

fn pizza_deadlines(kitchen: &Kitchen, pizza: &Pizza, all: &mut Vec<(Millis, Due)>) {
    let id = pizza.id;
    match pizza.state {
        PizzaState::Prepped => all.extend(pizza.stale_at.map(|at| (at, Due::Stale(id)))),
        PizzaState::Loading => all.extend(transfer_deadline(kitchen, pizza).map(|at| (at, Due::Transfer(id)))),
        PizzaState::Baking => {
            all.extend(burning::bake_deadline(kitchen, pizza).map(|at| (at, Due::BakeByClock(id))));
        }
        PizzaState::Baked | PizzaState::Unloading => {
            all.extend(burning::burn_deadline(kitchen, pizza).map(|at| (at, Due::Burns(id))));
        }
        _ => {}
    }
    if let Some(gate) =
        pizza.gate.as_ref().filter(|g| g.incident.is_none() && !stranded_food::is_out_of_sight(kitchen, pizza))
    {
        all.push((gate.since + kitchen.settings().verdict_wait_ms, Due::Verdict(id)));
    }
}

/// Returns the time by which the robot and the oven must agree on where a pizza is. Returns None if the oven has not yet reported to
/// the node that is currently in charge.
fn transfer_deadline(kitchen: &Kitchen, pizza: &Pizza) -> Option<Millis> {
    let is_silent = pizza.oven.as_ref().is_some_and(|slot| devices::has_yet_to_report(kitchen, &slot.device));
    pizza.transfer_by.filter(|_| !is_silent).map(|at| at + lease_wait_ms(kitchen, pizza).unwrap_or(0))
}

/// Returns the extra time allowed for a transfer if the oven has been loaded but still needs a lease before it can start baking.
fn lease_wait_ms(kitchen: &Kitchen, pizza: &Pizza) -> Option<Millis> {
    let bake = kitchen.attempts.latest(pizza.id, Job::Bake).filter(|bake| bake.state == AttemptState::Accepted)?;
    let is_loaded = kitchen.devices.lane(bake.lane())?.content.is_some();
    // The slot may already be hot, so limit the wait to half of the pizza's window.
    is_loaded.then_some(LEASE_WAIT_MS.min(bake.window_ms? / 2))
}

/// Gives devices more time to report when a new node takes charge, by extending their report deadlines. Otherwise, an outage would make
/// healthy devices look stuck.
pub(crate) fn extend_report_deadlines(kitchen: &mut Kitchen) {
    let earliest = kitchen.now() + kitchen.settings().stuck_grace_ms;
    let due_soon = kitchen.attempts.values().filter(|a| a.due_at.is_some_and(|at| at < earliest));
    for id in due_soon.map(|a| a.id).collect::<Vec<_>>() {
        kitchen.attempts.get_mut(&id).expect("it was just listed").due_at = Some(earliest);
    }
}

/// Cancels unload attempts whose instructions expired during an outage. Expired instructions are not resent, so the robots would
/// otherwise stand idle until the report deadline.
pub(crate) fn cancel_expired_unloads(kitchen: &mut Kitchen) {
    let has_expired = |a: &&Attempt| {
        let instruction = kitchen.outbox.get(&a.instruction).filter(|_| a.state == AttemptState::Planned);
        instruction.is_some_and(|i| i.created_at + i.ttl_ms < kitchen.now())
    };
    let unloads = kitchen.attempts.values().filter(|a| a.id.task.job == Job::Unload);
    for id in unloads.filter(has_expired).map(|a| a.id).collect::<Vec<_>>() {
        outcome::request_cancel(kitchen, id);
    }
}

fn handle_due(kitchen: &mut Kitchen, due: Due) {
    match due {
        Due::Attempt(id) => attempt_due(kitchen, id),
        Due::Proof(id) => doubt::proven_by_time(kitchen, id),
        Due::BakeByClock(id) => steps::bake_ended(kitchen, id, None),
        Due::Burns(id) => orders::discard(kitchen, id, DiscardReason::Burnt, true),
        Due::Stale(id) => orders::discard(kitchen, id, DiscardReason::Stale, true),
        Due::Transfer(id) => transfer_due(kitchen, id),
        Due::Verdict(id) => gates::handle_missing_verdict(kitchen, id),
        Due::Device(id) => devices::end_expired_waits(kitchen, &id),
        Due::Incident(id) => people::close_unanswered(kitchen, id),
        Due::Instruction(id) => {
            expire_instruction(kitchen, id);
        }
        Due::Return => orders::return_orders(kitchen),
        Due::Review => orders::review_scheduled_orders(kitchen),
        Due::Replan => {}
    }
}

/// Handles an attempt whose report is overdue. If the attempt has not started, it is cancelled. The device is considered stuck if the
/// attempt has already started, or if the device does not respond to the cancellation.
fn attempt_due(kitchen: &mut Kitchen, id: AttemptId) {
    let Some(attempt) = kitchen.attempts.get_mut(&id) else { return };
    attempt.due_at = None;
    let device = attempt.device.clone();
    let later = kitchen.now() + kitchen.settings().stuck_grace_ms;
    let life = kitchen.devices.get(&device).map_or(Life::Lost, |d| d.life);
    let held = kitchen.is_held(&device) || kitchen.devices.get(&device).is_some_and(|d| d.estop);
    let Some(attempt) = kitchen.attempts.get_mut(&id) else { return };
    if life == Life::Suspect || (held && life == Life::Live) {
        // Extend the deadline. A suspect device will soon either recover or be marked as lost, and a device on hold is not expected to
        // make progress.
        attempt.due_at = Some(later);
        return;
    }
    if life != Life::Live {
        return;
    }
    match attempt.state {
        AttemptState::Planned | AttemptState::Accepted if attempt.cancel.is_none() => {
            outcome::request_cancel(kitchen, id)
        }
        AttemptState::Planned | AttemptState::Accepted | AttemptState::Running => {
            devices::handle_stuck_device(kitchen, &device, None);
        }
        AttemptState::Unknown => {}
    }
}

/// Settles a disagreement between a robot and an oven about which of them has a pizza.
fn transfer_due(kitchen: &mut Kitchen, id: PizzaId) {
    let Some(pizza) = kitchen.pizzas.get(&id) else { return };
    let (slot, custody) = (pizza.oven.clone(), pizza.custody.clone());
    let oven_has_it = slot.as_ref().is_some_and(|s| kitchen.devices.lane(s).is_some_and(|l| l.content.is_some()));
    if let Some(bake) = kitchen.attempts.latest(id, Job::Bake).map(|a| a.id) {
        outcome::request_cancel(kitchen, bake);
    }
    if oven_has_it {
        // The pizza is in the oven, but the oven has not started to bake it.
        return orders::discard(kitchen, id, DiscardReason::BakeFailed, true);
    }
    let oven_speaks = |slot: &Place| kitchen.devices.get(&slot.device).is_some_and(|d| d.life == Life::Live);
    match custody {
        Custody::Between(gripper, slot) if oven_speaks(&slot) => {
            disputes::remake_undetected_pizza(kitchen, id, &gripper.device, &slot);
        }
        _ => devices::mark_location_unknown(kitchen, id),
    }
}

fn expire_instruction(kitchen: &mut Kitchen, id: crate::InstructionId) {
    use crate::devices::device::Recovery;
    let Some(instruction) = kitchen.outbox.remove(&id) else { return };
    let device = instruction.device;
    if kitchen.devices.get(&device).is_some_and(|d| d.recovery == Recovery::SelfTest(id)) {
        devices::quarantine(kitchen, &device, DeviceReason::SelfTestTimedOut);
    }
}

fn attempt_deadlines(kitchen: &Kitchen, attempt: &Attempt, all: &mut Vec<(Millis, Due)>) {
    all.extend(attempt.due_at.map(|at| (at, Due::Attempt(attempt.id))));
    // Time proves only that a bake has ended. A pizza that was unloaded by the clock still waits to hear how it ended.
    let is_report_awaited = || {
        let is_bake = attempt.id.task.job == Job::Bake && kitchen.rules().settles_doubts();
        is_bake && kitchen.pizzas.get(&attempt.id.task.pizza).is_some_and(|pizza| pizza.burn_at.is_some())
    };
    if attempt.state == AttemptState::Unknown && !is_report_awaited() {
        all.extend(attempt.proof_at.map(|at| (at, Due::Proof(attempt.id))));
    }
}

fn device_deadlines(device: &Device, all: &mut Vec<(Millis, Due)>) {
    all.extend(device.rest_until.map(|at| (at, Due::Device(device.id.clone()))));
    all.extend(device.quarantine.and_then(|q| q.until).map(|at| (at, Due::Device(device.id.clone()))));
}
