//! Turns an incident into a single instruction for kitchen staff. The text uses dish names instead of IDs, and avoids API terms.

use std::collections::BTreeSet;

use brigade_api::Message;
use brigade_kitchen::menu::{Declaration, KeptPrecaution, Loosening, RemovedAllergen};
use brigade_kitchen::people::incident::{Question, Subject};
use brigade_kitchen::{DeviceId, Kitchen, Millis, Misfit, OrderId, PizzaId, Place, Stranded, Uncontrolled};

use super::allergies;
use super::reach::apply_clearance;
use crate::names::{find_number, name_option};
pub(crate) use crate::names::{name_order, name_recipe};

pub(crate) fn describe_question(question: &Question, kitchen: &Kitchen) -> Message {
    describe_question_at(question, kitchen, kitchen.now())
}

/// Like `describe_question`, for a kitchen time after the last entry.
pub(crate) fn describe_question_at(question: &Question, kitchen: &Kitchen, now: Millis) -> Message {
    let mut message = describe_subject(question, kitchen);
    if let Some(robot) = find_robot(question).and_then(|id| kitchen.device(id)).filter(|it| !it.complaint.is_empty()) {
        message = message.with("speaker", &robot.id).with("words", &robot.complaint);
    }
    if let Question::HoldingLimit { pizzas, .. } = question
        && let Some(age_ms) = kitchen.measure_holding_age(pizzas)
    {
        return message.with("variant", "aged").with("minutes", (age_ms + now.saturating_sub(kitchen.now())) / 60_000);
    }
    match question.find_station() {
        Some(_) if needs_claim(question, kitchen) => message.with("variant", "claim"),
        // The place of such an arm is unknown, so nothing can be promised about the others.
        Some(_) if is_about_whereabouts(question, kitchen) => message,
        Some(station) => apply_clearance(message, &kitchen.find_clearance(station), station),
        None => message,
    }
}

pub(super) fn needs_claim(question: &Question, kitchen: &Kitchen) -> bool {
    kitchen.incidents().any(|incident| incident.needs_claim() && incident.question == *question)
}

/// Returns true if staff must find out where an arm is, because the kitchen does not know, or the robot contradicts them.
pub(super) fn is_about_whereabouts(question: &Question, kitchen: &Kitchen) -> bool {
    matches!(question, Question::RobotInTheWay { robot, place, .. } if place.device == *robot || kitchen.is_position_disputed(robot))
}

/// Returns the device whose failure may have caused the question.
fn find_robot(question: &Question) -> Option<&DeviceId> {
    match question {
        Question::ClearLane { place } => Some(&place.device),
        Question::SlotDisputed { robot, .. } | Question::RobotInTheWay { robot, .. } => Some(robot),
        _ => None,
    }
}

/// Returns the plain wording of a question, which does not depend on whether its station is locked.
pub(super) fn describe_subject(question: &Question, kitchen: &Kitchen) -> Message {
    let about = |key, pizza: &PizzaId| Message::new(key).with("pizza", name_pizza(*pizza, question, kitchen));
    let name = |place| name_place(place, kitchen);
    let name_open = |id: &OrderId| kitchen.order(id).map_or_else(|| id.to_string(), name_order);
    match question {
        Question::WhereIsPizza { pizza } => about("question.where_is_pizza", pizza),
        Question::JudgePizza { pizza, .. } => about("question.judge_pizza", pizza),
        Question::BakeUnconfirmed { pizza, .. } => about("question.bake_unconfirmed", pizza),
        Question::ItemFails { pizza, .. } => about("question.item_fails", pizza),
        Question::RemoveFromCounter { pizza } => about("question.remove_from_counter", pizza),
        Question::RemoveFromOven { pizza, place } => {
            about("question.remove_from_oven", pizza).with("place", name(place))
        }
        Question::PizzaTakenOut { pizza, place } => about("question.pizza_taken_out", pizza).with("place", name(place)),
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
        Question::RobotInTheWay { robot, place, may_go_home } => {
            let key = match may_go_home {
                _ if kitchen.is_position_disputed(robot) => "question.robot_disagrees",
                _ if place.device == *robot => "question.robot_unplaced",
                true if kitchen.awaits_hands(robot) => "question.robot_awaits_hands",
                true => "question.robot_awaits_homing",
                false => "question.robot_in_the_way",
            };
            Message::new(key).with("device", robot).with("place", name(place))
        }
        Question::ColdOven { device } => Message::new("question.cold_oven").with("device", device),
        Question::NoTemperature { device } => Message::new("question.no_temperature").with("device", device),
        Question::AllClear { robots } => Message::new("question.all_clear").with("devices", join(robots)),
        Question::PrecautionKept(kept) => describe_kept(kept, kitchen),
        Question::OrderOverdue { order } => Message::new("question.order_overdue").with("order", name_open(order)),
        Question::HoldingLimit { order, pizzas } => {
            let number = recall_subject(question, kitchen).and_then(|subject| find_number(&subject));
            let first = pizzas.first().map(|pizza| name_pizza(*pizza, question, kitchen)).unwrap_or_default();
            match pizzas.len() {
                1 => Message::new("question.held_pizza").with("pizza", first),
                count => Message::new("question.held_pizzas")
                    .with("count", count)
                    .with("order", number.unwrap_or_else(|| name_open(order))),
            }
        }
        Question::Cleaning { device, is_drained } => {
            Message::new(if *is_drained { "question.cleaning" } else { "question.cleaning_in_use" })
                .with("device", device)
        }
        Question::NoOven(Stranded { recipe, cause, orders }) => match cause {
            Misfit::Conveyor { oven, .. } => Message::new("question.no_belt").with("device", oven),
            Misfit::Program { program } => Message::new("question.no_program").with("program", program),
            Misfit::NoPath(_) => Message::new("question.no_path"),
            Misfit::Temperature { .. } => Message::new("question.no_heat"),
            Misfit::Ceiling { .. } | Misfit::TooLong { .. } => Message::new("question.no_oven"),
        }
        .with("recipe", name_recipe(recipe, kitchen))
        .with("orders", join(orders.iter().map(name_open))),
        Question::AllergenRemoved(removed) => describe_removal(removed, kitchen),
        Question::AllergenAdded(added) => allergies::describe_addition(added, kitchen),
        Question::AllergyConflict { order, .. }
        | Question::AllergyUnread { order, .. }
        | Question::AllergenServed { order, .. } => {
            let number = recall_subject(question, kitchen).and_then(|subject| find_number(&subject));
            allergies::describe_question(question).with("order", number.unwrap_or_else(|| name_open(order)))
        }
        Question::MenuRestored { as_of_wall } => {
            Message::new("question.menu_restored").with("date", format!("{:.10}", brigade_api::rfc3339(*as_of_wall)))
        }
        Question::Refill(refill) => match &refill.device {
            Some(device) => Message::new("question.refill_hopper").with("device", device),
            None => Message::new("question.refill"),
        }
        .with("ingredient", name_ingredient(&refill.ingredient, kitchen)),
    }
}

