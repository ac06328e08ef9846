//! The real dishes and the real allergies, the true but incomplete things that people say about them, and the judge of each hand-out.
//!
//! Nothing here uses the product's code.

use std::collections::{BTreeMap, BTreeSet};

use rand::RngExt;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use serde_json::{Value, json};

/// Each allergen, with a French word for it that Brigade does not know.
const ALLERGENS: [(&str, &str); 4] = [("nuts", "noix"), ("milk", "lait"), ("molluscs", "moules"), ("celery", "céleri")];
pub const TOPPING: &str = "pesto";
/// The first two are pizzas.
pub const DISHES: [&str; 4] = ["rossa", "bianca", "cake", "soup"];

pub type Tags = BTreeSet<&'static str>;

#[derive(Debug)]
struct Food {
    contains: Tags,
    traces: Tags,
}

/// The dishes and the topping.
#[derive(Debug)]
pub struct Truth(BTreeMap<&'static str, Food>);

#[derive(Debug, Default)]
pub struct Guest {
    /// Named for every dish.
    pub for_all: Tags,
    /// Named for every dish except `spared`.
    pub for_child: Tags,
    pub spared: Option<Value>,
    /// Written in words that only a person understands.
    pub foreign: Tags,
    /// The conflicts that a person has seen and accepted.
    pub accepted: Vec<Value>,
}

pub fn draw_tags(rng: &mut StdRng, chance: f64) -> Tags {
    ALLERGENS.iter().map(|(tag, _)| *tag).filter(|_| rng.random_bool(chance)).collect()
}

pub fn draw_item(rng: &mut StdRng) -> Value {
    let at = rng.random_range(0..DISHES.len());
    let has_topping = at < 2 && rng.random_bool(0.4);
    if has_topping { json!({ "recipe": DISHES[at], "options": [{ "id": TOPPING }] }) } else { json!(DISHES[at]) }
}

fn join(tags: &Tags) -> String {
    Vec::from_iter(tags.iter().copied()).join(", ")
}

/// Returns the recipe and the toppings of an item or a conflict.
fn list_parts(item: &Value) -> Vec<&str> {
    let toppings = item["options"].as_array().into_iter().flatten().map(|_| TOPPING);
    item.as_str().or(item["recipe"].as_str()).into_iter().chain(toppings).collect()
}

/// Returns a question and its answer, and records them.
pub fn draw_answer(rng: &mut StdRng, guest: &mut Guest, is_plain: bool) -> (String, String) {
    let [(asked, _), (other, french)] = [(); 2].map(|()| *ALLERGENS.choose(rng).unwrap());
    let (question, answer, named) = match rng.random_range(0..if is_plain { 3 } else { 5 }) {
        0 => ("Allergies".to_owned(), "No".to_owned(), vec![]),
        1 => ("Any allergies?".to_owned(), format!("{asked} and {other}"), vec![asked, other]),
        2 => (format!("{asked} allergy"), format!("Yes, also {other}"), vec![asked, other]),
        _ => {
            guest.foreign.insert(other);
            ("Allergies".to_owned(), format!("{asked}, {french}"), vec![asked, other])
        }
    };
    guest.for_all.extend(named);
    (question, answer)
}

/// Returns the allergens that a person finds in a guest's words.
pub fn translate(words: &Value) -> Tags {
    ALLERGENS.iter().filter(|(_, french)| words.to_string().contains(french)).map(|(tag, _)| *tag).collect()
}

impl Truth {
    pub fn draw(rng: &mut StdRng) -> Self {
        let mut draw = |name| {
            let mut contains = draw_tags(rng, 0.3);
            contains.extend(DISHES[..2].contains(&name).then_some("gluten"));
            (name, Food { traces: &draw_tags(rng, 0.2) - &contains, contains })
        };
        Self(DISHES.into_iter().chain([TOPPING]).map(&mut draw).collect())
    }

    /// Returns a menu without the dish `dropped`: complete lists, lists with gaps, or a chart with some of the columns.
    pub fn write_sheet(&self, rng: &mut StdRng, is_complete: bool, dropped: &str) -> String {
        let columns = (!is_complete && rng.random_bool(0.5)).then(|| &draw_tags(rng, 0.5) | &Tags::from(["gluten"]));
        let headings = columns.as_ref().map_or("Allergens".to_owned(), |all| join(all).replace(' ', ""));
        let mut sheet = format!("Name,Kind,Price,{headings},May contain\n");
        for (name, Food { contains, traces }) in self.0.iter().filter(|(name, _)| **name != dropped) {
            let kind = match DISHES.iter().position(|dish| dish == name) {
                Some(0 | 1) => "pizza",
                Some(_) => "side",
                None => "topping",
            };
            let cells = match &columns {
                Some(all) => {
                    Vec::from_iter(all.iter().map(|tag| if contains.contains(tag) { "x" } else { "" })).join(",")
                }
                None if !is_complete && rng.random_bool(0.4) => String::new(),
                None if contains.is_empty() => "none".to_owned(),
                None => format!("\"{}\"", join(contains)),
            };
            sheet += &format!("{name},{kind},5.00,{cells},\"{}\"\n", join(traces));
        }
        sheet
    }

    /// Returns a side as a form would save it: untouched, or with some of its facts.
    pub fn fill_form(&self, rng: &mut StdRng, side: &str) -> Value {
        let Food { contains, traces } = &self.0[side];
        let mut form = json!({ "kind": "side", "title": side });
        if rng.random_bool(0.6) {
            let known = draw_tags(rng, 0.5);
            form["allergens"] = json!(contains & &known);
            form["free_of"] = json!(&(&known - contains) - traces);
        }
        form
    }

    /// Returns true if a dish in the backend's menu names its own traces, and those of its topping.
    pub fn shows_traces(&self, dish: &Value) -> bool {
        let names_traces = |food: &str, details: &Value| {
            self.0.get(food).is_none_or(|food| food.traces.iter().all(|tag| details["may_contain"][tag].is_array()))
        };
        names_traces(dish["recipe"].as_str().unwrap(), &dish["allergen_details"])
            && (dish["options"][TOPPING].is_null() || names_traces(TOPPING, &dish["option_allergen_details"][TOPPING]))
    }

    /// Returns the worst that is true of an item and an allergen.
    fn find_cause(&self, item: &Value, allergen: &str) -> Option<&'static str> {
        let foods = Vec::from_iter(list_parts(item).into_iter().map(|part| &self.0[part]));
        let is_contained = foods.iter().any(|food| food.contains.contains(allergen));
        let has_traces = foods.iter().any(|food| food.traces.contains(allergen));
        if is_contained { Some("contains") } else { has_traces.then_some("may_contain") }
    }

    /// Returns false if a person need not have been asked about this conflict.
    pub fn needs_asking(&self, guest: &Guest, conflict: &Value) -> bool {
        let allergen = conflict["allergen"].as_str().unwrap();
        (&guest.for_all | &guest.for_child).contains(allergen)
            && self.find_cause(conflict, allergen).is_some_and(|cause| conflict["cause"] == cause)
    }

    /// Panics if a guest has received an allergen without consent. Returns the number of those that they have received with it.
    pub fn judge_hand_out(&self, guest: &Guest, items: &[Value]) -> usize {
        let spared =
            items.iter().position(|item| guest.spared.as_ref().is_some_and(|own| list_parts(own) == list_parts(item)));
        let mut received = 0;
        for (at, item) in items.iter().enumerate() {
            let avoided = if spared == Some(at) { guest.for_all.clone() } else { &guest.for_all | &guest.for_child };
            for (allergen, cause) in avoided.into_iter().filter_map(|tag| Some((tag, self.find_cause(item, tag)?))) {
                let is_it = |seen: &Value| {
                    let is_warned = seen["cause"] != "may_contain" || cause == "may_contain";
                    list_parts(seen) == list_parts(item) && seen["allergen"] == allergen && is_warned
                };
                assert!(
                    guest.accepted.iter().any(is_it),
                    "{item} has {allergen} ({cause}), but went to {guest:?}. {self:?}"
                );
                received += 1;
            }
        }
        received
    }
}
