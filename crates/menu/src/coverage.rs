//! Completes a recipe from a program that lists allergens, but does not say which ones its lists cover.
//!
//! Such a program's empty list means "none". If it only sends back the list that it has read, it has stated nothing new.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use brigade_api::menu::Fields;
use brigade_kitchen::Recipe;
use brigade_types::allergens::{ASK_STAFF, Law};
use brigade_types::dish::Allergens;

use crate::document::find_commonest;
use crate::statements::{DETAILS, OPTION_DETAILS};

pub(crate) const FREE_OF: &str = "free_of";
pub(crate) const OPTION_FREE_OF: &str = "option_free_of";
pub(crate) const LAW: &str = "allergen_law";

/// A stored list of allergens, and its `free_of`.
type Stored<'a> = (&'a Allergens, Option<&'a Allergens>);

/// The statements of a stored menu.
pub struct Coverage<'a> {
    law: Option<Law>,
    /// The statements of each topping, in the dishes that offer it.
    toppings: BTreeMap<&'a str, BTreeSet<Stored<'a>>>,
}

/// Returns the law that a menu follows, or None if its owner has not said.
pub fn find_law<'a>(recipes: impl IntoIterator<Item = &'a Recipe>) -> Option<Law> {
    find_commonest(recipes.into_iter().filter_map(|recipe| recipe.allergen_law))
}

fn list_toppings(recipe: &Recipe) -> impl Iterator<Item = (&str, Stored<'_>)> {
    recipe.options.iter().map(|(id, option)| (id.as_str(), (&option.allergens, recipe.option_free_of.get(id))))
}

impl<'a> Coverage<'a> {
    pub fn of(recipes: impl IntoIterator<Item = &'a Recipe>) -> Self {
        let recipes = Vec::from_iter(recipes);
        let mut toppings = BTreeMap::<_, BTreeSet<_>>::new();
        for (id, stored) in recipes.iter().copied().flat_map(list_toppings) {
            toppings.entry(id).or_default().insert(stored);
        }
        Self { toppings, law: find_law(recipes) }
    }

    /// Fills in the law and each missing `free_of` of a recipe in JSON. A null says that the client knows the field, and is removed.
    pub fn complete(&self, fields: &mut Fields, before: Option<&Recipe>) {
        if let Some(law) = before.and_then(|before| before.allergen_law).or(self.law) {
            fields.entry(LAW).or_insert(json!(law));
        }
        let law = fields.get(LAW).and_then(|law| serde_json::from_value(law.clone()).ok()).unwrap_or(Law::Eu);
        // Hardly any pizza is without an allergen, so its empty list has never meant "none".
        let none = fields.get("kind").is_some_and(|kind| kind == "side").then_some(law);
        // A list that is incomplete for a pizza must not become complete with its kind.
        let nothing = Allergens::new();
        let was_undeclared = |old: &Recipe| none.is_some() && old.state_allergens().is_undeclared(old.kind);
        let stored =
            before.map(|old| (&old.allergens, old.free_of.as_ref().or(was_undeclared(old).then_some(&nothing))));
        let own = infer_free_of(fields.get("allergens"), fields.get(DETAILS), stored, none);
        fields.entry(FREE_OF).or_insert(own);
        let known: BTreeMap<_, _> = before.into_iter().flat_map(list_toppings).collect();
        let infer = |(id, option): (&String, &Value)| {
            let own = known.get(id.as_str());
            // Of two equal lists, the one with a `free_of` comes first. The other would cover the whole law.
            let others = self.toppings.get(id.as_str()).filter(|_| own.is_none()).into_iter().flatten().rev();
            let stored = own.into_iter().chain(others).copied();
            let details = fields.get(OPTION_DETAILS).and_then(|all| all.get(id));
            (id.clone(), infer_free_of(option.get("allergens"), details, stored, Some(law)))
        };
        let mut toppings: Fields =
            fields.get("options").and_then(Value::as_object).into_iter().flatten().map(infer).collect();
        if let Some(sent) = fields.entry(OPTION_FREE_OF).or_insert(json!({})).as_object_mut() {
            toppings.append(sent);
            sent.extend(toppings.into_iter().filter(|(_, free_of)| !free_of.is_null()));
        }
        let is_blank = |value: &Value| value.is_null() || *value == json!({});
        fields.retain(|name, value| !([FREE_OF, OPTION_FREE_OF, LAW].contains(&name.as_str()) && is_blank(value)));
    }
}

/// `none` is the law that a new empty list covers.
fn infer_free_of<'a>(
    list: Option<&Value>,
    details: Option<&Value>,
    stored: impl IntoIterator<Item = Stored<'a>>,
    none: Option<Law>,
) -> Value {
    let list: Option<Allergens> = list.and_then(|list| serde_json::from_value(list.clone()).ok());
    // A program that knows no flag reads and sends `ASK_STAFF` as a part of the list.
    let is_same = |(old, _): &Stored<'_>| {
        list.as_ref().is_some_and(|list| list.symmetric_difference(old).all(|tag| tag.as_str() == ASK_STAFF))
    };
    let same = stored.into_iter().find(is_same);
    match (list, same) {
        (_, Some((_, free_of))) => json!(free_of),
        (Some(list), _) if list.is_empty() => json!(none.map(Law::list_allergens)),
        // The details would otherwise become a written list.
        (None, _) if details.is_some() => json!([]),
        _ => Value::Null,
    }
}
