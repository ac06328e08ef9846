//! Tests that an order never leaves against its guest's allergy without a decision, and that added allergens reach waiting orders.

use brigade_kitchen::backend::feed::News;
use brigade_kitchen::{AuditRecord, Command, Decision, OrderStatus, Question, Recipe, Refusal, Reply, Role, Rules};
use serde_json::{Value, from_value, json};

use crate::allergens::{declare, name_removals};
use crate::doubts::confirm;
use crate::line::Line;
use crate::sides::cola;

pub fn ask(line: &mut Line, command: Value) -> Reply {
    line.request(from_value(command).unwrap())
}

pub fn put(line: &mut Line, recipe: Recipe) {
    line.request(Command::PutRecipe { recipe });
}

pub fn edit(line: &mut Line, order: &str, edit: Value) -> Reply {
    ask(line, json!({ "change_order": { "order": order, "change": { "edit": edit } } }))
}

pub fn place(line: &mut Line, order: &str, items: Value, avoid: &[&str]) -> Reply {
    ask(line, json!({ "place_order": { "id": order, "items": items, "priority": 0, "allergy": { "avoid": avoid } } }))
}

pub fn collect(line: &mut Line, order: &str) -> Reply {
    ask(line, json!({ "collect_order": { "order": order } }))
}

pub fn with_sauce(recipe: &str) -> Value {
    json!({ "recipe": recipe, "options": [{ "id": "sauce", "part": "left" }] })
}

pub fn find_conflict(line: &Line) -> Option<u64> {
    line.questions().iter().find(|open| matches!(open.question, Question::AllergyConflict { .. })).map(|open| open.id)
}

pub fn answer(line: &mut Line, incident: u64, decision: Decision) -> Reply {
    line.request(Command::DecideIncident { incident, decision, actor: "ann".into(), reason: "asked".into() })
}

fn decide(line: &mut Line, decision: Decision) -> Reply {
    answer(line, find_conflict(line).expect("staff are asked"), decision)
}

fn open() -> Line {
    let mut line = Line::new(1, 2, 2, 0);
    line.call_as("ann", Role::Admin);
    put(&mut line, declare("bianca", &["gluten"], &["nuts"]));
    put(&mut line, declare("pesto", &["gluten", "nuts"], &[]));
    put(&mut line, cola());
    line
}

fn wait_until_ready(line: &mut Line) {
    line.until("the order is ready", |line| line.end_of("o1") == Some(OrderStatus::Ready));
}

fn cook(items: Value, avoid: &[&str]) -> Line {
    let mut line = open();
    place(&mut line, "o1", items, avoid);
    wait_until_ready(&mut line);
    line
}

fn add_nut_allergy(line: &mut Line) -> Reply {
    edit(line, "o1", json!({ "allergy": { "avoid": ["nuts"] }, "note": "for the son" }))
}

fn is_conflict(reply: &Reply) -> bool {
    matches!(reply, Reply::Refused(Refusal::AllergenConflict { .. }))
}

fn read_order(line: &Line) -> brigade_kitchen::ArchivedOrder {
    line.archived(&"o1".parse().unwrap()).unwrap()
}

#[test]
fn contained_possible_and_unknown_allergens_all_conflict() {
    let mut line = open();
    let allergen_details = from_value(json!({ "may_contain": { "nuts": [] } })).unwrap();
    put(&mut line, Recipe { allergen_details, ..declare("traces", &["gluten"], &[]) });
    put(&mut line, Recipe { allergens_unconfirmed: true, ..declare("imported", &["gluten"], &[]) });
    for item in [json!("pesto"), with_sauce("bianca"), json!("traces"), json!("imported"), json!("plain")] {
        assert!(is_conflict(&place(&mut line, "o1", json!([item]), &["nuts"])), "{item}");
    }
    assert!(matches!(place(&mut line, "o1", json!(["bianca", "cola"]), &["nuts"]), Reply::Placed { .. }));
    assert!(is_conflict(&edit(&mut line, "o1", json!({ "items": ["bianca", "pesto"] }))));
    let retry = place(&mut line, "o1", json!(["bianca", "cola"]), &["milk"]);
    assert!(matches!(retry, Reply::Refused(Refusal::OrderDiffers { field, .. }) if field == "avoid_allergens"));
    line.assert_sound();
}

#[test]
fn late_allergy_stops_hand_out_until_remake_without_topping() {
    let mut line = cook(json!([with_sauce("bianca"), "bianca", "cola"]), &[]);
    assert_eq!(add_nut_allergy(&mut line), Reply::Done);
    assert!(is_conflict(&collect(&mut line, "o1")));
    assert_eq!(decide(&mut line, Decision::Remake), Reply::Done);
    assert!(matches!(&line.questions()[..], [open] if matches!(open.question, Question::RemoveFromCounter { .. })));
    line.assert_sound();
    wait_until_ready(&mut line);
    confirm(&mut line, "o1", &["for the son"], false);
    assert_eq!(collect(&mut line, "o1"), Reply::Done);
    let order = read_order(&line).order;
    assert_eq!(
        json!([order.list_items(), order.note, order.discarded.len()]),
        json!([["bianca", "bianca", "cola"], "for the son", 1])
    );
    assert!(matches!(edit(&mut line, "o1", json!({ "allergy": { "avoid": ["soy"] } })), Reply::Refused(_)));
    line.assert_sound();
}

