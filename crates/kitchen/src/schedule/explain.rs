//! Explains what a device or a pizza is waiting for. The explanations are based on the state and on the same plan that the
//! scheduler uses.

use crate::devices::paths::Gap;
use crate::ids::{DeviceId, Millis};
use crate::orders::order::Waiting;
use crate::orders::pizza::{Pizza, PizzaState, Place};
use crate::orders::standstill::Hindrance;
use crate::{Action, Attempt, AttemptState, Device, Kitchen, PizzaId, backend, devices, menu, status};

use super::access::{self, Side};
use super::conveyor::EntryWait;
use super::{conveyor, off_limits, outlook, prep};

/// The reason for the current state of a device or a pizza.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Explanation {
    /// Machine-readable code, such as `queued`.
    pub reason: &'static str,
    /// Human-readable sentence.
    pub text: String,
    /// Expected time until the state changes, in milliseconds, if known.
    pub changes_in_ms: Option<Millis>,
}

pub(crate) fn why(reason: &'static str, text: String, changes_in_ms: Option<Millis>) -> Explanation {
    Explanation { reason, text, changes_in_ms }
}

pub(crate) fn seconds(ms: Millis) -> String {
    format!("{}.{} s", ms / 1_000, ms % 1_000 / 100)
}

/// Returns one explanation for each attempt that the device is working on, or a single explanation if it is idle.
pub(crate) fn explain_device(kitchen: &Kitchen, id: &DeviceId) -> Option<Vec<Explanation>> {
    let device = kitchen.devices.get(id)?;
    let mut at_work: Vec<Explanation> =
        kitchen.attempts.values().filter(|a| a.device == *id).map(|a| explain_attempt(kitchen, a)).collect();
    at_work.splice(..0, explain_entry(kitchen, device).filter(|_| super::may_begin(kitchen, device)));
    at_work.extend(explain_obstructions(kitchen, id));
    if !at_work.is_empty() {
        return Some(at_work);
    }
    Some(vec![idle(kitchen, device)])
}

/// Names the place in which this device may have stopped, and the robots that may have stopped in it.
fn explain_obstructions(kitchen: &Kitchen, id: &DeviceId) -> impl Iterator<Item = Explanation> {
    let own = kitchen.obstructions.iter().filter(move |(gripper, it)| gripper.device == *id || it.place.device == *id);
    own.map(|(gripper, it)| {
        let has_home = kitchen.devices.get(&gripper.device).is_some_and(|robot| robot.facts.home.is_some());
        let outlook = if has_home && it.homings_left == 0 { "; it could not go home" } else { "" };
        why("in-the-way", format!("{} has stopped, and may still be in {}{outlook}", gripper.device, it.place), None)
    })
}

/// Explains why an oven or a topping line can't accept a pizza at the moment.
fn explain_entry(kitchen: &Kitchen, oven: &Device) -> Option<Explanation> {
    let id = &oven.id;
    if let Some((program, ms @ 1..)) = devices::find_program(kitchen, oven) {
        return Some(why(
            "changeover",
            format!("{id} is changing to program {program}, and is ready in {}", seconds(ms)),
            Some(ms),
        ));
    }
    let on_line = Some(devices::measure_until_entry(kitchen, oven)).filter(|ms| *ms > 0).map(EntryWait::Spacing);
    Some(match conveyor::find_entry_wait(kitchen, oven).or(on_line)? {
        EntryWait::Stray => why("belt-blocked", format!("{id} must first be cleared of a stray object"), None),
        EntryWait::Loading => why("entry-taken", format!("a pizza is being put on {id}"), None),
        EntryWait::Spacing(ms) => {
            why("spacing", format!("{id} has room for the next pizza in {}", seconds(ms)), Some(ms))
        }
    })
}

fn explain_attempt(kitchen: &Kitchen, attempt: &Attempt) -> Explanation {
    let now = kitchen.now();
    let (id, ms) = (attempt.id, attempt.typ_ms);
    match (attempt.state, attempt.started_at) {
        (AttemptState::Unknown, _) => {
            let left = attempt.proof_at.map(|at| at.saturating_sub(now));
            why(
                "unknown",
                format!("the result of {id} is unknown: its lane is blocked until the task is certain to have ended"),
                left,
            )
        }
        (_, Some(since)) => {
            let is_belt = kitchen.devices.conveyor(&attempt.device).is_some();
            let expected =
                if is_belt { ms } else { devices::expected_ms(kitchen, &attempt.device, id.task.job.action(), ms) };
            let left = (since + expected).saturating_sub(now);
            why("working", format!("has been working on {id} for {}", seconds(now - since)), Some(left))
        }
        (AttemptState::Accepted, None) if attempt.has_after => {
            why("reserved", format!("has accepted {id} and is waiting for the pizza"), None)
        }
        _ => why("told", format!("was told to do {id} {} ago", seconds(now - attempt.opened_at)), None),
    }
}

