//! Orders and their pizzas.
//!
//! Start by reading `advance` in the `pizza` module. That function defines all states of a pizza and the transitions between them.

pub mod allergies;
mod archive;
mod cooking;
mod counter;
pub mod doubts;
pub mod food_safety;
mod intake;
pub mod order;
pub mod pizza;

pub use archive::{guests, status_index};
pub(crate) use cooking::standstill;
pub use cooking::{outage, stranded};
pub use counter::{printing, sides};
pub use intake::{changes, numbering};
pub(crate) use intake::{correcting, editing};

// Entry points for other folders.
pub(crate) use archive::retention::apply_retention_limits;
pub(crate) use cooking::lifecycle::{apply_pizza_input, discard, index_pizza, retry_item, update_contents};
pub(crate) use cooking::outage::{begin_counting_outage, count_outage};
pub(crate) use cooking::overdue::{
    ask_about_overdue_orders, ask_if_overdue_is_due, ask_once_about_order, cook_overdue_order, note_late_arrival,
};
pub(crate) use cooking::remake::{remake_pizza, write_off_pizza};
pub(crate) use cooking::restart::restart_orders;
pub(crate) use cooking::stranded::{give_up_stranded_orders, report_stranded_orders, stranded_orders_are_reported};
pub(crate) use counter::Counter;
pub(crate) use counter::holding::{Holding, ask_about_held_pizzas, check_holding_decision, follow_holding_decision};
pub(crate) use counter::late_hand_outs::measure_holding_age;
pub(crate) use counter::recovering::{check_recoverable, put_on_counter};
pub(crate) use counter::sides::{finish_orders_without_pizzas, update_sides};
pub(crate) use intake::cancelling::cancel_order;
pub(crate) use intake::changes::change_order;
pub(crate) use intake::closing::{abandon_order, fail_order};
pub(crate) use intake::days::review_day_start;
pub(crate) use intake::handing_out::{collect_order, repeat_hand_out};
pub(crate) use intake::identity::{cancel_or_remember, measure_age};
pub(crate) use intake::later::{check_room, compute_installed_rate, review_scheduled_orders, time_assignment};
pub(crate) use intake::numbering::{Numbering, set_business_day, turn_day};
pub(crate) use intake::opening::{
    StoredHours, check_hours, drain, list_orders_outside_hours, localize_hours, put_hours,
};
pub(crate) use intake::placing::{add_order, admit, import_order, place_order};
pub(crate) use intake::returning::{announce_pause, return_due_at, return_orders};
pub(crate) use intake::shops::{check_shop, find_order_owner};

use std::collections::{BTreeMap, BTreeSet};

use crate::backend::assignment::Assignment;
use crate::ids::OptionId;
use crate::menu::Demand;
use crate::schedule::{QueueKey, queue_key};
use crate::state::meta::keeps_in_meta;
use crate::state::table::{Table, owns_rows};
use crate::{Millis, OrderId, PizzaId, RecipeId};

pub use archive::retention::{read_scheduled_row, scheduled_key};
pub(crate) use cooking::queue::Queue;
pub(crate) use intake::identity::EarlyCancellations;
pub use intake::later::is_late;
use order::{Order, Waiting};
use pizza::{Pizza, PizzaState};

/// The open orders, and the counters of closed ones. `Meta` describes the counters.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Orders {
    rows: Table<OrderId, Order>,
    /// Derived from the rows.
    side_index: counter::sides::SideIndex,
    /// The orders that have an assignment. Derived from the rows.
    assigned: BTreeSet<OrderId>,
    is_draining: bool,
    review_at: Option<Millis>,
    overdue_at: Option<Millis>,
    outage_count: Option<cooking::outage::OutageCount>,
    ended: [u64; 4],
    promises: [u64; 2],
    food: food_safety::Chain,
    deleted: u64,
    deleted_upto: u64,
}

owns_rows!(Orders, OrderId, Order);
keeps_in_meta!(Orders {
    is_draining: draining,
    review_at: review_at,
    overdue_at: overdue_at,
    outage_count: outage_count,
    ended: ended,
    promises: promises,
    food: food,
    deleted: orders_let_go,
    deleted_upto: orders_let_go_upto,
});

impl Orders {
    /// Returns the numbers of orders that were first closed as ready, cancelled, failed and returned.
    pub(crate) fn count_first_endings(&self) -> [u64; 4] {
        self.ended
    }