#[test]
fn useless_remake_is_refused_and_write_off_keeps_other_items() {
    let mut line = cook(json!(["pesto", "cola"]), &[]);
    add_nut_allergy(&mut line);
    assert!(
        matches!(decide(&mut line, Decision::Remake), Reply::Refused(why) if why.to_string().contains("same conflict"))
    );
    decide(&mut line, Decision::WriteOff);
    confirm(&mut line, "o1", &["for the son"], false);
    assert_eq!(collect(&mut line, "o1"), Reply::Done);
    assert_eq!(json!(read_order(&line).order.list_items()), json!(["cola"]));
    line.assert_sound();
}

#[test]
fn expired_question_returns_and_override_is_recorded() {
    let mut line = open();
    put(&mut line, Recipe { allergens: from_value(json!(["nuts"])).unwrap(), ..cola() });
    place(&mut line, "o1", json!(["cola"]), &[]);
    wait_until_ready(&mut line);
    edit(&mut line, "o1", json!({ "allergy": { "avoid": ["nuts"] } }));
    line.now += 25 * 3_600_000;
    line.tenure(Command::DeadlinesDue);
    assert_eq!(find_conflict(&line), None);
    assert!(is_conflict(&collect(&mut line, "o1")));
    decide(&mut line, Decision::HandOut);
    let order = read_order(&line).order;
    assert_eq!((order.status, order.allergy.accepted[0].actor.as_str()), (OrderStatus::Collected, "ann"));
    let mut records = line.main.archive.values().filter_map(|row| AuditRecord::read(row).ok());
    assert!(
        records.any(|record| record.action == "accept_allergen_conflicts" && record.detail == "cola contains nuts")
    );
}

#[test]
fn answer_to_outdated_question_accepts_nothing() {
    let mut line = cook(json!(["pesto"]), &[]);
    add_nut_allergy(&mut line);
    let first = find_conflict(&line).unwrap();
    edit(&mut line, "o1", json!({ "allergy": { "avoid": ["gluten"] } }));
    assert!(matches!(answer(&mut line, first, Decision::HandOut), Reply::Refused(Refusal::UnknownIncident { .. })));
}

#[test]
fn added_allergen_reaches_ready_and_open_orders_and_stays() {
    let mut line = cook(json!(["bianca"]), &["soy"]);
    place(&mut line, "o2", json!(["bianca"]), &[]);
    place(&mut line, "o3", json!(["pesto"]), &[]);
    put(&mut line, declare("bianca", &["gluten", "soy"], &["nuts"]));
    assert!(
        line.questions()[0]
            .question
            .text()
            .starts_with("bianca now also declares soy. Tell the guests of o1, o2, print")
    );
    // The cook changes the sauce, but the packed pizza still has the old one.
    let corrected = name_removals(&line, declare("bianca", &["gluten"], &["nuts"]));
    put(&mut line, corrected);
    assert_eq!(read_order(&line).pizzas[0].state_allergens().to_string(), "gluten, soy");
    assert!(is_conflict(&collect(&mut line, "o1")));
    decide(&mut line, Decision::Remake);
    wait_until_ready(&mut line);
    assert_eq!(collect(&mut line, "o1"), Reply::Done);
    line.assert_sound();
}

#[test]
fn order_that_was_ready_under_older_rules_is_checked_too() {
    let mut line = Line::bare();
    put(&mut line, cola());
    place(&mut line, "o1", json!(["cola"]), &[]);
    line.age_rows(Rules(9), |state| state.retain(|key, _| key[0] != b'Q'));
    line.tenure(Command::RaiseRules { to: Rules::NEWEST });
    assert_eq!(add_nut_allergy(&mut line), Reply::Done);
    put(&mut line, Recipe { allergens: ["nuts".parse().unwrap()].into(), ..cola() });
    assert!(is_conflict(&collect(&mut line, "o1")) && find_conflict(&line).is_some());
}

#[test]
fn backend_allergy_is_kept_even_if_its_edit_is_refused() {
    let mut line = open();
    line.backend_answers = true;
    line.assign("o1", &["pesto"], 1);
    wait_until_ready(&mut line);
    line.backend_answers = false;
    let change =
        json!({ "assignment": 1, "number": 1, "edit": { "items": ["bianca"], "allergy": { "avoid": ["nuts"] } } });
    ask(&mut line, json!({ "change_order": { "order": "o1", "change": { "backend_edit": change } } }));
    let is_answer =
        |news: &News| matches!(news, News::Items { answered: 1, refusal: Some(_), allergy, .. } if !allergy.is_empty());
    assert!(line.kitchen().feed().any(|outcome| is_answer(&outcome.news)));
    assert!(is_conflict(&collect(&mut line, "o1")));
}

#[test]
fn recipe_for_older_rules_stays_unconfirmed_after_upgrade() {
    let mut line = Line::bare();
    put(&mut line, declare("imported", &["gluten"], &[]));
    // These rules had a tag instead of the field.
    let tag = |recipe: &mut Recipe| recipe.allergens.extend(["ask-staff".parse().unwrap()]);
    line.age_rows(Rules(9), |state| crate::line::edit_table(state, b'r', tag));
    line.tenure(Command::RaiseRules { to: Rules::NEWEST });
    assert!(is_conflict(&place(&mut line, "o1", json!(["imported"]), &["nuts"])));
    put(&mut line, declare("imported", &["gluten"], &[]));
    assert_eq!(line.questions(), [], "a confirmation removes no allergen");
}
