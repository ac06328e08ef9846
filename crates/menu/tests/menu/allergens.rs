//! Tests that a reader understands a value, or names it in an error.

use brigade_api::menu_reading::ReadingQuery;
use brigade_menu::{Menu, Review, collect_menu, read_spreadsheet};
use rust_xlsxwriter::{Format, Formula, Workbook, Worksheet};
use serde_json::json;

use crate::{import, list_allergens, list_keys, review, show, write_workbook};

fn refuse(file: impl AsRef<[u8]>) -> String {
    list_keys(&review(&Menu::new(), file).errors).join(" ").replace("import.", "")
}

fn warn(file: impl AsRef<[u8]>) -> String {
    let review = review(&Menu::new(), file);
    assert_eq!(review.describe_errors(), None);
    review.warnings.iter().map(|warning| format!("{warning}\n")).collect()
}

fn assign(file: &str, columns: serde_json::Value) -> Review {
    let query = ReadingQuery {
        currency: Some("EUR".to_owned()),
        columns: Some(columns.to_string()),
        ..ReadingQuery::default()
    };
    read_spreadsheet(&Menu::new(), file.as_bytes(), &query)
}

/// Returns a workbook with these rows, after `change` has added to it.
pub fn build(rows: &[&[&str]], change: impl FnOnce(&mut Worksheet)) -> Vec<u8> {
    let mut workbook = Workbook::new();
    let sheet = workbook.add_worksheet();
    for (cells, row) in rows.iter().zip(0..) {
        sheet.write_row(row, 0, cells.iter().copied()).unwrap();
    }
    change(sheet);
    workbook.save_to_buffer().unwrap()
}

#[test]
fn list_is_read_in_usual_words() {
    for (text, tags) in [
        (
            "Enthält Weizen, Milcherzeugnisse und Eier. Kann Spuren von Schalenfrüchten enthalten.",
            " eggs gluten milk nuts",
        ),
        ("Cereals containing gluten (wheat); sulphur dioxide and sulphites", " gluten sulphites"),
        ("Crustacean shellfish, tree nuts, soybeans", " crustaceans nuts soy"),
        ("Erdnuesse + Sesamsamen", " peanuts sesame"),
        ("pine nuts, other: Mango", " Mango nuts"),
        ("Keine Allergene", ""),
    ] {
        assert_eq!(
            list_allergens(&import(&Menu::new(), format!("Name,Allergens\nRoma,\"{text}\""))),
            [format!("roma:{tags}")]
        );
    }
}

#[test]
fn list_that_is_not_understood_is_error() {
    let texts = [
        "A, C, G",
        "1,3,7",
        "n/a",
        "?",
        "no?",
        "tbc",
        "same",
        "„",
        "mleko",
        "senza latte",
        "glutten",
        "gluten-free",
        "milk, no nuts",
        "yes",
        "0",
        "Milk ✗",
    ];
    for text in texts {
        assert_eq!(refuse(format!("Name,Allergens\nRoma,\"{text}\"")), "bad_allergen", "{text}");
    }
    for text in ["#N/A", "#NV", "#BEZUG!", "Err:502", "####"] {
        assert_eq!(refuse(format!("Name,Allergens\nRoma,{text}")), "error_cell", "{text}");
    }
    assert_eq!(refuse("Name,Price\n#REF!,8"), "error_cell");
}

#[test]
fn mark_with_two_meanings_is_error() {
    for (rows, key) in [
        ("Roma,✗,❌", "unclear_cross unclear_cross"),
        ("Roma,✓,x", "unclear_letter"),
        ("Roma,yes,no\nBari,yes,", "open_mark"),
        ("Roma,x,?", "bad_mark"),
        ("Roma,x,n/a", "bad_mark"),
        ("Roma,✓,✓ free", "bad_mark"),
    ] {
        assert_eq!(refuse(format!("Name,Gluten,Milk\n{rows}")), key, "{rows}");
    }
    assert_eq!(
        list_allergens(&import(&Menu::new(), "Name,Gluten (A),G Milch,Contains nuts?\nRoma,✓ wheat,❌,may contain")),
        ["roma: gluten nuts"]
    );
}

#[test]
fn assigned_column_is_read() {
    let file = "Pietanza,Lait,Hinweise,Glutenfrei\nRoma,x,Senf,x";
    let assigned =
        assign(file, json!({ "pietanza": "Name", "Lait": "Milk", "Hinweise": "Allergens", "Glutenfrei": "ignore" }));
    assert_eq!(list_allergens(&collect_menu(assigned.changed)), ["roma: milk mustard"]);
    assert_eq!(list_keys(&assign("Name\nRoma", json!({ "Lait": "Milk" })).errors), ["import.no_such_column"]);
    assert_eq!(list_keys(&assign(file, json!({ "Lait": "Mleko" })).errors), ["import.bad_meaning"]);
}

