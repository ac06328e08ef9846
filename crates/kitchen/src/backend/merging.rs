//! The three-way merge of recipes. The state machine calls this, so a change needs a new rules version.

use std::collections::BTreeSet;

use serde::Deserialize;
use serde_json::{Map, Value, json};

use crate::Recipe;

/// Fields whose parts make sense only together.
const WHOLE_FIELDS: [&str; 3] = ["price", "bake_temp_c", "params"];
/// Fields that are omitted while they are empty.
const MAP_FIELDS: [&str; 6] =
    ["uses", "sizes", "options", "allergen_details", "option_allergen_details", "option_free_of"];

/// The side that prevails if both have changed the same value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Winner {
    Change,
    Own,
}

/// Applies the differences between `base` and `changed` to `own`.
pub fn merge_recipes(base: &Recipe, changed: &Recipe, own: &Recipe, winner: Winner) -> Recipe {
    let [base, new, kept] = [base, changed, own].map(list_fields);
    let merged = merge_fields([&base, &new, &kept], winner, &WHOLE_FIELDS);
    Recipe::deserialize(merged).unwrap_or_else(|_| changed.clone())
}

fn list_fields(recipe: &Recipe) -> Map<String, Value> {
    let Value::Object(mut fields) = json!(recipe) else { unreachable!("a recipe is a struct") };
    fields.entry("allergens").or_insert(json!([]));
    for name in MAP_FIELDS {
        fields.entry(name).or_insert(json!({}));
    }
    fields
}

fn merge_fields(sides: [&Map<String, Value>; 3], winner: Winner, whole: &[&str]) -> Map<String, Value> {
    let names: BTreeSet<&String> = sides.iter().flat_map(|fields| fields.keys()).collect();
    let merge = |name: &String| {
        let value = merge_value(sides.map(|fields| fields.get(name)), winner, whole.contains(&name.as_str()))?;
        Some((name.clone(), value))
    };
    names.into_iter().filter_map(merge).collect()
}

fn merge_value([base, new, own]: [Option<&Value>; 3], winner: Winner, is_whole: bool) -> Option<Value> {
    match (base, new, own) {
        _ if new == base => own.cloned(),
        _ if own == base => new.cloned(),
        (Some(Value::Object(base)), Some(Value::Object(new)), Some(Value::Object(own))) if !is_whole => {
            Some(merge_fields([base, new, own], winner, &[]).into())
        }
        // Each list in a recipe is a set.
        (Some(Value::Array(base)), Some(Value::Array(new)), Some(Value::Array(own))) => {
            let kept = own.iter().filter(|entry| new.contains(entry) || !base.contains(entry));
            Some(kept.chain(new.iter().filter(|entry| !base.contains(entry))).cloned().collect())
        }
        // A size or a topping that the kitchen has removed stays removed.
        (Some(Value::Object(_)), Some(_), None) if !is_whole => None,
        _ if winner == Winner::Own => own.cloned(),
        _ => new.cloned(),
    }
}
