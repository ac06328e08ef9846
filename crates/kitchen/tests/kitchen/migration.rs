//! Tests the entries that an earlier release has stored but not applied. `tests/system/releases` tests the migration of rows.

use brigade_kitchen::recipe::Gate;
use brigade_kitchen::state::rows;
use brigade_kitchen::{Command, Decision, DeviceKind, Entry, Kitchen, OrderStatus, Question, Recipe, Reply, Rules};
use serde_json::{Value, json};

use crate::line::{Line, quick};

/// Returns a kitchen from before the newest allergy checks, whose dish `satay` has peanuts.
fn open_old_line() -> Line {
    let mut line = Line::under(Rules::OLDEST);
    let recipe = Recipe { allergens: ["peanuts".parse().unwrap()].into(), ..quick("satay", Gate::None) };
    line.request(Command::PutRecipe { recipe });
    line
}

fn build_entry(line: &Line, command: Value) -> Entry {
    let command = serde_json::from_value(command).unwrap();
    Entry { at: line.kitchen().now(), wall: line.kitchen().wall(), epoch: None, asked: None, command }
}

/// Imports a command that today's rules refuse.
fn import_refused(line: &mut Line, command: Value) -> Reply {
    line.age_rows(Rules(10), |_| ());
    let entry = build_entry(line, command);
    line.index += 1;
    let refused = line.kitchen().clone().apply(line.index, &entry, &line.main.archive).reply;
    assert!(matches!(refused, Reply::Refused(_)), "{refused:?}");
    let [reply, _] = [&mut line.main, &mut line.twin].map(|replica| {
        let applied = replica.kitchen.import(line.index, &entry, &replica.archive);
        replica.written = replica.kitchen.rows().into_iter().collect();
        rows::write(&mut replica.archive, &applied.archive);
        applied.reply
    });
    reply
}

fn find_question(line: &Line) -> Option<u64> {
    let is_about_order = |question: &Question| matches!(question, Question::OrderOverdue { .. });
    line.kitchen().incidents().find(|it| it.answer.is_none() && is_about_order(&it.question)).map(|it| it.id)
}

#[test]
fn refused_order_is_imported_and_cooked_only_after_a_decision() {
    let mut line = open_old_line();
    line.request(Command::Drain { draining: true });
    let reply = import_refused(&mut line, json!({ "place_order": { "id": "o1", "items": ["plain"], "priority": 0 } }));
    assert!(matches!(reply, Reply::Placed { created: true, .. }), "{reply:?}");
    for (id, kind) in [("b1", DeviceKind::BeforeOven), ("oven1", DeviceKind::Oven), ("a1", DeviceKind::AfterOven)] {
        line.install(id, kind, 1);
    }
    line.pass(60_000);
    assert_eq!(Vec::from_iter(line.kitchen().orders().map(|order| order.status)), [OrderStatus::Accepted]);
    let incident = find_question(&line).expect("a person is asked");
    let (actor, reason) = ("ann".to_owned(), "the guest is here".to_owned());
    line.request(Command::DecideIncident { incident, decision: Decision::Retry, actor, reason });
    line.until("it is ready", |line| line.end_of("o1") == Some(OrderStatus::Ready));
}

#[test]
fn imported_order_keeps_its_allergy_and_its_conflict() {
    let mut line = open_old_line();
    let order = json!({ "id": "o1", "items": ["satay"], "priority": 0, "allergy": { "avoid": ["peanuts"] } });
    import_refused(&mut line, json!({ "place_order": order }));
    assert!(find_question(&line).is_some());
    assert!(line.kitchen().incidents().any(|incident| matches!(incident.question, Question::AllergyConflict { .. })));
}

#[test]
fn refused_edit_keeps_its_allergy_and_asks_a_person() {
    let mut line = open_old_line();
    line.order("o1", &["plain"]);
    let edit = json!({ "items": ["plain", "satay"], "allergy": { "avoid": ["peanuts"] } });
    import_refused(&mut line, json!({ "change_order": { "order": "o1", "change": { "edit": edit } } }));
    assert_eq!(json!(line.kitchen().orders().next().unwrap().allergy.avoid), json!(["peanuts"]));
    assert!(find_question(&line).is_some());
}

#[test]
fn order_that_no_release_accepts_is_not_imported() {
    for items in [json!([]), json!(["unknown"])] {
        let mut line = open_old_line();
        let reply = import_refused(&mut line, json!({ "place_order": { "id": "o1", "items": items, "priority": 0 } }));
        assert!(matches!(reply, Reply::Refused(_)) && line.kitchen().orders().next().is_none(), "{items}");
    }
}

#[test]
fn replica_may_apply_nothing_to_old_rows_and_only_known_rules_to_none() {
    let mut line = open_old_line();
    let entries = [
        json!({ "raise_rules": { "to": Rules::OLDEST } }),
        json!({ "raise_rules": { "to": 10 } }),
        json!("deadlines_due"),
    ];
    let entries = entries.map(|command| build_entry(&line, command));
    let judge = |kitchen: &Kitchen| entries.each_ref().map(|entry| kitchen.can_replicate(entry));
    assert_eq!(judge(&Kitchen::default()), [true, false, false]);
    assert_eq!(judge(line.kitchen()), [true; 3]);
    line.age_rows(Rules(10), |_| ());
    assert_eq!(judge(line.kitchen()), [false; 3]);
}
