//! Tests which orders a kitchen with opening hours accepts, and the edits of an order's time and note.

use brigade_kitchen::hours::{Hours, Period, Zone};
use brigade_kitchen::{
    AssignedOrder, Command, Directive, Edit, Millis, OrderChange, OrderStatus, PizzaState, Refusal, Reply, Timing,
};

use crate::line::Line;
use crate::orders_for_later::{HOUR, book, new_order, wall};

/// Opens the kitchen every day from 11:00 to 22:00 UTC, with the last order at 21:30. Sets the clock to `hour`:`minute` of the next day.
fn set_hours(line: &mut Line, hour: u64, minute: u64) {
    line.wall_offset = wall(line).next_multiple_of(24 * HOUR) + hour * HOUR + minute * 60_000 - line.now;
    let week = vec![vec![Period { opens: 11 * 60, closes: 22 * 60 }]; 7];
    let hours = Hours { week, exceptions: Vec::new(), last_order_ms: HOUR / 2, zone: Zone::default() };
    assert_eq!(line.request(Command::PutHours { hours: Some(hours) }), Reply::Done);
}

fn refuse_until(line: &Line, in_ms: Millis) -> Reply {
    Reply::Refused(Refusal::Closed { opens_wall: Some(wall(line) + in_ms) })
}

fn edit(line: &mut Line, id: &str, edit: Edit) -> Reply {
    line.request(Command::ChangeOrder { order: id.parse().unwrap(), change: OrderChange::Edit(edit) })
}

fn move_to(ready_wall: Option<u64>) -> Edit {
    Edit { time: Some(Timing { ready_wall, promise_ms: None }), ..Edit::default() }
}

#[test]
fn closed_kitchen_takes_only_orders_that_are_due_while_it_is_open() {
    let mut line = Line::new(1, 1, 2, 0);
    set_hours(&mut line, 8, 0);
    assert_eq!(line.order("now", &["plain"]), refuse_until(&line, 3 * HOUR));
    assert_eq!(book(&mut line, "early", 1, 3 * HOUR - 1), refuse_until(&line, 3 * HOUR));
    assert_eq!(book(&mut line, "night", 1, 14 * HOUR + 1), refuse_until(&line, 27 * HOUR));
    for (id, in_ms) in [("opening", 3 * HOUR), ("closing", 14 * HOUR)] {
        assert!(matches!(book(&mut line, id, 1, in_ms), Reply::Placed { .. }), "{id}");
    }
    line.request(Command::PutHours { hours: None });
    assert!(matches!(line.order("now", &["plain"]), Reply::Placed { .. }));
    line.assert_sound();
}

#[test]
fn order_before_last_order_time_is_made_and_its_retry_is_recognized_afterwards() {
    let mut line = Line::new(1, 1, 2, 0);
    set_hours(&mut line, 21, 29);
    assert!(matches!(line.order("last", &["plain"; 6]), Reply::Placed { created: true, .. }));
    line.pass(61_000);
    assert!(matches!(line.order("too-late", &["plain"]), Reply::Refused(Refusal::Closed { .. })));
    assert!(matches!(line.order("last", &["plain"; 6]), Reply::Placed { created: false, .. }));
    line.until("the order is ready", |line| line.end_of("last") == Some(OrderStatus::Ready));
    line.assert_sound();
}

#[test]
fn order_for_later_is_accepted_while_kitchen_drains_or_its_devices_are_off() {
    let mut line = Line::new(1, 1, 2, 0);
    line.request(Command::Drain { draining: true });
    line.direct("oven1", Directive::Maintain);
    assert!(matches!(book(&mut line, "tomorrow", 2, 24 * HOUR), Reply::Placed { .. }));
    assert_eq!(book(&mut line, "soon", 1, HOUR / 4), Reply::Refused(Refusal::Draining));
    line.assert_sound();
}

#[test]
fn new_hours_hand_back_backend_orders_outside_them_and_keep_local_ones() {
    let mut line = Line::new(1, 1, 2, 0);
    let ready_wall = wall(&line).next_multiple_of(24 * HOUR) + 23 * HOUR;
    let (in_ms, order) = (ready_wall - wall(&line), new_order("theirs", &["plain"]));
    book(&mut line, "ours", 1, in_ms);
    line.tenure(Command::TakeAssignment(AssignedOrder {
        allergy: Default::default(),
        id: order.id,
        assignment: 1,
        items: order.items,
        note: order.note,
        priority: 0,
        promise_ms: in_ms,
        ticket: order.ticket,
        ready_wall: Some(ready_wall),
        late_ms: 0,
        is_restored: false,
        sale: Default::default(),
        ready_age_ms: None,
        receipt: String::new(),
        handover: Default::default(),
    }));
    set_hours(&mut line, 0, 0);
    assert_eq!((line.end_of("theirs"), line.end_of("ours")), (Some(OrderStatus::Returned), None));
    line.assert_sound();
}

#[test]
fn order_for_later_can_be_moved_and_then_made_now() {
    let mut line = Line::new(1, 1, 2, 0);
    book(&mut line, "a", 2, HOUR);
    let later = Some(wall(&line) + 5 * HOUR);
    assert_eq!(edit(&mut line, "a", Edit { note: Some("thin".to_owned()), ..move_to(later) }), Reply::Done);
    let order = line.kitchen().scheduled_orders().next().unwrap();
    assert_eq!((order.ready_wall, order.note.as_str(), order.promised_at), (later, "thin", line.now + 5 * HOUR));
    assert_eq!(edit(&mut line, "a", move_to(None)), Reply::Done);
    line.until("the order is ready", |line| line.end_of("a") == Some(OrderStatus::Ready));
    assert_eq!(line.world.packed.len(), 2);
    line.assert_sound();
}

#[test]
fn refused_edit_changes_nothing() {
    let mut line = Line::new(1, 1, 2, 0);
    set_hours(&mut line, 12, 0);
    book(&mut line, "later", 1, HOUR);
    line.order("started", &["plain"]);
    line.until("a pizza is baking", |line| line.kitchen().pizzas().any(|pizza| pizza.state == PizzaState::Baking));
    let before: Vec<_> = line.kitchen().orders().cloned().collect();
    let (note, items) = (Some("thin".to_owned()), Some(vec!["calzone".parse().unwrap()]));
    for (id, change) in [
        ("started", move_to(Some(wall(&line) + HOUR))),
        ("later", Edit { note: note.clone(), ..move_to(Some(wall(&line) + 12 * HOUR)) }),
        ("later", Edit { note: note.clone(), ..move_to(Some(1)) }),
        ("later", Edit { note, items, ..move_to(Some(wall(&line) + 2 * HOUR)) }),
    ] {
        assert!(matches!(edit(&mut line, id, change.clone()), Reply::Refused(_)), "{id}: {change:?}");
    }
    assert!(line.kitchen().orders().eq(&before));
    line.assert_sound();
}
