//! Lists the values that a change replaces.

use std::collections::BTreeSet;

use serde_json::Value;

use brigade_api::backend::rollout::Difference;

use super::Document;

/// Maximum number of differences. Each rollout stores them, and head office reads 30 rollouts every two seconds.
const DIFFERENCES_MAX: usize = 300;

/// Compares the recipes and settings that `change` names with those in `present`.
pub(super) fn list_differences(present: &Document, change: &Document) -> Vec<Difference> {
    let recipes = change.recipes.iter().map(|(id, new)| (format!("recipes.{id}"), present.recipes.get(id), new));
    let settings =
        change.settings.iter().map(|(name, new)| (format!("settings.{name}"), present.settings.get(name), new));
    let mut found = Vec::new();
    for (field, old, new) in recipes.chain(settings) {
        match old {
            // The kitchens may have a recipe that the backend does not know, so removing it is a difference.
            None if new.is_null() => found.push(Difference { field, before: Value::Null, after: Value::Null }),
            old => compare(field, old.unwrap_or(&Value::Null), new, &mut found),
        }
    }
    found.truncate(DIFFERENCES_MAX);
    found
}

fn compare(field: String, before: &Value, after: &Value, found: &mut Vec<Difference>) {
    match (before, after) {
        (Value::Object(_) | Value::Null, Value::Object(fields)) if !fields.is_empty() => {
            let names: BTreeSet<&String> =
                before.as_object().into_iter().flatten().chain(fields).map(|(name, _)| name).collect();
            names.into_iter().for_each(|name| compare(format!("{field}.{name}"), &before[name], &after[name], found));
        }
        _ if before == after => {}
        _ => found.push(Difference { field, before: before.clone(), after: after.clone() }),
    }
}
