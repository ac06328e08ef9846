//! Tests which allergens a file covers. A dish is free of an allergen only if a person has said so.

use brigade_api::menu::SheetFormat;
use brigade_menu::{Menu, Review, export_menu, format_allergens, read_allergens};
use brigade_types::allergens::Law;
use serde_json::json;

use crate::{answer, describe_reading, import, list_keys, read_menu, review, save, show};

const OUTSIDE_US: &str = "celery, gluten, lupin, molluscs, mustard, sulphites";

/// Saves the previewed document, as the editor and `ctl` do.
pub fn import_under(law: Option<Law>, present: &Menu, file: impl AsRef<[u8]>) -> Menu {
    let preview = answer(present, file, json!({ "law": law })).into_preview(present, 0);
    assert_eq!(preview.errors, []);
    save(present, Review::new(present, preview.menu))
}

fn import_eu(file: &str) -> Menu {
    import_under(Some(Law::Eu), &Menu::new(), file)
}

pub fn list_cells(menu: &Menu) -> Vec<String> {
    menu.values().flat_map(|recipe| recipe.list_statements()).map(|own| format_allergens(&own)).collect()
}

/// Returns the allergens that each topping and each dish is free of.
pub fn list_free(menu: &Menu) -> Vec<String> {
    let statements = menu.values().flat_map(|recipe| recipe.list_statements());
    statements.map(|own| Vec::from_iter(own.list_free().iter().map(ToString::to_string)).join(" ")).collect()
}

fn list_warnings(review: Review) -> Vec<String> {
    let texts = review.warnings.into_iter().filter(|warning| warning.message.key.starts_with("warning.allergens"));
    texts.map(|warning| warning.text.split('.').next().unwrap().to_owned()).collect()
}

#[test]
fn chart_covers_only_its_columns() {
    let menu = import_eu("Name,Kind,Price,Gluten,Milk,Soy\nLigure,pizza,9,x,x,\nFlorentine,side,3,,x,");
    assert_eq!(list_free(&menu), ["gluten soy", "soy"]);
    assert!(menu.values().all(|dish| !dish.allergens_unconfirmed));
}

#[test]
fn column_for_part_or_traces_covers_nothing() {
    let menu = import_eu("Name,Price,Eggs,Wheat,Almonds,Lactose,May contain soy,Traces\nRoma,9,x,,,no,,none");
    assert_eq!(list_free(&menu), [""]);
}

#[test]
fn empty_cell_beside_none_is_unknown() {
    let file = "Name,Kind,Price,Allergens\nRoma,pizza,9,gluten\nSoda,side,2,none\nCake,side,4,\nSatay,topping,1,";
    assert_eq!(list_cells(&import_eu(file)), ["", "", "gluten", "none"]);
    assert_eq!(
        list_warnings(answer(&Menu::new(), file, json!({ "law": "eu" }))),
        ["+ Satay, Cake: nothing is stated about allergens"]
    );
}

#[test]
fn row_without_any_mark_states_nothing() {
    let file = "Name,Kind,Gluten,Milk\nBread,side,x,\nCake,side,,\nSoda,side,-,";
    assert_eq!(list_free(&import_eu(file)), ["milk", "", "gluten milk"]);
    let present = import_eu("Name,Kind,Gluten,Milk\nCake,side,,x");
    assert_eq!(list_free(&import(&present, file))[1], "gluten");
}

#[test]
fn american_chart_leaves_clams_and_barley_unknown() {
    let file = "Name,Kind,Price,Milk,Eggs,Fish,Crustacean shellfish,Tree nuts,Peanuts,Wheat,Soybeans,Sesame\n\
                White Clam,pizza,18,x,,,,,,x,,\nLager,side,6,-,-,-,-,-,-,-,-,-";
    for law in [None, Some(Law::Us), Some(Law::Eu)] {
        assert_eq!(
            list_cells(&import_under(law, &Menu::new(), file)),
            [
                format!("none; unknown: {OUTSIDE_US}"),
                "gluten (wheat), milk; unknown: celery, lupin, molluscs, mustard, sulphites".to_owned()
            ]
        );
    }
    assert!(!describe_reading(file).needs_law);
    assert_eq!(list_warnings(answer(&Menu::new(), file, json!({ "law": "us" }))), [""; 0]);
    assert_eq!(list_warnings(review(&Menu::new(), file))[0], format!("Lager: nothing is stated about {OUTSIDE_US}"));
}

