//! Lists the differences between two menus. A change that affects many dishes in the same way is listed once.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use brigade_api::menu::{Fields, MenuDifference, MenuDocument};
use brigade_kitchen::Recipe;
use brigade_types::allergens::Statement;
use brigade_types::prices::format_amount;

use crate::coverage::{FREE_OF, OPTION_FREE_OF};
use crate::document::{Shared, describe_recipe, expand_dish};
use crate::statements::{DETAILS, OPTION_DETAILS, UNCONFIRMED};
use crate::values::{format_amounts, format_duration, format_list, format_tags, read_title};
use crate::{Menu, list_briefly, name_recipe};

const DIFFERENCES_MAX: usize = 500;

/// The part, the field, and the values before and after.
type Change = [String; 4];

/// Returns the first differences, those that affect the most dishes first, and the number of the others.
pub(crate) fn list_differences(present: &Menu, changed: &[Recipe]) -> (Vec<MenuDifference>, usize) {
    let mut groups = BTreeMap::<Change, Vec<&str>>::new();
    for (old, new) in changed.iter().filter_map(|new| Some((present.get(&new.id)?, new))) {
        compare_recipes(old, new)
            .into_iter()
            .for_each(|change| groups.entry(change).or_default().push(name_recipe(new)));
    }
    let mut groups = Vec::from_iter(groups);
    groups.sort_by_key(|(_, dishes)| (std::cmp::Reverse(dishes.len()), dishes[0]));
    let more = groups.len().saturating_sub(DIFFERENCES_MAX);
    let describe = |([part, field, before, after], dishes): (Change, Vec<&str>)| MenuDifference {
        dishes: list_briefly(&dishes),
        part,
        field,
        before,
        after,
    };
    (groups.into_iter().take(DIFFERENCES_MAX).map(describe).collect(), more)
}

/// Returns the prices of a dish, such as `8.50 EUR, Large 11.00`.
pub fn describe_prices(dish: &Fields, document: &MenuDocument) -> String {
    let (dish, none) = (expand_dish(dish, document), Value::Null);
    let price = dish.get("price").unwrap_or(&none);
    let Some((amount, currency)) = price["amount"].as_i64().zip(price["currency"].as_str()) else {
        return String::new();
    };
    let add = |size: &Fields| amount.saturating_add(size.get("surcharge").and_then(Value::as_i64).unwrap_or(0));
    let mut sizes: Vec<(i64, &str)> =
        Shared::Sizes.list_in(&dish).map(|(id, size)| (add(size), read_title(id, size))).collect();
    sizes.sort_unstable();
    let sizes = sizes.into_iter().map(|(amount, title)| format!("{title} {}", format_amount(amount, currency)));
    [format_value("price", price, currency)].into_iter().chain(sizes).collect::<Vec<_>>().join(", ")
}

pub(crate) fn compare_recipes(old: &Recipe, new: &Recipe) -> Vec<Change> {
    let currencies = [old, new].map(|recipe| recipe.price.as_ref().map_or("", |price| &price.currency));
    let mut changes = compare_details(old, new);
    let [mut old, mut new] = [old, new].map(describe_recipe);
    for kind in Shared::ALL {
        let [before, after]: [BTreeMap<&String, &Fields>; 2] = [&old, &new].map(|dish| kind.list_in(dish).collect());
        let list_lacking = |own: &BTreeMap<&String, &Fields>, other: &BTreeMap<&String, &Fields>| {
            let lacking = own.iter().filter(|(id, _)| !other.contains_key(*id));
            lacking.map(|(id, choice)| describe_choice(id, choice, currencies[1])).collect::<Vec<_>>().join(", ")
        };
        let (lost, gained) = (list_lacking(&before, &after), list_lacking(&after, &before));
        changes.extend((lost != gained).then(|| [String::new(), kind.field().to_owned(), lost, gained]));
        for (id, choice) in after.iter().filter(|(id, _)| before.contains_key(*id)) {
            changes.extend(compare_fields(read_title(id, choice), before[id], choice, currencies));
        }
        old.remove(kind.field());
        new.remove(kind.field());
    }
    for fields in [&mut old, &mut new] {
        fields.retain(|name, _| ![DETAILS, OPTION_DETAILS, FREE_OF, OPTION_FREE_OF].contains(&name.as_str()));
        let gates = fields.remove("gates").unwrap_or_default();
        fields.extend(
            gates.as_object().into_iter().flatten().map(|(step, gate)| (format!("gates.{step}"), gate.clone())),
        );
        fields.entry("kind").or_insert("pizza".into());
    }
    [compare_fields("", &old, &new, currencies), changes].concat()
}

