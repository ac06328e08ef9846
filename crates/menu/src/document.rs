//! Converts between recipes and a document in which dishes share their sizes and options.
//!
//! The shared definitions are not stored. Each of their fields has the value that most dishes have, and the other dishes list their own.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use brigade_api::menu::{Fields, MenuDocument, MenuDocumentView};
use brigade_kitchen::Recipe;
use brigade_kitchen::recipe::{Gates, built_in_menu};
use brigade_types::dish::{Times, complete_side};

use crate::{DISHES_MAX, Menu, RECIPES_BYTES_MAX, collect_menu};

/// The two kinds of choices that dishes share.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Shared {
    Sizes,
    Options,
}

impl Shared {
    pub(crate) const ALL: [Self; 2] = [Self::Sizes, Self::Options];

    /// Returns the name of the field in a recipe.
    pub(crate) fn field(self) -> &'static str {
        match self {
            Self::Sizes => "sizes",
            Self::Options => "options",
        }
    }

    pub(crate) fn of(self, document: &MenuDocument) -> &BTreeMap<String, Fields> {
        match self {
            Self::Sizes => &document.sizes,
            Self::Options => &document.options,
        }
    }

    pub(crate) fn of_mut(self, document: &mut MenuDocument) -> &mut BTreeMap<String, Fields> {
        match self {
            Self::Sizes => &mut document.sizes,
            Self::Options => &mut document.options,
        }
    }

    /// Returns a dish's choices of this kind, by ID.
    pub(crate) fn list_in(self, dish: &Fields) -> impl Iterator<Item = (&String, &Fields)> {
        let choices = dish.get(self.field()).and_then(Value::as_object).into_iter().flatten();
        choices.filter_map(|(id, choice)| Some((id, choice.as_object()?)))
    }
}

/// Returns the menu as a document, with the facts that an editor needs.
pub fn describe_menu(menu: &Menu, revision: u64) -> MenuDocumentView {
    describe_dishes(menu, revision, describe_recipe)
}

pub(crate) fn describe_dishes(menu: &Menu, revision: u64, describe: impl Fn(&Recipe) -> Fields) -> MenuDocumentView {
    let currency = find_commonest(menu.values().filter_map(|recipe| Some(recipe.price.as_ref()?.currency.clone())));
    let menu = share_choices(menu.iter().map(|(id, recipe)| (id.to_string(), describe(recipe))).collect());
    MenuDocumentView { revision, currency, defaults: find_defaults(&menu), menu, warnings: Vec::new() }
}

/// Returns a recipe in JSON, without its ID and version. A side lacks the fields that it may omit. So does a topping with an empty
/// list of allergens, which another kitchen would read as "none".
pub fn describe_recipe(recipe: &Recipe) -> Fields {
    let Value::Object(mut fields) = json!(recipe) else { unreachable!("a recipe is a struct") };
    fields.retain(|name, _| name != "id" && name != "version");
    for (_, option) in fields.get_mut("options").and_then(Value::as_object_mut).into_iter().flatten() {
        if let Some(option) = option.as_object_mut() {
            option.retain(|name, value| name != "allergens" || *value != json!([]));
        }
    }
    if !recipe.kind.is_pizza() {
        let mut implied =
            Fields::from_iter([("kind".to_owned(), json!("side")), ("gates".to_owned(), json!(Gates::default()))]);
        complete_side(recipe.id.as_str(), &mut implied);
        fields.entry("uses").or_insert(json!({}));
        fields.retain(|name, value| name == "kind" || implied.get(name) != Some(value));
    }
    fields
}

fn share_choices(dishes: BTreeMap<String, Fields>) -> MenuDocument {
    let mut document = MenuDocument { dishes, ..MenuDocument::default() };
    for kind in Shared::ALL {
        let mut uses = BTreeMap::<&String, Vec<&Fields>>::new();
        for (id, choice) in document.dishes.values().flat_map(|dish| kind.list_in(dish)) {
            uses.entry(id).or_default().push(choice);
        }
        let shared: BTreeMap<String, Fields> =
            uses.into_iter().map(|(id, all)| (id.clone(), find_common_fields(&all))).collect();
        let lists = document.dishes.values_mut().filter_map(|dish| dish.get_mut(kind.field())?.as_object_mut());
        for (id, choice) in lists.flatten() {
            *choice = choice.as_object().map(|own| subtract(own, &shared[id])).unwrap_or_default().into();
        }
        *kind.of_mut(&mut document) = shared;
    }
    document
}

fn find_common_fields(all: &[&Fields]) -> Fields {
    if let Some(first) = all.first().filter(|first| all.iter().all(|fields| fields == *first)) {
        return (*first).clone();
    }
    let names: BTreeSet<&String> = all.iter().flat_map(|fields| fields.keys()).collect();
    let find = |name: &String| {
        let text = find_commonest(all.iter().map(|fields| fields.get(name).map(Value::to_string)))??;
        Some((name.clone(), text.parse().expect("it was written as JSON")))
    };
    names.into_iter().filter_map(find).collect()
}

