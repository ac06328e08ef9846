//! Tests spreadsheets, previews and warnings through the crate's public functions.

mod allergens;
mod completion;
mod coverage;
mod drawn;
mod headings;
mod inputs;
mod layouts;
mod limits;
mod names;
mod remarks;
mod reviews;
mod round_trip;
mod statements;
mod tills;
mod truth;
mod unread;

use brigade_api::menu::MenuFinding;
use brigade_api::menu_reading::{Reading, ReadingQuery};
use brigade_kitchen::backend::configuration::read_recipe;
use brigade_menu::{Menu, Review, collect_menu, describe_recipe, format_allergens, read_spreadsheet};
use serde_json::Value;

fn review(present: &Menu, file: impl AsRef<[u8]>) -> Review {
    read_spreadsheet(present, file.as_ref(), &ReadingQuery { currency: Some("eur".into()), ..ReadingQuery::default() })
}

/// Imports a file that has no errors, and returns the new menu.
fn import(present: &Menu, file: impl AsRef<[u8]>) -> Menu {
    save(present, review(present, file))
}

/// Like `review`, with a person's answers.
fn answer(present: &Menu, file: impl AsRef<[u8]>, mut query: Value) -> Review {
    query["currency"] = "EUR".into();
    read_spreadsheet(present, file.as_ref(), &serde_json::from_value(query).unwrap())
}

fn describe_reading(file: impl AsRef<[u8]>) -> Reading {
    review(&Menu::new(), file).into_import_preview(&Menu::new(), 0).reading
}

/// Returns the allergens of each dish as an export has them, without the unknown ones.
fn list_statements(menu: &Menu) -> Vec<String> {
    let cells = menu.values().map(|recipe| format_allergens(&recipe.state_allergens()));
    cells.map(|cell| cell.split("; unknown: ").next().unwrap().to_owned()).collect()
}

fn save(present: &Menu, review: Review) -> Menu {
    assert_eq!(review.describe_errors(), None);
    let kept = present.values().filter(|recipe| !review.removed.contains(&recipe.id)).cloned();
    collect_menu(kept.chain(review.changed.clone()))
}

fn show(menu: &Menu, id: &str) -> Value {
    describe_recipe(menu.get(&id.parse().unwrap()).unwrap_or_else(|| panic!("{id} is not in {:?}", menu.keys()))).into()
}

/// Returns the allergens of each dish, such as `bianca: gluten milk`.
fn list_allergens(menu: &Menu) -> Vec<String> {
    let list = |recipe: &brigade_kitchen::Recipe| {
        recipe.allergens.iter().fold(format!("{}:", recipe.id), |text, tag| format!("{text} {tag}"))
    };
    menu.values().map(list).collect()
}

fn read_menu(recipes: Value) -> Menu {
    collect_menu(recipes.as_object().unwrap().iter().map(|(id, body)| read_recipe(id, body).unwrap()))
}

fn list_keys(findings: &[MenuFinding]) -> Vec<&str> {
    assert!(findings.iter().all(|finding| finding.text != finding.message.key), "a text is missing: {findings:?}");
    findings.iter().map(|finding| finding.message.key.as_str()).collect()
}

/// Returns a workbook. A cell that reads as a number is stored as one.
fn write_workbook(sheets: &[(&str, &str)]) -> Vec<u8> {
    let mut workbook = rust_xlsxwriter::Workbook::new();
    for (name, rows) in sheets {
        let sheet = workbook.add_worksheet().set_name(*name).unwrap();
        for (line, row) in rows.lines().zip(0..) {
            for (cell, column) in line.split(';').zip(0..).filter(|(cell, _)| !cell.is_empty()) {
                match cell.parse::<f64>() {
                    Ok(number) => sheet.write_number(row, column, number).unwrap(),
                    Err(_) => sheet.write_string(row, column, cell).unwrap(),
                };
            }
        }
    }
    workbook.save_to_buffer().unwrap()
}
