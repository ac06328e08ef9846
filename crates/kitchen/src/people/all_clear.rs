//! Keeps an arm still after its pairing or its restart, until a person has said that everyone is clear. Since rules version 12.
//!
//! People are near an arm at just these times: its installer, or the staff who empty the ovens during a power cut. A guarded cell needs
//! no such answer, and neither does a change of leader, after which the arms have the same boot IDs.

use crate::devices::device::{Device, Recovery};
use crate::message::Ending;
use crate::{Action, DeviceId, Kitchen, Life, Millis, Pizza, PizzaState, Question, Standing, devices, schedule, work};

/// Time for which an oven stays hot. A person who is at the line answers sooner, and should not have to wait for the oven afterwards.
const HEAT_MS: Millis = 60_000;

/// Notes that a device has reported with a new boot ID.
pub(crate) fn require_all_clear(kitchen: &mut Kitchen, id: &DeviceId) {
    let is_arm = kitchen.devices.get(id).is_some_and(|device| device.facts.kind.is_robot());
    let is_required = kitchen.rules().awaits_all_clear() && !kitchen.settings().guarded_cell;
    // An oven may be heating again, so `review_heat` must switch it off again.
    devices::set_awaits_all_clear(kitchen, id, is_arm && is_required);
}

/// Lets these arms move.
pub(super) fn give_all_clear(kitchen: &mut Kitchen, robots: &[DeviceId]) {
    robots.iter().for_each(|robot| devices::set_awaits_all_clear(kitchen, robot, false));
    work::restart_removals(kitchen);
}

/// Keeps one question open about all arms that wait, and switches off the ovens that depend on them.
pub(crate) fn review_all_clear(kitchen: &mut Kitchen) {
    let is_asking = |question: &Question| matches!(question, Question::AllClear { .. });
    let open = kitchen.incidents.open().find(|it| is_asking(&it.question)).map(|it| (it.id, it.raised_at));
    // A new kitchen does not know yet whether its cell is guarded.
    let is_bare = || !kitchen.is_configured() && kitchen.recipes.is_empty();
    if open.is_none() && (kitchen.devices.values().all(|device| !device.awaits_all_clear) || is_bare()) {
        return;
    }
    // Once staff have been told that the arms wait, only their answer starts them, and no change of a setting.
    if kitchen.settings().guarded_cell && open.is_none() {
        let arms = list_ids(kitchen, |device| device.awaits_all_clear && device.facts.kind.is_robot());
        give_all_clear(kitchen, &arms);
    }
    let robots = list_ids(kitchen, is_waiting_arm);
    let asked_at = match open {
        _ if robots.is_empty() => {
            open.into_iter().for_each(|(id, _)| super::close_incident(kitchen, id, Ending::NoArmWaits));
            None
        }
        Some((id, raised_at)) => {
            let question = Question::AllClear { robots };
            if kitchen.incidents.get(&id).is_some_and(|incident| incident.question != question) {
                kitchen.incidents.update(id, question);
            }
            Some(raised_at)
        }
        None => {
            super::raise_incident(kitchen, Question::AllClear { robots }, None);
            Some(kitchen.now())
        }
    };
    let left_ms = asked_at.map(|at| (at + HEAT_MS).saturating_sub(kitchen.now()));
    if let Some(left_ms @ 1..) = left_ms {
        schedule::replan_in(kitchen, left_ms);
    }
    review_heat(kitchen, left_ms == Some(0));
}

/// An answer can't cover an arm that is switched off, or that a technician has. Such an arm is asked about when it returns.
pub(crate) fn is_waiting_arm(device: &Device) -> bool {
    device.awaits_all_clear
        && device.facts.kind.is_robot()
        && device.life != Life::Lost
        && matches!(device.standing, Standing::Adopted | Standing::Draining)
}

/// An oven returns to work through its self-test, in which it can heat up again.
fn review_heat(kitchen: &mut Kitchen, is_due: bool) {
    for id in list_ids(kitchen, |device| device.facts.can(Action::Bake)) {
        let oven = kitchen.devices.get(&id).expect("it was just listed");
        // An oven that was away may have missed the instruction, so it gets another one.
        let must_cool = is_due && oven.life != Life::Lost && depends_on_waiting_arm(kitchen, oven);
        let may_cool = oven.fence == kitchen.epoch() && oven.standing != Standing::Pending && !is_baking(kitchen, oven);
        if oven.awaits_all_clear && !must_cool {
            devices::set_awaits_all_clear(kitchen, &id, false);
        } else if !oven.awaits_all_clear && must_cool && may_cool {
            devices::set_awaits_all_clear(kitchen, &id, true);
            kitchen.devices.set_recovery(&id, Recovery::Clearing);
            work::cut_all_heat(kitchen, &id);
        }
    }
}

/// Returns true if only arms that wait could load the oven, or only such arms could unload it.
fn depends_on_waiting_arm(kitchen: &Kitchen, oven: &Device) -> bool {
    [Action::Load, Action::Unload].into_iter().any(|action| {
        let serving = || kitchen.devices.values().filter(|device| device.facts.can_at(action, &oven.id));
        serving().any(is_waiting_arm) && !serving().any(Device::is_up)
    })
}

/// A good pizza keeps its heat, because an answer may still save it. On a belt, so does a discarded one, which must travel out.
fn is_baking(kitchen: &Kitchen, oven: &Device) -> bool {
    let is_inside = |pizza: &Pizza| {
        matches!(pizza.state, PizzaState::Baking | PizzaState::Baked | PizzaState::Unloading)
            && pizza.oven.as_ref().is_some_and(|slot| slot.device == oven.id)
    };
    kitchen.pizzas.list_active().any(is_inside) || oven.lanes.values().any(|lane| !lane.busy.is_empty())
}

fn list_ids(kitchen: &Kitchen, select: impl Fn(&Device) -> bool) -> Vec<DeviceId> {
    kitchen.devices.values().filter(|device| select(device)).map(|device| device.id.clone()).collect()
}