/// Returns the value that occurs most often. Of several, returns the smallest.
pub(crate) fn find_commonest<T: Ord>(values: impl Iterator<Item = T>) -> Option<T> {
    let mut counts = BTreeMap::new();
    values.for_each(|value| *counts.entry(value).or_insert(0_usize) += 1);
    counts.into_iter().rev().max_by_key(|(_, count)| *count).map(|(value, _)| value)
}

/// Returns the fields that turn `shared` into `own`.
fn subtract(own: &Fields, shared: &Fields) -> Fields {
    let names = own.keys().chain(shared.keys()).filter(|name| own.get(*name) != shared.get(*name));
    names.map(|name| (name.clone(), own.get(name).cloned().unwrap_or_default())).collect()
}

/// Returns a shared size or option with a dish's own fields.
pub(crate) fn merge_choice(shared: Option<&Fields>, own: &Fields) -> Fields {
    let mut merged = shared.cloned().unwrap_or_default();
    merged.extend(own.clone());
    merged.retain(|_, value| !value.is_null());
    merged
}

/// Returns a dish with complete sizes and options.
pub(crate) fn expand_dish(dish: &Fields, document: &MenuDocument) -> Fields {
    let mut fields = dish.clone();
    for kind in Shared::ALL {
        for (id, choice) in fields.get_mut(kind.field()).and_then(Value::as_object_mut).into_iter().flatten() {
            let Some(own) = choice.as_object() else { continue };
            let mut merged = merge_choice(kind.of(document).get(id), own);
            if kind == Shared::Sizes {
                merged.entry("uses_pct").or_insert(json!(100));
            }
            *choice = merged.into();
        }
    }
    fields
}

/// Returns the recipes in a kitchen's own menu. They are not checked, because a recipe may be older than one of the checks.
pub fn expand_menu(document: &MenuDocument) -> Result<Menu, String> {
    if document.dishes.len() > DISHES_MAX || measure_recipes(document) > 2 * RECIPES_BYTES_MAX {
        return Err("it is too large".to_owned());
    }
    let read = |(id, dish): (&String, &Fields)| {
        let mut fields = expand_dish(dish, document);
        fields.insert("id".to_owned(), json!(id));
        complete_side(id, &mut fields);
        let mut body = Value::Object(fields);
        brigade_api::json::make_numbers_whole(&mut body);
        serde_json::from_value::<Recipe>(body).map_err(|error| format!("{id:.60}: {:.200}", error.to_string()))
    };
    Ok(collect_menu(document.dishes.iter().map(read).collect::<Result<Vec<_>, _>>()?))
}

/// Returns a text that is equal for menus that differ only in their prices.
pub fn encode_without_prices(menu: &Menu) -> String {
    let strip = |recipe: &Recipe| {
        let mut recipe = Recipe { price: None, ..recipe.clone() };
        recipe.sizes.values_mut().for_each(|size| (size.surcharge, size.discount) = (None, None));
        recipe.options.values_mut().for_each(|option| option.surcharge = None);
        json!(recipe).to_string()
    };
    menu.values().map(strip).collect()
}

/// Returns the size of all expanded dishes in bytes, without expanding them.
pub(crate) fn measure_recipes(document: &MenuDocument) -> usize {
    measure_dishes(document).map(|(_, bytes)| bytes).sum()
}

/// Returns each dish's ID and its expanded size in bytes.
pub(crate) fn measure_dishes(document: &MenuDocument) -> impl Iterator<Item = (&String, usize)> {
    let measure = |fields: &Fields| serde_json::to_vec(fields).map_or(0, |json| json.len());
    let shared = Shared::ALL.map(|kind| {
        (kind, kind.of(document).iter().map(|(id, shared)| (id, measure(shared))).collect::<BTreeMap<_, _>>())
    });
    document.dishes.iter().map(move |(id, dish)| {
        let parts = shared.iter().flat_map(|(kind, bytes)| kind.list_in(dish).filter_map(|(id, _)| bytes.get(id)));
        (id, measure(dish) + parts.sum::<usize>())
    })
}

/// Returns the values that most pizzas have. An empty menu borrows them from the built-in one.
fn find_defaults(document: &MenuDocument) -> Fields {
    let built_in = describe_recipe(&built_in_menu()[0]);
    let pizzas: Vec<&Fields> = document.dishes.values().filter(|dish| !dish.contains_key("kind")).collect();
    let find = |name: &str| {
        let text = find_commonest(pizzas.iter().map(|pizza| pizza[name].to_string()));
        (name.to_owned(), text.and_then(|text| text.parse().ok()).unwrap_or_else(|| built_in[name].clone()))
    };
    Times::NAMES.into_iter().chain(["oven_program", "gates"]).map(find).collect()
}
