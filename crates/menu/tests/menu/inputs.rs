//! Tests the files in tests/golden/inputs.

use brigade_kitchen::recipe::built_in_menu;
use brigade_menu::{Menu, Review, collect_menu};
use serde_json::json;

use crate::{import, list_allergens, list_keys, review, show};

fn read(name: &str) -> Vec<u8> {
    std::fs::read(format!("{}/../../tests/golden/inputs/{name}", env!("CARGO_MANIFEST_DIR"))).unwrap()
}

fn import_file(name: &str) -> Menu {
    import(&collect_menu(built_in_menu()), read(name))
}

fn review_file(name: &str) -> Review {
    review(&collect_menu(built_in_menu()), read(name))
}

#[test]
fn merged_cell_applies_to_all_its_rows() {
    for name in ["menu-merged.xlsx", "libreoffice-merged.xlsx"] {
        let menu = import_file(name);
        let expected = ["bianca: gluten milk", "cola:", "rossa: gluten milk", "verde: gluten milk", "water:"];
        assert_eq!(list_allergens(&menu), expected, "{name}");
        assert_eq!(show(&menu, "water")["kind"], "side", "{name}");
    }
}

#[test]
fn formula_is_error_until_spreadsheet_program_has_calculated_it() {
    let errors = review_file("menu-formulas.xlsx").errors;
    assert_eq!(list_keys(&errors), ["import.no_result"; 3]);
    assert_eq!(errors.iter().map(|error| &error.message.values["cell"]).collect::<Vec<_>>(), ["C4", "C5", "D5"]);
    let menu = import_file("libreoffice-formulas.xlsx");
    assert_eq!(list_allergens(&menu), ["bianca: gluten milk", "rossa: gluten milk"]);
    assert_eq!(show(&menu, "rossa")["sizes"]["large"]["surcharge"], 300);
}

#[test]
fn hidden_row_is_left_out_and_named() {
    for name in ["menu-hidden-row.xlsx", "libreoffice-hidden-row.xlsx"] {
        assert_eq!(list_allergens(&import_file(name)), ["bianca:", "verde:"], "{name}");
        assert!(
            review_file(name).warnings.iter().any(|warning| warning.text.contains("left out: Summer special (3)")),
            "{name}"
        );
    }
}

#[test]
fn second_import_changes_nothing() {
    for name in ["menu-same-name.csv", "menu-square-catalog.csv", "menu-us-allergens.csv", "menu-merged.xlsx"] {
        let again = review(&import_file(name), read(name));
        assert!(again.errors.is_empty() && again.is_unchanged(), "{name}");
    }
    let menu = import_file("menu-same-name.csv");
    assert_eq!(show(&menu, "salami")["options"]["salami"]["allergens"], json!(["mustard"]));
}

#[test]
fn marks_and_sentences_give_their_allergens() {
    for (name, expected) in [
        ("menu-ticks-crosses.csv", &["bianca: gluten milk", "marinara-piccola: gluten"][..]),
        ("menu-us-allergens.csv", &["clam-pie: crustaceans gluten milk molluscs"]),
        ("menu-allergen-sentence.csv", &["bianca: gluten milk", "rossa: gluten milk nuts"]),
    ] {
        assert_eq!(list_allergens(&import_file(name)), expected, "{name}");
    }
    assert!(list_keys(&review_file("menu-allergen-sentence.csv").warnings).contains(&"warning.traces"));
    assert_eq!(list_keys(&review_file("menu-size-allergen.csv").errors), ["import.size_allergen"]);
}

#[test]
fn square_catalogue_gives_sizes_and_sides() {
    let menu = import_file("menu-square-catalog.csv");
    let (bianca, lemonade) = (show(&menu, "bianca"), show(&menu, "lemonade"));
    assert_eq!(
        json!([bianca["price"]["amount"], bianca["sizes"]["large"]["surcharge"], bianca["sizes"]["small"]["title"]]),
        json!([900, 400, "Small"])
    );
    assert_eq!(json!([lemonade["kind"], lemonade["price"]["amount"], lemonade["sizes"]]), json!(["side", 300, null]));
}

#[test]
fn currency_or_cents_in_heading_are_no_size() {
    for name in ["menu-price-eur.csv", "menu-price-cents.csv"] {
        let bianca = show(&import_file(name), "bianca");
        assert_eq!(
            json!([bianca["price"], bianca["sizes"]]),
            json!([{ "amount": 850, "currency": "EUR" }, null]),
            "{name}"
        );
    }
}
