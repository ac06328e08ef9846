//! Notices that a due order waits while no pizza advances. The check ignores the cause, so it also finds unforeseen faults. A pizza
//! that waits for something of its own raises no alarm, but is reported with that reason instead.
//!
//! Each node watches its own copy of the kitchen. Nothing here may change the state, or be called by `apply`.

use std::collections::BTreeMap;

use crate::orders::order::Waiting;
use crate::schedule::{LOOK_AHEAD, explain};
use crate::status::KitchenState;
use crate::{AttemptState, Job, Kitchen, Millis, Order, OrderId, Pizza, PizzaId, PizzaState, devices};

/// Time without an advance that needs no explanation. It covers a failover, a refused task, and the pauses between steps.
const SPARE_MS: Millis = 45_000;

/// Time after which a hindered order is reported.
const HINDERED_MS: Millis = 50_000;

/// Something that one pizza waits for, while others can pass it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "lowercase")]
pub enum Hindrance {
    Person,
    Ingredient,
    /// An oven that suits its recipe.
    Oven,
    /// The backend's permission to start.
    Backend,
    /// The end of a hold on the device that has it.
    Hold,
}

/// A due order with a pizza that has long been hindered.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LongWait {
    pub order: OrderId,
    pub hindrance: Hindrance,
}

/// Remembers how far each pizza has come, and what has run since one last advanced.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct StandstillWatch {
    milestones: BTreeMap<PizzaId, u8>,
    packed_at: Option<Millis>,
    /// Kitchen time since which a due pizza has waited, and none has advanced.
    since: Option<Millis>,
    /// The longest time that a step of each kind may take. A step that is repeated in vain thus explains its time only once.
    explained_ms: BTreeMap<Job, Millis>,
    /// Kitchen time since which each due order has been hindered.
    hindered_since: BTreeMap<OrderId, Millis>,
}

impl StandstillWatch {
    /// Returns the time for which no pizza has advanced, if the steps that have run don't explain it. `now` is the kitchen time.
    /// Call this at least once a second.
    pub fn observe(&mut self, kitchen: &Kitchen, now: Millis) -> Option<Millis> {
        if self.note_advance(kitchen) || !is_advance_due(kitchen, now) {
            self.since = None;
            self.explained_ms.clear();
            return None;
        }
        for (job, ms) in list_running_steps(kitchen) {
            let longest_ms = self.explained_ms.entry(job).or_default();
            *longest_ms = ms.max(*longest_ms);
        }
        let waited_ms = now.saturating_sub(*self.since.get_or_insert(now));
        (waited_ms > SPARE_MS + self.explained_ms.values().sum::<Millis>()).then_some(waited_ms)
    }

    /// Returns the order that has been hindered for the longest time, once that is long. Call this as often as `observe`.
    pub fn find_long_wait(&mut self, kitchen: &Kitchen, now: Millis) -> Option<LongWait> {
        let describe = |pizza: &Pizza| {
            let hindrance =
                explain::find_hindrance(kitchen, pizza).or(is_held(kitchen, pizza).then_some(Hindrance::Hold))?;
            Some((pizza.order.clone(), hindrance))
        };
        let mut hindered: BTreeMap<OrderId, Hindrance> = list_due_pizzas(kitchen, now).filter_map(describe).collect();
        hindered.extend(kitchen.find_order_awaiting_backend(now).map(|order| (order.id.clone(), Hindrance::Backend)));
        self.hindered_since.retain(|order, _| hindered.contains_key(order));
        hindered.retain(|order, _| now >= *self.hindered_since.entry(order.clone()).or_insert(now) + HINDERED_MS);
        // A question explains its own order, so any other hindrance comes first.
        let rank =
            |(order, hindrance): &(OrderId, Hindrance)| (*hindrance == Hindrance::Person, self.hindered_since[order]);
        hindered.into_iter().min_by_key(rank).map(|(order, hindrance)| LongWait { order, hindrance })
    }

    fn note_advance(&mut self, kitchen: &Kitchen) -> bool {
        let packed_at = kitchen.pizzas.packed_at().last().copied();
        let mut has_advanced = std::mem::replace(&mut self.packed_at, packed_at) != packed_at;
        self.milestones.retain(|id, _| kitchen.pizzas.active().contains_key(id));
        for (id, state) in kitchen.pizzas.active() {
            let reached = self.milestones.entry(*id).or_default();
            has_advanced |= count_milestones(*state) > *reached;
            *reached = count_milestones(*state).max(*reached);
        }
        has_advanced
    }
}

