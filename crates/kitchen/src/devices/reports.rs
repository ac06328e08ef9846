//! Records the facts and reports that devices send. Each report contains the complete state of its device, so only the latest one
//! matters. Reports with lower revision numbers are ignored.

use super::contents::recall;
use super::device::{Device, Facts, Position, Standing};
use super::directives;
use super::health::{control, discipline, liveness, twins};
use super::ovens::{belt, thermometer};
use crate::command::{Life, Reply};
use crate::event::Event;
use crate::ids::DeviceId;
use crate::message::{Denial, DeviceReason, Ending, Violation};
use crate::orders::pizza::{Input, PizzaState, Place};
use crate::people::incident::Question;
use crate::refusal::Refusal;
use crate::report::{Content, Mode, Report};
use crate::{ClusterId, Kitchen, PizzaId, orders, people, work};

/// Maximum number of previous boot IDs to keep per device.
const FORMER_BOOTS_MAX: usize = 8;

pub(crate) fn record_facts(kitchen: &mut Kitchen, id: &DeviceId, facts: &Facts) -> Result<Reply, Denial> {
    facts.validate().map_err(|flaw| Violation::Facts { device: id.clone(), flaw })?;
    let stays_retired = kitchen.devices.get(id).is_some_and(|d| d.standing == Standing::Retired);

    match kitchen.devices.get(id) {
        Some(known) if known.facts == *facts && (known.standing != Standing::Retired || stays_retired) => {
            Ok(Reply::Unchanged)
        }
        Some(known) if known.facts.kind != facts.kind && known.standing != Standing::Retired => {
            let (adopted, claimed) = (known.facts.kind, facts.kind);
            Err(Refusal::KindChanged { device: id.clone(), adopted, claimed }.into())
        }
        Some(known) if known.standing != Standing::Retired => {
            directives::keep_zone_hold(kitchen, id, &facts.zone);
            belt::handle_belt_change(kitchen, id, facts);
            // The stored plan may use a path that no longer exists, or miss a new one.
            if super::has_layout(kitchen) {
                kitchen.outlook.clear();
                kitchen.devices.forget_program(id);
            }
            let device = kitchen.devices.get_mut(id).expect("it was looked up above");
            for lane in &facts.lanes {
                device.lanes.entry(*lane).or_default();
            }
            device.facts = facts.clone();
            Ok(Reply::Done)
        }
        Some(_) | None => {
            let adopted = kitchen.settings().adopt_at_once;
            let standing = if adopted { Standing::Adopted } else { Standing::Pending };
            let standing = if stays_retired { Standing::Retired } else { standing };
            let mut device = Device::new(id.clone(), facts.clone(), standing);
            // The retired device may still be on hold. Keep `held` set, so that the kitchen sends `resume` when the device is adopted
            // again.
            device.held = stays_retired && kitchen.devices.get(id).is_some_and(|d| d.held);
            // This record may replace the record of a retired device. Robots may still be reaching into that device's lanes, so any
            // busy lanes must stay marked as busy.
            for (lane, state) in kitchen.devices.get(id).map(|d| d.lanes.clone()).unwrap_or_default() {
                device.lanes.entry(lane).or_default().busy = state.busy;
            }
            kitchen.devices.insert(device);
            work::doubt_newcomer(kitchen, id);
            kitchen.event(Event::DeviceAnnounced { device: id.clone() });
            discipline::announce_change(kitchen, id, DeviceReason::Announced);
            Ok(Reply::Done)
        }
    }
}

/// Records a report. `foreign` is set if the device obeys another cluster.
pub(crate) fn record_report(
    kitchen: &mut Kitchen,
    id: &DeviceId,
    report: &Report,
    foreign: Option<ClusterId>,
) -> Result<Reply, Denial> {
    let Some(device) = kitchen.devices.get(id) else {
        return Err(Refusal::UnknownDevice { device: id.clone() }.into());
    };
    let known_boot = device.boot;
    if known_boot == Some(report.boot) {
        let newer = report.rev > device.rev || (report.rev == device.rev && report.fence > device.fence);
        // A device that has been silent for a while may come back with an unchanged revision number. Its report must still be
        // processed.
        if !newer && device.life == Life::Live {
            return Ok(Reply::Unchanged);
        }
        if report.rev < device.rev {
            return Ok(Reply::Unchanged);
        }
    } else if device.former_boots.contains(&report.boot) {
        report.tasks.iter().for_each(|task| work::accept_late_rejection(kitchen, task));
        return Ok(twins::handle_earlier_boot_report(kitchen, id));
    }
    if control::record_control(kitchen, id, report, foreign) {
        return Ok(Reply::Done);
    }
    if known_boot != Some(report.boot) {
        people::require_all_clear(kitchen, id);
    }
    let rebooted = known_boot.is_some_and(|boot| boot != report.boot);
    if rebooted {
        recall::recall_pizzas(kitchen, id);
    }
    record_condition(kitchen, id, report);
    recall::name_reported_objects(kitchen, id);
    super::pauses::record_pause(kitchen, id, report);
    let started_up = kitchen.devices.get(id).is_some_and(|d| d.starts_up);
    if (rebooted || started_up) && report.mode == Mode::Startup {
        if rebooted {
            liveness::handle_startup(kitchen, id);
        }
        check_safety(kitchen, id, report);
        return Ok(Reply::Done);
    }
    if rebooted || started_up {
        liveness::handle_reboot(kitchen, id);
    }
    work::note_emptied_slots(kitchen, id);
    work::note_late_ends(kitchen, id, report);
    work::merge_tasks(kitchen, id, &report.tasks);
    work::merge_results(kitchen, id, report);
    find_pizzas(kitchen, id);
    people::close_cleared_lanes(kitchen, id);
    work::close_emptied_ovens(kitchen, id);
    check_safety(kitchen, id, report);
    Ok(Reply::Done)
}