    /// Returns true while the kitchen accepts no new orders.
    pub(crate) fn is_draining(&self) -> bool {
        self.is_draining
    }

    /// Returns the time at which scheduled orders are next reviewed.
    pub(crate) fn review_at(&self) -> Option<Millis> {
        self.review_at
    }

    /// Returns the earliest time at which an open order may become overdue.
    pub(crate) fn overdue_at(&self) -> Option<Millis> {
        self.overdue_at.filter(|_| !self.rows.is_empty())
    }

    /// Brings the next review forward to `now`, if one is planned.
    pub(crate) fn hasten_review(&mut self, now: Millis) {
        self.review_at = self.review_at.min(Some(now));
    }

    /// Returns true if the order can be handed back to the backend. A local order needs no search among all orders.
    pub(crate) fn is_returnable(&self, id: &OrderId) -> bool {
        self.assigned.contains(id) && self.get(id).is_some_and(Order::is_returnable)
    }

    fn insert(&mut self, order: Order) {
        self.assigned.extend(order.assignment.map(|_| order.id.clone()));
        self.side_index.update(&order);
        self.rows.insert(order.id.clone(), order);
    }

    /// Records the backend's assignment of an order.
    pub(crate) fn assign(&mut self, id: &OrderId, assignment: Assignment) {
        if let Some(order) = self.rows.get_mut(id) {
            order.assignment = Some(assignment);
            self.assigned.insert(id.clone());
        }
    }

    pub(crate) fn keep_receipt(&mut self, id: &OrderId, receipt: &str) {
        if self.rows.get(id).is_some_and(|order| order.receipt != receipt)
            && let Some(order) = self.rows.get_mut(id)
        {
            receipt.clone_into(&mut order.receipt);
        }
    }

    fn get_mut(&mut self, id: &OrderId) -> Option<&mut Order> {
        self.rows.get_mut(id)
    }

    fn remove(&mut self, id: &OrderId) -> Option<Order> {
        self.side_index.remove(id);
        self.assigned.remove(id);
        self.rows.remove(id)
    }
}

/// The pizzas of open orders. The indexes are derived from the rows and from the `Waiting` state of each order.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Pizzas {
    rows: Table<PizzaId, Pizza>,
    queue: Queue,
    unannounced: Queue,
    announced: BTreeSet<QueueKey>,
    active: BTreeMap<PizzaId, PizzaState>,
    demand: Demand,
    by_recipe: BTreeMap<RecipeId, BTreeSet<PizzaId>>,
    /// The number of pizzas of each recipe and size.
    kinds: BTreeMap<(RecipeId, Option<OptionId>), usize>,
    open: u32,
    packed: u64,
    packed_at: Vec<Millis>,
    discarded: u64,
}

owns_rows!(Pizzas, PizzaId, Pizza);
keeps_in_meta!(Pizzas { open: open_pizzas, packed: packed, packed_at: packed_at, discarded: discarded });

impl Pizzas {
    /// Adds a pizza. `waiting` is the `Waiting` state of its order.
    fn insert(&mut self, pizza: Pizza, waiting: Waiting) {
        let id = pizza.id;
        self.rows.insert(id, pizza);
        self.index(id, waiting);
    }

    fn remove(&mut self, id: PizzaId) -> Option<Pizza> {
        let pizza = self.rows.remove(&id)?;
        self.forget_waiting(&pizza);
        self.demand.remove(id);
        self.forget_recipe(&pizza);
        self.active.remove(&id);
        Some(pizza)
    }

    /// Returns a mutable reference to a pizza. Call `index` after changing `state` or `parked`.
    fn get_mut(&mut self, id: &PizzaId) -> Option<&mut Pizza> {
        self.rows.get_mut(id)
    }