/// Only a finished step counts, because a step can be begun and abandoned without end.
fn count_milestones(state: PizzaState) -> u8 {
    match state {
        PizzaState::Queued | PizzaState::Prepping | PizzaState::Uncertain => 0,
        PizzaState::Prepped | PizzaState::Loading => 1,
        PizzaState::Baking => 2,
        PizzaState::Baked | PizzaState::Unloading => 3,
        PizzaState::Unloaded | PizzaState::Shelved | PizzaState::Finishing => 4,
        PizzaState::Finished | PizzaState::Packed => 5,
    }
}

/// A kitchen that is out of order says so itself, and `find_long_wait` reports each other reason that excuses a pizza here.
fn is_advance_due(kitchen: &Kitchen, now: Millis) -> bool {
    // The kitchen announces only a few orders to the backend at a time.
    let is_behind = |pizza: &Pizza| {
        kitchen.order(&pizza.order).is_some_and(|order| order.waiting() == Waiting::ToBeAnnounced)
            && !kitchen.pizzas.announced().is_empty()
    };
    list_due_pizzas(kitchen, now).any(|pizza| explain::find_hindrance(kitchen, pizza).is_none() && !is_behind(pizza))
        && !kitchen.pizzas.list_active().any(|pizza| is_held(kitchen, pizza))
        && kitchen.status().state != KitchenState::OutOfOrder
}

/// Returns the pizzas that are under way or next in the queue, apart from those for a later time.
fn list_due_pizzas(kitchen: &Kitchen, now: Millis) -> impl Iterator<Item = &Pizza> {
    let is_early = move |order: &Order| order.ready_wall.is_some() && now < order.promised_at;
    let queues = [kitchen.pizzas.queue(), kitchen.pizzas.unannounced()].map(|queue| queue.iter().take(LOOK_AHEAD));
    let queued = queues.into_iter().flatten().filter_map(|key| kitchen.pizzas.get(&key.2));
    let all = kitchen.pizzas.list_active().chain(queued);
    all.filter(move |pizza| is_held(kitchen, pizza) || !kitchen.order(&pizza.order).is_some_and(is_early))
}

fn is_held(kitchen: &Kitchen, pizza: &Pizza) -> bool {
    pizza.place().is_some_and(|place| kitchen.is_held(&place.device))
}

impl Kitchen {
    /// Returns the oldest due order that only lacks the backend's permission to start.
    pub fn find_order_awaiting_backend(&self, now: Millis) -> Option<&Order> {
        let is_lease_over = self.meta().backend.lease_until <= now;
        let is_waiting = |order: &&Order| match order.waiting() {
            Waiting::ToBeCleared => true,
            Waiting::ToBegin | Waiting::ToBeAnnounced => is_lease_over && order.is_returnable(),
            Waiting::ToBeConfirmed => false,
        };
        self.active_orders().filter(is_waiting).min_by_key(|order| order.number)
    }
}

/// Returns each step that is under way, with the time that it may take.
fn list_running_steps(kitchen: &Kitchen) -> impl Iterator<Item = (Job, Millis)> {
    let running = kitchen.attempts().filter(|attempt| attempt.state == AttemptState::Running);
    let tasks = running.map(|attempt| (attempt.id.task.job, attempt.max_ms.unwrap_or(attempt.typ_ms)));
    // A pizza keeps baking in an oven that has lost its connection.
    let baking = kitchen.pizzas.list_active().filter(|pizza| pizza.state == PizzaState::Baking);
    let bakes = baking.filter_map(|pizza| Some((Job::Bake, pizza.bake_end?.saturating_sub(pizza.since))));
    let gates = kitchen.pizzas.list_active().filter_map(|pizza| pizza.gate.as_ref());
    let verdicts = gates.map(|gate| (gate.job, kitchen.settings().verdict_wait_ms));
    let changeovers = kitchen.devices().filter_map(|oven| Some((Job::Bake, devices::find_program(kitchen, oven)?.1)));
    tasks.chain(bakes).chain(verdicts).chain(changeovers)
}
