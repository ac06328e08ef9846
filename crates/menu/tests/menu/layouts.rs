//! Tests the ways in which people lay a menu out and save it.

use brigade_api::menu_reading::ReadingQuery;
use brigade_kitchen::recipe::built_in_menu;
use brigade_menu::{Menu, collect_menu, read_spreadsheet};
use serde_json::json;

use crate::{answer, import, list_keys, review, save, show, write_workbook};

const WIDE: &str = "Name,Category,Small,Large,Allergens,Bake\n\
                    Quattro Formaggi,Pizzas,9.50,12.00,\"gluten, milk\",3 min\n\
                    Käse & Grün,Pizzas,8,11,gluten,2.5\n\
                    Cola,Drinks,2.50,,,\n";

#[test]
fn table_with_column_for_each_size_gives_pizzas_and_sides() {
    let menu = import(&Menu::new(), WIDE);
    let pizza = show(&menu, "quattro-formaggi");
    assert_eq!((&pizza["price"], &pizza["bake_ms"]), (&json!({ "amount": 950, "currency": "EUR" }), &json!(180_000)));
    assert_eq!(
        pizza["sizes"],
        json!({ "small": { "title": "Small", "uses_pct": 100 }, "large": { "title": "Large", "uses_pct": 100, "surcharge": 250 } })
    );
    assert_eq!(
        (&pizza["allergens"], &show(&menu, "kase-grun")["title"]),
        (&json!(["gluten", "milk"]), &json!("Käse & Grün"))
    );
    assert_eq!(
        show(&menu, "cola"),
        json!({ "title": "Cola", "kind": "side", "category": "Drinks", "price": { "amount": 250, "currency": "EUR" }, "free_of": [] })
    );
}

