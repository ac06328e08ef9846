//! Tests that staff are told of each allergen that a dish loses, whatever the path of the change.

use brigade_kitchen::{AuditRecord, Command, Decision, Gate, Kitchen, MenuChange, Recipe, Role};
use serde_json::{from_value, json};

use crate::line::{Line, quick};
use crate::menu_edits::save;

/// Returns a dish with a topping. Each list has the allergens that are named.
pub fn declare(id: &str, own: &[&str], topping: &[&str]) -> Recipe {
    let options = from_value(json!({ "sauce": { "title": "Sauce", "allergens": topping } })).unwrap();
    Recipe { allergens: from_value(json!(own)).unwrap(), options, ..quick(id, Gate::None) }
}

fn open_with_satay() -> Line {
    let mut line = Line::new(1, 1, 2, 0);
    line.call_as("ann", Role::Admin);
    put(&mut line, declare("satay", &["peanuts"], &["soy"]));
    line
}

/// Names each precaution that the recipe has lost.
pub fn name_removals(line: &Line, recipe: Recipe) -> Recipe {
    let old = line.kitchen().known_recipes().find(|old| old.id == recipe.id);
    let old = old.filter(|_| line.kitchen().rules().keeps_precautions());
    Recipe { remove_precautions: old.map(|old| old.list_loosened(&recipe)).unwrap_or_default(), ..recipe }
}

fn put(line: &mut Line, recipe: Recipe) {
    line.request(Command::PutRecipe { recipe: name_removals(line, recipe) });
}

fn list_questions(kitchen: &Kitchen) -> Vec<String> {
    let open = kitchen.incidents().filter(|incident| incident.answer.is_none());
    open.map(|incident| incident.question.text().split(". ").next().unwrap().to_owned()).collect()
}

#[test]
fn every_path_names_allergen_dish_and_person() {
    let satay = || "satay".parse().unwrap();
    type Path<'a> = &'a dyn Fn(&mut Line, Recipe);
    let paths: [Path; 3] = [&put, &|line, bare| drop(save(line, 0, vec![name_removals(line, bare)])), &|line, bare| {
        line.request(Command::ChangeMenu(MenuChange::RemoveRecipe { recipe: satay() }));
        put(line, bare);
    }];
    for path in paths {
        let mut line = open_with_satay();
        path(&mut line, declare("satay", &[], &[]));
        let expected = ["ann removed the allergen peanuts from satay", "ann removed the allergen soy from satay/sauce"];
        assert_eq!(list_questions(line.kitchen()), expected);
        line.assert_sound();
    }
}

#[test]
fn allergen_that_moves_from_topping_to_dish_is_not_lost() {
    let mut line = open_with_satay();
    put(&mut line, declare("satay", &["peanuts", "soy"], &[]));
    assert_eq!(line.questions(), []);
}

#[test]
fn removals_by_one_caller_are_joined_and_wait_for_answer_while_kitchen_cooks() {
    let mut line = open_with_satay();
    put(&mut line, declare("thai", &["peanuts"], &[]));
    put(&mut line, declare("satay", &[], &["soy"]));
    let first = line.questions()[0].id;
    put(&mut line, declare("thai", &[], &[]));
    line.order("o1", &["thai"]);
    line.pass(3_600_000);
    assert!(line.end_of("o1").is_some());
    assert_eq!(list_questions(line.kitchen()), ["ann removed the allergen peanuts from satay, thai"]);
    for (incident, left) in [(first, 1), (line.questions()[0].id, 0)] {
        line.request(Command::DecideIncident {
            incident,
            decision: Decision::Resolved,
            actor: "bob".into(),
            reason: "checked".into(),
        });
        assert_eq!(line.questions().len(), left);
    }
}

#[test]
fn audit_log_records_who_removed_allergen() {
    let (line, mut entry) = (open_with_satay(), json!({ "at": 0, "wall": 0, "epoch": null }));
    let mut kitchen = line.kitchen().clone();
    entry["asked"] = json!({ "actor": "bob", "role": "admin", "change": "1 saved" });
    entry["command"] = json!(Command::PutRecipe { recipe: name_removals(&line, declare("satay", &[], &["soy"])) });
    let applied =
        kitchen.apply(kitchen.index() + 1, &from_value(entry).unwrap(), &brigade_kitchen::state::rows::InMemory::new());
    let records = applied.archive.iter().filter_map(|row| AuditRecord::read(row.value.as_ref()?).ok());
    let last = records.map(|record| [record.asked.actor, record.action, record.object, record.detail]).next_back();
    assert_eq!(last.unwrap(), ["bob", "remove_allergen", "menu/allergens/peanuts", "satay"]);
}

#[test]
fn restore_keeps_question_and_asks_about_later_allergens() {
    let mut line = open_with_satay();
    put(&mut line, declare("satay", &[], &["soy"]));
    let restored = line.kitchen().clone().restored(7, 5_000_000).unwrap();
    assert_eq!(
        list_questions(&restored),
        ["ann removed the allergen peanuts from satay", "The menu and the orders are from a backup"]
    );
}
