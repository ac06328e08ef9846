//! Tests placing, refusing, cancelling and collecting orders.

use brigade_kitchen::{Command, Directive, Event, NewOrder, OrderStatus, PizzaState, Refusal, Reply};

use crate::line::Line;

fn refused(reply: Reply) -> Refusal {
    match reply {
        Reply::Refused(refusal) => refusal,
        other => panic!("not refused: {other:?}"),
    }
}

#[test]
fn order_with_inspections_is_made_and_packed() {
    let mut line = Line::new(2, 2, 2, 1);
    line.order("o1", &["seen", "seen", "strict"]);
    line.until("the order is ready", |l| l.end_of("o1") == Some(OrderStatus::Ready));
    assert_eq!(line.world.packed.len(), 3);
    assert!(line.count_questions() == 0 && !line.events.iter().any(|e| matches!(e, Event::Unverified { .. })));
    assert_eq!(line.kitchen().meta().packed, 3);
    line.assert_sound();
}

#[test]
fn repeated_order_request_returns_same_order_number() {
    let mut line = Line::new(1, 1, 1, 0);
    let Reply::Placed { number, created: true } = line.order("o1", &["plain"]) else { panic!("not accepted") };
    assert_eq!(line.order("o1", &["plain"]), Reply::Placed { number, created: false });
    line.until("it is ready", |l| l.end_of("o1").is_some());
    assert_eq!(line.order("o1", &["plain"]), Reply::Placed { number, created: false });
    line.pass(60_000);
    assert_eq!(line.world.packed.len(), 1);
    line.assert_sound();
}

#[test]
fn reused_order_id_with_different_content_is_refused() {
    let mut line = Line::new(1, 1, 1, 0);
    line.order("o1", &["plain"]);
    assert!(matches!(refused(line.order("o1", &["plain", "plain"])), Refusal::OrderDiffers { .. }));
    line.until("it is ready", |l| l.end_of("o1").is_some());
    assert!(matches!(refused(line.order("o1", &["seen"])), Refusal::OrderDiffers { .. }));
    line.assert_sound();
}

#[test]
fn invalid_orders_are_refused() {
    let mut line = Line::new(1, 1, 1, 0);
    assert!(matches!(refused(line.order("o1", &["hawaii"])), Refusal::UnknownRecipe { .. }));
    assert!(matches!(refused(line.order("o1", &[])), Refusal::Invalid { .. }));
    assert!(matches!(refused(line.order("o1", &["plain"; 101])), Refusal::Invalid { .. }));
    line.configure(|s| s.open_pizzas_max = 3);
    line.order("o1", &["plain", "plain"]);
    assert_eq!(refused(line.order("o2", &["plain", "plain"])), Refusal::CapacityExceeded { open: 2, max: 3 });
    line.assert_sound();
}

#[test]
fn draining_kitchen_finishes_orders_and_refuses_new_ones() {
    let mut line = Line::new(1, 1, 1, 0);
    line.order("o1", &["plain"]);
    line.request(Command::Drain { draining: true });
    assert_eq!(line.kitchen().status().text(), "DRAINING");
    assert_eq!(refused(line.order("o2", &["plain"])), Refusal::Draining);
    assert!(matches!(line.order("o1", &["plain"]), Reply::Placed { created: false, .. }));
    line.until("it is ready", |l| l.end_of("o1") == Some(OrderStatus::Ready));
    line.assert_sound();
}

#[test]
fn ready_order_is_collected_once() {
    let mut line = Line::new(1, 1, 1, 0);
    let collect = |line: &mut Line| line.request(Command::CollectOrder { order: "o1".parse().expect("a valid ID") });
    assert!(matches!(refused(collect(&mut line)), Refusal::UnknownOrder { .. }));
    line.order("o1", &["plain"]);
    assert!(matches!(refused(collect(&mut line)), Refusal::NotReady { .. }));
    line.until("it is ready", |l| l.end_of("o1").is_some());
    assert_eq!(collect(&mut line), Reply::Done);
    assert_eq!(collect(&mut line), Reply::Unchanged);
    assert_eq!(line.end_of("o1"), Some(OrderStatus::Collected));
    assert!(matches!(refused(line.cancel("o1")), Refusal::PointOfNoReturn { .. }));
    line.assert_sound();
}

