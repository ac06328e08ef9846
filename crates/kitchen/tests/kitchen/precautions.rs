//! Tests that a precaution leaves a dish only by a request that names it, and that a kitchen applies only head office's changes.

use std::collections::{BTreeMap, BTreeSet};

use brigade_kitchen::backend::following::{Occasion, SentRecipe};
use brigade_kitchen::backend::originals::{OriginalsChange, Part};
use brigade_kitchen::menu::{Loosening, MenuEdit, MenuPart};
use brigade_kitchen::{Command, Decision, Gate, MenuChange, Question, Recipe, Reply};
use proptest::prelude::*;
use proptest::sample::{select, subsequence};
use serde_json::{Value, json};

use crate::doubts::restore;
use crate::line::{Line, quick};

/// Returns the recipe `dish` with these fields.
fn build(fields: Value) -> Recipe {
    let mut all = json!(quick("dish", Gate::None));
    all.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
    serde_json::from_value(all).unwrap()
}

fn priced(amount: u32, allergens: &[&str]) -> Value {
    json!({ "price": { "amount": amount, "currency": "EUR" }, "allergens": allergens })
}

fn put(line: &mut Line, fields: Value) {
    line.request(Command::PutRecipe { recipe: build(fields) });
}

pub fn send(line: &mut Line, fields: Option<Value>, occasion: Occasion) -> Reply {
    let (id, recipe) = ("dish".parse().unwrap(), fields.map(|fields| Box::new(build(fields))));
    line.request(Command::ChangeOriginals(OriginalsChange::Keep(vec![Part::Recipe("dish".parse().unwrap())])));
    line.request(Command::FollowRecipe(SentRecipe { id, recipe, occasion }))
}

fn withdraw(line: &mut Line) {
    line.request(Command::ChangeOriginals(OriginalsChange::Restore(Part::Recipe("dish".parse().unwrap()))));
}

fn remove(line: &mut Line) {
    line.request(Command::ChangeMenu(MenuChange::RemoveRecipe { recipe: "dish".parse().unwrap() }));
}

/// Returns the dish as JSON, or null if it is not on the menu.
fn read(line: &Line) -> Value {
    json!(line.kitchen().recipe(&"dish".parse().unwrap()))
}

fn read_price(line: &Line) -> Value {
    read(line)["price"]["amount"].take()
}

#[test]
fn older_copy_saves_its_price_and_staff_decide_about_the_rest() {
    let topping = |allergens: &[&str]| json!({ "pesto": { "title": "Pesto", "allergens": allergens } });
    let traces = json!({ "may_contain": { "nuts": [] } });
    for (field, strict, loose) in [
        ("allergens", json!(["gluten", "nuts"]), json!(["gluten"])),
        ("options", topping(&["nuts"]), topping(&[])),
        ("allergen_details", json!({}), traces),
        ("holding_ms", json!(600_000), json!(900_000)),
        ("holding_ms", json!(600_000), Value::Null),
        ("bake_temp_c", json!({ "min": 400, "max": 450 }), json!({ "min": 300, "max": 350 })),
        ("bake_temp_c", json!({ "min": 400, "max": 450 }), Value::Null),
    ] {
        let with = |amount, value: &Value| {
            let mut fields = priced(amount, &["gluten", "nuts"]);
            fields[field] = value.clone();
            fields
        };
        for (decision, left) in [(Decision::Keep, &strict), (Decision::Remove, &loose)] {
            let mut line = Line::bare();
            put(&mut line, with(900, &strict));
            put(&mut line, with(950, &loose));
            assert_eq!(
                [read_price(&line), read(&line)[field].take()],
                [json!(950), json!(build(with(0, &strict)))[field].take()]
            );
            let [question] = line.questions().try_into().unwrap();
            line.decide(question.id, decision);
            assert_eq!(read(&line)[field], json!(build(with(0, left)))[field], "{field}");
            assert_eq!(line.questions(), []);
            line.assert_sound();
        }
    }
}

#[test]
fn kept_allergen_frees_dish_of_no_other() {
    let mut line = Line::bare();
    put(&mut line, json!({ "allergens": ["milk", "nuts"], "free_of": ["eggs"] }));
    put(&mut line, json!({ "allergens": ["milk"] }));
    assert_eq!(line.kitchen().recipe(&"dish".parse().unwrap()).unwrap().state_allergens().unknown.len(), 11);
}

#[test]
fn question_ends_once_its_caller_saves_the_allergen_again() {
    let mut line = Line::bare();
    for (allergens, questions) in [(&["milk", "nuts"][..], 0), (&["milk"], 1), (&["milk", "nuts"], 0)] {
        put(&mut line, priced(900, allergens));
        assert_eq!(line.questions().len(), questions);
    }
}