fn idle(kitchen: &Kitchen, device: &Device) -> Explanation {
    let now = kitchen.now();
    if let Some(cause) = device.uncontrolled {
        return why("unavailable", cause.describe(), None);
    }
    if matches!(device.standing, crate::Standing::Pending | crate::Standing::Retired) {
        return why("unavailable", format!("it is {} and gets no work until it is adopted", device.state_word()), None);
    }
    if kitchen.holds.covers_zone(&device.facts.zone) {
        // An empty zone name means the whole kitchen.
        let all = kitchen.holds.covers_zone("");
        let scope = if all { "the whole kitchen".to_owned() } else { format!("its zone {:?}", device.facts.zone) };
        return why("held", format!("{scope} is on hold"), None);
    }
    if device.awaits_all_clear {
        return why("incident", "it waits for the answer to the incident all_clear".to_owned(), None);
    }
    if let Some(at) = device.rest_until.filter(|_| device.is_up()) {
        let text = "it refused a task, and gets new work after a short delay".to_owned();
        return why("resting", text, Some(at.saturating_sub(now)));
    }
    if let Some(celsius) = device.chamber_c.filter(|_| device.state_word() == "PREHEATING") {
        return why("preheating", format!("it is at about {celsius} °C, which is too cold for every recipe"), None);
    }
    if !device.may_work(kitchen.epoch()) {
        let left = device.quarantine.and_then(|q| q.until).map(|at| at.saturating_sub(now));
        let cure = if device.quarantine.is_some() {
            ", because it has failed too often. Check it, then release it"
        } else {
            ""
        };
        return why("unavailable", format!("it is {} and gets no work{cure}", device.state_word()), left);
    }
    let is_blocked = device.lanes.values().any(|lane| lane.blocked.is_some());
    if kitchen.locks.contains(&device.id) || (!kitchen.is_available(device) && is_blocked) {
        return why("incident", "it gets no work until a person has resolved its incident".to_owned(), None);
    }
    let held = device.lanes.keys().find_map(|lane| {
        let place = Place { device: device.id.clone(), lane: *lane };
        kitchen.pizzas.list_active().find(|p| p.place() == Some(&place))
    });
    if let Some(why) = explain_missing_path(kitchen, device).filter(|_| held.is_none()) {
        return why;
    }
    match held {
        Some(pizza) => explain(kitchen, pizza),
        None if device.facts.can(Action::Prep) => idle_before(kitchen, &device.id),
        None if device.facts.can(Action::Bake) => idle_oven(kitchen),
        None if device.facts.can(Action::Unload) => idle_after(kitchen, &device.id),
        None => why("nothing-to-do", "there is nothing for it to do".to_owned(), None),
    }
}

/// Explains why a working device of a layout can't help to make a pizza.
fn explain_missing_path(kitchen: &Kitchen, device: &Device) -> Option<Explanation> {
    let paths = devices::find_available_paths(kitchen).filter(|_| !device.facts.can(Action::Inspect))?;
    if paths.gather_crew(paths.list_ovens()).includes(&device.id) {
        return None;
    }
    let gap = paths.find_gap(|oven| oven.id == device.id || !device.facts.can(Action::Bake));
    let cause = gap.map_or("check its reach, and the devices before and after it".to_owned(), |gap| gap.to_string());
    Some(why("no-path", format!("it is on no complete path: {cause}"), None))
}

fn idle_before(kitchen: &Kitchen, id: &DeviceId) -> Explanation {
    let waiting = prep::prep_candidates(kitchen);
    let lacks = |pizza: &Pizza| !menu::can_supply(kitchen, pizza, id);
    let first = kitchen.pizzas.queue().first().and_then(|key| kitchen.pizzas.get(&key.2));
    if first.is_some_and(lacks) && waiting.iter().copied().all(lacks) {
        return why("no-ingredient", "it lacks an ingredient for the queued pizzas".to_owned(), None);
    }
    if waiting.is_empty() {
        if first.is_some_and(|pizza| lacks_oven(kitchen, pizza)) {
            return why("no-oven", "no available oven can bake the queued pizzas".to_owned(), None);
        }
        return why("nothing-waits", "no pizzas are queued".to_owned(), None);
    }
    if !status::can_bake_and_finish(kitchen) {
        return why(
            "no-exit",
            "no pizza is started until an oven and an after-oven robot are available".to_owned(),
            None,
        );
    }

    if kitchen.devices.get(id).and_then(Device::free_lane).is_none() {
        return why("lane-taken", "its lane is occupied".to_owned(), None);
    }
    if let Some(why) = outlook::explain_planned_prep(kitchen) {
        return why;
    }
    if devices::has_layout(kitchen) {
        return why("no-path", "no queued pizza has a complete path".to_owned(), None);
    }
    why("no-slot", "no oven slot is available".to_owned(), None)
}

