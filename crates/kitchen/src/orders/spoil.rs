//! Manages the pizza lifecycle, including discards and remakes.

use crate::Kitchen;
use crate::event::Event;
use crate::ids::{PizzaId, RecipeId};
use crate::incident::Question;
use crate::order::{DiscardedPizza, Order, Waiting};
use crate::pizza::{Custody, DiscardReason, Input, Pizza, PizzaState, advance};

/// Number of recent intervals that are used to compute the current throughput. Each interval is the time from one packed pizza to the next.
const PACKED_RECENT: usize = 16;

impl Kitchen {
    pub(super) fn add_pizza(&mut self, mut pizza: Pizza) {
        if self.plans_with_futures() {
            pizza.work_ms = 0;
        }
        (pizza.uses, pizza.allergens) = self.find_contents(&pizza);
        self.pizzas.open += u32::from(pizza.is_open());
        let waiting = self.waiting_of(&pizza);
        self.pizzas.insert(pizza, waiting);
    }

    /// Removes a pizza from the state.
    pub(super) fn take_pizza(&mut self, id: PizzaId) -> Option<Pizza> {
        self.consume_ingredients(id);
        let pizza = self.pizzas.remove(id)?;
        if pizza.is_open() {
            self.pizzas.open -= 1;
        }
        Some(pizza)
    }

    /// Updates the open pizzas after their recipe has changed. If a pizza has already been started, its allergen list includes the
    /// allergens of both the old and the new recipe.
    pub(crate) fn update_contents(&mut self, recipe: &RecipeId) {
        let pizzas = self.pizzas.values().filter(|pizza| pizza.recipe == *recipe);
        let changed =
            pizzas.map(|p| (p, self.find_contents(p))).filter(|(p, new)| p.uses != new.0 || p.allergens != new.1);
        for (id, (uses, allergens)) in changed.map(|(pizza, new)| (pizza.id, new)).collect::<Vec<_>>() {
            let pizza = self.pizzas.get_mut(&id).expect("it was listed above");
            if pizza.state == PizzaState::Queued {
                pizza.allergens.clear();
            }
            pizza.allergens.extend(allergens);
            pizza.uses = uses;
            self.index_pizza(id);
        }
    }

    /// Updates the indexes after a change to a pizza or its order.
    pub(crate) fn index_pizza(&mut self, id: PizzaId) {
        if let Some(waiting) = self.pizzas.get(&id).map(|pizza| self.waiting_of(pizza)) {
            self.pizzas.index(id, waiting);
        }
    }

    fn waiting_of(&self, pizza: &Pizza) -> Waiting {
        self.orders.get(&pizza.order).map_or(Waiting::ToBegin, Order::waiting)
    }

    /// Passes an input to a pizza's state machine. If the input is not valid in the pizza's state, returns false and changes
    /// nothing.
    pub(crate) fn apply_pizza_input(&mut self, id: PizzaId, input: Input) -> bool {
        let now = self.now();
        let Some(before) = self.pizzas.get(&id) else { return false };
        let Some(next) = advance(before.state, input) else { return false };
        let (from, order) = (before.state, before.order.clone());
        let recipe_version = self.recipes.get(&before.recipe).map_or(0, |recipe| recipe.version);
        if input == Input::PrepDone {
            self.consume_ingredients(id);
        }
        let pizza = self.pizzas.get_mut(&id).expect("it was looked up above");
        pizza.state = next;
        pizza.since = now;
        if next == PizzaState::Prepping {
            pizza.recipe_version = recipe_version;
        }
        self.index_pizza(id);
        if next == PizzaState::Packed {
            self.pizzas.open -= 1;
            self.pizzas.packed += 1;
            self.count_packed();
        }
        self.event(Event::PizzaChanged { pizza: id, order: order.clone(), from, to: next });
        match next {
            PizzaState::Prepping => self.begin_order(&order),
            PizzaState::Packed => self.end_order_if_ready(&order),
            _ => {}
        }
        true
    }

    fn count_packed(&mut self) {
        if self.pizzas.packed_at.len() > PACKED_RECENT {
            self.pizzas.packed_at.remove(0);
        }
        self.pizzas.packed_at.push(self.now());
    }

