//! Tracks device liveness, and recovers work from devices that are lost, stuck or rebooted.
//!
//! If a device is lost in the middle of a task, the attempt becomes UNKNOWN, not failed. The device may have started the task
//! even if it never reported the start. `work::doubt` explains what counts as proof that an attempt has ended.

use std::collections::BTreeMap;

use super::discipline;
use crate::command::{Life, Reply};
use crate::devices::device::Recovery;
use crate::ids::{DeviceId, InstructionId, Millis, PizzaId};
use crate::message::{Denial, DeviceFault, DeviceReason, Ending};
use crate::orders::pizza::{DiscardReason, Input, PizzaState};
use crate::people::incident::Question;
use crate::refusal::Refusal;
use crate::report::Job;
use crate::work::attempt::{Attempt, Outcome};
use crate::{Device, Kitchen, Standing, orders, people, work};

/// Records the monitor's assessment of a device's heartbeats.
pub(crate) fn judge_device(
    kitchen: &mut Kitchen,
    id: &DeviceId,
    life: Life,
    named: &BTreeMap<InstructionId, Millis>,
) -> Result<Reply, Denial> {
    let Some(device) = kitchen.devices.get(id) else {
        return Err(Refusal::UnknownDevice { device: id.clone() }.into());
    };
    let before = device.life;
    let changes = match (before, life) {
        (Life::Live | Life::Suspect, Life::Lost | Life::Stuck) => true,
        (Life::Live, Life::Suspect) | (Life::Suspect, Life::Live) => true,
        // A lost or stuck device becomes live again only when it sends a report, which also contains the state of its tasks.
        (Life::Lost | Life::Stuck, _) | (Life::Live, Life::Live) | (Life::Suspect, Life::Suspect) => false,
    };
    if !changes {
        return Ok(Reply::Unchanged);
    }
    match life {
        Life::Live | Life::Suspect => {
            kitchen.devices.get_mut(id).expect("it was looked up above").life = life;
            let why = if life == Life::Live { DeviceReason::HeartbeatsResumed } else { DeviceReason::HeartbeatsMissed };
            discipline::announce_change(kitchen, id, why);
        }
        Life::Lost => handle_lost_device(kitchen, id, named),
        Life::Stuck => handle_stuck_device(kitchen, id, Some(named)),
    }
    Ok(Reply::Done)
}

fn handle_lost_device(kitchen: &mut Kitchen, id: &DeviceId, named: &BTreeMap<InstructionId, Millis>) {
    let device = kitchen.devices.get_mut(id).expect("the caller looked it up");
    device.life = Life::Lost;
    let was_working = device.lanes.values().any(|l| !l.busy.is_empty());
    discipline::announce_change(kitchen, id, DeviceReason::Silent);
    work::mark_attempts_unknown(kitchen, id, Some(named));
    remake_held_pizzas(kitchen, id);
    if was_working {
        discipline::record_failure(kitchen, id, DeviceFault::LostDuringTask, None);
    }
}

/// Handles a device that sends heartbeats but makes no progress. Its work is cancelled, and it receives no new work until it has passed
/// a self-test.
///
/// See `mark_attempts_unknown` for the meaning of the `named` parameter.
pub(crate) fn handle_stuck_device(
    kitchen: &mut Kitchen,
    id: &DeviceId,
    named: Option<&BTreeMap<InstructionId, Millis>>,
) {
    let Some(device) = kitchen.devices.get_mut(id) else { return };
    device.life = Life::Stuck;
    work::mark_attempts_unknown(kitchen, id, named);
    remake_held_pizzas(kitchen, id);
    discipline::record_failure(kitchen, id, DeviceFault::Stuck, None);
    if kitchen.devices.get(id).is_some_and(|d| d.quarantine.is_none()) {
        discipline::quarantine(kitchen, id, DeviceReason::NoProgress);
    }
    for attempt in kitchen.attempts.ids_on(id) {
        work::request_cancel(kitchen, attempt);
        mark_hung_load_unknown(kitchen, attempt.task.pizza);
    }
}

