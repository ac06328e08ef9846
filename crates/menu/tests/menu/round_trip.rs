//! Tests that an export imports again without a difference, and contains no formula.

use brigade_api::menu::SheetFormat;
use brigade_api::menu_reading::ReadingQuery;
use brigade_kitchen::recipe::built_in_menu;
use brigade_menu::{Menu, Review, collect_menu, describe_menu, export_menu, read_spreadsheet};
use brigade_types::allergens::Law;
use proptest::prelude::*;
use proptest::sample::select;
use proptest::test_runner::RngSeed;
use serde_json::{Value, json};

use crate::{import, read_menu};

/// Titles that a spreadsheet, a list or a heading could take for something else.
const TITLES: &[&str] = &[
    "Roma",
    "Large",
    "=1+1",
    "'=x",
    "-5",
    "@cmd",
    "0,5 l",
    "a, b; c",
    "\"Q\"",
    "007",
    "all",
    "none",
    "玛格丽特",
    "Toppings",
    "Total",
    "Price",
    "Name",
];

/// Returns an object that has some of these fields.
fn pick(fields: Vec<(&'static str, BoxedStrategy<Value>)>) -> BoxedStrategy<Value> {
    let fields: Vec<_> =
        fields.into_iter().map(|(name, value)| prop::option::of(value.prop_map(move |value| (name, value)))).collect();
    fields.prop_map(|fields| fields.into_iter().flatten().collect()).boxed()
}

fn one_of(values: Value) -> BoxedStrategy<Value> {
    select(values.as_array().unwrap().clone()).boxed()
}

fn with(base: Value, more: BoxedStrategy<Value>) -> BoxedStrategy<Value> {
    let merge = move |(title, more): (&str, Value)| {
        let mut fields = base.as_object().unwrap().clone();
        fields.extend(more.as_object().unwrap().clone().into_iter().chain([("title".to_owned(), json!(title))]));
        fields.into()
    };
    (select(TITLES), more).prop_map(merge).boxed()
}

fn any_menu() -> impl Strategy<Value = Menu> {
    let uses = || one_of(json!([{}, { "Dough": 1, "cheese-2": 120 }, { "basil": 3 }]));
    let allergens = || one_of(json!([[], ["gluten", "milk"], ["pork"], ["wheat", "Mango"]]));
    let details = || {
        one_of(json!([
            { "contains": { "gluten": ["rye", "wheat"] } },
            { "contains": { "nuts": ["haselnüsse"] }, "may_contain": { "nuts": [], "Mango": [] } },
            { "may_contain": { "gluten": ["Emmer, (old)"] } },
            { "contains": { "milk": [] } },
        ]))
    };
    let free_of = || one_of(json!([[], ["celery", "soy"], Law::Us.list_allergens(), Law::Eu.list_allergens()]));
    let time = || one_of(json!([1, 8_000, 90_500, 150_000, 14_400_000]));
    let size = pick(vec![
        ("uses_pct", one_of(json!([5, 150]))),
        ("uses", uses()),
        ("surcharge", one_of(json!([-150, 0, 200, 1_200]))),
        ("bake_ms", time()),
    ]);
    let option = pick(vec![
        ("uses", uses()),
        ("allergens", allergens()),
        ("quantity_max", one_of(json!([0, 10]))),
        ("surcharge", one_of(json!([0, 150]))),
    ]);
    let (size, option) = (with(json!({ "uses_pct": 100 }), size), with(json!({}), option));
    let more = pick(vec![
        (
            "price",
            one_of(
                json!([{ "amount": 850, "currency": "EUR" }, { "amount": 1_200, "currency": "JPY" }, { "amount": 1_250, "currency": "KWD" }]),
            ),
        ),
        ("category", one_of(json!(["Drinks", "Toppings", "=A1"]))),
        ("allergens", allergens()),
        ("uses", uses()),
        ("allergens_unconfirmed", one_of(json!([true]))),
        ("allergen_details", details()),
        ("option_allergen_details", pick(vec![("olives", details()), ("Roma", details())])),
        ("free_of", free_of()),
        ("option_free_of", pick(vec![("olives", free_of()), ("-x", free_of())])),
        ("allergen_law", one_of(json!(["eu", "us"]))),
        ("holding_ms", time()),
        ("params", one_of(json!([{ "cut": [8, "a, b"] }]))),
        ("bake_temp_c", one_of(json!([{ "min": 300, "max": 450 }]))),
        ("gates", one_of(json!([{ "bake": "required" }, { "prep": "wanted" }]))),
        ("sizes", pick(vec![("s", size.clone()), ("Large", size.clone()), ("0.5", size)])),
        ("options", pick(vec![("olives", option.clone()), ("Roma", option.clone()), ("-x", option)])),
    ]);
    let pizza = json!({ "prep_ms": 45_000, "transfer_ms": 8_000, "bake_ms": 150_001, "window_ms": 60_000, "stale_ms": 900_000, "finish_ms": 1, "oven_program": "+450" });
    let dish = prop_oneof![with(pizza, more.clone()), with(json!({ "kind": "side" }), more)].boxed();
    (dish.clone(), pick(vec![("roma", dish.clone()), ("007", dish.clone()), ("Cola.XL", dish)])).prop_map(
        |(first, mut dishes)| {
            dishes["first"] = first;
            let mut menu = read_menu(dishes);
            menu.values_mut().for_each(|recipe| recipe.reconcile_allergens(None));
            menu
        },
    )
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 150, rng_seed: RngSeed::Fixed(43), failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn any_menu_survives_document_and_both_file_formats(menu in any_menu()) {
        let fresh = Review::new(&Menu::new(), describe_menu(&menu, 0).menu);
        prop_assert_eq!(&collect_menu(fresh.changed), &menu);
        for format in [SheetFormat::Csv, SheetFormat::Xlsx] {
            let file = export_menu(&menu, format);
            let again = read_spreadsheet(&menu, &file, &ReadingQuery::default());
            prop_assert_eq!(again.describe_errors(), None);
            prop_assert_eq!(again.changed, Vec::new());
            let elsewhere = read_spreadsheet(&Menu::new(), &file, &ReadingQuery::default());
            prop_assert_eq!(elsewhere.describe_errors(), None);
            let changes = Review::new(&menu, describe_menu(&collect_menu(elsewhere.changed), 0).menu).into_preview(&menu, 0).changes;
            // A file does not name its law, so some allergens become unknown. None becomes free.
            for change in changes.iter().filter(|change| change.field != "allergen_law") {
                prop_assert_eq!([change.field.as_str(), change.after.as_str()], ["free_of", ""]);
            }
        }
    }

    #[test]
    fn no_exported_cell_starts_formula(menu in any_menu()) {
        let file = export_menu(&menu, SheetFormat::Csv);
        for record in csv::Reader::from_reader(&file[..]).records() {
            prop_assert!(record?.iter().all(|cell| !cell.starts_with(['=', '+', '-', '@', '\t', '\r'])));
        }
    }
}

#[test]
fn titles_with_odd_spaces_are_kept_as_they_are() {
    let mut recipes = built_in_menu();
    (recipes[0].title, recipes[1].title, recipes[2].title) =
        (" two  spaces ".into(), String::new(), "old\u{200b}\nbreak".into());
    let menu = collect_menu(recipes);
    assert_eq!(import(&menu, export_menu(&menu, SheetFormat::Csv)), menu);
}