#[test]
fn same_menu_in_other_forms_gives_same_recipes() {
    let german = "Speisekarte 2027\r\n\r\nGericht;Kategorie;Preis Small (€);Preis Large (€);Allergene;Backzeit (Sek.);Notiz\r\n\
                  Quattro Formaggi ;Pizzas;9,50 €;12,-;Gluten/Milch;180;neu\r\n;;;;;;\r\nKäse & Grün;Pizzas;8;11;Gluten;150;\r\nCola;Drinks;2,5;-;keine;;";
    let long = "Item\tSize\tPrice\tAllergens\tBake\nPizzas\nQuattro Formaggi\tSmall\t9.5\tmilk gluten\t3:00\n\tLarge\t12\n\
                Käse & Grün\tSmall\t8\tgluten\t150 s\nKäse & Grün\tLarge\t11\tgluten\t150 s\nDrinks\nCola\t\t2.5\n";
    let ticks = "Name,Category,Small,Large,Gluten,Milk,Bake (min)\nQuattro Formaggi,Pizzas,9.5,12,✔,yes,3\nKäse & Grün,Pizzas,8,11,✓,,2.5\nCola,Drinks,2.5";
    let windows_1252: Vec<u8> = german.chars().map(|c| if c == '€' { 0x80 } else { c as u8 }).collect();
    let utf_16: Vec<u8> = format!("\u{feff}{long}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    let pizzas = "Our menu\n\n;Pizza;Category;Small;Large;Allergens;Bake\n;Quattro Formaggi;Pizzas;9.5;12;gluten, milk;3\n;Käse & Grün;Pizzas;8;11;gluten;2.5";
    let workbook = write_workbook(&[
        ("Notes", "call the printer"),
        ("Food", pizzas),
        ("Bar", "Name;Category;Price\nCola;Drinks;2.5"),
    ]);
    // The forms differ in the allergens that they cover.
    let read = |file: &[u8]| {
        let mut menu = save(&Menu::new(), answer(&Menu::new(), file, json!({ "confirm_allergens": true })));
        menu.values_mut().for_each(|recipe| recipe.free_of = None);
        menu
    };
    for (n, file) in [german.as_bytes(), long.as_bytes(), ticks.as_bytes(), &windows_1252, &utf_16, &workbook]
        .into_iter()
        .enumerate()
    {
        assert_eq!(read(file), read(WIDE.as_bytes()), "form {n}");
    }
}

#[test]
fn shared_rows_define_sizes_and_toppings_for_all_pizzas() {
    let file = "Kind,Name,Price,Allergens,Bake\nsize,Small,-1.50,,2 min\ntopping,Anchovies,1.20,fish,\npizza,Roma,9,,3 min\nside,Water,2,,";
    let menu = import(&Menu::new(), file);
    let roma = show(&menu, "roma");
    assert_eq!(
        roma["sizes"]["small"],
        json!({ "title": "Small", "uses_pct": 100, "surcharge": -150, "bake_ms": 120_000 })
    );
    assert_eq!(
        (&roma["options"]["anchovies"]["surcharge"], &roma["options"]["anchovies"]["allergens"]),
        (&json!(120), &json!(["fish"]))
    );
    assert_eq!(show(&menu, "water").get("options"), None);
}

#[test]
fn price_list_changes_only_prices_and_keep_spares_other_dishes() {
    let present = collect_menu(built_in_menu());
    let file = "Name,Price\nquattro FORMAGGI,£12";
    let review = read_spreadsheet(&present, file.as_bytes(), &ReadingQuery { keep: true, ..ReadingQuery::default() });
    assert_eq!((review.changed.len(), review.changed[0].bake_ms, review.removed.len()), (1, 240_000, 0));
    assert_eq!(json!(review.changed[0].price), json!({ "amount": 1_200, "currency": "GBP" }));
    assert_eq!(import(&present, file).len(), 1);
}

#[test]
fn names_that_give_same_id_stay_apart() {
    let menu = import(
        &Menu::new(),
        "Name,Category,Price\nSalami,Classic,8\nSalami,Calzone,9\n🍕,Classic,7\n玛格丽特,Classic,7\nSalami!,Classic,6",
    );
    assert_eq!(menu.len(), 5);
    assert!(review(&menu, "Name,Category,Price\nSalami!,Classic,6\nSalami,Calzone,9\n🍕,Classic,7\n玛格丽特,Classic,7\nSalami,Classic,8").is_unchanged());
}

#[test]
fn each_error_names_its_row_and_column() {
    let file = "Menu\n\nName,Price,Bake,Toppings,Kind\nRoma,abc,3 min,,\n\"Two\nlines\",8,180,,\nOlives,1,,,topping\nBari,8,3 min,Olivs,\nCola,2,,,\nBari,9,3 min,,\n,5,3 min,,\nPisa,1.200,3 min,Olivs,";
    let errors = review(&Menu::new(), file).errors;
    let places: Vec<_> =
        errors.iter().map(|error| format!("{} {}", error.row.unwrap(), error.column.as_ref().unwrap())).collect();
    assert_eq!(places, ["4 Price", "5 Bake", "8 Kind", "9 Name", "10 Name", "11 Toppings", "11 Price"]);
    let keys =
        ["bad_price", "ambiguous_time", "no_kind", "dish_twice", "no_name", "misspelt_choice", "ambiguous_price"];
    assert_eq!(list_keys(&errors), keys.map(|key| format!("import.{key}")));
}

#[test]
fn file_that_could_be_misread_is_refused() {
    for (file, key) in [
        ("Name,Price\nRoma,8,50", "extra_cells"),
        ("Name,Price,Bake\n\"Roma,8,3\nBari,9,3\n", "open_quote"),
        ("Name,Price,Price\nRoma,8,9", "column_twice"),
        ("Name,Price\n", "no_dishes"),
        ("Roma,8\nBari,9", "no_dishes"),
        ("", "no_dishes"),
    ] {
        assert_eq!(list_keys(&review(&Menu::new(), file).errors), [format!("import.{key}")], "{file}");
    }
    let unpriced = read_spreadsheet(&Menu::new(), b"Name,Price\nRoma,$8", &ReadingQuery::default());
    assert_eq!(list_keys(&unpriced.errors), ["import.no_currency"]);
}

#[test]
fn guesses_and_ignored_columns_are_reported() {
    let review = review(&Menu::new(), "Name,Price,Ingredients,Photo\nClassics\nRoma,8,\"tomato, basil\",roma.jpg");
    let keys = [
        "allergens_missing",
        "allergens_unconfirmed",
        "unread",
        "unread",
        "unread",
        "unread",
        "default_times",
        "sections",
        "columns_ignored",
    ];
    assert_eq!(list_keys(&review.warnings), keys.map(|key| format!("warning.{key}")));
}