#[test]
fn kitchen_keeps_its_price_and_its_removal_through_other_changes() {
    let mut line = Line::bare();
    send(&mut line, Some(priced(900, &["gluten"])), Occasion::Change);
    put(&mut line, priced(990, &["gluten", "nuts"]));
    assert_eq!(send(&mut line, Some(priced(900, &["gluten"])), Occasion::Change), Reply::Unchanged);
    send(&mut line, Some(priced(900, &["gluten", "soy"])), Occasion::Change);
    assert_eq!([read_price(&line), read(&line)["allergens"].take()], [json!(990), json!(["gluten", "nuts", "soy"])]);
    remove(&mut line);
    send(&mut line, Some(priced(920, &["gluten", "soy"])), Occasion::Change);
    assert_eq!((read(&line), line.questions()), (Value::Null, vec![]));
}

#[test]
fn rollback_undoes_its_rollout_and_nothing_else() {
    let offer = |line: &mut Line, amount, occasion| drop(send(line, Some(priced(amount, &["gluten"])), occasion));
    let mut line = Line::bare();
    put(&mut line, priced(500, &["gluten"]));
    offer(&mut line, 900, Occasion::Change);
    put(&mut line, priced(990, &["gluten"]));
    offer(&mut line, 950, Occasion::Change);
    assert_eq!(read_price(&line), 950);
    offer(&mut line, 900, Occasion::Rollback);
    assert_eq!(read_price(&line), 990, "the kitchen's own price returns");
    offer(&mut line, 950, Occasion::Change);
    offer(&mut line, 900, Occasion::Change);
    assert_eq!(read_price(&line), 900, "a new rollout of an old price is no rollback");
    offer(&mut line, 950, Occasion::Change);
    put(&mut line, priced(970, &["gluten"]));
    offer(&mut line, 900, Occasion::Rollback);
    assert_eq!(read_price(&line), 970, "a later change by staff stays");
    send(&mut line, None, Occasion::Change);
    assert_eq!(read(&line), Value::Null);
    offer(&mut line, 900, Occasion::Rollback);
    put(&mut line, priced(900, &["gluten", "nuts"]));
    withdraw(&mut line);
    assert_eq!([read_price(&line), read(&line)["allergens"].take()], [json!(500), json!(["gluten", "nuts"])]);
    assert_eq!(line.questions(), []);
}

#[test]
fn baseline_changes_nothing() {
    let mut line = Line::bare();
    put(&mut line, priced(990, &["gluten"]));
    send(&mut line, Some(priced(900, &["gluten"])), Occasion::Baseline);
    send(&mut line, Some(priced(900, &["gluten", "soy"])), Occasion::Change);
    assert_eq!(read_price(&line), 990);
}

