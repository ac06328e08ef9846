//! The scheduler: decides which step starts on which device, and when. It runs after every log entry.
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
pub(crate) use exits::{can_unload, may_take_exits};
pub(crate) use explain::{explain_device, explain_pizza};
pub(crate) use forecast::{quote, ready_by_rate};
pub(crate) use limit::{current_limit, current_rate, line, list_belts, measure_workload};
pub(crate) use off_limits::{is_off_limits, is_on_hold};
pub(crate) use outlook::{forecast_order, sample_quote};
pub(crate) use unload::find_free_gripper;

use super::ids::{Millis, PizzaId};
use super::pizza::{Pizza, PizzaState, Place};
use super::recipe::Recipe;
use super::report::Content;
use super::state::meta::keeps_in_meta;
use super::{Device, Kitchen};
use crate::{backend, devices, legacy, menu, orders, people, status, work};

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
pub fn queue_key(pizza: &Pizza) -> QueueKey {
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
}

/// Starts every step that can start now. Higher-priority steps are started first, because all steps compete for the same robots and
/// slots.
pub(crate) fn settle(kitchen: &mut Kitchen) {
    kitchen.replan.at = None;
    if kitchen.in_charge().is_some() {
        devices::review_temperatures(kitchen);
        orders::ask_if_overdue_is_due(kitchen);
        work::time_holds(kitchen);
        devices::repeat_resumes(kitchen);
        devices::forget_pauses(kitchen);
        devices::review_twins(kitchen);
        devices::review_sensors(kitchen);
        devices::review_recalled_pizzas(kitchen);
        // A device that has just been cleaned is locked until here, and the next one needs it as a stand-in.
        people::review_locks(kitchen);
        // A stopped robot leaves first, before any new question could keep it in its place.
        work::review_obstructions(kitchen);
        devices::review_cleaning(kitchen);
        // First discard missing pizzas and handle inspections, because the other steps depend on where each pizza is.
        devices::remake_missing_pizzas(kitchen);
        devices::report_fallen_pizzas(kitchen);
        work::pass_gates(kitchen);
        secure_stations(kitchen);
        // Replace lost exit reservations before loading anything, because no pizza may go into an oven without a reservation.
        exits::renew_exits(kitchen);
        load::open_loads(kitchen);
        // After-oven robots first finish or shelve the pizzas they are holding. Free robots then unload the ovens, which takes priority
        // over fetching pizzas from the shelves.
        unload::finish_unloaded(kitchen);
        unload::unload_baked(kitchen);
        // No person is asked to do what a robot can, so a busy robot must get to its discarded pizzas before it starts new work.
        if kitchen.rules().prefers_robots_for_removals() {
            devices::clear_lanes(kitchen);
        }
        shelve::fetch_shelved(kitchen);
        // The remaining slots and robots are used for new work, starting with prepared pizzas.
        if kitchen.rules().plans_with_futures() {
            outlook::follow_outlook(kitchen);
            shared_arm::free_blocked_arms(kitchen);
        } else {
            legacy::scheduler::reserve_slots(kitchen);
            legacy::scheduler::begin_preps(kitchen);
        }
        // Announce upcoming orders to the backend only after the scheduler has started as many orders as it can.
        backend::announce_starts(kitchen);
        orders::finish_orders_without_pizzas(kitchen);
        orders::ask_about_held_pizzas(kitchen);
        // Send idle robots to clear lanes. Then start self-tests on devices that are returning to service.
        devices::clear_lanes(kitchen);
        if kitchen.rules().locks_stations() {
            work::review_removals(kitchen);
            secure_stations(kitchen);
        }
        devices::test_returned_devices(kitchen);
        devices::time_probations(kitchen);
        // Instruct any robots that are still idle to unload the pizzas whose bakes are about to end.
        timed_unload::schedule_timed_unloads(kitchen);
        menu::expire_marks(kitchen);
        menu::review_stock(kitchen);
        orders::report_stranded_orders(kitchen);
        people::escalate_questions(kitchen);
    }
    status::refresh_status(kitchen);
}

/// Locks the stations that a person is asked to reach into, and calls back the robots that have been sent to such places.
fn secure_stations(kitchen: &mut Kitchen) {
    people::review_locks(kitchen);
    off_limits::cancel_off_limits_transfers(kitchen);
    work::recall_stopped_robots(kitchen);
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
    let is_idle = |l: &super::device::LaneState| {
        l.content == Some(Content::Pizza(pizza)) && l.busy.is_empty() && l.blocked.is_none()
    };
    let may = |d: &Device| d.may_continue(kitchen.epoch()) && !is_paused(kitchen, d);
    kitchen.devices.get(&place.device).is_some_and(may) && kitchen.devices.lane(place).is_some_and(is_idle)
}

pub(crate) fn replan_in(kitchen: &mut Kitchen, ms: Millis) {
    let at = kitchen.now() + ms.max(REPLAN_MS_MIN);
    kitchen.replan.at = Some(kitchen.replan.at.map_or(at, |before| before.min(at)));
}
