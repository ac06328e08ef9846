//! Words an incident for kitchen staff: one instruction, with the names of dishes instead of IDs, and without API terms.

use brigade_kitchen::incident::Question;
use brigade_kitchen::{Kitchen, PizzaId, Place, Uncontrolled};
use brigade_web::Message;

pub fn word_question(question: &Question, kitchen: &Kitchen) -> Message {
    let about = |key, pizza: &PizzaId| Message::new(key).with("pizza", name_pizza(*pizza, kitchen));
    let name = |place| name_place(place, kitchen);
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
        Question::TwinDevices { device } => Message::new("question.twin_devices").with("device", device),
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
        Question::Refill(refill) => match &refill.device {
            Some(device) => Message::new("question.refill_hopper").with("device", device),
            None => Message::new("question.refill"),
        }
        .with("ingredient", &refill.ingredient),
    }
}

/// Returns a list such as `oven1, oven2`.
pub fn join(names: impl IntoIterator<Item = impl ToString>) -> String {
    names.into_iter().map(|name| name.to_string()).collect::<Vec<_>>().join(", ")
}

/// Returns the dish and the order, such as `Funghi (7)`. Returns the ID if the order is closed.
fn name_pizza(id: PizzaId, kitchen: &Kitchen) -> String {
    let name = || {
        let order = kitchen.orders().find(|order| order.number == id.order)?;
        let number = Some(order.ticket.display_number.as_str()).filter(|number| !number.is_empty());
        Some(format!(
            "{} ({})",
            name_recipe(&order.find_item(id)?.recipe, kitchen),
            number.unwrap_or(order.id.as_str())
        ))
    };
    name().unwrap_or_else(|| id.to_string())
}

/// Returns the title of a recipe, or its ID if it has none.
pub fn name_recipe(id: &brigade_kitchen::RecipeId, kitchen: &Kitchen) -> String {
    let title = kitchen.recipe(id).map(|recipe| recipe.title.clone());
    title.filter(|title| !title.is_empty()).unwrap_or_else(|| id.to_string())
}

/// Omits the lane of a device that has only one.
fn name_place(place: &Place, kitchen: &Kitchen) -> String {
    let has_one_lane = kitchen.devices().any(|device| device.id == place.device && device.lanes.len() == 1);
    if has_one_lane { place.device.to_string() } else { place.to_string() }
}
