//! Manages the pizza lifecycle, including discards and remakes.

use crate::event::Event;
use crate::ids::{PizzaId, RecipeId};
use crate::message::Ending;
use crate::orders::allergies;
use crate::orders::counter::holding;
use crate::orders::intake::{announcing, closing};
use crate::orders::order::{DiscardedPizza, Order, Waiting};
use crate::orders::pizza::{Custody, DiscardReason, Input, Pizza, PizzaState, advance};
use crate::people::incident::Question;
use crate::{Kitchen, devices, journal, menu, people, work};

/// Number of recent intervals that are used to compute the current throughput. Each interval is the time from one packed pizza to the next.
const PACKED_RECENT: usize = 16;

pub(in crate::orders) fn add_pizza(kitchen: &mut Kitchen, mut pizza: Pizza) {
    fill_pizza(kitchen, &mut pizza);
    kitchen.pizzas.open += u32::from(pizza.is_open());
    let waiting = waiting_of(kitchen, &pizza);
    kitchen.pizzas.insert(pizza, waiting);
}

/// Removes a pizza from the state.
pub(in crate::orders) fn take_pizza(kitchen: &mut Kitchen, id: PizzaId) -> Option<Pizza> {
    menu::consume_ingredients(kitchen, id);
    let pizza = kitchen.pizzas.remove(id)?;
    if pizza.is_open() {
        kitchen.pizzas.open -= 1;
    }
    Some(pizza)
}

/// Gives a pizza the ingredients and allergens of its present recipe. One that has been started also keeps its earlier allergens.
pub(in crate::orders) fn fill_pizza(kitchen: &Kitchen, pizza: &mut Pizza) {
    if pizza.state == PizzaState::Queued {
        pizza.allergens.clear();
        pizza.allergen_remarks = None;
    }
    pizza.uses = kitchen.recipes.sum_uses(pizza);
    kitchen.extend_pizza(pizza);
}

/// Updates the open pizzas after their recipe has changed.
pub(crate) fn update_contents(kitchen: &mut Kitchen, recipe: &RecipeId) {
    let is_outdated = |pizza: &&Pizza| {
        let (allergens, remarks) = kitchen.extend_allergens(&pizza.item(), Default::default());
        pizza.uses != kitchen.recipes.sum_uses(pizza)
            || pizza.allergens != allergens
            || pizza.allergen_remarks != remarks
    };
    for mut pizza in kitchen.pizzas.list_of(recipe).filter(is_outdated).cloned().collect::<Vec<_>>() {
        let id = pizza.id;
        let before = pizza.state_allergens();
        fill_pizza(kitchen, &mut pizza);
        allergies::note_contents(kitchen, &pizza.order, recipe, pizza.state_allergens().list_added(&before));
        *kitchen.pizzas.get_mut(&id).expect("it was listed above") = pizza;
        index_pizza(kitchen, id);
    }
}

/// Updates the indexes after a change to a pizza or its order.
pub(crate) fn index_pizza(kitchen: &mut Kitchen, id: PizzaId) {
    if let Some(waiting) = kitchen.pizzas.get(&id).map(|pizza| waiting_of(kitchen, pizza)) {
        kitchen.pizzas.index(id, waiting);
    }
}

fn waiting_of(kitchen: &Kitchen, pizza: &Pizza) -> Waiting {
    kitchen.orders.get(&pizza.order).map_or(Waiting::ToBegin, Order::waiting)
}

/// Passes an input to a pizza's state machine. If the input is not valid in the pizza's state, returns false and changes
/// nothing.
pub(crate) fn apply_pizza_input(kitchen: &mut Kitchen, id: PizzaId, input: Input) -> bool {
    let now = kitchen.now();
    let Some(before) = kitchen.pizzas.get(&id) else { return false };
    let Some(next) = advance(before.state, input) else { return false };
    let (from, order) = (before.state, before.order.clone());
    let recipe_version = kitchen.recipes.get(&before.recipe).map_or(0, |recipe| recipe.version);
    if input == Input::PrepDone {
        menu::consume_ingredients(kitchen, id);
    }
    let pizza = kitchen.pizzas.get_mut(&id).expect("it was looked up above");
    pizza.state = next;
    pizza.since = now;
    if next == PizzaState::Prepping {
        pizza.recipe_version = recipe_version;
    }
    index_pizza(kitchen, id);
    if next == PizzaState::Packed {
        kitchen.pizzas.open -= 1;
        kitchen.pizzas.packed += 1;
        count_packed(kitchen);
        kitchen.printing.queue_label(&order, id);
        let packed = kitchen.orders.get(&order).zip(kitchen.pizzas.get(&id));
        holding::watch_pizzas(
            kitchen,
            packed.and_then(|(order, pizza)| holding::describe_watched(kitchen, order, pizza)),
        );
    }
    kitchen.event(Event::PizzaChanged { pizza: id, order: order.clone(), from, to: next });
    match next {
        PizzaState::Prepping => announcing::begin_order(kitchen, &order),
        PizzaState::Packed => closing::end_order_if_ready(kitchen, &order),
        _ => {}
    }
    true
}

