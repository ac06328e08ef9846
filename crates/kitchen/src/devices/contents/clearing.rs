//! Clears lanes that contain unexpected objects, and detects missing pizzas. Also runs self-tests on devices before they return to service.

use crate::devices::device::{LaneState, Recovery, Standing};
use crate::devices::health::discipline;
use crate::ids::{DeviceId, InstructionId, Lane};
use crate::message::DeviceReason;
use crate::orders::pizza::{Custody, DiscardReason, Pizza, PizzaState, Place};
use crate::report::{AttemptId, Content, Job};
use crate::schedule;
use crate::schedule::access::{self, Side};
use crate::work::outbox::{Op, Params};
use crate::{Action, Condition, Device, DeviceKind, Kitchen, Life, Mode, orders, people, work};

/// Remakes a pizza if its device no longer reports holding it, unless staff have saved it.
pub(crate) fn remake_missing_pizzas(kitchen: &mut Kitchen) {
    use PizzaState as S;
    for id in kitchen.pizzas.ids_in(&[S::Prepped, S::Loading, S::Baked, S::Unloaded]) {
        let Some(place) = kitchen.pizzas.get(&id).and_then(Pizza::place) else { continue };
        let Some(device) = kitchen.devices.get(&place.device) else { continue };
        let speaks = device.life == Life::Live
            && device.fence == kitchen.epoch()
            && !crate::devices::is_unsettled(kitchen, place);
        let missing = |l: &LaneState| l.busy.is_empty() && l.content != Some(Content::Pizza(id));
        if speaks && device.lanes.get(&place.lane).is_some_and(missing) {
            if !work::ask_about_rescue(kitchen, id) {
                orders::discard(kitchen, id, DiscardReason::Lost, true);
            }
        } else if speaks && kitchen.devices.holds(place, id) {
            work::note_baked_inside(kitchen, id);
        }
    }
}

/// Clears lanes that have unexpected contents. Pizzas that the kitchen no longer tracks are thrown away, and an incident is raised for
/// each unknown object. A report from an earlier tenure is ignored, because a robot may have picked up the object since the report was
/// sent.
pub(crate) fn clear_lanes(kitchen: &mut Kitchen) {
    let mut finds: Vec<(Place, Content, bool)> = Vec::new();
    let is_ours = |d: &&Device| matches!(d.standing, Standing::Adopted | Standing::Draining);
    let epoch = kitchen.epoch();
    for device in kitchen.devices.values().filter(is_ours).filter(|d| d.fence == epoch) {
        for (lane, state) in &device.lanes {
            let Some(content) = state.content else { continue };
            // A pizza on a belt is out of reach until its bake has ended.
            let is_travelling = device.facts.conveyor.is_some() && !state.busy.is_empty();
            if is_unused(state, content)
                && !is_travelling
                && state.blocked.is_none()
                && is_foreign(kitchen, content, &device.id, *lane)
            {
                let may = schedule::may_begin(kitchen, device)
                    || (device.may_continue(kitchen.epoch()) && !kitchen.holds.covers_zone(&device.facts.zone));
                finds.push((Place { device: device.id.clone(), lane: *lane }, content, may));
            }
        }
    }
    finds.retain(|(place, ..)| !crate::devices::is_unsettled(kitchen, place));
    for (place, content, may_begin) in finds {
        let is_locked = kitchen.locks.contains(&place.device) || access::is_immobilized(kitchen, &place.device);
        clear_lane(kitchen, place, content, may_begin && !is_locked);
    }
}

/// Returns true if no attempt is using the lane. The bake of a discarded pizza is ignored here, so that a robot can take that pizza out
/// before the bake has finished.
fn is_unused(lane: &LaneState, content: Content) -> bool {
    let is_its_bake = |a: &AttemptId| a.task.job == Job::Bake && content == Content::Pizza(a.task.pizza);
    lane.busy.is_empty() || lane.busy.iter().all(is_its_bake)
}

fn is_foreign(kitchen: &Kitchen, content: Content, device: &DeviceId, lane: Lane) -> bool {
    let Content::Pizza(id) = content else { return true };
    let Some(pizza) = kitchen.pizzas.get(&id) else { return true };
    let here = |p: &Place| p.device == *device && p.lane == lane;
    let expected = match &pizza.custody {
        Custody::On(place) => here(place),
        Custody::Between(from, to) => here(from) || here(to),
        Custody::Unknown => true,
        Custody::None | Custody::Counter => false,
    };
    !expected && !pizza.oven.as_ref().is_some_and(here)
}