#[test]
fn list_without_law_covers_what_both_laws_name_until_owner_says() {
    let file = "Name,Kind,Allergens\nSoda,side,none";
    let menu = import(&Menu::new(), file);
    assert_eq!(list_cells(&menu), [format!("none; unknown: {OUTSIDE_US}")]);
    assert!(describe_reading(file).needs_law);
    assert_eq!(list_keys(&review(&Menu::new(), file).warnings), ["warning.law_missing"]);

    let menu = import_under(Some(Law::Eu), &menu, file);
    let later = review(&menu, "Name,Kind,Allergens\nSoda,side,none\nCake,side,eggs");
    assert_eq!(later.warnings, []);
    assert_eq!(list_cells(&save(&menu, later)), ["eggs", "none"]);
    assert_eq!(list_cells(&import_under(Some(Law::Us), &menu, file)), [format!("none; unknown: {OUTSIDE_US}")]);
}

#[test]
fn law_reaches_stored_lists_that_file_lacks() {
    let present = read_menu(json!({ "shake": { "kind": "side", "title": "Shake", "allergens": ["milk"] } }));
    let review = answer(&present, "Name,Kind,Price\nSoda,side,2", json!({ "law": "us", "keep": true }));
    let menu = save(&present, review);
    assert_eq!(list_cells(&menu), [format!("milk; unknown: {OUTSIDE_US}"), String::new()]);
    assert!(menu.values().all(|dish| dish.allergen_law == Some(Law::Us)));
}

#[test]
fn wider_law_does_not_widen_chart() {
    let file = "Name,Kind,Milk,Eggs,Fish,Crustaceans,Nuts,Peanuts,Soy,Sesame\nShake,side,x";
    let present = import_under(Some(Law::Us), &Menu::new(), file);
    assert_eq!(list_free(&import_under(Some(Law::Eu), &present, "Name,Price\nShake,4")), list_free(&present));
}

#[test]
fn stored_dish_keeps_what_file_has_no_column_for() {
    let present = import_eu("Name,Kind,Gluten,Milk,Nuts\nCake,side,x,,x");
    assert_eq!(list_free(&import(&present, "Name,Price\nCake,4")), ["milk"]);
    assert_eq!(list_free(&import(&present, "Name,Eggs,Soy\nCake,x,")), ["milk soy"]);
    assert_eq!(list_cells(&import_under(None, &present, "Name,Price,Allergens\nCake,4,")), [""]);
    assert_eq!(list_warnings(review(&present, "Name,Price\nCake,4")), [""; 0]);
}

#[test]
fn unchanged_list_keeps_what_is_stated_beyond_law() {
    let present = import_under(Some(Law::Us), &Menu::new(), "Name,Kind,Allergens\nShake,side,milk; unknown: none");
    assert_eq!(list_cells(&import(&present, "Name,Allergens\nShake,Dairy")), ["milk"]);
    assert_eq!(list_cells(&import(&present, "Name,Allergens\nShake,soy")), [format!("soy; unknown: {OUTSIDE_US}")]);
    assert_eq!(list_cells(&import(&present, "Name,Allergens\nShake,milk; unknown: soy")), ["milk; unknown: soy"]);
}

#[test]
fn dish_is_free_only_if_each_size_is() {
    for (second, expected) in [
        ("Roma,Large,11,\"gluten, milk\"", "gluten, milk"),
        ("Roma,Large,11,gluten; unknown: soy", "gluten; unknown: soy"),
        (",Large,11,", "gluten"),
    ] {
        assert_eq!(
            list_cells(&import_eu(&format!("Name,Size,Price,Allergens\nRoma,Small,8,gluten\n{second}"))),
            [expected]
        );
    }
    assert_eq!(list_free(&import_eu("Name,Size,Price,Allergens\nRoma,Small,8,gluten\nRoma,Large,11,")), [""]);
}