fn count_packed(kitchen: &mut Kitchen) {
    if kitchen.pizzas.packed_at.len() > PACKED_RECENT {
        kitchen.pizzas.packed_at.remove(0);
    }
    kitchen.pizzas.packed_at.push(kitchen.now());
}

/// Discards a pizza. If `remake` is true, a new pizza immediately takes its place.
///
/// The discarded pizza's attempts are cancelled. Any lanes that those attempts may be using stay blocked until the attempts are
/// confirmed to have ended. The new pizza can be started in the meantime.
pub(crate) fn discard(kitchen: &mut Kitchen, id: PizzaId, reason: DiscardReason, remake: bool) {
    let Some(mut pizza) = take_pizza(kitchen, id) else { return };
    let is_with_staff = work::is_with_staff(kitchen, &pizza);
    journal::note_waste(kitchen, &pizza, reason);
    // A conveyor's exit is outside the heated area, so a pizza that is not picked up falls off instead of burning.
    let is_on_belt = pizza.oven.as_ref().is_some_and(|slot| kitchen.devices.conveyor(&slot.device).is_some());
    let reason = if is_on_belt && reason == DiscardReason::Burnt { DiscardReason::Dropped } else { reason };
    if pizza.state == PizzaState::Packed {
        kitchen.pizzas.packed -= 1;
        holding::forget_pizza(kitchen, &pizza.order, id, Ending::PizzaDiscarded);
    }
    if pizza.state != PizzaState::Queued {
        kitchen.pizzas.discarded += 1;
    }
    work::record_overtaken(kitchen, &mut pizza);
    for attempt in kitchen.attempts.ids_of(id) {
        work::request_cancel(kitchen, attempt);
    }
    people::close_incidents_about(kitchen, id, &Ending::PizzaDiscarded);
    work::ask_about_shelf_of(kitchen, &pizza);
    work::clear_oven_of(kitchen, &pizza);
    let remade_as = remake.then(|| queue_remake(kitchen, &pizza));
    let order = pizza.order.clone();
    let record = DiscardedPizza {
        pizza: id,
        reason,
        state: pizza.state,
        at: kitchen.now(),
        wall: kitchen.wall(),
        recipe_version: pizza.recipe_version,
        history: std::mem::take(&mut pizza.history),
        judgements: std::mem::take(&mut pizza.judgements),
        word: None,
    };
    if let Some(order) = kitchen.orders.get_mut(&order) {
        order.discarded.push(record);
        kitchen.scratch.allergies.request_review(order);
    }
    kitchen.event(Event::PizzaDiscarded { pizza: id, order, reason, remade_as });
    if is_with_staff || (pizza.custody == Custody::Counter && reason != DiscardReason::Cancelled) {
        people::raise_incident(kitchen, Question::RemoveFromCounter { pizza: id }, None);
    }
}

fn queue_remake(kitchen: &mut Kitchen, old: &Pizza) -> PizzaId {
    let id = old.id.remade();
    let order = kitchen.orders.get_mut(&old.order).expect("an open pizza's order is in the state");
    let position = order.find_position(id).expect("an open pizza's item is in its order");
    order.pizzas[position] = id;
    let mut pizza = Pizza::new(id, order, old.item(), kitchen.clock.now());
    pizza.failed_on = old.failed_on.clone();
    let give_up =
        id.generation >= kitchen.settings().remakes_max || failed_on_two_devices_of_same_kind(kitchen, &pizza);
    add_pizza(kitchen, pizza);
    if give_up {
        park(kitchen, id);
    }
    id
}

fn failed_on_two_devices_of_same_kind(kitchen: &Kitchen, pizza: &Pizza) -> bool {
    let mut kinds: Vec<_> =
        pizza.failed_on.iter().filter_map(|d| kitchen.devices.get(d)).map(|d| d.facts.kind).collect();
    kinds.sort_unstable();
    kinds.windows(2).any(|pair| pair[0] == pair[1])
}

/// Parks a pizza until an operator decides whether to retry it. The recipe is assumed to be at fault, so the item's failures no longer
/// count against the robots.
fn park(kitchen: &mut Kitchen, id: PizzaId) {
    let Some(pizza) = kitchen.pizzas.get(&id) else { return };
    let question = Question::ItemFails { order: pizza.order.clone(), pizza: id, recipe: pizza.recipe.to_string() };
    let devices: Vec<_> = pizza.failed_on.iter().cloned().collect();
    let incident = people::raise_incident(kitchen, question, None);
    let pizza = kitchen.pizzas.get_mut(&id).expect("it was looked up above");
    pizza.parked = Some(incident);
    index_pizza(kitchen, id);
    for device in devices {
        devices::forget_item_failures(kitchen, &device, (id.order, id.item));
    }
}

/// Returns a parked pizza to the queue, and lets every device try it again.
pub(crate) fn retry_item(kitchen: &mut Kitchen, id: PizzaId) {
    let Some(pizza) = kitchen.pizzas.get_mut(&id) else { return };
    pizza.parked = None;
    pizza.failed_on.clear();
    index_pizza(kitchen, id);
}
