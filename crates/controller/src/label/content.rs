//! Gathers what the label of a pizza says.

use brigade_api::Message;
use brigade_api::languages::Translation;
use brigade_kitchen::dish::Allergens;
use brigade_kitchen::handover::Handover;
use brigade_kitchen::orders::allergies::JudgedItem;
use brigade_kitchen::orders::doubts::Doubt;
use brigade_kitchen::{Kitchen, Millis, Order, Pizza};

use super::Label;
use crate::names::{name_order, name_recipe, translate_extras};

/// Returns None if the pizza has left its order.
pub(crate) fn build_label(
    kitchen: &Kitchen,
    language: &Translation,
    order: &Order,
    pizza: &Pizza,
    now: Millis,
) -> Option<Label> {
    let (item, ticket) = (pizza.item(), order.ticket.clone());
    let position = order.pizzas.iter().position(|id| *id == pizza.id)?;
    let JudgedItem { statement, avoided, conflicts, .. } = kitchen.judge_pizza(order, pizza)?;
    let name_all = |tags: &Allergens| tags.iter().map(ToString::to_string).collect();
    let is_unnamed =
        |doubt: &Doubt| !matches!(doubt, Doubt::AllergyConflict(_) | Doubt::AllergyUnread | Doubt::NoteUnread);
    Some(Label {
        number: name_order(order),
        guest_name: ticket.guest_name.reveal().to_owned(),
        destination: name_destination(&order.handover, language),
        is_copy: false,
        position: Message::new("label.position")
            .with("box", position + 1)
            .with("boxes", order.pizzas.len())
            .say_in(language),
        dish: name_recipe(&item.recipe, kitchen),
        extras: translate_extras(&item, kitchen, language),
        notes: vec![item.note, order.note.clone()],
        allergens: name_all(&statement.allergens),
        allergen_details: statement.details,
        allergens_unconfirmed: statement.is_unconfirmed,
        allergens_unknown: name_all(&statement.unknown),
        avoided: name_all(&avoided),
        avoided_by_others: name_all(&(&order.allergy.avoid - &avoided)),
        conflicts: name_all(&conflicts.into_iter().map(|conflict| conflict.allergen).collect()),
        needs_reading: order.allergy.needs_reading(),
        is_doubted: kitchen.list_doubts(order, [pizza], now).iter().any(is_unnamed),
        code: format!("{}/{}", order.id, pizza.id),
    })
}

fn name_destination(Handover { destination, table, .. }: &Handover, language: &Translation) -> String {
    let Some(destination) = destination else { return String::new() };
    let name = Message::new(&format!("label.destination.{}", destination.as_str())).say_in(language);
    format!("{name} {table}").trim_end().to_owned()
}
