//! API representation of pizzas.

use serde::Serialize;
use utoipa::ToSchema;

use brigade_kitchen::order::DiscardedPizza;
use brigade_kitchen::pizza::Judgement;
use brigade_kitchen::{Custody, Item, Millis, Order, Pizza, Place};

use super::time::until;
use super::word;
use super::words::{CustodyWord, PizzaStateWord, SpoiledWord, VerdictWord};

/// A pizza, with its progress and location.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct PizzaView {
    /// Pizza ID: order number, item and generation, such as `17.2.0`. The generation increases each time the item is remade.
    pub id: String,
    /// ID of the order that the pizza belongs to.
    pub order: String,
    /// Recipe ID.
    pub recipe: String,
    /// Size and options as text, such as `large, olives (left half)`. The order's `items` contain the same information in structured form.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub extras: Option<String>,
    /// The guest's note for this pizza. Treat it as untrusted input.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub note: Option<String>,
    /// Declared allergens of the recipe and the options. Empty for a discarded pizza.
    pub allergens: Vec<String>,
    /// Production state. QUEUED pizzas have not been started, and PACKED ones are done.
    #[schema(value_type = PizzaStateWord)]
    pub state: String,
    /// Milliseconds since the pizza entered its current state. The value stops increasing when the order is closed.
    pub since_ms: i64,
    /// Where the pizza is: `nobody` (not started, or discarded), `device`, `between` (being moved), `counter` (packed) or `unknown`.
    #[schema(value_type = CustodyWord)]
    pub custody: &'static str,
    /// Device and lane that hold the pizza, such as `robot1/0`. During a transfer, this is the source.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub place: Option<String>,
    /// Destination device and lane during a transfer.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub to: Option<String>,
    /// Oven and slot reserved for or occupied by the pizza.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub oven: Option<String>,
    /// ID of the robot that will take the pizza out of the oven.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub exit: Option<String>,
    /// Milliseconds until the pizza finishes baking. Negative if it has already finished.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub baked_in_ms: Option<i64>,
    /// Milliseconds until the pizza burns. Present only while the pizza has an oven slot.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub burns_in_ms: Option<i64>,
    /// Milliseconds until the dough becomes stale.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stale_in_ms: Option<i64>,
    /// Inspection that the pizza is waiting for.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub waits_for: Option<String>,
    /// ID of the incident that is blocking work on the pizza, if any.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub incident: Option<u64>,
    /// Why the pizza was discarded.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<SpoiledWord>)]
    pub discarded: Option<String>,
    /// Details of the rejection, if a person has rejected the pizza.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub word: Option<WordView>,
    /// Results of camera and manual inspections.
    pub judgements: Vec<JudgementView>,
}

/// A manual rejection of a pizza.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct WordView {
    /// Name of the person who rejected the pizza.
    pub actor: String,
    /// Reason for the rejection.
    pub reason: String,
}

/// The result of one inspection.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct JudgementView {
    /// Name of the inspection.
    pub job: &'static str,
    /// Result of the inspection. Null if work on the pizza continued without a result.
    #[schema(value_type = Option<VerdictWord>)]
    pub verdict: Option<String>,
}

impl PizzaView {
    /// Builds the view of an item's current pizza. If the order is closed, this is the item's last pizza.
    pub fn of(pizza: &Pizza, now: Millis) -> Self {
        let span = |moment: Option<Millis>| moment.map(|m| until(m, now));
        let (custody, place, to) = custody(&pizza.custody);
        Self {
            id: pizza.id.to_string(),
            order: pizza.order.to_string(),
            recipe: pizza.recipe.to_string(),
            extras: describe_extras(pizza.custom.as_deref()),
            note: find_note(pizza.custom.as_deref()),
            allergens: pizza.allergens.iter().map(ToString::to_string).collect(),
            state: word(&pizza.state),
            since_ms: until(now, pizza.since),
            custody,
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
    pub fn discarded(discarded: &DiscardedPizza, order: &Order, now: Millis) -> Self {
        let item = order.find_item(discarded.pizza);
        Self {
            id: discarded.pizza.to_string(),
            order: order.id.to_string(),
            recipe: item.map_or(String::new(), |item| item.recipe.to_string()),
            extras: describe_extras(item),
            note: find_note(item),
            allergens: Vec::new(),
            state: "DISCARDED".to_owned(),
            since_ms: until(now, discarded.at),
            custody: "nobody",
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
    all.iter().map(|j| JudgementView { job: j.job.as_str(), verdict: j.verdict.as_ref().map(word) }).collect()
}

fn describe_extras(item: Option<&Item>) -> Option<String> {
    item.map(Item::describe_extras).filter(|text| !text.is_empty())
}

fn find_note(item: Option<&Item>) -> Option<String> {
    item.map(|item| item.note.clone()).filter(|text| !text.is_empty())
}
