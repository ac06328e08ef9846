//! Tests that an unstated allergen is unknown, that consent and a guest's words are taken exactly, and that corrections reach every copy.

use brigade_kitchen::allergens::Cause;
use brigade_kitchen::{Command, Decision, MenuChange, PizzaState, Question, Recipe, Refusal, Reply, Role, Urgency};
use serde_json::{Value, from_value, json};

use crate::allergens::declare;
use crate::allergies::{answer, ask, collect, edit, find_conflict, place, put, with_sauce};
use crate::line::Line;

fn open() -> Line {
    let mut line = Line::new(1, 2, 2, 0);
    line.call_as("ann", Role::Admin);
    put(&mut line, declare("bianca", &["gluten"], &["milk"]));
    put(&mut line, declare("pesto", &["gluten", "nuts"], &["milk"]));
    put(&mut line, with_traces(declare("traces", &["gluten"], &["milk"])));
    line
}

fn with_traces(recipe: Recipe) -> Recipe {
    Recipe { allergen_details: from_value(json!({ "may_contain": { "nuts": [] } })).unwrap(), ..recipe }
}

fn list_refused(reply: Reply) -> Vec<String> {
    let Reply::Refused(Refusal::AllergenConflict { conflicts, .. }) = reply else { return Vec::new() };
    conflicts.iter().map(ToString::to_string).collect()
}

fn accept(mut body: Value, shown: &[&str]) -> Value {
    let read = |text: &&str| text.parse::<brigade_kitchen::allergens::Conflict>().unwrap();
    body["consent"] = json!({ "actor": "ann", "reason": "" });
    body["shown_conflicts"] = json!(Vec::from_iter(shown.iter().map(read)));
    body
}

fn cook_and_collect(line: &mut Line) -> Reply {
    line.until("the order is packed", |line| line.kitchen().pizzas().all(|own| own.state == PizzaState::Packed));
    collect(line, "o1")
}

fn find_question(line: &Line, is_wanted: fn(&Question) -> bool) -> Option<u64> {
    line.questions().iter().find(|open| is_wanted(&open.question)).map(|open| open.id)
}

#[test]
fn dish_is_free_only_of_stated_allergens() {
    let mut line = open();
    let free_of = from_value(json!(["soy"])).unwrap();
    put(&mut line, Recipe { free_of, ..declare("chart", &["gluten"], &["milk"]) });
    put(&mut line, Recipe { allergen_law: from_value(json!("us")).unwrap(), ..declare("clam", &["milk"], &[]) });
    for (n, (item, avoided, conflicts)) in [
        (json!("chart"), "soy", 0),
        (json!("chart"), "nuts", 1),
        (json!("clam"), "nuts", 0),
        (json!("clam"), "molluscs", 1),
        (with_sauce("clam"), "nuts", 1),
        (with_sauce("bianca"), "molluscs", 0),
    ]
    .into_iter()
    .enumerate()
    {
        assert_eq!(list_refused(place(&mut line, &format!("o{n}"), json!([item]), &[avoided])).len(), conflicts, "{n}");
    }
}

#[test]
fn refusal_names_every_conflict_and_consent_covers_only_shown_ones() {
    let mut line = open();
    place(&mut line, "o1", json!(["pesto"]), &[]);
    let body = json!({ "items": ["pesto", "traces"], "allergy": { "avoid": ["nuts"] } });
    assert_eq!(list_refused(edit(&mut line, "o1", body.clone())), ["pesto contains nuts", "traces may contain nuts"]);
    assert_eq!(list_refused(edit(&mut line, "o1", accept(body.clone(), &["pesto contains nuts"]))).len(), 2);
    assert_eq!(edit(&mut line, "o1", accept(body, &["traces may contain nuts"])), Reply::Done);
    assert_eq!(list_refused(cook_and_collect(&mut line)), ["pesto contains nuts"]);
    line.assert_sound();
}

#[test]
fn accepted_traces_do_not_cover_unknown() {
    let mut line = open();
    let order = json!({ "id": "o1", "items": ["traces"], "priority": 0, "allergy": { "avoid": ["nuts"] } });
    ask(&mut line, json!({ "place_order": accept(order, &["traces may contain nuts"]) }));
    assert_eq!(find_conflict(&line), None);
    put(&mut line, Recipe { allergens_unconfirmed: true, ..with_traces(declare("traces", &["gluten"], &["milk"])) });
    assert_eq!(list_refused(cook_and_collect(&mut line)), ["traces has no confirmed information about nuts"]);
}

#[test]
fn allergy_of_one_dish_spares_the_other_until_it_changes() {
    let mut line = open();
    place(&mut line, "o1", json!(["bianca", "pesto"]), &[]);
    let family = json!({ "items": ["bianca", "pesto"], "avoid_by_item": [["nuts"], []] });
    assert_eq!(edit(&mut line, "o1", family.clone()), Reply::Done);
    assert_eq!(edit(&mut line, "o1", family.clone()), Reply::Unchanged);
    assert_eq!(list_refused(edit(&mut line, "o1", json!({ "items": ["bianca", "pesto", "pesto"] }))).len(), 1);
    assert!(line.questions().is_empty());
    edit(&mut line, "o1", json!({ "allergy": { "avoid": ["nuts"] } }));
    assert_eq!(list_refused(cook_and_collect(&mut line)), ["pesto contains nuts"]);
    edit(&mut line, "o1", family);
    assert_eq!(collect(&mut line, "o1"), Reply::Done);
    assert!(line.questions().is_empty());
    line.assert_sound();
}

