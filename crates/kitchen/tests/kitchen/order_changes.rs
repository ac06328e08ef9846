//! Tests changing an order's items, cancelling a single pizza, and undoing the hand-out of an order.

use brigade_kitchen::backend::feed::News;
use brigade_kitchen::orders::changes::UNDO_MS;
use brigade_kitchen::{Command, OrderChange, OrderStatus, PizzaState, Question, Refusal, Reply};

use crate::line::Line;
use crate::orders_for_later::{HOUR, book, new_order};

fn change(line: &mut Line, change: OrderChange) -> Reply {
    line.request(Command::ChangeOrder { order: "o1".parse().unwrap(), change })
}

fn replace(line: &mut Line, items: &[&str]) -> Reply {
    change(line, OrderChange::Items { items: new_order("o1", items).items, previous: None })
}

fn is_too_late(reply: &Reply) -> bool {
    matches!(reply, Reply::Refused(Refusal::OrderState { .. }))
}

/// Waits for the order to finish, and returns the number and recipe of each pizza in it.
fn finish(line: &mut Line) -> Vec<String> {
    line.until("the order is ready", |line| line.end_of("o1") == Some(OrderStatus::Ready));
    line.assert_sound();
    line.archived(&"o1".parse().unwrap())
        .unwrap()
        .pizzas
        .iter()
        .map(|p| format!("{} {}", p.id.item, p.recipe))
        .collect()
}

#[test]
fn changing_items_keeps_started_pizza_and_replaces_queued_pizza() {
    let mut line = Line::new(1, 1, 2, 0);
    line.order("o1", &["plain", "plain"]);
    line.until_state(PizzaState::Prepping);
    assert!(is_too_late(&replace(&mut line, &["seen"])));
    assert_eq!(replace(&mut line, &["seen", "plain", "seen"]), Reply::Done);
    assert_eq!(replace(&mut line, &["seen", "plain", "seen"]), Reply::Unchanged);
    assert!(matches!(line.order("o1", &["plain", "plain"]), Reply::Placed { created: false, .. }));
    assert_eq!(finish(&mut line), ["0 plain", "2 seen", "3 seen"]);
    assert_eq!(line.kitchen().meta().discarded, 0);
    assert!(is_too_late(&replace(&mut line, &["plain"])));
}

#[test]
fn cancelled_pizza_is_recorded_and_rest_of_order_can_be_remade() {
    for state in [PizzaState::Prepping, PizzaState::Baking, PizzaState::Packed] {
        let mut line = Line::new(1, 1, 2, 0);
        line.order("o1", &["plain", "plain"]);
        line.until_state(state);
        let pizza = line.pizza().id;
        assert_eq!(change(&mut line, OrderChange::CancelPizza { pizza }), Reply::Done);
        assert_eq!(change(&mut line, OrderChange::CancelPizza { pizza }), Reply::Unchanged);
        let remake = line.request(Command::RemakePizza { pizza, actor: "ann".into(), reason: "torn".into() });
        assert!(matches!(remake, Reply::Refused(Refusal::NothingToRemake { .. })));
        let is_asked = line.questions().iter().any(|i| i.question == Question::RemoveFromCounter { pizza });
        assert_eq!(is_asked, state == PizzaState::Packed);
        line.until_state(PizzaState::Baking);
        line.request(Command::RemakePizza { pizza: line.pizza().id, actor: "ann".into(), reason: "torn".into() });
        assert_eq!(finish(&mut line), ["1 plain"]);
        assert_eq!(line.kitchen().meta().food.records, 3);
    }
}

#[test]
fn cancelling_last_unpacked_pizza_makes_order_ready() {
    let mut line = Line::new(1, 1, 2, 0);
    line.order("o1", &["plain", "plain"]);
    line.until_state(PizzaState::Packed);
    let pizza = line.kitchen().pizzas().next_back().unwrap().id;
    change(&mut line, OrderChange::CancelPizza { pizza });
    assert_eq!(line.end_of("o1"), Some(OrderStatus::Ready));
    line.assert_sound();
}

#[test]
fn items_added_to_scheduled_order_need_capacity_and_do_not_start_early() {
    let mut line = Line::new(1, 1, 2, 0);
    book(&mut line, "party", 40, HOUR);
    book(&mut line, "o1", 1, HOUR);
    assert_eq!(replace(&mut line, &["plain"; 40]), Reply::Refused(Refusal::FullyBooked));
    assert_eq!(replace(&mut line, &["plain"; 2]), Reply::Done);
    assert_eq!(line.kitchen().meta().open_pizzas, 0);
    line.assert_sound();
}

#[test]
fn each_backend_change_request_is_answered_once() {
    let mut line = Line::bare();
    line.assign("o1", &["plain"], 1);
    for (assignment, number, item) in [(1, 1, "soup"), (1, 3, "seen"), (1, 3, "seen"), (1, 2, "plain"), (2, 4, "plain")]
    {
        change(
            &mut line,
            OrderChange::BackendItems { assignment, number, items: vec![item.parse().unwrap()], revision: None },
        );
    }
    let answers = line.kitchen().feed().filter_map(|outcome| match &outcome.news {
        News::Items { items, answered, refusal, .. } => Some((*answered, items[0].recipe.as_str(), refusal.is_some())),
        _ => None,
    });
    assert_eq!(answers.collect::<Vec<_>>(), [(1, "plain", true), (3, "seen", false)]);
}

#[test]
fn hand_out_can_be_undone_for_a_short_while() {
    let mut line = Line::new(1, 1, 2, 0);
    line.order("o1", &["plain"]);
    assert!(is_too_late(&change(&mut line, OrderChange::UndoCollection)));
    finish(&mut line);
    for (wait_ms, status) in [(UNDO_MS, OrderStatus::Ready), (UNDO_MS + 1, OrderStatus::Collected)] {
        line.request(Command::CollectOrder { order: "o1".parse().unwrap() });
        line.now += wait_ms;
        change(&mut line, OrderChange::UndoCollection);
        assert_eq!(line.end_of("o1"), Some(status));
    }
}

#[test]
fn stale_backend_change_does_not_revive_cancelled_pizza() {
    let mut line = Line::bare();
    line.assign("o1", &["plain"; 2], 1);
    let revision = line.kitchen().orders().next().map(brigade_kitchen::Order::count_edits);
    let pizza = line.pizza().id;
    change(&mut line, OrderChange::CancelPizza { pizza });
    let items = new_order("o1", &["plain", "plain", "seen"]).items;
    assert!(is_too_late(&change(&mut line, OrderChange::BackendItems { assignment: 1, number: 1, items, revision })));
}