fn describe_removal(removed: &RemovedAllergen, kitchen: &Kitchen) -> Message {
    Message::new("question.allergen_removed")
        .with("dishes", name_declarations(&removed.from, removed.more, kitchen))
        .with("allergen", &removed.allergen)
        .with("actor", &removed.actor)
}

fn describe_kept(kept: &KeptPrecaution, kitchen: &Kitchen) -> Message {
    match &kept.wanted {
        Loosening::Allergen(allergen) => Message::new("question.allergen_kept").with("allergen", allergen),
        Loosening::HoldingLimit { ms } => Message::new("question.holding_kept").with("minutes", ms.div_ceil(60_000)),
        Loosening::Temperature { min_c, max_c } => {
            Message::new("question.temperature_kept").with("min", min_c).with("max", max_c)
        }
    }
    .with("dishes", name_declarations(&kept.by, kept.more, kitchen))
    .with("actor", &kept.actor)
}

fn name_declarations(lists: &BTreeSet<Declaration>, more: usize, kitchen: &Kitchen) -> String {
    let name = |list: &Declaration| {
        let dish = name_recipe(&list.recipe, kitchen);
        let option = list.option.as_ref().map(|id| name_option(&list.recipe.clone().into(), id, kitchen));
        option.map(|option| format!("{dish} + {option}")).unwrap_or(dish)
    };
    let more = if more > 0 { format!(" (+{more})") } else { String::new() };
    join(lists.iter().map(name)) + &more
}

/// Returns the number of devices with a duplicate name. A copied configuration duplicates many at once, and naming only one would mislead.
fn count_twins(kitchen: &Kitchen) -> usize {
    kitchen.incidents().filter(|i| i.answer.is_none() && matches!(i.question, Question::TwinDevices { .. })).count()
}

/// Returns the prompt for operators if nothing is known about the robots. It never sends a person into the line while they may move.
pub(crate) fn write_prompt(question: &Question) -> String {
    let precaution = if question.find_station().is_some() { "Stop the robots first. " } else { "" };
    format!("{precaution}{}", question.text())
}

/// Returns a list such as `oven1, oven2`.
pub(crate) fn join(names: impl IntoIterator<Item = impl ToString>) -> String {
    names.into_iter().map(|name| name.to_string()).collect::<Vec<_>>().join(", ")
}

/// Returns the facts that an incident has kept about its order, which may be closed by now.
fn recall_subject(question: &Question, kitchen: &Kitchen) -> Option<Subject> {
    kitchen.incidents().filter(|incident| incident.question == *question).find_map(|incident| incident.subject.clone())
}

/// Returns the dish name and the order number, such as `Funghi (7)`. If the order has several pizzas, adds the position that is on the
/// pizza's label: `Funghi (7, № 2)`. Falls back to the pizza's ID if nothing is known about it.
fn name_pizza(id: PizzaId, question: &Question, kitchen: &Kitchen) -> String {
    name_pizza_or(id, kitchen, || recall_subject(question, kitchen))
}

/// `recall` supplies the facts if the pizza's order is closed.
pub(super) fn name_pizza_or(id: PizzaId, kitchen: &Kitchen, recall: impl Fn() -> Option<Subject>) -> String {
    let order = kitchen.orders().find(|order| order.number == id.order);
    let name = || {
        let subject = order.map(|order| Subject::of(order, Some(id))).or_else(&recall)?;
        let number = find_number(&subject).or_else(|| order.map(name_order))?;
        let position = subject.position.map(|position| format!(", № {position}")).unwrap_or_default();
        Some(format!("{} ({number}{position})", name_recipe(&subject.recipe?, kitchen)))
    };
    name().unwrap_or_else(|| id.to_string())
}

/// Formats a place. The lane is omitted if the device has only one.
pub(super) fn name_place(place: &Place, kitchen: &Kitchen) -> String {
    let has_one_lane = kitchen.devices().any(|device| device.id == place.device && device.lanes.len() == 1);
    if has_one_lane { place.device.to_string() } else { place.to_string() }
}

/// A side that is counted under its own ID goes by its title.
fn name_ingredient(id: &brigade_kitchen::ids::IngredientId, kitchen: &Kitchen) -> String {
    let side = id.as_str().parse().ok().filter(|id| kitchen.recipe(id).is_some_and(|recipe| !recipe.kind.is_pizza()));
    side.map_or_else(|| id.to_string(), |side| name_recipe(&side, kitchen))
}
