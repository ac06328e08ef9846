//! Turns an incident into a single instruction for kitchen staff. The text uses dish names instead of IDs, and avoids API terms.

use brigade_kitchen::incident::Question;
use brigade_kitchen::{Kitchen, Misfit, Order, OrderId, PizzaId, Place, Stranded, Uncontrolled};
use brigade_web::Message;

pub fn describe_question(question: &Question, kitchen: &Kitchen) -> Message {
    let about = |key, pizza: &PizzaId| Message::new(key).with("pizza", name_pizza(*pizza, kitchen));
    let name = |place| name_place(place, kitchen);
    let name_open = |id: &OrderId| kitchen.order(id).map_or_else(|| id.to_string(), name_order);
    match question {
        Question::WhereIsPizza { pizza } => about("question.where_is_pizza", pizza),
        Question::JudgePizza { pizza, .. } => about("question.judge_pizza", pizza),
        Question::ItemFails { pizza, .. } => about("question.item_fails", pizza),
        Question::RemoveFromCounter { pizza } => about("question.remove_from_counter", pizza),
        Question::RemoveFromOven { pizza, place } => {
            about("question.remove_from_oven", pizza).with("place", name(place))
        }
        Question::ClearLane { place } => Message::new("question.clear_lane").with("place", name(place)),
        Question::SlotDisputed { robot, place, .. } => {
            Message::new("question.slot_disputed").with("device", robot).with("place", name(place))
        }
        Question::TwinDevices { device } => {
            Message::new("question.twin_devices").with("device", device).with("count", count_twins(kitchen).max(1))
        }
        Question::EmergencyStop { device, .. } => Message::new("question.emergency_stop").with("device", device),
        Question::PizzaFell { device } => Message::new("question.pizza_fell").with("device", device),
        Question::ObeysAnotherController { device, .. } => Message::new("question.foreign").with("devices", device),
        Question::DevicesUncontrolled { devices, cause: Uncontrolled::Foreign { .. } } => {
            Message::new("question.foreign").with("devices", join(devices))
        }
        Question::DevicesUncontrolled { devices, cause: Uncontrolled::Deaf } => {
            Message::new("question.deaf").with("devices", join(devices))
        }
        Question::AnotherCluster { .. } => Message::new("question.another_cluster"),
        Question::ColdOven { device } => Message::new("question.cold_oven").with("device", device),
        Question::OrderOverdue { order } => Message::new("question.order_overdue").with("order", name_open(order)),
        Question::NoOven(Stranded { recipe, cause, orders }) => match cause {
            Misfit::Conveyor { oven, .. } => Message::new("question.no_belt").with("device", oven),
            Misfit::Temperature { .. } => Message::new("question.no_heat"),
            Misfit::Ceiling { .. } | Misfit::TooLong { .. } => Message::new("question.no_oven"),
        }
        .with("recipe", name_recipe(recipe, kitchen))
        .with("orders", join(orders.iter().map(name_open))),
        Question::Refill(refill) => match &refill.device {
            Some(device) => Message::new("question.refill_hopper").with("device", device),
            None => Message::new("question.refill"),
        }
        .with("ingredient", &refill.ingredient),
    }
}

/// Returns the number of devices with a duplicate name. A copied configuration duplicates many at once, and naming only one would mislead.
fn count_twins(kitchen: &Kitchen) -> usize {
    kitchen.incidents().filter(|i| i.answer.is_none() && matches!(i.question, Question::TwinDevices { .. })).count()
}

/// Returns the first question that blocks a device, because that question explains why work has stopped. If no question blocks a device,
/// returns the first question.
pub fn find_most_urgent<'a>(questions: impl Iterator<Item = &'a Question>) -> Option<&'a Question> {
    questions.min_by_key(|question| !blocks_device(question))
}

/// Returns true if a device can't work until the question is answered.
pub fn blocks_device(question: &Question) -> bool {
    match question {
        Question::WhereIsPizza { .. }
        | Question::JudgePizza { .. }
        | Question::ItemFails { .. }
        | Question::RemoveFromCounter { .. }
        | Question::OrderOverdue { .. }
        | Question::NoOven(_)
        | Question::Refill(_) => false,
        Question::RemoveFromOven { .. }
        | Question::ClearLane { .. }
        | Question::SlotDisputed { .. }
        | Question::TwinDevices { .. }
        | Question::EmergencyStop { .. }
        | Question::PizzaFell { .. }
        | Question::ColdOven { .. }
        | Question::ObeysAnotherController { .. }
        | Question::DevicesUncontrolled { .. }
        | Question::AnotherCluster { .. } => true,
    }
}

/// Returns the prompt for operators. Like the message for staff, it never sends a person into the line while robots may move.
pub fn write_prompt(question: &Question) -> String {
    let precaution = if needs_hands(question) { "Stop the robots first. " } else { "" };
    format!("{precaution}{}", question.text())
}

/// Returns true if a person must reach into an oven or a robot's working area to answer the question.
fn needs_hands(question: &Question) -> bool {
    matches!(
        question,
        Question::RemoveFromOven { .. }
            | Question::ClearLane { .. }
            | Question::SlotDisputed { .. }
            | Question::PizzaFell { .. }
    )
}

/// Returns a list such as `oven1, oven2`.
pub fn join(names: impl IntoIterator<Item = impl ToString>) -> String {
    names.into_iter().map(|name| name.to_string()).collect::<Vec<_>>().join(", ")
}

/// Returns the dish name and the order number, such as `Funghi (7)`. If the order has several pizzas, adds the position that is on the
/// pizza's label: `Funghi (7, № 2)`. Falls back to the pizza's ID if the order is closed.
fn name_pizza(id: PizzaId, kitchen: &Kitchen) -> String {
    let name = || {
        let order = kitchen.orders().find(|order| order.number == id.order)?;
        let position = order.pizzas.iter().position(|pizza| pizza.item == id.item).filter(|_| order.pizzas.len() > 1);
        let position = position.map(|n| format!(", № {}", n + 1)).unwrap_or_default();
        Some(format!("{} ({}{position})", name_recipe(&order.find_item(id)?.recipe, kitchen), name_order(order)))
    };
    name().unwrap_or_else(|| id.to_string())
}

/// Returns the display number of an order, or its ID if it has none.
pub fn name_order(order: &Order) -> String {
    let number = &order.ticket.display_number;
    if number.is_empty() { order.id.to_string() } else { number.clone() }
}

/// Returns the title of a recipe, or its ID if it has none.
pub fn name_recipe(id: &brigade_kitchen::RecipeId, kitchen: &Kitchen) -> String {
    let title = kitchen.recipe(id).map(|recipe| recipe.title.clone());
    title.filter(|title| !title.is_empty()).unwrap_or_else(|| id.to_string())
}

/// Formats a place. The lane is omitted if the device has only one.
fn name_place(place: &Place, kitchen: &Kitchen) -> String {
    let has_one_lane = kitchen.devices().any(|device| device.id == place.device && device.lanes.len() == 1);
    if has_one_lane { place.device.to_string() } else { place.to_string() }
}