fn idle_oven(kitchen: &Kitchen) -> Explanation {
    let ready = kitchen.pizzas.ids_in(&[PizzaState::Prepped]);
    if let Some(pizza) = ready.first().and_then(|id| kitchen.pizzas.get(id)) {
        return explain(kitchen, pizza);
    }
    let under_way = |p: &Pizza| {
        let recipe = kitchen.recipes.for_pizza(p)?;
        let prep_ms = p.place().map(|place| prep::prep_ms(kitchen, recipe, &place.device).0)?;
        Some((p.since + prep_ms).saturating_sub(kitchen.now()))
    };
    let next = kitchen.pizzas.list_active().filter(|p| p.state == PizzaState::Prepping).filter_map(under_way).min();
    match next {
        Some(ms) => why("awaits-prep", format!("the next pizza will be ready to load in {}", seconds(ms)), Some(ms)),
        None => why("nothing-waits", "no pizza is on its way to it".to_owned(), None),
    }
}

fn idle_after(kitchen: &Kitchen, id: &DeviceId) -> Explanation {
    let next = kitchen
        .pizzas
        .list_active()
        .filter_map(|p| Some((p.exit.as_ref().filter(|e| e.device == *id)?.from, p.id)))
        .min();
    match next {
        Some((at, pizza)) => {
            let slot = kitchen.pizzas.get(&pizza).and_then(|pizza| pizza.oven.as_ref());
            if slot.is_some_and(|slot| access::stays_at_exit(kitchen, slot)) {
                return why("in-the-way", format!("can't reach {pizza}, because a stopped robot is in the way"), None);
            }
            let ms = at.saturating_sub(kitchen.now());
            why("awaits-bake", format!("takes {pizza} out of its oven in {}", seconds(ms)), Some(ms))
        }
        None => why("nothing-bakes", "it is not reserved for any pizza in an oven".to_owned(), None),
    }
}

/// Explains the state of a pizza and what it is waiting for.
pub(crate) fn explain_pizza(kitchen: &Kitchen, id: PizzaId) -> Option<Explanation> {
    kitchen.pizzas.get(&id).map(|pizza| explain(kitchen, pizza))
}

fn explain(kitchen: &Kitchen, pizza: &Pizza) -> Explanation {
    let now = kitchen.now();
    let id = pizza.id;
    if let Some(incident) = pizza.parked.or(pizza.incident) {
        return why("incident", format!("{id} is waiting for a person to resolve incident {incident}"), None);
    }
    if let Some(gate) = &pizza.gate {
        return why("verdict", format!("{id} is waiting for a verdict ({})", gate.job.as_str()), None);
    }
    if let Some(why) = why_not_begun(kitchen, pizza).filter(|_| pizza.state == PizzaState::Queued) {
        return why;
    }
    match pizza.state {
        PizzaState::Queued | PizzaState::Prepped if lacks_oven(kitchen, pizza) => {
            let paths = devices::find_available_paths(kitchen).zip(kitchen.recipes.for_pizza(pizza));
            match paths.and_then(|(paths, recipe)| paths.find_gap(|oven| oven.suits(recipe))) {
                Some(Gap::NoOven) | None => {
                    why("no-oven", format!("{id} is waiting: no available oven can bake {}", pizza.recipe), None)
                }
                Some(gap) => why("no-path", format!("{id} is waiting: {gap}"), None),
            }
        }
        PizzaState::Queued => {
            if !menu::has_ingredients(kitchen, pizza) {
                return why("no-ingredient", format!("{id} is waiting for an ingredient to be refilled"), None);
            }
            if let Some(why) = outlook::explain_planned_start(kitchen, pizza) {
                return why;
            }
            let first = kitchen.pizzas.queue().first().is_some_and(|k| k.2 == id);
            let text = if first { "will be started next" } else { "is queued behind more urgent pizzas" };
            why("queued", format!("{id} {text}"), None)
        }
        PizzaState::Prepped if pizza.place().is_some_and(|place| devices::is_behind_another(kitchen, place)) => {
            why("in-line", format!("{id} is waiting behind another pizza on its topping line"), None)
        }
        PizzaState::Prepped if kitchen.attempts.latest(id, crate::Job::Pick).is_none() => {
            why_not_loaded(kitchen, pizza)
        }
        PizzaState::Baking | PizzaState::Loading => {
            let exit = pizza.exit.as_ref().map_or("the next free robot".to_owned(), |e| {
                format!(
                    "{} between {} and {} from now",
                    e.device,
                    seconds(e.from.saturating_sub(now)),
                    seconds(e.until.saturating_sub(now))
                )
            });
            let left = pizza.bake_end.map(|at| at.saturating_sub(now));
            why("baking", format!("{id} will be taken out by {exit}"), left)
        }
        PizzaState::Baked => {
            let left = pizza.burn_at.map(|at| at.saturating_sub(now));
            let is_held = pizza.oven.as_ref().is_some_and(|slot| off_limits::is_off_limits(kitchen, slot));
            let fate = if kitchen.devices.ride_of(pizza).is_some() { "falls off the belt" } else { "burns" };
            let inside = pizza.oven.as_ref().and_then(|slot| access::find_robot_in_the_way(kitchen, slot, Side::Exit));
            let awaited = match inside {
                _ if is_held => "its oven to be resumed".to_owned(),
                Some(robot) => format!("{robot} to get out of the way"),
                None => "a robot".to_owned(),
            };
            let text = format!("{id} is waiting for {awaited}, and {fate} in {}", left.map_or("-".to_owned(), seconds));
            why("awaits-robot", text, left)
        }
        state => {
            let word = format!("{state:?}").to_uppercase();
            why("under-way", format!("{id} has been {word} for {}", seconds(now - pizza.since)), None)
        }
    }
}