#[test]
fn legumes_leave_peanuts_soy_and_lupin_unknown() {
    for cells in ["\"gluten, legumes\",", "gluten,Hülsenfrüchte", "\"gluten, legumes; unknown: soy\","] {
        let cell = list_cells(&import_eu(&format!("Name,Allergens,May contain\nRoma,{cells}"))).remove(0);
        assert!(cell.ends_with("; unknown: lupin, peanuts, soy"), "{cell}");
    }
}

#[test]
fn correction_covers_law() {
    let correct = |list: &str, law: Option<Law>| {
        let query = json!({ "law": law, "corrections": json!({ "Cake": list }).to_string() });
        let reading = answer(&Menu::new(), "Name,Kind\nCake,side", query).into_import_preview(&Menu::new(), 0).reading;
        (reading.entries[0].allergens.clone(), reading.needs_law)
    };
    assert_eq!(correct("eggs", Some(Law::Eu)), ("eggs".to_owned(), false));
    assert_eq!(correct("eggs", None), (format!("eggs; unknown: {OUTSIDE_US}"), true));
    assert_eq!(correct("", None), (String::new(), false));
}

#[test]
fn cell_names_what_is_unknown() {
    for (text, expected) in [
        ("Milch. Unbekannt: Weizen, Senf", "milk; unknown: gluten, mustard"),
        ("may contain nuts; unknown: nuts", "may contain nuts; unknown: nuts"),
        ("unconfirmed: none", "unconfirmed: none"),
        ("Unknown", ""),
        ("unknown: nuts", ""),
    ] {
        assert_eq!(format_allergens(&read_allergens(text).unwrap()), expected);
    }
    assert!(["milk; unknown: nutz", "milk unknown"].iter().all(|text| read_allergens(text).is_err()));
    assert_eq!(list_free(&import_eu("Name,Allergens,May contain\nRoma,gluten,unknown")), [""]);
}

#[test]
fn export_of_unknown_topping_for_one_dish_stays_unknown() {
    let menu = import_eu(
        "Name,Kind,Allergens,For dish\nA,pizza,gluten,\nB,pizza,gluten,\nC,pizza,gluten,\nHam,topping,none,\nHam,topping,unknown,C",
    );
    let copy = import_under(Some(Law::Eu), &Menu::new(), export_menu(&menu, SheetFormat::Csv));
    assert_eq!(list_cells(&copy), ["none", "gluten", "none", "gluten", "", "gluten"]);
}

#[test]
fn new_allergen_of_topping_reaches_dish_that_differs_only_in_coverage() {
    let dip = json!({ "dip": { "title": "Dip" } });
    let dish = |free| json!({ "kind": "side", "title": "Side", "options": dip, "option_free_of": { "dip": free } });
    let present = read_menu(json!({ "a": dish(["nuts"]), "b": dish(["nuts"]), "c": dish(["soy"]) }));
    let menu = import(&present, "Name,Kind,Allergens\nDip,topping,soy");
    for id in ["a", "c"] {
        assert_eq!(show(&menu, id)["options"]["dip"]["allergens"], json!(["soy"]), "{id}");
    }
}

#[test]
fn preview_lists_only_allergens_that_become_free_or_unknown() {
    let present = import_eu("Name,Kind,Allergens\nRoma,pizza,gluten; unknown: soy\nHam,topping,none");
    let file = "Name,Kind,Allergens\nRoma,pizza,gluten; unknown: eggs\nHam,topping,none; unknown: celery";
    let changes = review(&present, file).into_preview(&present, 0).changes;
    assert_eq!(
        Vec::from_iter(changes.into_iter().map(|change| [change.part, change.field, change.before, change.after])),
        [["", "free_of", "eggs", "soy"], ["Ham", "free_of", "celery", ""]]
    );
}