    /// Discards a pizza. If `remake` is true, a new pizza immediately takes its place.
    ///
    /// The discarded pizza's attempts are cancelled. Any lanes that those attempts may be using stay blocked until the attempts are
    /// confirmed to have ended. The new pizza can be started in the meantime.
    pub(crate) fn discard(&mut self, id: PizzaId, reason: DiscardReason, remake: bool) {
        let Some(mut pizza) = self.take_pizza(id) else { return };
        // A conveyor's exit is outside the heated area, so a pizza that is not picked up falls off instead of burning.
        let is_on_belt = pizza.oven.as_ref().is_some_and(|slot| self.conveyor(&slot.device).is_some());
        let reason = if is_on_belt && reason == DiscardReason::Burnt { DiscardReason::Dropped } else { reason };
        if pizza.state == PizzaState::Packed {
            self.pizzas.packed -= 1;
        }
        self.pizzas.discarded += 1;
        self.record_overtaken(&mut pizza);
        for attempt in self.attempts.ids_of(id) {
            self.request_cancel(attempt);
        }
        self.close_incidents_about(id, "the pizza was discarded");
        self.ask_about_shelf_of(&pizza);
        self.clear_oven_of(&pizza);
        let remade_as = remake.then(|| self.remake(&pizza));
        let order = pizza.order.clone();
        let record = DiscardedPizza {
            pizza: id,
            reason,
            state: pizza.state,
            at: self.now(),
            wall: self.wall(),
            recipe_version: pizza.recipe_version,
            history: std::mem::take(&mut pizza.history),
            judgements: std::mem::take(&mut pizza.judgements),
            word: None,
        };
        if let Some(order) = self.orders.get_mut(&order) {
            order.discarded.push(record);
        }
        self.event(Event::PizzaDiscarded { pizza: id, order, reason, remade_as });
        if pizza.custody == Custody::Counter && reason != DiscardReason::Cancelled {
            self.raise_incident(Question::RemoveFromCounter { pizza: id }, None);
        }
    }

    fn remake(&mut self, old: &Pizza) -> PizzaId {
        let id = old.id.remade();
        let order = self.orders.get_mut(&old.order).expect("an open pizza's order is in the state");
        let position = order.find_position(id).expect("an open pizza's item is in its order");
        order.pizzas[position] = id;
        let mut pizza = Pizza::new(id, order, old.item(), old.work_ms, self.clock.now());
        pizza.failed_on = old.failed_on.clone();
        let give_up = id.generation >= self.settings().remakes_max || self.failed_on_two_devices_of_same_kind(&pizza);
        self.add_pizza(pizza);
        if give_up {
            self.park(id);
        }
        id
    }

    fn failed_on_two_devices_of_same_kind(&self, pizza: &Pizza) -> bool {
        let mut kinds: Vec<_> =
            pizza.failed_on.iter().filter_map(|d| self.devices.get(d)).map(|d| d.facts.kind).collect();
        kinds.sort_unstable();
        kinds.windows(2).any(|pair| pair[0] == pair[1])
    }

    /// Parks a pizza until an operator decides whether to retry it. The recipe is assumed to be at fault, so the item's failures no longer
    /// count against the robots.
    fn park(&mut self, id: PizzaId) {
        let Some(pizza) = self.pizzas.get(&id) else { return };
        let question = Question::ItemFails { order: pizza.order.clone(), pizza: id, recipe: pizza.recipe.to_string() };
        let devices: Vec<_> = pizza.failed_on.iter().cloned().collect();
        let incident = self.raise_incident(question, None);
        let pizza = self.pizzas.get_mut(&id).expect("it was looked up above");
        pizza.parked = Some(incident);
        self.index_pizza(id);
        for device in devices {
            self.forget_item_failures(&device, (id.order, id.item));
        }
    }

    /// Returns a parked pizza to the queue, and lets every device try it again.
    pub(crate) fn retry_item(&mut self, id: PizzaId) {
        let Some(pizza) = self.pizzas.get_mut(&id) else { return };
        pizza.parked = None;
        pizza.failed_on.clear();
        self.index_pizza(id);
    }
}
