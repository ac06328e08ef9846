//! Tests archive retention. All replicas must delete the same rows, a few at a time, and only if the rules version supports retention.

use brigade_kitchen::orders::food_safety::{FORMAT, KeptRecord, archive_key as record_key, number_of};
use brigade_kitchen::recipe::KEPT_MIN;
use brigade_kitchen::state::rows::InMemory;
use brigade_kitchen::{Archive, Command, OrderStatus, Reply};

use crate::line::Line;

fn line_that_keeps(orders: u32, records: u32) -> Line {
    let mut line = Line::new(2, 4, 2, 0);
    line.configure(|s| (s.archive_orders_max, s.food_safety_records_max) = (orders, records));
    line
}

/// Places orders and cancels them, so that they are archived immediately.
fn order_and_cancel(line: &mut Line, numbers: std::ops::RangeInclusive<u32>) {
    for n in numbers {
        line.order(&format!("o{n}"), &["plain"]);
        line.cancel(&format!("o{n}"));
    }
}

fn is_kept(line: &Line, n: u32) -> bool {
    line.end_of(&format!("o{n}")).is_some()
}

#[test]
fn oldest_orders_are_deleted_if_archive_exceeds_limit() {
    let mut line = line_that_keeps(KEPT_MIN, 0);
    order_and_cancel(&mut line, 1..=KEPT_MIN);
    assert!(is_kept(&line, 1), "orders up to the limit are kept");
    order_and_cancel(&mut line, KEPT_MIN + 1..=KEPT_MIN + 3);
    assert_eq!([1, 2, 3, 4].map(|n| is_kept(&line, n)), [false, false, false, true]);
    assert_eq!(line.kitchen().meta().orders_let_go, 3);
    line.assert_sound();
}

#[test]
fn orders_are_deleted_gradually_after_limit_is_lowered() {
    let mut line = line_that_keeps(0, 0);
    order_and_cancel(&mut line, 1..=KEPT_MIN + 50);
    assert!(is_kept(&line, 1), "0 means no limit");
    line.configure(|s| s.archive_orders_max = KEPT_MIN);
    let deleted = line.kitchen().meta().orders_let_go;
    assert!((1..10).contains(&deleted), "one entry deleted {deleted} orders");
    for _ in 0..50 {
        line.request(Command::Drain { draining: false });
    }
    assert_eq!((is_kept(&line, 50), is_kept(&line, 51)), (false, true));
    line.assert_sound();
}

#[test]
fn deleted_order_can_be_placed_again() {
    let mut line = line_that_keeps(KEPT_MIN, 0);
    order_and_cancel(&mut line, 1..=KEPT_MIN + 1);
    assert!(matches!(line.order("o2", &["plain"]), Reply::Placed { created: false, .. }), "it is still archived");
    assert!(matches!(line.order("o1", &["plain"]), Reply::Placed { created: true, .. }));
}

#[test]
fn oldest_food_safety_records_are_deleted_first() {
    let mut line = line_that_keeps(0, KEPT_MIN);
    for n in 0..13 {
        let order = format!("o{n}");
        line.order(&order, &["plain"; 8]);
        line.until("it is ready", |l| l.end_of(&order) == Some(OrderStatus::Ready));
    }
    let food = &line.kitchen().meta().food;
    assert!(food.records >= 104 && food.records - food.let_go == u64::from(KEPT_MIN), "{food:?}");
    let kept: Vec<u64> = line.main.archive.keys().filter_map(|key| number_of(key)).collect();
    assert_eq!(kept, (food.let_go + 1..=food.records).collect::<Vec<_>>());
    let (_, first) = line.main.archive.next(&record_key(0)).expect("records are kept");
    let first = KeptRecord::read(&first).expect("it can be read").line;
    assert!(first.starts_with(&format!("{FORMAT},{},", food.let_go + 1)), "{first}");
    line.assert_sound();
}

#[test]
fn archive_limit_below_minimum_is_refused() {
    let mut line = line_that_keeps(0, 0);
    let mut settings = line.kitchen().settings().clone();
    settings.archive_orders_max = KEPT_MIN - 1;
    assert!(matches!(line.request(Command::Configure { settings }), Reply::Refused(_)));
}

#[test]
fn in_memory_archive_finds_next_row() {
    let archive = InMemory::from([(vec![1], vec![7]), (vec![3], vec![8])]);
    assert_eq!(archive.next(&[1]), Some((vec![3], vec![8])));
    assert_eq!(archive.next(&[3]), None);
}
