//! API representation of pizzas.

use brigade_api::kitchen::order::describe_details;
use brigade_kitchen::orders::order::DiscardedPizza;
use brigade_kitchen::orders::pizza::Judgement;
use brigade_kitchen::{Custody, Item, Millis, Order, Pizza, Place};

use super::time::until;
use super::word;

pub use brigade_api::kitchen::pizza::{JudgementView, PizzaView, WordView};

/// Builds the view of an item's current pizza. If the order is closed, this is the item's last pizza.
pub(crate) fn describe_pizza(pizza: &Pizza, now: Millis) -> PizzaView {
    let span = |moment: Option<Millis>| moment.map(|m| until(m, now));
    let statement = pizza.state_allergens();
    let (custody, place, to) = custody(&pizza.custody);
    PizzaView {
        id: pizza.id.to_string(),
        order: pizza.order.to_string(),
        recipe: pizza.recipe.to_string(),
        extras: describe_extras(pizza.custom.as_deref()),
        note: find_note(pizza.custom.as_deref()),
        allergens: statement.allergens.iter().map(ToString::to_string).collect(),
        allergen_details: describe_details(statement.details),
        allergens_unconfirmed: statement.is_unconfirmed,
        state: word(&pizza.state),
        since_ms: until(now, pizza.since),
        custody: custody.to_owned(),
        place,
        to,
        oven: pizza.oven.as_ref().map(ToString::to_string),
        exit: pizza.exit.as_ref().map(|e| e.device.to_string()),
        baked_in_ms: span(pizza.bake_end),
        burns_in_ms: span(pizza.burn_at.filter(|_| pizza.oven.is_some())),
        stale_in_ms: span(pizza.stale_at),
        waits_for: pizza.gate.as_ref().map(|g| g.job.as_str().to_owned()),
        incident: pizza.parked.or(pizza.incident),
        discarded: None,
        word: None,
        judgements: judgements(&pizza.judgements),
    }
}

/// Builds the view of a discarded pizza.
pub(crate) fn describe_discarded_pizza(discarded: &DiscardedPizza, order: &Order, now: Millis) -> PizzaView {
    let item = order.find_item(discarded.pizza);
    PizzaView {
        id: discarded.pizza.to_string(),
        order: order.id.to_string(),
        recipe: item.map_or(String::new(), |item| item.recipe.to_string()),
        extras: describe_extras(item),
        note: find_note(item),
        allergens: Vec::new(),
        allergen_details: None,
        allergens_unconfirmed: false,
        state: "DISCARDED".to_owned(),
        since_ms: until(now, discarded.at),
        custody: "nobody".to_owned(),
        place: None,
        to: None,
        oven: None,
        exit: None,
        baked_in_ms: None,
        burns_in_ms: None,
        stale_in_ms: None,
        waits_for: None,
        incident: None,
        discarded: Some(word(&discarded.reason)),
        word: discarded.word.as_ref().map(|w| WordView { actor: w.actor.clone(), reason: w.reason.clone() }),
        judgements: judgements(&discarded.judgements),
    }
}

fn custody(custody: &Custody) -> (&'static str, Option<String>, Option<String>) {
    let text = |place: &Place| Some(place.to_string());
    match custody {
        Custody::None => ("nobody", None, None),
        Custody::On(place) => ("device", text(place), None),
        Custody::Between(from, to) => ("between", text(from), text(to)),
        Custody::Counter => ("counter", None, None),
        Custody::Unknown => ("unknown", None, None),
    }
}

fn judgements(all: &[Judgement]) -> Vec<JudgementView> {
    all.iter()
        .map(|j| JudgementView { job: j.job.as_str().to_owned(), verdict: j.verdict.as_ref().map(word) })
        .collect()
}

fn describe_extras(item: Option<&Item>) -> Option<String> {
    item.map(Item::describe_extras).filter(|text| !text.is_empty())
}

fn find_note(item: Option<&Item>) -> Option<String> {
    item.map(|item| item.note.clone()).filter(|text| !text.is_empty())
}