/// Handles a robot that got stuck while loading this pizza. Marks the pizza's location as unknown, so that the kitchen does not wait
/// forever for a device to report the pizza. Does nothing if an oven has an open bake attempt for the pizza.
pub(crate) fn mark_hung_load_unknown(kitchen: &mut Kitchen, id: PizzaId) {
    let loading = kitchen.pizzas.get(&id).is_some_and(|p| p.state == PizzaState::Loading);
    let hangs = |a: &Attempt| kitchen.devices.get(&a.device).is_some_and(|d| d.quarantine.is_some());
    let in_doubt = kitchen.attempts.latest(id, Job::Load).is_some_and(|a| a.started_at.is_some() && hangs(a));
    if loading && in_doubt && kitchen.attempts.latest(id, Job::Bake).is_none() {
        mark_location_unknown(kitchen, id);
    }
}

/// Remakes the pizzas that a robot was making or holding when it was lost, got stuck or rebooted. If the robot was loading a pizza, the
/// oven's report determines whether the pizza arrived. Pizzas that are already baking are normally not remade: the kitchen times their
/// bakes with its own clock.
pub(in crate::devices) fn remake_held_pizzas(kitchen: &mut Kitchen, id: &DeviceId) {
    let touched: Vec<PizzaId> =
        kitchen.pizzas.active().keys().copied().filter(|p| is_lost_with(kitchen, *p, id)).collect();
    for pizza in touched {
        orders::discard(kitchen, pizza, DiscardReason::Lost, true);
    }
}

fn is_lost_with(kitchen: &Kitchen, id: PizzaId, device: &DeviceId) -> bool {
    let Some(pizza) = kitchen.pizzas.get(&id) else { return false };
    if pizza.place().is_none_or(|p| p.device != *device) {
        return false;
    }
    match pizza.state {
        PizzaState::Prepping | PizzaState::Prepped | PizzaState::Unloaded | PizzaState::Finishing => true,
        PizzaState::Loading => kitchen.attempts.latest(id, Job::Load).is_none(),
        // The oven will no longer report the end of the bake, so the kitchen must time the bake itself. If the elapsed baking time is
        // unknown, the pizza must be remade.
        PizzaState::Baking => pizza.unmeasured,
        PizzaState::Queued
        | PizzaState::Baked
        | PizzaState::Unloading
        | PizzaState::Shelved
        | PizzaState::Finished
        | PizzaState::Packed
        | PizzaState::Uncertain => false,
    }
}

/// Handles a reboot after which the device reports STARTUP, meaning that its hardware may still be executing tasks from the previous
/// boot. These tasks stay in doubt until the device is ready. Their pizzas are remade.
pub(in crate::devices) fn handle_startup(kitchen: &mut Kitchen, id: &DeviceId) {
    if let Some(device) = kitchen.devices.get_mut(id) {
        device.starts_up = true;
        device.recovery = Recovery::Clearing;
    }
    work::mark_attempts_unknown(kitchen, id, None);
    work::take_places_at_startup(kitchen, id);
    remake_held_pizzas(kitchen, id);
    discard_baking_pizzas(kitchen, id);
    for pizza in kitchen.attempts.ids_on(id).into_iter().map(|attempt| attempt.task.pizza) {
        if kitchen.pizzas.get(&pizza).is_some_and(|p| matches!(p.state, PizzaState::Loading | PizzaState::Unloading)) {
            orders::discard(kitchen, pizza, DiscardReason::Lost, true);
        }
    }
    discipline::announce_change(kitchen, id, DeviceReason::StartingUp);
}