/// Cancels an order while its pizza is in this state. The pizza must be thrown away, and all lanes must then be free.
#[track_caller]
fn cancel_in(state: PizzaState) {
    let mut line = Line::new(1, 1, 1, 1);
    line.order("o1", &["seen"]);
    if state == PizzaState::Baked {
        line.until_state(PizzaState::Baking);
        line.direct("a1", Directive::Hold);
    }
    line.until_state(state);
    assert_eq!(line.cancel("o1"), Reply::Done);
    if state == PizzaState::Baked {
        // The only robot is on hold, so a person has been asked to empty the oven.
        line.answer_all();
    }
    line.direct("a1", Directive::Resume);
    assert_eq!(line.end_of("o1"), Some(OrderStatus::Cancelled));
    assert_eq!(line.cancel("o1"), Reply::Unchanged);
    line.order("o2", &["plain"]);
    line.until("the next order is ready", |l| l.end_of("o2") == Some(OrderStatus::Ready));
    line.answer_all();
    line.pass(30_000);
    assert!(line.world.lanes.is_empty(), "{state:?}: {:?}", line.world.lanes);
    assert!(line.kitchen().attempts().next().is_none(), "{state:?}");
    line.assert_sound();
}

#[test]
fn cancelling_order_in_any_phase_frees_all_lanes() {
    use PizzaState as S;
    for state in
        [S::Prepping, S::Prepped, S::Loading, S::Baking, S::Baked, S::Unloading, S::Unloaded, S::Finishing, S::Finished]
    {
        cancel_in(state);
    }
}

#[test]
fn order_cancelled_before_start_is_not_made() {
    let mut line = Line::new(1, 1, 1, 0);
    line.order("o1", &["plain"]);
    line.order("o2", &["plain"]);
    assert_eq!(line.cancel("o2"), Reply::Done);
    line.pass(120_000);
    assert_eq!(line.world.packed.len(), 1);
    line.assert_sound();
}

#[test]
fn cancelling_packed_order_is_refused() {
    let mut line = Line::new(1, 1, 1, 0);
    line.order("o1", &["plain"]);
    line.until("it is ready", |l| l.end_of("o1").is_some());
    assert!(matches!(refused(line.cancel("o1")), Refusal::PointOfNoReturn { .. }));
    assert_eq!(line.cancel("o7"), Reply::Unchanged);
    line.assert_sound();
}

#[test]
fn orders_start_by_priority_and_then_by_promised_time() {
    let mut line = Line::new(1, 1, 1, 0);
    for (id, priority, promise_ms) in [("late", 0, 900_000), ("soon", 0, 100_000), ("vip", 5, 900_000)] {
        let items = vec!["plain".parse().expect("a valid ID")];
        let id = id.parse().expect("a valid ID");
        let new = NewOrder {
            allergy: Default::default(),
            consent: None,
            shown_conflicts: Default::default(),
            id,
            items,
            note: String::new(),
            priority,
            promise_ms: Some(promise_ms),
            ticket: Default::default(),
            ready_wall: None,
            handover: Default::default(),
            is_followed: false,
        };
        line.request(Command::PlaceOrder(new));
    }
    line.pass(200_000);
    let ended =
        |id: &str| line.archived(&id.parse().expect("a valid ID")).expect("the order is archived").order.ended_at;
    // `late` started immediately, because there were no other orders.
    assert!(ended("late") < ended("vip") && ended("vip") < ended("soon"));
    line.assert_sound();
}