#[test]
fn german_heading_and_semicolons_survive_commas_in_list() {
    for heading in ["Allergene / Zusatzstoffe", "Allergene und Zusatzstoffe", "Allergen information"] {
        let menu = import(&Menu::new(), format!("Name;{heading}\nPizza;Gluten, Milch\nBari;Gluten, Milch, Ei"));
        assert_eq!(list_allergens(&menu), ["bari: eggs gluten milk", "pizza: gluten milk"], "{heading}");
    }
}

#[test]
fn narrower_column_removes_no_allergen() {
    let present = import(&Menu::new(), "Name,Allergens\nRoma,\"gluten, milk, nuts\"");
    assert_eq!(
        list_allergens(&import(&present, "Name,Wheat,Milk,May contain\nRoma,,,fish")),
        ["roma: fish gluten nuts"]
    );
}

#[test]
fn separate_sheet_of_allergens_is_not_lost() {
    let menu = ("Menu", "Name;Category;Price\nRoma;Classics;8");
    assert_eq!(refuse(write_workbook(&[menu, ("Chart", "Dish;Gluten;Milk\nRoma;x;x")])), "dish_twice");
    assert!(warn(write_workbook(&[menu, ("Chart", ";Gluten;Milk;Eggs\nRoma;x;x")])).contains("Roma | x | x"));
}

#[test]
fn headings_in_two_rows_and_merged_marks_are_read_as_shown() {
    let rows: [&[&str]; 4] = [&[], &["", "Gluten", "Milk", "Nuts"], &[], &["Roma"]];
    let file = build(&rows, |sheet| {
        for (top, left, bottom, right, text) in
            [(0, 0, 1, 0, "Name"), (0, 1, 0, 3, "Allergens"), (2, 0, 2, 3, "Pizzas"), (3, 1, 3, 2, "x")]
        {
            sheet.merge_range(top, left, bottom, right, text, &Format::new()).unwrap();
        }
    });
    let menu = import(&Menu::new(), file);
    assert_eq!(
        (list_allergens(&menu), &show(&menu, "roma")["category"]),
        (vec!["roma: gluten milk".to_owned()], &json!("Pizzas"))
    );
}

#[test]
fn placeholder_of_formula_is_error_but_unused_row_is_skipped() {
    let write = |row| {
        build(&[&["Name", "Milk"], &["Roma"], &["Bari"]], |sheet| {
            drop(sheet.write_formula(row, 1, Formula::new("=Z9")))
        })
    };
    assert_eq!([refuse(write(1)), refuse(write(5)), refuse("Name,Price\nRoma,8\n,0\n0,0.00")], ["no_result", "", ""]);
}

#[test]
fn number_is_rounded_and_its_other_currency_and_hidden_column_are_named() {
    let file = build(&[&["Name", "Price", "Allergens"], &["Roma", "", "milk"]], |sheet| {
        sheet.write_number_with_format(1, 1, 10.115, &Format::new().set_num_format("[$CHF-807] #,##0.00")).unwrap();
        sheet.set_column_hidden(2).unwrap();
    });
    let warnings = warn(&file);
    for part in ["rounded: Roma 10.12", "shown in CHF, but is saved in EUR", "hidden, but were read: Allergens"] {
        assert!(warnings.contains(part), "{warnings}");
    }
    assert_eq!(list_allergens(&import(&Menu::new(), file)), ["roma: milk"]);
}

#[test]
fn each_guess_and_each_pizza_without_allergens_is_named() {
    let warnings =
        warn("Name,Category,Price\nRoma,Pizzen,8\nCola,getraenke,2\nOliven,extra,1\nNutella Pizza,Desserts,7");
    for part in [
        "Roma: no allergen",
        "Cola: read as sides because of \"getraenke\"",
        "Oliven: read as toppings",
        "Nutella Pizza: named like a pizza",
    ] {
        assert!(warnings.contains(part), "{warnings}");
    }
}

#[test]
fn row_means_same_whatever_is_on_menu() {
    let present = import(&Menu::new(), "Name,Category,Price\nCaprese,Pizzas,9\nCalzone,Pizzas,9");
    for file in [
        "Name,Category,Price\nCaprese,Salads,6",
        "Name,Price\nCalzone\nRoma,8",
        "Name,Kind,Price,Piccola\nPiccola,size\nRoma,pizza,8,6",
    ] {
        let describe = |menu: Menu| {
            Vec::from_iter(menu.into_values().map(|recipe| (recipe.title, recipe.kind, recipe.category, recipe.sizes)))
        };
        let fresh = import(&Menu::new(), file);
        assert!(review(&fresh, file).is_unchanged(), "{file}");
        assert_eq!(describe(import(&present, file)), describe(fresh), "{file}");
    }
}