/// Handles a reboot. All tasks from the previous boot have ended, and the device's lanes must be cleared.
pub(in crate::devices) fn handle_reboot(kitchen: &mut Kitchen, id: &DeviceId) {
    let attempts = kitchen.attempts.ids_on(id);
    kitchen.outbox.forget(id);
    if !attempts.is_empty() {
        discipline::record_failure(kitchen, id, DeviceFault::RebootedDuringTask, None);
    }
    for attempt in attempts {
        work::end_attempt(kitchen, attempt, &Outcome::Vanished("REBOOTED".to_owned()));
    }
    remake_held_pizzas(kitchen, id);
    discard_baking_pizzas(kitchen, id);
    // Only the oven's adapter may have restarted, while the heat stayed on.
    let is_oven = kitchen.devices.get(id).is_some_and(|device| device.facts.can(crate::Action::Bake));
    for (slot, _, content) in crate::devices::contents::recall::list_recalled(kitchen) {
        if is_oven && slot.device == *id && content.is_some() {
            work::cut_heat(kitchen, &slot);
        }
    }
    if let Some(device) = kitchen.devices.get_mut(id) {
        device.recovery = Recovery::Clearing;
        device.starts_up = false;
    }
    discipline::announce_change(kitchen, id, DeviceReason::Rebooted);
}

/// Discards the pizzas in an oven that was off, because its temperature during that time is unknown.
fn discard_baking_pizzas(kitchen: &mut Kitchen, id: &DeviceId) {
    let inside = |p: &crate::Pizza| {
        matches!(p.state, PizzaState::Baking | PizzaState::Baked) && p.oven.as_ref().is_some_and(|o| o.device == *id)
    };
    let spoiled: Vec<PizzaId> = kitchen.pizzas.list_active().filter(|p| inside(p)).map(|p| p.id).collect();
    for pizza in spoiled {
        orders::discard(kitchen, pizza, DiscardReason::BakeFailed, true);
    }
}

/// Returns true if a device is alive but has not yet reported to the node that is now in charge. Its reports to the previous node may
/// be stale.
pub(crate) fn has_yet_to_report(kitchen: &Kitchen, id: &DeviceId) -> bool {
    let is_awaited = |d: &Device| d.fence < kitchen.epoch() && matches!(d.life, Life::Live | Life::Suspect);
    kitchen.devices.get(id).is_some_and(is_awaited)
}

/// Marks a pizza's location as unknown and raises an incident. If the incident times out, the pizza is remade.
pub(crate) fn mark_location_unknown(kitchen: &mut Kitchen, id: PizzaId) {
    if !orders::apply_pizza_input(kitchen, id, Input::CustodyLost) {
        return;
    }
    let patience_ms = kitchen.settings().uncertain_ms;
    let decides_itself_at = Some(kitchen.now() + patience_ms);
    let incident = people::raise_incident(kitchen, Question::WhereIsPizza { pizza: id }, decides_itself_at);
    kitchen.pizzas.mark_missing(id, incident);
}

/// Terminates all work on a device that an operator has retired.
pub(in crate::devices) fn end_work_of_retired_device(kitchen: &mut Kitchen, id: &DeviceId) {
    for attempt in kitchen.attempts.ids_on(id) {
        work::end_attempt(kitchen, attempt, &Outcome::Vanished("OPERATOR".to_owned()));
    }
    remake_held_pizzas(kitchen, id);
    discard_baking_pizzas(kitchen, id);
    let Some(device) = kitchen.devices.get_mut(id) else { return };
    let blocked: Vec<u64> = device.lanes.values_mut().filter_map(|l| l.blocked.take()).collect();
    for lane in device.lanes.values_mut() {
        lane.content = None;
        lane.ride = None;
        lane.recalled = None;
    }
    for incident in blocked {
        people::close_incident(kitchen, incident, Ending::DeviceRetired);
    }
}

/// Returns true if at least one device is suspect and none is live. This usually means that all brokers are down.
pub(crate) fn are_devices_silent(kitchen: &Kitchen) -> bool {
    let any_is = |life| kitchen.devices.values().any(|d| d.life == life && d.standing != Standing::Retired);
    any_is(Life::Suspect) && !any_is(Life::Live)
}
