//! Sends a tablet the tickets of its pizzas: the order's number, titles, allergens and whole notes.
//!
//! An instruction has only IDs, and only the start of a long note. A ticket may be larger than a message, so each lease carries one
//! part, and the parts take turns. Tickets are for display, and never affect what a device may do.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use brigade_kitchen::item::Choice;
use brigade_kitchen::orders::allergies::JudgedItem;
use brigade_kitchen::{DeviceId, Kitchen, PizzaId};

use crate::names::{name_option, name_order, name_recipe, name_size};

/// Maximum size of a part in JSON. A lease has 4,096 bytes, of which the headline's messages take up to 2,000.
const PART_BYTES_MAX: usize = 1_000;

/// Returns the part that the answer to heartbeat number `seq` carries, or None if the tablet has no task.
pub(in crate::leader) fn choose_part(kitchen: &Kitchen, device: &DeviceId, seq: u64) -> Option<Value> {
    let attempts = kitchen.attempts().filter(|attempt| attempt.device == *device);
    let pizzas: BTreeSet<PizzaId> = attempts.map(|attempt| attempt.id.task.pizza).collect();
    let split = |id: PizzaId| Some(split_ticket(id, &describe_pizza(kitchen, id)?.to_string()));
    let mut parts: Vec<Value> = pizzas.into_iter().filter_map(split).flatten().collect();
    let turn = seq.checked_rem(parts.len() as u64)?;
    Some(parts.swap_remove(turn as usize))
}

fn describe_pizza(kitchen: &Kitchen, id: PizzaId) -> Option<Value> {
    let pizza = kitchen.pizza(id)?;
    let (order, item) = (kitchen.order(&pizza.order)?, pizza.item());
    let describe = |choice: &Choice| json!({ "title": name_option(&item, &choice.id, kitchen), "quantity": choice.quantity, "part": choice.part });
    // A pizza that has left its order is still handled, until it is discarded.
    let (statement, avoided) = match kitchen.judge_pizza(order, pizza) {
        Some(JudgedItem { statement, avoided, .. }) => (statement, avoided),
        None => (pizza.state_allergens(), order.allergy.avoid.clone()),
    };
    let dish = json!({
        "title": name_recipe(&item.recipe, kitchen),
        "size": name_size(&item, kitchen),
        "choices": item.options.iter().map(describe).collect::<Vec<_>>(),
        // A tablet of an earlier release shows only this list.
        "allergens": statement.list_tags(),
        "allergen_details": statement.details,
        "allergens_unconfirmed": statement.is_unconfirmed,
        "allergens_unknown": statement.unknown,
        "note": item.note,
    });
    Some(json!({
        "number": name_order(order),
        "dishes": [dish],
        "note": order.note,
        "staff_notes": order.list_staff_notes(),
        "avoid_allergens": avoided,
        "for_others": &order.allergy.avoid - &avoided,
        "unread": order.allergy.needs_reading(),
    }))
}

/// The digest keeps a tablet from joining parts from before and after an edit.
fn split_ticket(pizza: PizzaId, ticket: &str) -> Vec<Value> {
    let (mut texts, mut room) = (Vec::<String>::new(), 0);
    for character in ticket.chars() {
        let bytes = character.len_utf8() + usize::from(matches!(character, '"' | '\\'));
        if bytes > room {
            texts.push(String::new());
            room = PART_BYTES_MAX;
        }
        room -= bytes;
        texts.last_mut().expect("a part has been added").push(character);
    }
    let (digest, count) = (format!("{:.16}", brigade_host::secret::digest(ticket)), texts.len());
    let describe = |(part, text): (usize, String)| json!({ "pizza": pizza.to_string(), "digest": digest, "part": part, "parts": count, "text": text });
    texts.into_iter().enumerate().map(describe).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parts_fit_and_join_to_whole_ticket() {
        let ticket = json!({ "note": "\"\\葱".repeat(1_000) }).to_string();
        let parts = split_ticket("7.0.0".parse().unwrap(), &ticket);
        assert!(parts.iter().all(|part| part["text"].to_string().len() <= PART_BYTES_MAX + 2));
        assert_eq!(parts.iter().filter_map(|part| part["text"].as_str()).collect::<String>(), ticket);
    }
}
