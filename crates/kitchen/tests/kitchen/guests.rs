//! Tests that a guest's data leaves every row, and only once the guest no longer needs it.

use brigade_kitchen::backend::feed::News;
use brigade_kitchen::{OrderStatus, Reply, Role};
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