fn clear_lane(kitchen: &mut Kitchen, place: Place, content: Content, may_begin: bool) {
    let is_station = kitchen.devices.get(&place.device).is_some_and(|d| d.facts.is_station());
    // The station has yet to confirm a pick.
    if is_station && kitchen.outbox.contains_op(&place.device, &Op::ClearLane(place.lane)) {
        return;
    }
    let gone = match content {
        Content::Pizza(id) if !kitchen.pizzas.contains(&id) => id,
        Content::Pizza(_) | Content::Unknown => return ask_unless_homing(kitchen, place),
    };
    // If two devices report the same pizza, one report is stale. Don't start a second discard attempt until the first one has ended.
    if kitchen.attempts.ids_of(gone).iter().any(|attempt| attempt.task.job == Job::Discard) {
        return;
    }
    if kitchen.devices.get(&place.device).is_some_and(|d| d.facts.can(Action::Bake)) {
        work::request_removal(kitchen, gone, &place);
    }
    let Some(device) = kitchen.devices.get(&place.device) else { return };
    let is_helpless = !device.facts.can(Action::Discard);
    let is_stuck = crate::devices::is_stuck_in_lane(kitchen, &place);
    if (is_helpless || is_stuck) && device.facts.kind != DeviceKind::Oven {
        return ask_unless_homing(kitchen, place);
    }
    if is_stuck {
        return;
    }
    let ms = kitchen.recipes.values().find(|r| r.kind.is_pizza()).map_or(8_000, |r| r.transfer_ms);
    if device.facts.can(Action::Discard) {
        let is_resting = device.quarantine.is_some();
        if may_begin && !is_resting && !crate::devices::is_behind_another(kitchen, &place) {
            let start = work::build_start(kitchen, Job::Discard, vec![place], Params { ms, ..Params::default() });
            work::open_attempt(kitchen, gone, start);
        }
        return;
    }
    let gripper = |d: &Device| schedule::find_free_gripper(kitchen, d, &place).filter(|_| d.facts.can(Action::Discard));
    let gripper = kitchen
        .devices
        .values()
        .find_map(gripper)
        .filter(|_| schedule::is_reachable(kitchen, &place, ms) && !schedule::is_off_limits(kitchen, &place))
        .filter(|_| access::may_enter(kitchen, &place, Side::Exit));
    if let Some(gripper) = gripper {
        let params = Params { ms, oven: Some(place.clone()), ..Params::default() };
        let start = work::build_start(kitchen, Job::Discard, vec![gripper, place], params);
        work::open_attempt(kitchen, gone, start);
    }
}

/// The object is found again once the robot is out of the way.
fn ask_unless_homing(kitchen: &mut Kitchen, place: Place) {
    if !work::awaits_homing(kitchen, &place.device) {
        people::ask_to_clear(kitchen, place);
    }
}

/// Starts a self-test on each device that is returning to service, once all its lanes are clear.
pub(crate) fn test_returned_devices(kitchen: &mut Kitchen) {
    let epoch = kitchen.epoch();
    let cleared = |d: &&Device| {
        d.recovery == Recovery::Clearing
            && d.quarantine.is_none()
            && d.life == Life::Live
            && d.fence == epoch
            && d.mode == Mode::Automatic
            && matches!(d.condition, Condition::Idle | Condition::Execute)
            && !d.held
            && !d.awaits_all_clear
            && !d.estop
            && d.standing == Standing::Adopted
            && !kitchen.holds.covers_zone(&d.facts.zone)
            && !kitchen.locks.contains(&d.id)
            // A self-test may move an arm or a door.
            && !kitchen.obstructions.iter().any(|(gripper, it)| gripper.device == d.id || it.may_be_in(kitchen, gripper, &d.id))
            && d.lanes.values().all(LaneState::is_free)
    };
    let ids: Vec<DeviceId> = kitchen.devices.values().filter(cleared).map(|d| d.id.clone()).collect();
    for id in ids {
        let instruction = work::instruct(kitchen, &id, Op::SelfTest, kitchen.settings().start_within_ms);
        let device = kitchen.devices.get_mut(&id).expect("it was looked up above");
        device.recovery = Recovery::SelfTest(instruction);
    }
}

/// Returns a device to service after a successful self-test. At first, the device is given only a single trial task.
pub(crate) fn self_test_passed(kitchen: &mut Kitchen, id: &DeviceId, instruction: InstructionId) {
    let Some(device) = kitchen.devices.get_mut(id) else { return };
    if device.recovery == Recovery::SelfTest(instruction) {
        device.recovery = Recovery::Trial;
        discipline::announce_change(kitchen, id, DeviceReason::SelfTestPassed);
    }
}