#[test]
fn unread_words_outlast_their_note_and_stop_hand_out_until_settled() {
    let mut line = open();
    place(&mut line, "o1", json!(["bianca"]), &[]);
    edit(&mut line, "o1", json!({ "note": "allergic to kiwi and soy" }));
    edit(&mut line, "o1", json!({ "note": "second floor" }));
    assert!(matches!(cook_and_collect(&mut line), Reply::Refused(Refusal::AllergyUnread { .. })));
    let question = find_question(&line, |own| matches!(own, Question::AllergyUnread { .. })).unwrap();
    answer(&mut line, question, Decision::Resolved);
    edit(&mut line, "o1", json!({ "note": "allergic to kiwi and soy" }));
    assert_eq!(collect(&mut line, "o1"), Reply::Done);
    let allergy = line.archived(&"o1".parse().unwrap()).unwrap().order.allergy;
    assert_eq!(json!([allergy.avoid, allergy.accepted[0].words]), json!([["soy"], ["allergic to kiwi and soy"]]));
    line.assert_sound();
}

#[test]
fn note_by_staff_outlasts_edit_by_backend() {
    let mut line = open();
    line.assign("o1", &["bianca"], 1);
    edit(&mut line, "o1", json!({ "note": "no garlic at all" }));
    let change = json!({ "backend_edit": { "assignment": 1, "number": 1, "edit": { "note": "second floor" } } });
    ask(&mut line, json!({ "change_order": { "order": "o1", "change": change } }));
    let order = line.kitchen().order(&"o1".parse().unwrap()).unwrap();
    assert_eq!(json!([order.note, order.list_staff_notes()]), json!(["second floor", ["no garlic at all"]]));
}

#[test]
fn corrected_topping_reaches_removed_dish_and_served_guest() {
    let mut line = open();
    place(&mut line, "o1", json!([with_sauce("bianca")]), &["soy"]);
    assert_eq!(cook_and_collect(&mut line), Reply::Done);
    place(&mut line, "o2", json!([with_sauce("bianca")]), &["soy"]);
    line.request(Command::ChangeMenu(MenuChange::RemoveRecipe { recipe: "bianca".parse().unwrap() }));
    put(&mut line, declare("pesto", &["gluten", "nuts"], &["milk", "soy"]));
    assert!(find_conflict(&line).is_some());
    let is_alarm = |own: &Question| matches!(own, Question::AllergenServed { order, .. } if order.as_str() == "o1");
    let alarm = line.questions().into_iter().find(|open| is_alarm(&open.question)).expect("staff are alarmed");
    assert_eq!(line.kitchen().measure_urgency(&alarm, alarm.raised_at), Urgency::Overdue);
    answer(&mut line, alarm.id, Decision::Resolved);
    put(&mut line, declare("traces", &["gluten"], &["soy", "fish"]));
    assert_eq!(find_question(&line, is_alarm), None);
    let received = line.archived(&"o1".parse().unwrap()).unwrap().order.allergy.received;
    assert_eq!(Vec::from_iter(received.iter().map(|conflict| conflict.cause)), [Cause::Contains]);
    line.assert_sound();
}

#[test]
fn words_reach_staff_from_refused_edit_from_staff_and_about_exempt_dish() {
    let refused = json!({ "items": ["unknown"], "note": "allergic to cheese" });
    for change in [
        json!({ "backend_edit": { "assignment": 1, "number": 1, "edit": refused } }),
        json!({ "edit": { "allergy": { "staff_notes": ["severe garlic allergy"] } } }),
        json!({ "edit": { "note": "I am allergic to nuts too" } }),
    ] {
        let mut line = open();
        line.assign("o1", &["bianca", "pesto"], 1);
        edit(&mut line, "o1", json!({ "items": ["bianca", "pesto"], "avoid_by_item": [["nuts"], []] }));
        ask(&mut line, json!({ "change_order": { "order": "o1", "change": change } }));
        assert!(find_question(&line, |own| matches!(own, Question::AllergyUnread { .. })).is_some(), "{change}");
    }
}

#[test]
fn correction_of_withdrawn_topping_reaches_served_guest() {
    let mut line = open();
    place(&mut line, "o1", json!([with_sauce("bianca")]), &["soy"]);
    cook_and_collect(&mut line);
    put(&mut line, Recipe { options: Default::default(), ..declare("bianca", &["gluten"], &[]) });
    assert!(line.questions().is_empty());
    put(&mut line, declare("pesto", &["gluten", "nuts"], &["milk", "soy"]));
    assert!(find_question(&line, |own| matches!(own, Question::AllergenServed { .. })).is_some());
}

#[test]
fn wider_law_does_not_widen_stored_list() {
    let mut line = open();
    for law in ["us", "eu"] {
        put(
            &mut line,
            Recipe { allergen_law: from_value(json!(law)).unwrap(), ..declare("clam", &["milk"], &["soy"]) },
        );
    }
    assert_eq!(list_refused(place(&mut line, "o1", json!(["clam"]), &["molluscs"])).len(), 1);
}
