//! Tests which texts count as unread, and what ends the doubt.

use brigade_api::menu::SheetFormat;
use brigade_menu::{Menu, export_menu};
use brigade_types::allergens::Law;
use serde_json::json;

use crate::allergens::build;
use crate::coverage::{import_under, list_cells};
use crate::{answer, describe_reading, import, list_statements, save, write_workbook};

fn list_unread(file: impl AsRef<[u8]>) -> Vec<String> {
    let menu = import(&Menu::new(), &file);
    let unread = describe_reading(file).unread;
    assert_eq!(menu.values().any(|dish| dish.allergens_unconfirmed), !unread.is_empty());
    unread.into_iter().map(|unread| unread.text).collect()
}

#[test]
fn ordinary_menu_has_no_unread_text() {
    let file = "sep=;\nName;Size;Price (€);Allergens\nPizzas\nPizza Prosciutto e Funghi;32 cm;8,50 €;gluten\n'Nduja & Honey;12\";9;gluten\n\
                4 Formaggi;;9;milk\nDrinks\nCoca-Cola 0,33 l;;3;\nTotal;;29,50;";
    assert_eq!(list_unread(file), [""; 0]);
    let printed = build(&[&["Name", "Price"], &["Roma", "8"]], |sheet| {
        sheet.set_header("&C&\"Times New Roman,Regular\"&12&A").set_footer("&CPage &P");
    });
    assert_eq!(list_unread(printed), [""; 0]);
}

#[test]
fn addition_to_name_is_quoted() {
    for name in [
        "Pesto (1,7,8)",
        "Pesto*",
        "Pesto ¹⁷",
        "Pestoᴴ",
        "Pesto 1,7",
        "Pesto A G",
        "Pesto - con noci",
        "Pesto 🥜",
        "Walnut pesto",
        "青酱（坚果）",
    ] {
        assert_eq!(list_unread(format!("Name,Price,Allergens\n\"{name}\",8,milk")), [name]);
    }
}

#[test]
fn text_that_could_pass_for_part_of_table_is_quoted() {
    for (file, text) in [
        ("Name,Price,Milk\nSans\nRoma,8,x", "Sans"),
        ("Name,Milk\nRoma,x\nSans", "Sans"),
        ("Name,Price,Milk\nRoma,8,x\nSans,,x", "Sans"),
        ("Name,Price,Milk,x = sans\nRoma,8,x", "x = sans"),
        ("Name,Price,Milk,\nRoma,8,x,x = sans", "x = sans"),
        ("Name,Price,Gluten,Milk\nRoma,8,,", "Gluten | Milk"),
        ("Name,Price,Ingredients\nRoma,8,Mozzarella (7)", "Mozzarella (7)"),
        ("Name,Type,Category,Price\nRoma,noci,Pizzas,8", "noci"),
    ] {
        assert_eq!(list_unread(file), [text], "{file}");
    }
    let sheets = [("Pizzas", "Name;Milk\nRoma;x"), ("Toppings", "Name;Milk\nFeta;x\nSans")];
    assert_eq!(list_unread(write_workbook(&sheets)), ["Sans"]);
    assert_eq!(list_unread(write_workbook(&[("Free from", "Name;Milk\nRoma;x")])), ["Free from"]);
}

#[test]
fn only_whole_clean_statement_ends_doubt() {
    let menu = import(&Menu::new(), "Note\nName,Price,Allergens\nRoma,8,milk");
    let exports = [SheetFormat::Csv, SheetFormat::Xlsx].map(|format| export_menu(&menu, format));
    for file in exports
        .into_iter()
        .chain(["Name,Price\nRoma,9", "Name,Milk\nRoma,x", "Name,Price,Allergens\nRoma,8,"].map(Vec::from))
    {
        assert!(import(&menu, file).values().all(|dish| dish.allergens_unconfirmed));
    }
    let prices = answer(&menu, "Name,Price\nRoma,9", json!({ "confirm_allergens": true }));
    assert_eq!(list_statements(&save(&menu, prices)), ["unconfirmed: milk"]);
    assert_eq!(list_statements(&import(&menu, "Name,Allergens\nRoma,eggs")), ["eggs"]);
}

#[test]
fn doubt_about_topping_reaches_every_dish_that_offers_it() {
    let menu = import(&Menu::new(), "Name,Kind,Allergens\nRoma,pizza,gluten\nPesto,topping,nuts\nCola,side,");
    let menu = import(&menu, "Note\nName,Kind,Allergens\nPesto,topping,milk");
    assert_eq!(list_statements(&menu), ["", "unconfirmed: gluten"]);
    let menu = import(&menu, "Name,Allergens,Toppings\nRoma,gluten,Pesto\nBari,gluten,Pesto");
    assert_eq!(list_statements(&menu), ["unconfirmed: gluten"; 2]);
}

