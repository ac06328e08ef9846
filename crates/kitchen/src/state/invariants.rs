//! Invariants: conditions that must hold after every log entry. Tests and simulations check them after each entry. The failure catalogue
//! (docs/develop/reliability.md) lists all invariants. This module has one function for each invariant that concerns the kitchen's state.

use std::collections::{BTreeMap, BTreeSet};

use crate::orders::pizza::{Custody, PizzaState, Place};
use crate::people::access::{TOKENS_MAX, is_display_name};
use crate::report::{Job, TaskId};
use crate::work::Purpose;
use crate::work::attempt::AttemptState;
use crate::{Kitchen, PizzaId, devices, schedule, work};

/// An invariant. The error describes the violation.
pub type Invariant = fn(&Kitchen) -> Result<(), String>;

/// Name of the invariant that is expensive to check, because the check rebuilds all indexes.
pub const EXPENSIVE: &str = "derived indexes follow the rows";

/// The invariants of release 0.3.0 with their names. `check` also runs those that were added later.
pub const ALL: [(&str, Invariant); 22] = [
    ("a pizza has at most one custodian", one_custodian),
    ("a lane has at most one pizza", one_pizza_per_lane),
    ("a step has at most one unfenced attempt", one_attempt_per_step),
    ("no device works on two attempts of one lane", one_attempt_per_lane),
    ("an item has exactly one open pizza, the present generation", one_pizza_per_item),
    ("an item keeps its number, and no number is reused", item_numbers_are_unique),
    ("an order for later waits untouched, and will be reviewed", scheduled_orders_wait),
    ("nothing is loaded without a reserved exit", exit_before_entry),
    ("nothing that stayed in its oven too long goes to a guest", no_burnt_pizza_continues),
    ("at most one robot works at each end of a conveyor", one_robot_per_belt_end),
    ("pizzas on a conveyor keep their distance", rides_are_spaced),
    ("no task is opened out of reach, out of order or with a wrong program", new_attempts_follow_layout),
    ("pizzas have the options and allergens of their items", crate::menu::pizzas_match_items),
    ("reserved ingredients are those of the queued pizzas", crate::menu::demand_matches_pizzas),
    ("a shortage has been reported to a person", crate::menu::shortages_are_reported),
    ("an order that no oven can bake has been reported to a person", crate::orders::stranded_orders_are_reported),
    ("blocked lanes and open attempts agree", lanes_and_attempts_agree),
    ("the outbox instructs only what is open", outbox_is_live),
    ("webhooks count their deliveries", crate::webhooks::check_deliveries),
    (EXPENSIVE, indexes_match_rows),
    ("orders in the state are open", orders_are_open),
    ("tokens have ids, names and hashes of their own", tokens_differ),
];

/// These are not in `ALL`, because its length is part of its public type.
const LATER: [(&str, Invariant); 2] = [
    ("no robot is sent into a locked station", crate::people::check_locks),
    ("no robot is sent where another may be", schedule::access::check_access),
];

/// The number of closed orders in an archive. A backup is taken only if it agrees with the kitchen.
#[derive(Clone, Copy, Debug, Default)]
pub struct ClosedOrders {
    pub rows: u64,
    numbers: u64,
}

impl ClosedOrders {
    /// Counts a key of the archive.
    pub fn count(&mut self, key: &[u8]) {
        self.rows += u64::from(key.starts_with(b"o/"));
        self.numbers += u64::from(crate::orders::order::number_of(key).is_some());
    }

    /// Returns an error if the archive lacks an order that the kitchen has closed.
    pub fn check(self, kitchen: &Kitchen) -> Result<(), String> {
        let meta = kitchen.meta();
        // An order that is being remade was counted when it first closed, but has left the archive.
        let reopened = kitchen.orders().filter(|order| order.reopened.is_some()).count() as u64;
        let closings = meta.ended.iter().sum::<u64>().saturating_sub(meta.orders_let_go + reopened);
        // An order that went back to the backend may be assigned again. It then closes twice, and has one row.
        let [.., returned] = meta.ended;
        for (expected, found) in [(closings, self.numbers), (closings.saturating_sub(returned), self.rows)] {
            if found < expected {
                return Err(format!(
                    "the archive does not match the kitchen: expected {expected} closed orders, found {found}"
                ));
            }
        }
        Ok(())
    }
}