fn record_condition(kitchen: &mut Kitchen, id: &DeviceId, report: &Report) {
    let device = kitchen.devices.get_mut(id).expect("the caller looked it up");
    let was_live = device.life == Life::Live;
    if device.boot != Some(report.boot)
        && let Some(former) = device.boot.replace(report.boot)
    {
        device.program = None;
        device.former_boots.push(former);
        let surplus = device.former_boots.len().saturating_sub(FORMER_BOOTS_MAX);
        device.former_boots.drain(..surplus);
    }
    device.rev = report.rev;
    device.mode = report.mode;
    device.condition = report.condition;
    device.estop = report.estop;
    device.fence = report.fence;
    device.errors.clone_from(&report.errors);
    device.hoppers.clone_from(&report.hoppers);
    device.chamber_c = device.chamber_c.filter(|_| device.facts.can(crate::Action::Bake));
    device.life = Life::Live;
    if device.position != Position::Overruled {
        device.position = Position::Unstated;
    }
    for state in device.lanes.values_mut() {
        state.content = None;
    }
    for (lane, content) in &report.holds {
        device.lanes.entry(*lane).or_default().content = Some(*content);
    }
    thermometer::record_temperature(kitchen, id, report.chamber_c);
    kitchen.sensors.note_report(id);
    if !was_live {
        discipline::announce_change(kitchen, id, DeviceReason::HeartbeatsResumed);
    }
}

/// Resumes work on any missing pizzas that appear in the device's report.
fn find_pizzas(kitchen: &mut Kitchen, id: &DeviceId) {
    let Some(device) = kitchen.devices.get(id) else { return };
    let pizza_on = |(lane, content): (u8, Option<Content>)| match content {
        Some(Content::Pizza(pizza)) => Some((lane, pizza)),
        Some(Content::Unknown) | None => None,
    };
    let held: Vec<(u8, PizzaId)> = device.lanes.iter().filter_map(|(n, l)| pizza_on((*n, l.content))).collect();
    for (lane, pizza) in held {
        let place = Place { device: id.clone(), lane };
        if kitchen.pizzas.get(&pizza).is_some_and(|p| p.state == PizzaState::Uncertain) {
            resume_found_pizza(kitchen, pizza, place);
        }
    }
}

/// Resumes work on a missing pizza after a device has reported holding it. Does nothing if the device is an oven: in that case, work
/// resumes when the oven reports the bake.
pub(crate) fn resume_found_pizza(kitchen: &mut Kitchen, id: PizzaId, place: Place) {
    use crate::vocabulary::Action;
    // The oven's report of an empty slot was wrong, so the pizza's time in the heat is unknown.
    if crate::work::is_taken_out(kitchen, id) {
        return orders::discard(kitchen, id, crate::DiscardReason::Lost, true);
    }
    let Some(device) = kitchen.devices.get(&place.device) else { return };
    let (bakes, unloads, preps) =
        (device.facts.can(Action::Bake), device.facts.can(Action::Unload), device.facts.can(Action::Prep));
    let is_raw = kitchen.pizzas.get(&id).is_some_and(|pizza| pizza.burn_at.is_none());
    let input = if bakes {
        return;
    } else if is_raw && device.facts.is_shared_arm() {
        Input::LoadAbandoned
    } else if unloads {
        Input::UnloadDone
    } else if preps {
        Input::LoadAbandoned
    } else {
        return;
    };
    people::close_incidents_about(kitchen, id, &Ending::PizzaFound);
    kitchen.pizzas.mark_found(id, place);
    orders::apply_pizza_input(kitchen, id, input);
}

pub(super) fn check_emergency_stop(kitchen: &mut Kitchen, id: &DeviceId, report: &Report) {
    if report.estop {
        let zone = kitchen.devices.get(id).map_or(String::new(), |d| d.facts.zone.clone());
        kitchen.holds.stop_zone(&zone);
        work::mark_held_attempts(kitchen);
        people::raise_once(kitchen, Question::EmergencyStop { device: id.clone(), zone });
    }
}

fn check_safety(kitchen: &mut Kitchen, id: &DeviceId, report: &Report) {
    check_emergency_stop(kitchen, id, report);
    if report.errors.iter().any(|e| e == "OVERDUE") {
        work::discard_reported_overdue(kitchen, id, &report.overdue);
    }
}
