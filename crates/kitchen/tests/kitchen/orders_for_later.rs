//! Tests orders placed for a later time: when they start, when they are refused, and how they survive outages.

use brigade_kitchen::recipe::KEPT_MIN;
use brigade_kitchen::{AssignedOrder, Command, Directive, Entry, Millis, NewOrder, OrderStatus, Refusal, Reply};

use crate::line::Line;

pub const HOUR: Millis = 3_600_000;

pub fn new_order(id: &str, items: &[&str]) -> NewOrder {
    NewOrder::new(id.parse().unwrap(), items.iter().map(|item| item.parse().unwrap()).collect())
}

pub fn wall(line: &Line) -> u64 {
    line.kitchen().wall() - line.kitchen().now() + line.now
}

pub fn book(line: &mut Line, id: &str, pizzas: usize, in_ms: Millis) -> Reply {
    let ready_wall = Some(wall(line) + in_ms);
    line.request(Command::PlaceOrder(NewOrder { ready_wall, ..new_order(id, &vec!["plain"; pizzas]) }))
}

fn count_scheduled(line: &Line) -> usize {
    line.kitchen().scheduled_orders().count()
}

#[test]
fn scheduled_order_stays_out_of_queue_and_is_ready_on_time() {
    let mut line = Line::new(2, 2, 2, 0);
    book(&mut line, "later", 2, 120_000);
    line.pass(30_000);
    line.restore_third();
    let quote = line.kitchen().quote(&["plain".parse().unwrap()], 0, None).unwrap();
    assert_eq!((count_scheduled(&line), line.kitchen().meta().open_pizzas, quote.pizzas_ahead), (1, 0, 0));
    line.until("the order is ready", |line| line.end_of("later") == Some(OrderStatus::Ready));
    let order = line.archived(&"later".parse().unwrap()).unwrap().order;
    assert!(order.ended_at.unwrap().abs_diff(order.promised_at) < 20_000, "{order:?}");
    assert_eq!(line.kitchen().meta().review_at, None);
    line.assert_sound();
}

#[test]
fn scheduled_order_is_refused_if_time_is_too_soon_too_far_or_fully_booked() {
    let mut line = Line::new(1, 1, 2, 0);
    assert!(matches!(book(&mut line, "soon", 20, 1_000), Reply::Refused(Refusal::TooMuchAhead { .. })));
    assert!(matches!(book(&mut line, "far", 1, 31 * 24 * HOUR), Reply::Refused(Refusal::Invalid { .. })));
    assert!(matches!(book(&mut line, "a", 40, 48 * HOUR), Reply::Placed { .. }));
    assert_eq!(book(&mut line, "b", 40, 48 * HOUR), Reply::Refused(Refusal::FullyBooked));
    assert!(matches!(book(&mut line, "b", 40, 49 * HOUR), Reply::Placed { .. }));
    line.cancel("a");
    assert!(matches!(book(&mut line, "c", 40, 48 * HOUR), Reply::Placed { .. }));
    line.assert_sound();
}

#[test]
fn wall_clock_jump_affects_scheduled_order_only_after_full_cluster_outage() {
    for gap_measured in [true, false] {
        let mut line = Line::new(1, 1, 2, 0);
        book(&mut line, "lunch", 1, 12 * HOUR);
        line.take_charge(gap_measured);
        let (at, wall, epoch) = (line.now + 60_000, wall(&line) + 12 * HOUR, Some(line.kitchen().epoch()));
        line.main.apply(line.index + 1, &Entry { at, wall, epoch, asked: None, command: Command::DeadlinesDue });
        assert_eq!(count_scheduled(&line), usize::from(gap_measured));
    }
}

#[test]
fn stopped_kitchen_hands_scheduled_order_back_to_backend_only_when_nearly_due() {
    let mut line = Line::new(1, 1, 2, 0);
    let NewOrder { id, items, note, priority, ticket, .. } = new_order("b1", &["plain"]);
    let (promise_ms, ready_wall) = (48 * HOUR, Some(wall(&line) + 48 * HOUR));
    let assigned = AssignedOrder {
        allergy: Default::default(),
        id,
        assignment: 1,
        items,
        note,
        priority,
        promise_ms,
        ticket,
        ready_wall,
        late_ms: 0,
        is_restored: false,
        sale: Default::default(),
        ready_age_ms: None,
        receipt: String::new(),
        handover: Default::default(),
    };
    line.tenure(Command::TakeAssignment(assigned));
    line.direct("oven1", Directive::Maintain);
    for (ms, end) in [(47 * HOUR, None), (HOUR * 3 / 4, Some(OrderStatus::Returned))] {
        line.now += ms;
        line.tenure(Command::DeadlinesDue);
        assert_eq!(line.end_of("b1"), end);
    }
    line.assert_sound();
}

#[test]
fn retention_period_of_scheduled_order_starts_when_order_is_closed() {
    let mut line = Line::bare();
    line.configure(|s| s.archive_orders_max = KEPT_MIN);
    let close_orders = |line: &mut Line, numbers: std::ops::Range<u32>| {
        for id in numbers.map(|n| format!("o{n}")) {
            line.order(&id, &["plain"]);
            line.cancel(&id);
        }
    };
    let ids = ["before-cursor", "behind-cursor"];
    ids.iter().for_each(|id| drop(book(&mut line, id, 1, HOUR)));
    close_orders(&mut line, 0..90);
    line.cancel(ids[0]);
    close_orders(&mut line, 90..110);
    line.cancel(ids[1]);
    close_orders(&mut line, 110..150);
    assert!(ids.iter().all(|id| line.end_of(id).is_some()));
    close_orders(&mut line, 150..220);
    assert!(ids.iter().all(|id| line.end_of(id).is_none()));
    let count = |prefix: &[u8; 2]| line.main.archive.keys().filter(|key| key.starts_with(prefix)).count();
    assert_eq!([b"o/", b"n/", b"l/"].map(count), [100, 100, 0]);
    line.assert_sound();
}
