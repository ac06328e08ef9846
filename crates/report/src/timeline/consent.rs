//! The entries for each accepted conflict with the guest's allergy, and for each text about it that a person has read.

use brigade_api::Message;
use brigade_kitchen::allergens::{Acceptance, Cause, Conflict};
use brigade_kitchen::{Kitchen, Order};

use super::entry::Entry;

pub(super) fn list_entries(order: &Order, kitchen: &Kitchen) -> Vec<Entry> {
    let mut entries = Vec::new();
    for Acceptance { conflicts, words, actor, reason, wall, .. } in &order.allergy.accepted {
        // The backend records a decision before the order reaches its kitchen.
        let sign =
            |message: Message| Entry::new("decision", order.placed_wall.max(*wall), message.with("actor", actor));
        let reason = Some(reason).filter(|reason| !reason.is_empty());
        entries.extend(conflicts.iter().map(|own| sign(describe_conflict(own, kitchen)).quoting(reason.cloned())));
        entries.extend(words.iter().map(|text| sign(Message::new("timeline.words_read")).quoting(Some(text.clone()))));
    }
    entries
}

fn describe_conflict(Conflict { recipe, options, allergen, cause, .. }: &Conflict, kitchen: &Kitchen) -> Message {
    let known = kitchen.recipe(recipe);
    let dish = known.map_or(recipe.as_str(), |known| &known.title);
    let toppings =
        options.iter().map(|id| known.and_then(|known| known.options.get(id)).map_or(id.as_str(), |own| &own.title));
    let key = match cause {
        Cause::Contains => "timeline.accepted_contains",
        Cause::MayContain => "timeline.accepted_traces",
        _ => "timeline.accepted_unknown",
    };
    Message::new(key)
        .with("dishes", Vec::from_iter([dish].into_iter().chain(toppings)).join(" + "))
        .with("allergen", allergen)
}
