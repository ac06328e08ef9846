//! Tests restoring a kitchen under a new incarnation number. Open orders must restart with new order numbers, and the invariants must hold.

use brigade_kitchen::state::invariants;
use brigade_kitchen::{Kitchen, OrderStatus, PizzaState, Question};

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
