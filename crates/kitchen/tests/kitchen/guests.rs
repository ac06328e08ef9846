//! Tests that a guest's data leaves every row, and only once the guest no longer needs it.

use brigade_kitchen::backend::feed::News;
use brigade_kitchen::hours::DAY_MS;
use brigade_kitchen::orders::guests::{Erasure, Sweep};
use brigade_kitchen::state::rows;
use brigade_kitchen::{Command, Decision, OrderStatus, Reply, Role, Rules};
use serde_json::{Value, json};

use crate::allergens::declare;
use crate::allergies::{ask, collect, edit, put};
use crate::line::Line;

/// Every text about the guest has this word. The allergen is one that no dish has.
const MARKS: [&str; 2] = ["SECRET", "lupin"];

pub fn cook_for_guest(line: &mut Line, id: &str) {
    let order = json!({
        "id": id, "items": [{ "recipe": "bianca", "note": "SECRET crust" }], "priority": 0, "note": "door code SECRET",
        "ticket": { "guest_name": "Ms SECRET" }, "allergy": { "avoid": ["lupin"] },
        "handover": { "destination": "delivery", "phone": "0171 SECRET" },
    });
    ask(line, json!({ "place_order": order }));
    edit(line, id, json!({ "note": "another SECRET" }));
    line.until("the order is ready", |line| line.end_of(id) == Some(OrderStatus::Ready));
    crate::doubts::confirm(line, id, &["SECRET crust", "another SECRET"], false);
}

pub fn change_guests(line: &mut Line, change: Value) -> Reply {
    ask(line, json!({ "change_guests": change }))
}

/// Erases the traces in the archive, as the leader does after an erasure.
pub fn sweep(line: &mut Line) {
    let archive = line.main.archive.clone();
    let read = |key: &[u8]| Ok(archive.get(key).cloned());
    let mut sweep = Sweep::begin(line.kitchen(), &read).unwrap();
    let mut keys = Vec::new();
    for prefix in sweep.list_prefixes() {
        let rows = archive.iter().filter(|(key, _)| key.starts_with(prefix));
        keys.extend(rows.filter(|(key, value)| sweep.has_trace(key, value, &read).unwrap()).map(|(key, _)| key));
    }
    let upto = line.kitchen().guest_retention().erased_index;
    change_guests(line, json!({ "erase_traces": { "keys": keys, "upto": upto } }));
}

fn open() -> Line {
    let mut line = Line::new(1, 2, 2, 0);
    line.call_as("ann", Role::Admin);
    put(&mut line, declare("bianca", &["gluten"], &[]));
    line
}

fn list_rows_about_guest(line: &Line) -> Vec<String> {
    let rows = line.kitchen().rows().into_iter().chain(line.main.archive.clone());
    let texts = rows.map(|(key, value)| String::from_utf8_lossy(&[key, value].concat()).into_owned());
    texts.filter(|text| MARKS.iter().any(|mark| text.contains(mark))).collect()
}

#[test]
fn guest_is_erased_from_every_row_after_hand_out() {
    let mut line = open();
    cook_for_guest(&mut line, "o1");
    let erase = json!({ "erase": { "order": "o1" } });
    assert!(
        matches!(change_guests(&mut line, erase.clone()), Reply::Refused(_)),
        "the allergy still protects the guest"
    );
    collect(&mut line, "o1");
    let before = line.archived(&"o1".parse().unwrap()).unwrap();
    assert!(!list_rows_about_guest(&line).is_empty());

    assert_eq!(change_guests(&mut line, erase), Reply::Done);
    assert_eq!(list_rows_about_guest(&line), [""; 0]);
    let after = line.archived(&"o1".parse().unwrap()).unwrap();
    assert_eq!((after.order.ended_wall, &after.order.prices), (before.order.ended_wall, &before.order.prices));
    assert_eq!((after.pizzas.len(), after.order.handover.destination), (1, before.order.handover.destination));
    let undo = json!({ "change_order": { "order": "o1", "change": "undo_collection" } });
    assert!(matches!(ask(&mut line, undo), Reply::Refused(_)), "the order would return without its allergy");
    line.assert_sound();
}

#[test]
fn retention_returns_to_order_that_it_had_to_skip() {
    let mut line = open();
    for id in ["waiting", "gone"] {
        cook_for_guest(&mut line, id);
    }
    collect(&mut line, "gone");
    let [first, last] = ["waiting", "gone"].map(|id| line.archived(&id.parse().unwrap()).unwrap().order.number);
    let expire = json!({ "expire": { "orders": ["waiting", "gone"], "upto": last } });
    change_guests(&mut line, expire.clone());
    assert_eq!(line.kitchen().guest_retention().erased_upto, first - 1);
    assert!(list_rows_about_guest(&line).iter().any(|row| row.contains("waiting")));
    let undo = json!({ "change_order": { "order": "gone", "change": "undo_collection" } });
    assert!(matches!(ask(&mut line, undo), Reply::Refused(_)), "the order would return without its allergy");

    collect(&mut line, "waiting");
    change_guests(&mut line, expire);
    assert_eq!((line.kitchen().guest_retention().erased_upto, list_rows_about_guest(&line)), (last, Vec::new()));
}