/// Checks that an archive in memory has every closed order.
pub fn check_archive(kitchen: &Kitchen, archive: &super::rows::InMemory) -> Result<(), String> {
    let mut closed = ClosedOrders::default();
    archive.keys().for_each(|key| closed.count(key));
    closed.check(kitchen)
}

/// Checks every invariant. The error names the first one that is violated.
pub fn check(kitchen: &Kitchen) -> Result<(), String> {
    ALL.iter().chain(&LATER).try_for_each(|(name, holds)| holds(kitchen).map_err(|why| format!("{name}: {why}")))
}

/// Checks every invariant except the expensive one. This is fast enough to run after each entry while clients are waiting.
pub fn check_cheap(kitchen: &Kitchen) -> Result<(), String> {
    let mut cheap = ALL.iter().chain(&LATER).filter(|(name, _)| *name != EXPENSIVE);
    cheap.try_for_each(|(name, holds)| holds(kitchen).map_err(|why| format!("{name}: {why}")))
}

fn one_custodian(k: &Kitchen) -> Result<(), String> {
    for pizza in k.pizzas.values() {
        let owned = match (&pizza.custody, pizza.state) {
            (Custody::None, PizzaState::Queued) => true,
            (Custody::On(place), PizzaState::Baking | PizzaState::Baked | PizzaState::Unloading) => {
                pizza.oven.as_ref() == Some(place)
            }
            (Custody::On(_), PizzaState::Prepping | PizzaState::Prepped | PizzaState::Loading) => true,
            (Custody::Between(..), PizzaState::Loading) => true,
            (Custody::On(_), PizzaState::Unloaded | PizzaState::Finishing | PizzaState::Shelved) => true,
            (Custody::Counter, PizzaState::Finished | PizzaState::Packed) => true,
            (Custody::Unknown, PizzaState::Uncertain) => true,
            _ => false,
        };
        if !owned {
            return Err(format!("{} is {:?} and in custody {:?}", pizza.id, pizza.state, pizza.custody));
        }
    }
    Ok(())
}

fn one_pizza_per_lane(k: &Kitchen) -> Result<(), String> {
    let mut owners: BTreeMap<&Place, PizzaId> = BTreeMap::new();
    for pizza in k.pizzas.values() {
        if let Some(place) = pizza.place()
            && let Some(other) = owners.insert(place, pizza.id)
        {
            return Err(format!("{place} has {other} and {}", pizza.id));
        }
    }
    Ok(())
}

fn one_attempt_per_step(k: &Kitchen) -> Result<(), String> {
    let mut seen: BTreeSet<TaskId> = BTreeSet::new();
    for attempt in k.attempts.values() {
        let fenced = !k.pizzas.contains(&attempt.id.task.pizza);
        let harmless = !Purpose::of(attempt.id.task).needs_pizza();
        if !fenced && !harmless && !seen.insert(attempt.id.task) {
            return Err(format!("{} has two open attempts", attempt.id.task));
        }
    }
    Ok(())
}

fn one_attempt_per_lane(k: &Kitchen) -> Result<(), String> {
    let mut seen: BTreeMap<&Place, crate::AttemptId> = BTreeMap::new();
    for attempt in k.attempts.values() {
        if let Some(other) = seen.insert(attempt.lane(), attempt.id) {
            return Err(format!("{} runs {other} and {}", attempt.lane(), attempt.id));
        }
    }
    Ok(())
}

fn one_pizza_per_item(k: &Kitchen) -> Result<(), String> {
    let mut listed = 0;
    for order in k.orders.values() {
        for (item, id) in order.pizzas.iter().enumerate() {
            listed += 1;
            let right = id.order == order.number && order.items.len() == order.pizzas.len();
            if !right || k.pizzas.get(id).is_none_or(|p| p.order != order.id || p.item() != order.items[item]) {
                return Err(format!("item {item} of {} is {id}, and the state lacks it", order.id));
            }
        }
    }
    if listed != k.pizzas.len() {
        return Err(format!("{} pizzas for {listed} items", k.pizzas.len()));
    }
    Ok(())
}

