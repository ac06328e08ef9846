//! The names by which staff and guests know orders and dishes. An ID is the last resort, for data that has nothing better.

use brigade_api::Message;
use brigade_api::languages::Translation;
use brigade_kitchen::ids::OptionId;
use brigade_kitchen::item::{Choice, Part, Quantity};
use brigade_kitchen::people::incident::Subject;
use brigade_kitchen::{Item, Kitchen, Order, OrderId, RecipeId};
use brigade_protocol::Id;
use brigade_protocol::exchange::TWIN_SUFFIX;

/// Returns the ID under which the backend knows an order.
pub(crate) fn to_backend_id(order: &OrderId) -> Id {
    let own = order.as_str();
    let known = own.strip_suffix(TWIN_SUFFIX).filter(|id| !id.is_empty()).unwrap_or(own);
    known.to_owned().try_into().expect("every order ID is a valid ID")
}

/// Returns the number that staff call out: the shop's own, or else the daily number. None for an older order that has neither.
pub(crate) fn find_number(subject: &Subject) -> Option<String> {
    let own = Some(subject.display_number.clone()).filter(|number| !number.is_empty());
    own.or_else(|| (subject.daily_number > 0).then(|| subject.daily_number.to_string()))
}

pub(crate) fn name_order(order: &Order) -> String {
    find_number(&Subject::of(order, None)).unwrap_or_else(|| order.id.to_string())
}

pub(crate) fn name_recipe(id: &RecipeId, kitchen: &Kitchen) -> String {
    choose_name(kitchen.known_recipe(id).map(|recipe| &recipe.title), id.as_str())
}

pub(crate) fn name_size(item: &Item, kitchen: &Kitchen) -> Option<String> {
    let id = item.size.as_ref()?;
    Some(choose_name(
        kitchen.known_recipe(&item.recipe).and_then(|recipe| Some(&recipe.sizes.get(id)?.title)),
        id.as_str(),
    ))
}

pub(crate) fn name_option(item: &Item, id: &OptionId, kitchen: &Kitchen) -> String {
    choose_name(kitchen.known_recipe(&item.recipe).and_then(|recipe| Some(&recipe.options.get(id)?.title)), id.as_str())
}

/// Returns an item's size and options, such as `Large, 2 x Olives (left half)`.
pub(crate) fn translate_extras(item: &Item, kitchen: &Kitchen, language: &Translation) -> String {
    let options =
        item.options.iter().map(|choice| translate_choice(choice, name_option(item, &choice.id, kitchen), language));
    name_size(item, kitchen).into_iter().chain(options).collect::<Vec<_>>().join(", ")
}

fn translate_choice(choice: &Choice, name: String, language: &Translation) -> String {
    let say = |key, name| Message::new(key).with("name", name).say_in(language);
    let amount = match choice.quantity {
        _ if !choice.is_added() => say("item.without", name),
        quantity if quantity == Quantity::default() => name,
        quantity => format!("{quantity} x {name}"),
    };
    match choice.part {
        Part::Whole => amount,
        Part::Left => say("item.left", amount),
        Part::Right => say("item.right", amount),
    }
}

fn choose_name(title: Option<&String>, id: &str) -> String {
    title.filter(|title| !title.is_empty()).map_or(id, String::as_str).to_owned()
}