/// Returns true if the kitchen has ovens, but none that may bake the pizza.
fn lacks_oven(kitchen: &Kitchen, pizza: &Pizza) -> bool {
    kitchen.devices.values().any(|device| device.facts.can(Action::Bake)) && !prep::has_oven_for(kitchen, pizza)
}

/// Returns what a pizza waits for, if that is something of its own, so that other pizzas can pass it.
pub(crate) fn find_hindrance(kitchen: &Kitchen, pizza: &Pizza) -> Option<Hindrance> {
    let is_queued = pizza.state == PizzaState::Queued;
    if pizza.gate.as_ref().is_some_and(|gate| gate.incident.is_some()) {
        Some(Hindrance::Person)
    } else if is_queued && !menu::has_ingredients(kitchen, pizza) {
        Some(Hindrance::Ingredient)
    } else if (is_queued || pizza.state == PizzaState::Prepped) && lacks_oven(kitchen, pizza) {
        Some(Hindrance::Oven)
    } else if is_queued && !backend::lease_allows(kitchen, pizza) {
        Some(Hindrance::Backend)
    } else {
        None
    }
}

/// Explains why a pizza can't be started yet. Returns None unless its order is scheduled for later, or is waiting for a person or the
/// backend.
fn why_not_begun(kitchen: &Kitchen, pizza: &Pizza) -> Option<Explanation> {
    let order = kitchen.orders.get(&pizza.order)?;
    let id = pizza.id;
    if let Some(incident) = order.delay.incident {
        return Some(why("incident", format!("{id} is waiting for a person to resolve incident {incident}"), None));
    }
    if order.is_scheduled {
        return Some(why("scheduled", format!("{id} belongs to a scheduled order, and will be started in time"), None));
    }
    if !backend::lease_allows(kitchen, pizza) {
        let text =
            format!("{id} is waiting: the assignment lease has expired, so the backend may have reassigned the order");
        return Some(why("lease-over", text, None));
    }
    match order.waiting() {
        Waiting::ToBegin | Waiting::ToBeConfirmed => None,
        Waiting::ToBeAnnounced => Some(why("queued", format!("{id} is queued behind more urgent pizzas"), None)),
        Waiting::ToBeCleared => {
            Some(why("awaits-backend", format!("{id} is waiting for the backend to acknowledge its start"), None))
        }
    }
}

fn why_not_loaded(kitchen: &Kitchen, pizza: &Pizza) -> Explanation {
    let id = pizza.id;

    let Some(recipe) = kitchen.recipes.for_pizza(pizza) else {
        return why("no-recipe", format!("{id} has no recipe any more"), None);
    };
    let ovens = kitchen
        .devices
        .values()
        .filter(|d| kitchen.is_available(d) && d.facts.can(Action::Bake) && devices::may_bake(kitchen, d, recipe));
    let waits: Option<Vec<Explanation>> = ovens.map(|oven| explain_entry(kitchen, oven)).collect();
    if let Some(wait) = waits.into_iter().flatten().min_by_key(|wait| wait.changes_in_ms.unwrap_or(Millis::MAX)) {
        return Explanation { text: format!("{id} is waiting: {}", wait.text), ..wait };
    }
    if let Some(why) = outlook::explain_planned_load(kitchen, pizza) {
        return why;
    }
    if devices::has_layout(kitchen) {
        return why("no-path", format!("{id} is waiting: no working devices lead from its place to the counter"), None);
    }
    if status::can_bake_and_finish(kitchen) {
        return why("slots-taken", format!("{id} is waiting for an oven slot"), None);
    }
    why("no-exit", format!("{id} is waiting: no oven or no after-oven robot is available"), None)
}