#[derive(Clone, Debug)]
enum Step {
    Put(Value, Vec<&'static str>),
    Import(Value, Vec<&'static str>),
    RollOut(Option<Value>),
    RollBack,
    Remove,
    Decide(Decision),
    Failover,
    BackUp,
    Restore,
}

const NAMES: [&str; 5] =
    ["allergens/nuts", "allergens/soy", "options/pesto/allergens/nuts", "holding_ms", "bake_temp_c"];

fn draw_recipe() -> impl Strategy<Value = Value> {
    let traces = || select(vec![json!({}), json!({ "may_contain": { "nuts": [] } })]);
    let range = select(vec![Value::Null, json!({ "min": 300, "max": 420 }), json!({ "min": 400, "max": 450 })]);
    let holding = select(vec![None, Some(600_000), Some(9_000_000)]);
    let topping = proptest::option::of((subsequence(vec!["nuts"], 0..=1), traces()));
    (subsequence(vec!["nuts", "soy"], 0..=2), traces(), topping, holding, range, 1..4_u32).prop_map(
        |(allergens, details, topping, holding_ms, range, amount)| {
            let mut fields = priced(amount, &allergens);
            fields["allergen_details"] = details;
            fields["holding_ms"] = json!(holding_ms);
            fields["bake_temp_c"] = range;
            if let Some((allergens, details)) = topping {
                fields["options"] = json!({ "pesto": { "title": "Pesto", "allergens": allergens } });
                fields["option_allergen_details"] = json!({ "pesto": details });
            }
            fields
        },
    )
}

fn draw_step() -> impl Strategy<Value = Step> {
    let names = || subsequence(NAMES.to_vec(), 0..=1);
    let others = [Step::RollBack, Step::RollBack, Step::Remove, Step::Failover, Step::BackUp, Step::Restore];
    prop_oneof![
        (draw_recipe(), names()).prop_map(|(recipe, names)| Step::Put(recipe, names)),
        (draw_recipe(), names()).prop_map(|(recipe, names)| Step::Import(recipe, names)),
        proptest::option::weighted(0.8, draw_recipe()).prop_map(Step::RollOut),
        select(vec![Decision::Keep, Decision::Remove]).prop_map(Step::Decide),
        select(others.to_vec()),
    ]
}

/// Returns a number for each precaution of the dish on the menu, which is higher the stricter it is. It does not use the code under test.
fn measure_strictness(line: &Line) -> BTreeMap<(&'static str, u8), i64> {
    let dish = read(line);
    let rank =
        |list: &Value, details: &Value, tag: &str| match list.as_array().is_some_and(|all| all.contains(&json!(tag))) {
            true if details["may_contain"].get(tag).is_some() => 1,
            true => 2,
            false => 0,
        };
    let topping = rank(&dish["options"]["pesto"]["allergens"], &dish["option_allergen_details"]["pesto"], "nuts");
    let all = [
        ((NAMES[0], 0), rank(&dish["allergens"], &dish["allergen_details"], "nuts")),
        ((NAMES[1], 0), rank(&dish["allergens"], &dish["allergen_details"], "soy")),
        ((NAMES[2], 0), topping),
        ((NAMES[3], 0), -dish["holding_ms"].as_i64().unwrap_or(7_200_000)),
        ((NAMES[4], 0), dish["bake_temp_c"]["min"].as_i64().unwrap_or(120)),
        ((NAMES[4], 1), -dish["bake_temp_c"]["max"].as_i64().unwrap_or(1_000)),
    ];
    let is_offered = |name| !dish.is_null() && (name != NAMES[2] || !dish["options"]["pesto"].is_null());
    all.into_iter().filter(|((name, _), _)| is_offered(*name)).collect()
}

/// Answers the first question about a precaution, and returns the precautions whose removal that names.
fn decide_first(line: &mut Line, decision: Decision) -> BTreeSet<String> {
    let find = |own: brigade_kitchen::Incident| {
        if let Question::PrecautionKept(kept) = own.question { Some((own.id, kept)) } else { None }
    };
    let Some((id, kept)) = line.questions().into_iter().find_map(find) else { return BTreeSet::new() };
    line.decide(id, decision.clone());
    let name = |list: &brigade_kitchen::menu::Declaration| match (&kept.wanted, &list.option) {
        (Loosening::Allergen(tag), Some(option)) => format!("options/{option}/allergens/{tag}"),
        (Loosening::Allergen(tag), None) => format!("allergens/{tag}"),
        (Loosening::HoldingLimit { .. }, _) => "holding_ms".to_owned(),
        (Loosening::Temperature { .. }, _) => "bake_temp_c".to_owned(),
    };
    kept.by.iter().filter(|_| decision == Decision::Remove).map(name).collect()
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(300))]

    #[test]
    fn no_precaution_disappears_unless_a_request_names_it(steps in proptest::collection::vec(draw_step(), 1..30)) {
        let mut line = Line::bare();
        let mut rollouts: Vec<Option<Value>> = Vec::new();
        let mut floor = BTreeMap::new();
        let mut backup = (line.main.clone(), floor.clone());
        for step in steps {
            let mut named = BTreeSet::new();
            let mut request = |mut fields: Value, names: &[&str]| {
                named.extend(names.iter().map(|name| (*name).to_owned()));
                fields["remove_precautions"] = json!(names);
                build(fields)
            };
            match step.clone() {
                Step::Put(fields, names) => drop(line.request(Command::PutRecipe { recipe: request(fields, &names) })),
                Step::Import(fields, names) => {
                    let last = MenuPart { recipes: vec![request(fields, &names)], removed: Vec::new() };
                    let revision = line.kitchen().menu_revision();
                    line.request(Command::EditMenu(MenuEdit::Save { draft: 1, staged: 0, last, revision }));
                }
                Step::RollOut(fields) => {
                    send(&mut line, fields.clone(), Occasion::Change);
                    rollouts.push(fields);
                }
                Step::RollBack => match rollouts.pop().and(rollouts.last()) {
                    Some(earlier) => drop(send(&mut line, earlier.clone(), Occasion::Rollback)),
                    None => withdraw(&mut line),
                },
                Step::Remove => remove(&mut line),
                Step::Decide(decision) => named = decide_first(&mut line, decision),
                Step::Failover => {
                    line.restore_third();
                    line.take_charge(true);
                }
                Step::BackUp => backup = (line.main.clone(), floor.clone()),
                // A backup can't have a later precaution, so the kitchen must ask about its menu instead.
                Step::Restore => {
                    (line.main, floor) = backup.clone();
                    line.third = None;
                    restore(&mut line);
                    prop_assert!(line.questions().iter().any(|own| matches!(own.question, Question::MenuRestored { .. })), "no question");
                }
            }
            floor.retain(|(name, _): &(&str, u8), _| !named.contains(*name));
            for (key, strictness) in measure_strictness(&line) {
                let before = floor.insert(key, strictness);
                prop_assert!(before.is_none_or(|before| before <= strictness), "{key:?} is weaker after {step:?}");
            }
        }
        line.assert_sound();
    }
}