/// Compares the kinds of allergens, "may contain" and the coverage, for the dish and each topping that it still offers.
///
/// A change of `free_of` names only the allergens that become unknown, and those that were.
fn compare_details(old: &Recipe, new: &Recipe) -> Vec<Change> {
    // A topping that is new has no earlier coverage to compare with.
    let state_new = |id| {
        let free = new.state_option_allergens(id).map(|own| own.list_free()).unwrap_or_default();
        Statement::default().with_free_of(&free)
    };
    let of_options = new.options.iter().map(|(id, option)| {
        (
            option.title.as_str(),
            [old, new].map(|recipe| recipe.state_option_allergens(id).unwrap_or_else(|| state_new(id))),
        )
    });
    let all = [("", [old, new].map(Recipe::state_allergens))].into_iter().chain(of_options);
    let show = |statement: Statement| Statement::new(statement.allergens, statement.details, false).to_string();
    let mut changes = Vec::new();
    for (part, [before, after]) in all.filter(|(_, [before, after])| before != after) {
        let lost = format_tags(&(&before.list_free() & &after.unknown));
        let gained = format_tags(&(&after.list_free() & &before.unknown));
        changes.extend((lost != gained).then(|| [part.to_owned(), FREE_OF.to_owned(), lost, gained]));
        if before.details != after.details {
            changes.push([part.to_owned(), DETAILS.to_owned(), show(before), show(after)]);
        }
    }
    changes
}

/// Returns a size or a topping with all its values, such as `Tuna (1.50 EUR, allergens fish)`.
fn describe_choice(id: &str, choice: &Fields, currency: &str) -> String {
    let is_usual = |name: &str, value: &Value| name == "uses_pct" && value == 100;
    let mut values: Vec<_> = choice.iter().filter(|(name, value)| *name != "title" && !is_usual(name, value)).collect();
    values.sort_by_key(|(name, _)| *name != "surcharge");
    let values = values.into_iter().filter_map(|(name, value)| describe_field(name, value, currency));
    match values.collect::<Vec<_>>().join("; ") {
        values if values.is_empty() => read_title(id, choice).to_owned(),
        values => format!("{} ({values})", read_title(id, choice)),
    }
}

fn describe_field(name: &str, value: &Value, currency: &str) -> Option<String> {
    let text = Some(format_value(name, value, currency)).filter(|text| !text.is_empty() && text != "{}")?;
    Some(if name == "surcharge" { text } else { format!("{} {text}", name.trim_end_matches("_ms")) })
}

/// Returns what a dish has besides its name, kind, category, price and allergens: its own values, then each size and each topping.
pub fn describe_details(dish: &Fields, document: &MenuDocument) -> Vec<(&'static str, String)> {
    const SUMMARISED: [&str; 12] = [
        DETAILS,
        OPTION_DETAILS,
        FREE_OF,
        OPTION_FREE_OF,
        UNCONFIRMED,
        "title",
        "kind",
        "category",
        "price",
        "allergens",
        "sizes",
        "options",
    ];
    let dish = expand_dish(dish, document);
    let currency = dish.get("price").and_then(|price| price["currency"].as_str()).unwrap_or_default();
    let own = dish.iter().filter(|(name, _)| !SUMMARISED.contains(&name.as_str()));
    let own: Vec<String> = own.filter_map(|(name, value)| describe_field(name, value, currency)).collect();
    let list = |kind: Shared| kind.list_in(&dish).map(|(id, choice)| describe_choice(id, choice, currency));
    let choices =
        list(Shared::Sizes).map(|text| ("size", text)).chain(list(Shared::Options).map(|text| ("topping", text)));
    (!own.is_empty()).then(|| ("recipe", own.join("; "))).into_iter().chain(choices).collect()
}

fn compare_fields(part: &str, old: &Fields, new: &Fields, currencies: [&str; 2]) -> Vec<Change> {
    let names: BTreeSet<&String> =
        old.keys().chain(new.keys()).filter(|name| old.get(*name) != new.get(*name)).collect();
    let show = |name: &str, fields: &Fields, currency| {
        fields.get(name).map(|value| format_value(name, value, currency)).unwrap_or_default()
    };
    names
        .into_iter()
        .map(|name| [part.to_owned(), name.clone(), show(name, old, currencies[0]), show(name, new, currencies[1])])
        .collect()
}

fn format_value(field: &str, value: &Value, currency: &str) -> String {
    let show_money = |amount: &Value| {
        format!("{} {currency}", format_amount(amount.as_i64().unwrap_or(0), currency)).trim().to_owned()
    };
    match (field, value) {
        ("price", _) => show_money(&value["amount"]),
        ("surcharge", _) => show_money(value),
        ("uses", _) => format_amounts(value),
        ("gates", Value::Object(gates)) => gates
            .iter()
            .map(|(step, gate)| format!("{step}={}", gate.as_str().unwrap_or_default()))
            .collect::<Vec<_>>()
            .join(", "),
        ("uses_pct", _) => format!("{value} %"),
        ("bake_temp_c", _) => format!("{}–{} °C", value["min"], value["max"]),
        (_, Value::Number(ms)) if field.ends_with("_ms") => format_duration(ms.as_u64().unwrap_or(0)),
        (UNCONFIRMED, _) => "yes".to_owned(),
        (_, Value::Array(_)) => format_list(value),
        (_, Value::String(text)) => text.clone(),
        _ => value.to_string(),
    }
}
