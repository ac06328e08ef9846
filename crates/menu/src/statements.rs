//! Keeps all that is declared about a dish or a topping in its one field `allergens`, while a spreadsheet is read or written.
//!
//! A cell replaces that field whole, so details can't outlive their list. A packed document never leaves this crate.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use brigade_api::menu::{Fields, MenuDocument, MenuDocumentView};
use brigade_kitchen::Recipe;
use brigade_types::allergens::{Law, Statement};
use brigade_types::dish::{Allergens, DishKind};

use crate::Menu;
use crate::coverage::{FREE_OF, LAW, OPTION_FREE_OF};
use crate::document::{Shared, describe_dishes, describe_recipe, merge_choice};
use crate::values::{decode_statement, encode_statement};

const LIST: &str = "allergens";
pub(crate) const UNCONFIRMED: &str = "allergens_unconfirmed";
pub(crate) const DETAILS: &str = "allergen_details";
pub(crate) const OPTION_DETAILS: &str = "option_allergen_details";

pub(crate) fn read_statement(entry: &Fields) -> Statement {
    let decode = |value| decode_statement(value).expect("the field was packed");
    entry
        .get(LIST)
        .filter(|value| !value.is_null())
        .map_or_else(|| Statement::default().with_free_of(&Allergens::new()), decode)
}

pub(crate) fn write_statement(entry: &mut Fields, statement: &Statement) {
    entry.insert(LIST.to_owned(), encode_statement(statement));
}

/// Like `describe_menu`, with packed allergens. A topping is unconfirmed unless a confirmed dish offers it with the same allergens.
pub(crate) fn pack_menu(menu: &Menu) -> MenuDocumentView {
    let list_toppings = |recipe: &Recipe| -> Vec<(String, Statement)> {
        recipe.options.keys().filter_map(|id| Some((id.to_string(), recipe.state_option_allergens(id)?))).collect()
    };
    let identify = |id: &str, own: &Statement| json!([id, own.allergens, own.details]).to_string();
    let confirmed: BTreeSet<String> = menu
        .values()
        .flat_map(list_toppings)
        .filter(|(_, own)| !own.is_unconfirmed)
        .map(|(id, own)| identify(&id, &own))
        .collect();
    describe_dishes(menu, 0, |recipe| {
        let mut dish = describe_recipe(recipe);
        dish.retain(|name, _| {
            ![UNCONFIRMED, DETAILS, OPTION_DETAILS, FREE_OF, OPTION_FREE_OF].contains(&name.as_str())
        });
        write_statement(&mut dish, &recipe.state_allergens());
        for (id, mut own) in list_toppings(recipe) {
            own.is_unconfirmed = own.is_unconfirmed && !confirmed.contains(&identify(&id, &own));
            dish["options"][id][LIST] = encode_statement(&own);
        }
        dish
    })
}

/// Gives each dish the fields of a recipe. A dish is unconfirmed if one of its toppings is.
///
/// `before` is the menu that was packed, and `law` is for the new dishes.
pub(crate) fn unpack_menu(document: &mut MenuDocument, before: &Menu, law: Option<Law>) {
    for (id, dish) in &mut document.dishes {
        let old = id.parse().ok().and_then(|id| before.get(&id));
        dish.extend(law.filter(|_| old.is_none()).map(|law| (LAW.to_owned(), json!(law))));
        let read =
            |(id, own): (&String, &Fields)| (id.clone(), read_statement(&merge_choice(document.options.get(id), own)));
        let toppings: Vec<(String, Statement)> = Shared::Options.list_in(dish).map(read).collect();
        let statement = unpack_list(dish);
        write_coverage(dish, &statement, &toppings, old);
        if statement.is_unconfirmed || toppings.iter().any(|(_, own)| own.is_unconfirmed) {
            dish.insert(UNCONFIRMED.to_owned(), true.into());
        }
        if !statement.details.is_empty() {
            dish.insert(DETAILS.to_owned(), json!(statement.details));
        }
        for (id, own) in toppings {
            if let Some(list) = dish["options"][&id].get_mut(LIST) {
                *list = if own.allergens.is_empty() { Value::Null } else { json!(own.allergens) };
            }
            if !own.details.is_empty() {
                dish.entry(OPTION_DETAILS).or_insert(json!({}))[id] = json!(own.details);
            }
        }
    }
    document.options.values_mut().for_each(|topping| drop(unpack_list(topping)));
}

/// Writes `free_of` and `option_free_of`. A statement that is as it was keeps its stored form, so the dish shows no difference.
fn write_coverage(dish: &mut Fields, statement: &Statement, toppings: &[(String, Statement)], old: Option<&Recipe>) {
    let kind = if dish.contains_key("kind") { DishKind::Side } else { DishKind::Pizza };
    let is_eu = dish.get(LAW) == Some(&json!(Law::Eu));
    let encode = |new: &Statement, kind, stored: Option<(Statement, Option<&Allergens>)>| {
        if let Some((_, free_of)) = stored.filter(|(old, _)| has_same_list(old, new) && old.unknown == new.unknown) {
            return free_of.map(|free_of| json!(free_of));
        }
        // Null keeps a large menu small. Under a narrower law, the list would grow with a later change of the law.
        let is_written = !new.allergens.is_empty() && !new.is_undeclared(kind);
        let is_implied = is_eu && is_written && new.clone().with_law(Law::Eu) == *new;
        Some(if is_implied { Value::Null } else { json!(new.list_free()) })
    };
    let stored = old.filter(|old| old.kind == kind).map(|old| (old.state_allergens(), old.free_of.as_ref()));
    dish.extend(encode(statement, kind, stored).map(|free_of| (FREE_OF.to_owned(), free_of)));
    for (id, own) in toppings {
        let stored = old.zip(id.parse().ok());
        let stored = stored.and_then(|(old, id)| Some((old.state_option_allergens(&id)?, old.option_free_of.get(&id))));
        if let Some(free_of) = encode(own, DishKind::Side, stored) {
            dish.entry(OPTION_FREE_OF).or_insert(json!({}))[id] = free_of;
        }
    }
}

pub(crate) fn has_same_list(one: &Statement, other: &Statement) -> bool {
    one.allergens == other.allergens && one.details == other.details
}

fn unpack_list(entry: &mut Fields) -> Statement {
    let statement = read_statement(entry);
    entry.remove(LIST);
    entry.extend((!statement.allergens.is_empty()).then(|| (LIST.to_owned(), json!(statement.allergens))));
    statement
}
