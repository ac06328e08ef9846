//! Keeps all that is declared about a dish or a topping in its one field `allergens`, while a spreadsheet is read or written.
//!
//! A cell replaces that field whole, so details can't outlive their list. A packed document never leaves this crate.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use brigade_api::menu::{Fields, MenuDocument, MenuDocumentView};
use brigade_kitchen::Recipe;
use brigade_types::allergens::Statement;

use crate::Menu;
use crate::document::{Shared, describe_dishes, describe_recipe, merge_choice};
use crate::values::{decode_statement, encode_statement};

const LIST: &str = "allergens";
pub(crate) const UNCONFIRMED: &str = "allergens_unconfirmed";
pub(crate) const DETAILS: &str = "allergen_details";
pub(crate) const OPTION_DETAILS: &str = "option_allergen_details";

pub(crate) fn read_statement(entry: &Fields) -> Statement {
    let decode = |value| decode_statement(value).expect("the field was packed");
    entry.get(LIST).filter(|value| !value.is_null()).map(decode).unwrap_or_default()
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
        dish.retain(|name, _| ![UNCONFIRMED, DETAILS, OPTION_DETAILS].contains(&name.as_str()));
        write_statement(&mut dish, &recipe.state_allergens());
        for (id, mut own) in list_toppings(recipe) {
            own.is_unconfirmed = own.is_unconfirmed && !confirmed.contains(&identify(&id, &own));
            dish["options"][id][LIST] = encode_statement(&own);
        }
        dish
    })
}

/// Gives each dish the fields of a recipe. A dish is unconfirmed if one of its toppings is.
pub(crate) fn unpack_menu(document: &mut MenuDocument) {
    for dish in document.dishes.values_mut() {
        let read =
            |(id, own): (&String, &Fields)| (id.clone(), read_statement(&merge_choice(document.options.get(id), own)));
        let toppings: Vec<(String, Statement)> = Shared::Options.list_in(dish).map(read).collect();
        let statement = unpack_list(dish);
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

fn unpack_list(entry: &mut Fields) -> Statement {
    let statement = read_statement(entry);
    entry.remove(LIST);
    entry.extend((!statement.allergens.is_empty()).then(|| (LIST.to_owned(), json!(statement.allergens))));
    statement
}
