//! Tests restoring a kitchen under a new incarnation number. Open orders must restart with new order numbers, and the invariants must hold.

use brigade_kitchen::backend::assignment::SinceBackup;
use brigade_kitchen::state::invariants;
use brigade_kitchen::{BackendAnswer, Command, Kitchen, OrderStatus, PizzaState, Question, Reply};
use serde_json::{from_value, json};

use crate::allergies::collect;
use crate::doubts::{confirm, restore};
use crate::line::Line;

/// A log index that is far higher than any index in the tests.
const INDEX: u64 = 5_000_000;

#[test]
fn restored_kitchen_restarts_open_orders_with_new_numbers() {
    let mut line = Line::new(2, 3, 2, 2);
    for n in 0..6 {
        line.order(&format!("o{n}"), &["plain", "seen", "plain"]);
    }
    line.until("one order is ready and others are not", |l| {
        l.end_of("o0") == Some(OrderStatus::Ready) && l.kitchen().pizzas().any(|p| p.state == PizzaState::Packed)
    });
    let old = line.kitchen().clone();
    assert!(old.attempts().next().is_some() && old.orders().count() > 2, "the kitchen must be busy");
    let new = old.clone().restored(7, INDEX).expect("its rows can be read");
    assert_eq!(invariants::check(&new), Ok(()));
    assert_eq!((new.epoch().incarnation(), new.index()), (7, INDEX));
    assert!(new.attempts().next().is_none());
    assert!(new.incidents().all(|incident| matches!(incident.question, Question::MenuRestored { .. })));
    let ids = |k: &Kitchen| k.orders().map(|o| o.id.clone()).collect::<Vec<_>>();
    assert_eq!(ids(&new), ids(&old));
    let kept = [PizzaState::Queued];
    assert!(new.pizzas().all(|p| kept.contains(&p.state) && p.id.order > INDEX - 10 && p.id.order <= INDEX));
    let begun = old.pizzas().filter(|p| !kept.contains(&p.state)).count();
    let given_up = |k: &Kitchen| k.orders().map(|o| o.discarded.len()).sum::<usize>();
    assert_eq!(given_up(&new) - given_up(&old), begun, "started and packed pizzas are recorded as discarded");
}

/// Applies the backend's word that it has an order as READY.
fn bring_back(line: &mut Line, id: &str, dish: &str, age_ms: u64) -> Reply {
    let sale =
        json!({ "daily_number": 7, "prices": [{ "item": dish, "price": { "amount": 900, "currency": "EUR" } }] });
    let order = json!({
        "id": id, "assignment": 1, "items": [dish, dish], "priority": 0, "promise_ms": 0, "sale": sale, "ready_age_ms": age_ms,
        "ready_wall": (id == "booked").then_some(1),
    });
    line.tenure(Command::TakeAssignment(from_value(order).unwrap()))
}

#[test]
fn ready_order_returns_once_with_its_number_and_price() {
    for is_in_backup in [false, true] {
        let mut line = Line::new(1, 1, 2, 0);
        if is_in_backup {
            line.assign("o1", &["plain"], 1);
        }
        restore(&mut line);
        assert!(matches!(bring_back(&mut line, "o1", "plain", 60_000), Reply::Placed { .. }));
        assert_eq!(bring_back(&mut line, "o1", "plain", 60_000), Reply::Unchanged);
        let order = line.archived(&"o1".parse().unwrap()).unwrap().order;
        let total = line.kitchen().price_order(&order).unwrap().amount;
        assert_eq!((order.status, order.daily_number, total), (OrderStatus::Ready, 7, 1_800));
        bring_back(&mut line, "booked", "plain", 60_000);
        assert_eq!(line.end_of("booked"), Some(OrderStatus::Ready));
        assert_eq!(invariants::check(line.kitchen()), Ok(()));
        assert_eq!(invariants::check_archive(line.kitchen(), &line.main.archive), Ok(()));

        assert!(matches!(collect(&mut line, "o1"), Reply::Refused(_)), "staff must ask about an allergy");
        confirm(&mut line, "o1", &[], true);
        assert_eq!(collect(&mut line, "o1"), Reply::Done);
    }
}

#[test]
fn returned_food_keeps_its_age_and_needs_its_recipe() {
    let mut line = Line::new(1, 1, 2, 0);
    restore(&mut line);
    assert!(matches!(bring_back(&mut line, "o1", "unknown", 0), Reply::Refused(_)));
    bring_back(&mut line, "o1", "plain", 3 * 3_600_000);
    confirm(&mut line, "o1", &[], true);
    assert!(matches!(collect(&mut line, "o1"), Reply::Refused(_)));
    assert!(line.questions().iter().any(|open| matches!(open.question, Question::HoldingLimit { .. })));
}

#[test]
fn numbers_that_lost_orders_may_have_are_skipped_once() {
    for pause_ms in [0, 86_400_000] {
        let mut line = Line::new(1, 1, 2, 0);
        line.order("old", &["plain"]);
        line.cancel("old");
        restore(&mut line);
        line.now += pause_ms;
        let numbers = ["o1", "o2"].map(|id| {
            line.order(id, &["plain"]);
            line.kitchen().order(&id.parse().unwrap()).unwrap().daily_number
        });
        assert_eq!(numbers, if pause_ms == 0 { [1_101, 1_102] } else { [1_001, 1_002] });
    }
}

#[test]
fn second_restore_skips_numbers_that_backend_has_seen_since_first() {
    let mut line = Line::new(1, 1, 2, 0);
    restore(&mut line);
    let since_backup = Some(SinceBackup { collected: Vec::new(), highest_number: 1_133 });
    line.tenure(Command::FollowBackend(BackendAnswer { since_backup, ..BackendAnswer::default() }));
    line.order("o1", &["plain"]);
    assert_eq!(line.kitchen().orders().next().unwrap().daily_number, 2_201);
}