    /// Updates the indexes after a change to a pizza or its order. `waiting` is the `Waiting` state of the order.
    fn index(&mut self, id: PizzaId, waiting: Waiting) {
        let Some(pizza) = self.rows.get(&id) else { return };
        self.demand.update(pizza);
        if self.by_recipe.entry(pizza.recipe.clone()).or_default().insert(id) {
            *self.kinds.entry((pizza.recipe.clone(), pizza.size().cloned())).or_default() += 1;
        }
        let (key, state) = (queue_key(pizza), pizza.state);
        let is_waiting = pizza.is_in_queue() && pizza.parked.is_none();
        self.forget_key(key);
        match waiting {
            _ if !is_waiting => {}
            Waiting::ToBeConfirmed => {}
            Waiting::ToBegin => self.queue.insert(key),
            Waiting::ToBeAnnounced => self.unannounced.insert(key),
            Waiting::ToBeCleared => drop(self.announced.insert(key)),
        }
        match state {
            PizzaState::Queued | PizzaState::Packed => self.active.remove(&id),
            state => self.active.insert(id, state),
        };
    }

    /// Makes a pizza due `ms` earlier. `waiting` is the `Waiting` state of its order.
    fn hasten(&mut self, id: PizzaId, ms: Millis, waiting: Waiting) {
        let Some(mut pizza) = self.remove(id) else { return };
        pizza.promised_at = pizza.promised_at.saturating_sub(ms);
        self.insert(pizza, waiting);
    }

    fn forget_recipe(&mut self, pizza: &Pizza) {
        let Some(ids) = self.by_recipe.get_mut(&pizza.recipe) else { return };
        ids.remove(&pizza.id);
        if ids.is_empty() {
            self.by_recipe.remove(&pizza.recipe);
        }
        let kind = (pizza.recipe.clone(), pizza.size().cloned());
        if let Some(others @ 1..) = self.kinds.remove(&kind).map(|count| count - 1) {
            self.kinds.insert(kind, others);
        }
    }

    /// Returns the pizzas of a recipe, in order of arrival.
    pub(crate) fn list_of(&self, recipe: &RecipeId) -> impl Iterator<Item = &Pizza> + use<'_> {
        self.by_recipe.get(recipe).into_iter().flatten().filter_map(|id| self.get(id))
    }

    /// Returns each combination of recipe and size that a pizza has.
    fn list_kinds(&self) -> impl Iterator<Item = &(RecipeId, Option<OptionId>)> {
        self.kinds.keys()
    }

    fn forget_waiting(&mut self, pizza: &Pizza) {
        self.forget_key(queue_key(pizza));
    }

    fn forget_key(&mut self, key: QueueKey) {
        self.queue.remove(key);
        self.unannounced.remove(key);
        self.announced.remove(&key);
    }

    /// Invalidates cached totals after a recipe change.
    pub(crate) fn recipes_changed(&mut self) {
        self.queue.recipes_changed();
        self.unannounced.recipes_changed();
    }

    /// Returns the number of open pizzas, excluding those that are scheduled for later.
    pub(crate) fn count_open(&self) -> u32 {
        self.open
    }

    /// Returns the times at which the most recent pizzas were packed, oldest first.
    pub(crate) fn packed_at(&self) -> &[Millis] {
        &self.packed_at
    }

    /// Returns the pizzas that can be started, most urgent first.
    pub(crate) fn queue(&self) -> &Queue {
        &self.queue
    }

    /// Returns the pizzas waiting to be announced to the backend.
    pub(crate) fn unannounced(&self) -> &Queue {
        &self.unannounced
    }

    /// Returns the announced pizzas that are waiting for the backend's acknowledgement.
    pub(crate) fn announced(&self) -> &BTreeSet<QueueKey> {
        &self.announced
    }

    /// Returns the ingredients that the queued pizzas need.
    pub(crate) fn demand(&self) -> &Demand {
        &self.demand
    }

    /// Returns the pizzas that have been started but not packed yet, with their states.
    pub(crate) fn active(&self) -> &BTreeMap<PizzaId, PizzaState> {
        &self.active
    }

    /// Returns the pizzas that have been started but not packed yet.
    pub(crate) fn list_active(&self) -> impl Iterator<Item = &Pizza> {
        self.active().keys().filter_map(|id| self.get(id))
    }

    /// Returns the pizzas in any of these states, in order of arrival.
    pub(crate) fn ids_in(&self, states: &[PizzaState]) -> Vec<PizzaId> {
        self.active().iter().filter(|(_, s)| states.contains(s)).map(|(id, _)| *id).collect()
    }

    fn has_started(&self, pizza: PizzaId) -> bool {
        self.get(&pizza).is_some_and(|pizza| pizza.state != PizzaState::Queued)
    }
}
