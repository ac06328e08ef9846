//! The scheduler: decides which step starts on which device, and when. `crate::phases` runs it after every log entry.
//!
//! The main rule is to reserve the exit before loading. A pizza goes into an oven only if an after-oven robot is reserved to take it out
//! before it burns. A late load costs little, but a late unload burns food. Each run considers only the pizzas in progress and the most
//! urgent waiting ones, so its cost does not depend on the length of the queue.
//!
//! Files:
//! - `outlook`: the plan for loads and preparations
//! - `prep`, `load`, `unload`, `timed_unload`, `shelve`: start the steps
//! - `exits`: reserving and replacing robots for unloading
//! - `robot`, `reservations`: when each after-oven robot is busy
//! - `off_limits`: ovens and shelves that robots must not reach into
//! - `access`: places in which another arm may be
//! - `conveyor`: when the entry and the exit of a belt may be used
//! - `shared_arm`: frees an arm that can't load its pizza
//! - `limit`, `workload`: the highest possible rate
//! - `forecast`: quotes for new orders
//! - `explain`: the reasons why devices and pizzas are waiting

pub(crate) mod access;
pub(crate) mod conveyor;
mod exits;
pub mod explain;
pub mod forecast;
pub mod limit;

pub(crate) mod load;
mod off_limits;
pub mod outlook;

pub(crate) mod prep;
pub(crate) mod reservations;
pub(crate) mod robot;
mod shared_arm;
mod shelve;
mod timed_unload;
mod unload;
mod workload;

// Entry points for other folders.
pub(crate) use conveyor::is_reachable;
pub(crate) use exits::{can_unload, may_take_exits, renew_exits};
pub(crate) use explain::{explain_device, explain_pizza};
pub(crate) use forecast::{quote, ready_by_rate};
pub(crate) use limit::{current_limit, current_rate, line, list_belts, measure_workload};
pub(crate) use load::open_loads;
pub(crate) use off_limits::{cancel_off_limits_transfers, is_off_limits, is_on_hold};
pub(crate) use outlook::{follow_outlook, forecast_order, sample_quote};
pub(crate) use shared_arm::free_blocked_arms;
pub(crate) use shelve::fetch_shelved;
pub(crate) use timed_unload::schedule_timed_unloads;
pub(crate) use unload::{find_free_gripper, finish_unloaded, unload_baked};

use super::ids::{Millis, PizzaId};
use super::recipe::Recipe;
use super::report::Content;
use super::state::meta::keeps_in_meta;
use super::{Device, Kitchen};
use crate::orders::pizza::{Pizza, PizzaState, Place};

/// Number of waiting pizzas that each run considers.
pub(crate) const LOOK_AHEAD: usize = 64;

/// Assumed time until an unexpected object is removed from a slot, in milliseconds.
pub(crate) const CLEARING_MS: Millis = 60_000;

/// Minimum delay between timer-driven scheduler runs, in milliseconds. Each run needs a log entry. Without a minimum, a start
/// time that keeps slipping by a millisecond would produce an entry every millisecond.
const REPLAN_MS_MIN: Millis = 50;

/// Position of a waiting pizza in the queue. Pizzas are sorted by priority, then by slack (promised time − work time), then by order of
/// arrival.
pub type QueueKey = (i16, i64, PizzaId);

/// Returns the position of a pizza in the queue. It does not change while the pizza is waiting.
pub(crate) fn queue_key(pizza: &Pizza) -> QueueKey {
    (-i16::from(pizza.priority), pizza.promised_at as i64 - pizza.work_ms as i64, pizza.id)
}

/// The timer that runs the scheduler again if no other entry arrives.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Replan {
    at: Option<Millis>,
}

keeps_in_meta!(Replan { at: replan_at });

impl Replan {
    /// Returns the earliest time at which a postponed step can start.
    pub(crate) fn at(&self) -> Option<Millis> {
        self.at
    }

    /// Stops the timer. The next run of the scheduler sets it again for each step that it postpones.
    pub(crate) fn clear(&mut self) {
        self.at = None;
    }
}

/// Returns true if the device can be given new work now.
pub(crate) fn may_begin(kitchen: &Kitchen, device: &Device) -> bool {
    device.may_work(kitchen.epoch()) && !is_paused(kitchen, device)
}

fn is_paused(kitchen: &Kitchen, device: &Device) -> bool {
    kitchen.holds.covers_zone(&device.facts.zone)
        || kitchen.locks.contains(&device.id)
        || access::is_immobilized(kitchen, &device.id)
}

fn recipe_of(kitchen: &Kitchen, pizza: &Pizza) -> Option<Recipe> {
    kitchen.recipes.for_pizza(pizza).cloned()
}

/// Returns the pizzas in this state, most urgent first.
fn in_state(kitchen: &Kitchen, state: PizzaState) -> Vec<Pizza> {
    let ids = kitchen.pizzas.ids_in(&[state]);
    let mut found: Vec<Pizza> = ids.iter().filter_map(|id| kitchen.pizzas.get(id)).cloned().collect();
    found.sort_by_key(queue_key);
    found
}

/// Returns true if the lane holds this pizza, no attempt is using the lane, and the device is allowed to keep working.
fn lane_is_ready(kitchen: &Kitchen, place: &Place, pizza: PizzaId) -> bool {
    let is_idle = |l: &crate::devices::device::LaneState| {
        l.content == Some(Content::Pizza(pizza)) && l.busy.is_empty() && l.blocked.is_none()
    };
    let may = |d: &Device| d.may_continue(kitchen.epoch()) && !is_paused(kitchen, d);
    kitchen.devices.get(&place.device).is_some_and(may) && kitchen.devices.lane(place).is_some_and(is_idle)
}

pub(crate) fn replan_in(kitchen: &mut Kitchen, ms: Millis) {
    let at = kitchen.now() + ms.max(REPLAN_MS_MIN);
    kitchen.replan.at = Some(kitchen.replan.at.map_or(at, |before| before.min(at)));
}