fn item_numbers_are_unique(k: &Kitchen) -> Result<(), String> {
    for order in k.orders.values() {
        let mut numbers: Vec<u16> =
            order.pizzas.iter().map(|id| id.item).chain(order.changes.removed.keys().copied()).collect();
        numbers.sort_unstable();
        if (order.pizzas.is_empty() && order.sides.is_empty()) || !numbers.iter().copied().eq(0..numbers.len() as u16) {
            return Err(format!(
                "{} has {} pizzas, and has used the numbers {numbers:?}",
                order.id,
                order.pizzas.len()
            ));
        }
    }
    Ok(())
}

fn scheduled_orders_wait(k: &Kitchen) -> Result<(), String> {
    for pizza in k.pizzas.values() {
        let is_scheduled = k.orders.get(&pizza.order).is_some_and(|order| order.is_scheduled);
        let waits = pizza.state == PizzaState::Queued && k.orders.review_at().is_some();
        if pizza.is_scheduled != is_scheduled || (is_scheduled && !waits) {
            return Err(format!(
                "{} is {:?}, and the next review is at {:?}",
                pizza.id,
                pizza.state,
                k.orders.review_at()
            ));
        }
    }
    Ok(())
}

fn exit_before_entry(k: &Kitchen) -> Result<(), String> {
    for attempt in k.attempts.values().filter(|a| a.id.task.job == Job::Load && a.opened_at == k.now()) {
        let just_opened = attempt.instruction.index == k.index();
        let pizza = k.pizzas.get(&attempt.id.task.pizza);
        if just_opened && pizza.is_some_and(|p| p.exit.is_none()) {
            return Err(format!("{} was opened and {} has no exit", attempt.id, attempt.id.task.pizza));
        }
    }
    Ok(())
}

fn no_burnt_pizza_continues(k: &Kitchen) -> Result<(), String> {
    let is_late =
        |p: &&crate::Pizza| p.left_oven_at.zip(p.burn_at).is_some_and(|(left_at, burns_at)| left_at > burns_at);
    match k.pizzas.values().filter(|p| p.state != PizzaState::Unloading).find(is_late) {
        Some(pizza) => Err(format!("{} left its oven too late and is {:?}", pizza.id, pizza.state)),
        None => Ok(()),
    }
}

fn one_robot_per_belt_end(k: &Kitchen) -> Result<(), String> {
    let mut seen = BTreeMap::new();
    for attempt in k.attempts.values() {
        let Some(slot) = attempt.touches.get(1).filter(|slot| k.devices.lane(slot).is_some_and(|l| l.ride.is_some()))
        else {
            continue;
        };
        let row = k.devices.get(&slot.device).map(|oven| oven.facts.layout.find_row(slot.lane));
        if let Some(other) = seen.insert((&slot.device, row, attempt.id.task.job == Job::Load), attempt.id) {
            return Err(format!("{other} and {} are at the same end of {}", attempt.id, slot.device));
        }
    }
    Ok(())
}

fn rides_are_spaced(k: &Kitchen) -> Result<(), String> {
    for oven in k.devices.values() {
        let Some(belt) = oven.facts.conveyor else { continue };
        let mut falls: Vec<_> = oven
            .lanes
            .iter()
            .filter_map(|(n, lane)| Some((oven.facts.layout.find_row(*n), lane.ride?.falls_at)))
            .collect();
        falls.sort_unstable();
        if falls.windows(2).any(|pair| {
            pair[0].0 == pair[1].0 && pair[1].1 - pair[0].1 < belt.spacing_ms - oven.facts.layout.overlap_ms
        }) {
            return Err(format!("the pizzas on {} fall at {falls:?}", oven.id));
        }
    }
    Ok(())
}