#[test]
fn backend_cannot_erase_guest_of_local_order_with_same_id() {
    let mut line = open();
    line.backend_answers = false;
    cook_for_guest(&mut line, "o1");
    collect(&mut line, "o1");
    change_guests(&mut line, json!({ "erase_for_backend": { "order": "o1" } }));
    assert!(line.kitchen().feed().any(|outcome| matches!(outcome.news, News::Erased { .. })));
    assert!(!list_rows_about_guest(&line).is_empty());
}

#[test]
fn sweep_erases_typed_reasons_only_of_erased_order() {
    let mut line = open();
    for (id, reason) in [("gone", "SECRET has called"), ("kept", "the other has called")] {
        line.caller.as_mut().unwrap().reason = reason.to_owned();
        line.order(id, &["bianca"]);
        ask(&mut line, json!({ "cancel_order": { "order": id, "reason": reason } }));
        line.until("the order is cancelled", |line| line.end_of(id).is_some());
    }
    change_guests(&mut line, json!({ "erase": { "order": "gone" } }));
    assert!(!list_rows_about_guest(&line).is_empty(), "the audit log has the reason");
    sweep(&mut line);
    assert_eq!(list_rows_about_guest(&line), [""; 0]);
    let is_kept = |key: &[u8], value| key[0] == b'a' && String::from_utf8_lossy(value).contains("the other");
    assert!(line.main.archive.iter().any(|(key, value)| is_kept(key, value)));
    line.assert_sound();
}

#[test]
fn restore_repeats_erasure_even_if_order_is_open_in_backup() {
    let mut line = open();
    let order =
        json!({ "id": "o1", "items": ["bianca"], "priority": 0, "note": "SECRET", "allergy": { "avoid": ["lupin"] } });
    ask(&mut line, json!({ "place_order": order }));
    let while_open = line.main.clone();
    line.cancel("o1");
    line.until("the order is cancelled", |line| line.end_of("o1").is_some());
    let while_closed = line.main.clone();
    change_guests(&mut line, json!({ "erase": { "order": "o1" } }));
    let known = line.main.archive.iter().filter(|(key, _)| key.starts_with(Erasure::PREFIX));
    let erasures = Vec::from_iter(known.map(|(_, value)| Erasure::read(value).unwrap()));

    for mut backup in [while_open, while_closed] {
        let changes = backup.kitchen.repeat_erasures(&erasures, &backup.archive);
        rows::write(&mut backup.archive, &changes);
        backup.kitchen = backup.kitchen.restored(2, line.index).unwrap();
        line.main = backup;
        assert_eq!(list_rows_about_guest(&line), [""; 0]);
    }
}

#[test]
fn only_kitchen_without_orders_gets_retention() {
    assert_eq!(open().kitchen().guest_retention().default_keep_days, 90);
    let mut line = Line::under(Rules::OLDEST);
    line.order("old", &["plain"]);
    line.tenure(Command::RaiseRules { to: Rules::NEWEST });
    assert_eq!((line.kitchen().rules(), line.kitchen().guest_retention().default_keep_days), (Rules::NEWEST, 0));
}

#[test]
fn wrong_clock_makes_no_guest_older_and_keeps_none_for_longer() {
    let mut line = open();
    let place = |line: &mut Line, id| {
        line.order(id, &["bianca"]);
        (line.kitchen().now(), line.kitchen().wall())
    };
    let step = |line: &mut Line, days: i64| {
        line.wall_offset = line.wall_offset.strict_add_signed(days * DAY_MS.cast_signed());
        line.take_charge(false);
    };
    let count_days = |line: &Line, (at, wall)| line.kitchen().measure_certain_age(at, wall) / DAY_MS;
    let before = place(&mut line, "before");
    step(&mut line, 365);
    assert_eq!(count_days(&line, before), 0);
    let during = place(&mut line, "during");
    step(&mut line, -365);
    // The nodes are switched off for a weekend.
    step(&mut line, 3);
    assert_eq!([before, during].map(|placed| count_days(&line, placed)), [3, 3]);
}

#[test]
fn late_request_about_erased_order_stores_no_reason_and_causes_sweep() {
    let mut line = open();
    cook_for_guest(&mut line, "o1");
    collect(&mut line, "o1");
    change_guests(&mut line, json!({ "erase": { "order": "o1" } }));
    sweep(&mut line);
    line.caller.as_mut().unwrap().reason = "SECRET came back".to_owned();
    ask(&mut line, json!({ "change_order": { "order": "o1", "change": "undo_collection" } }));
    assert_eq!(list_rows_about_guest(&line), [""; 0]);
    assert_eq!(line.kitchen().guest_retention().erased_index, line.index);
}

#[test]
fn answer_about_added_allergen_is_erased_with_any_of_its_orders() {
    let mut line = open();
    cook_for_guest(&mut line, "o1");
    put(&mut line, declare("bianca", &["gluten", "sesame"], &[]));
    let incident = line.questions()[0].id;
    line.caller.as_mut().unwrap().reason = "told SECRET".to_owned();
    let (decision, actor, reason) = (Decision::Resolved, "ann".to_owned(), "told SECRET".to_owned());
    assert_eq!(line.request(Command::DecideIncident { incident, decision, actor, reason }), Reply::Done);
    line.call_as("ann", Role::Admin);
    collect(&mut line, "o1");
    assert_eq!(change_guests(&mut line, json!({ "erase": { "order": "o1" } })), Reply::Done);
    sweep(&mut line);
    assert_eq!(list_rows_about_guest(&line), [""; 0]);
}
