//! Tests files whose headings are not understood.

use brigade_menu::Menu;
use serde_json::json;

use crate::{answer, describe_reading, list_keys, list_statements, review, save};

#[test]
fn row_of_dish_is_never_taken_for_headings() {
    for (file, row, headings) in [
        ("Carta\nNombre;Tipo;Precio\nPizzas\nRoma;Pizza;8,50", 2, "Nombre Tipo Precio"),
        ("Plat,Genre,Allergènes\nRoma,Pizza,gluten", 1, "Plat Genre Allergènes"),
        ("Dish (x = free),Milk,Nuts\nPizza,TRUE,FALSE", 1, "Dish (x = free) Milk Nuts"),
        (",Gluten,Milk\nRoma,x,x", 1, "(A) Gluten Milk"),
        ("Nome,Size,Price\nRoma,Large,8", 1, "Nome Size Price"),
    ] {
        assert_eq!(list_keys(&review(&Menu::new(), file).errors), ["import.no_headings"], "{file}");
        let reading = describe_reading(file);
        assert_eq!((reading.heading_row, reading.headings.join(" ").as_str()), (row, headings));
    }
}

#[test]
fn chosen_row_and_columns_are_used() {
    for (file, row, columns, expected) in [
        ("Roma;8,50;milk", Some(0), json!({ "(A)": "Name", "(B)": "Price", "(C)": "Allergens" }), "milk"),
        (",Gluten,Milk\nRoma,,x", None, json!({ "(A)": "Name" }), "milk"),
        (
            "Nome,Prezzo (€),Gluten,Mleko\nRoma,8,,x",
            None,
            json!({ "Nome": "Name", "Prezzo (€)": "Price", "Mleko": "Milk" }),
            "milk",
        ),
        ("Name,Price\nPlat,Lait\nRoma,x", Some(2), json!({ "Plat": "Name", "Lait": "Milk" }), "unconfirmed: milk"),
        ("Dish (x = free),Milk\nRoma,x", None, json!({ "Dish (x = free)": "Name" }), "unconfirmed: milk"),
        ("Name,Milk,Noix\nRoma,x,x", None, json!({ "Noix": "ignore" }), "unconfirmed: milk"),
    ] {
        let review = answer(&Menu::new(), file, json!({ "heading_row": row, "columns": columns.to_string() }));
        assert_eq!(list_statements(&save(&Menu::new(), review)), [expected], "{file}");
    }
}

#[test]
fn answer_that_does_not_fit_file_is_error() {
    for (query, key) in [
        (json!({ "heading_row": u32::MAX }), "no_such_row"),
        (json!({ "heading_row": 2 }), "no_headings"),
        (json!({ "columns": r#"{"Name": "ignore", "(Z)": "Name"}"# }), "no_headings"),
        (json!({ "location": "Harbour" }), "no_such_location"),
        (json!({ "free_from": true }), "no_marks"),
        (json!({ "corrections": "[]" }), "bad_corrections"),
        (json!({ "corrections": r#"{"Bari": "milk"}"# }), "no_such_entry"),
        (json!({ "corrections": r#"{"Roma": "Ground nuts"}"# }), "ground_nuts"),
    ] {
        assert_eq!(list_keys(&answer(&Menu::new(), "Name,Price\nRoma,8", query).errors), [format!("import.{key}")]);
    }
}