fn new_attempts_follow_layout(k: &Kitchen) -> Result<(), String> {
    for instruction in k.outbox.values().filter(|instruction| instruction.id.index == k.index()) {
        let (crate::Op::Start(task), Some(device)) = (&instruction.op, k.devices.get(&instruction.device)) else {
            continue;
        };
        let layout = &device.facts.layout;
        let is_open = |place: &Place| layout.reaches(&place.device) && !devices::is_out_of_order(k, place);
        let is_selected = |name: &str| {
            devices::find_program(k, device).is_some_and(|(own, left_ms)| own.as_str() == name && left_ms == 0)
        };
        let runs = |name: &String| layout.has_program(name) && (!layout.has_several_programs() || is_selected(name));
        if !task.params.oven.iter().chain(&task.params.shelf).all(is_open) || !task.params.program.iter().all(runs) {
            return Err(format!("{} was told to do {task:?}", device.id));
        }
    }
    Ok(())
}

fn lanes_and_attempts_agree(k: &Kitchen) -> Result<(), String> {
    for attempt in k.attempts.values() {
        if let Some(place) = attempt
            .touches
            .iter()
            .filter(|p| !work::is_on_shelf(k, p))
            .find(|p| !k.devices.lane(p).is_some_and(|l| l.busy.contains(&attempt.id)))
        {
            return Err(format!("{place} does not know that {} may touch it", attempt.id));
        }
    }
    for device in k.devices.values() {
        for lane in device.lanes.values() {
            if let Some(id) = lane.busy.iter().find(|id| !k.attempts.contains(id)) {
                return Err(format!("a lane of {} waits for {id}, which is over", device.id));
            }
        }
    }
    Ok(())
}

fn outbox_is_live(k: &Kitchen) -> Result<(), String> {
    for instruction in k.outbox.values() {
        let crate::Op::Start(task) = &instruction.op else { continue };
        let Some(attempt) = k.attempts.get(&task.attempt) else {
            return Err(format!("{} starts {}, which is over", instruction.id, task.attempt));
        };
        if attempt.state == AttemptState::Unknown || attempt.cancel.is_some() {
            return Err(format!("{} would still start {}, which is {:?}", instruction.id, attempt.id, attempt.state));
        }
        if Purpose::of(task.attempt.task).needs_pizza() && !k.pizzas.contains(&task.attempt.task.pizza) {
            return Err(format!("{} is for {}, which was discarded", instruction.id, task.attempt.task.pizza));
        }
    }
    Ok(())
}

fn indexes_match_rows(k: &Kitchen) -> Result<(), String> {
    let again = Kitchen::from_rows(k.rows()).map_err(|e| e.to_string())?;
    if again.pizzas != k.pizzas {
        return Err("the pizzas' indexes differ from what the rows give".to_owned());
    }
    if schedule::ready_by_rate(&again, &[]) != schedule::ready_by_rate(k, &[]) {
        return Err("the work that waits first is remembered wrongly".to_owned());
    }
    if again != *k {
        return Err("the rows give another kitchen".to_owned());
    }
    let open = k.pizzas.values().filter(|p| p.is_open()).count();
    if open != k.pizzas.count_open() as usize {
        return Err(format!("{open} pizzas are open, the count says {}", k.pizzas.count_open()));
    }
    Ok(())
}

fn orders_are_open(k: &Kitchen) -> Result<(), String> {
    match k.orders.values().find(|o| !o.status.is_open()) {
        Some(order) => Err(format!("{} is {:?} and still in the state", order.id, order.status)),
        None => Ok(()),
    }
}

/// Checks that no two tokens have the same hash. Otherwise, it would be unclear who sent a request.
fn tokens_differ(k: &Kitchen) -> Result<(), String> {
    let mut hashes: BTreeSet<&str> = BTreeSet::new();
    for (id, token) in k.tokens.iter() {
        if token.new.id != *id || !is_display_name(&token.new.name) || !hashes.insert(token.new.hash.as_str()) {
            return Err(format!("token {id} is {token:?}"));
        }
    }
    if hashes.len() > TOKENS_MAX {
        return Err(format!("{} tokens", hashes.len()));
    }
    Ok(())
}