#[test]
fn confirmed_name_is_doubted_again_only_if_allergens_change() {
    let file = "Name,Price,Allergens\nPesto (H),8,milk";
    let correct = |confirms| {
        save(
            &Menu::new(),
            answer(
                &Menu::new(),
                file,
                json!({ "corrections": r#"{"pesto (h)": "milk, nuts"}"#, "confirm_allergens": confirms }),
            ),
        )
    };
    assert_eq!(list_statements(&correct(false)), ["unconfirmed: milk, nuts"]);
    let menu = correct(true);
    assert_eq!(list_statements(&import(&menu, export_menu(&menu, SheetFormat::Csv))), ["milk, nuts"]);
    assert_eq!(list_statements(&import(&menu, file)), ["unconfirmed: milk"]);
}

#[test]
fn hint_at_further_allergens_is_quoted() {
    for (file, text) in [
        ("Name,Price,Allergens\nWalnusspizza,8,milk", "Walnusspizza"),
        ("Name,Price,Allergens\nRoma,8,milk*", "milk*"),
        ("Name,Price,Allergens\nRoma,8,milk ...", "milk ..."),
        ("Name,Price,Gluten*\nRoma,8,x", "Gluten*"),
        ("Name,Price,Allergens,Ingredients\nRoma,8,milk,walnuts=20", "walnuts=20"),
    ] {
        assert_eq!(list_unread(file), [text]);
    }
    let formatted = build(&[&["Name", "Price", "Milk"], &["Roma", "8", "x"]], |sheet| {
        sheet.write_with_format(0, 2, "Milk", &rust_xlsxwriter::Format::new().set_num_format("@\" free\"")).unwrap();
    });
    assert_eq!(list_unread(formatted), ["@\" free\""]);
}

#[test]
fn new_side_or_topping_from_price_list_is_unknown() {
    let file = "Name,Kind,Price,Allergens\nCola,side,2,none\nRoma,pizza,8,gluten";
    let menu = import(
        &import_under(Some(Law::Eu), &Menu::new(), file),
        "Name,Kind,Price,Toppings\nBaklava,side,3,\nCola,side,3,\nRoma,pizza,8,Pistacchio\nPistacchio,topping,1,",
    );
    assert_eq!(list_cells(&menu), ["", "none", "", "gluten"]);
}

#[test]
fn assigned_heading_that_may_reverse_its_marks_confirms_nothing() {
    let is_confirmed = |heading: &str| {
        let file = format!("Name,Price,Gluten,{heading}\nRoma,8,x,x");
        let query = json!({ "columns": json!({ heading: "Milk" }).to_string() });
        save(&Menu::new(), answer(&Menu::new(), &file, query)).values().all(|dish| !dish.allergens_unconfirmed)
    };
    assert_eq!(["Dairy free", "Laktosefrei", "Senza latte", "Mleko"].map(is_confirmed), [false, false, false, true]);
}

#[test]
fn name_of_fish_or_cheese_without_its_allergen_is_quoted() {
    assert_eq!(list_unread("Name,Price,Allergens\nTonno,8,gluten\nFour cheese,9,milk"), ["Tonno"]);
    assert_eq!(list_unread("Name,Size,Price,Allergens\nRoma,Cheese crust,8,gluten"), ["Cheese crust"]);
}

#[test]
fn format_with_words_or_signs_is_quoted_only_under_allergens() {
    let list = |column, code: &str, cell: &str| {
        list_unread(build(&[&["Name", "Price", "Nuts"], &["Roma", "8", "1"]], |sheet| {
            let format = rust_xlsxwriter::Format::new().set_num_format(code);
            match cell.parse::<f64>() {
                Ok(number) => sheet.write_with_format(1, column, number, &format).unwrap(),
                Err(_) => sheet.write_with_format(1, column, cell, &format).unwrap(),
            };
        }))
    };
    for (code, cell) in [(r#""free";;"contains""#, "0"), (r#""✗";;"✓""#, "1"), (r#";;;"✗""#, "x")] {
        assert_eq!(list(2, code, cell), [code]);
    }
    for (column, code, cell) in
        [(2, "0.0", "1"), (2, "@", "x"), (2, "0 €;-0 €;0 €;_-@_-", "x"), (1, r#"0" each""#, "8")]
    {
        assert_eq!(list(column, code, cell), [""; 0], "{code}");
    }
}
