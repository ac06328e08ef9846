//! Tests orders assigned by the backend. An order may start only while the assignment lease is valid, and only after the backend has
//! acknowledged its STARTING status. No order may be made twice.

use brigade_kitchen::backend::feed::News;
use brigade_kitchen::{BackendAnswer, Command, OrderStatus, PizzaState as S, Reply};

use crate::line::Line;

/// Returns a kitchen with a simulated backend. The backend acknowledges outcomes only when the test calls `apply_backend_answer`.
fn line() -> Line {
    let mut line = Line::new(1, 1, 1, 0);
    line.backend_answers = false;
    line
}

fn status(line: &Line, id: &str) -> Option<OrderStatus> {
    let open = line.kitchen().order(&id.parse().expect("a valid ID")).map(|o| o.status);
    open.or_else(|| line.end_of(id))
}

fn acknowledge_all(line: &mut Line) {
    let last = line.kitchen().meta().feed_last;
    line.apply_backend_answer(last);
}

fn hold(line: &mut Line, held: bool) {
    line.request(Command::HoldZone { zone: String::new(), held, actor: "op".to_owned() });
}

fn news(line: &Line) -> Vec<String> {
    let word = |news: &News| match news {
        News::Items { order, .. } => format!("{order} changed"),
        News::Order { order, assignment, status, .. } => format!("{order}/{assignment} {}", status.as_str()),
        News::Starting { order, assignment } => format!("{order}/{assignment} STARTING"),
        News::Kitchen { status } => status.clone(),
        News::Escalation { device, .. } => device.to_string(),
        News::Erased { order, .. } => format!("{order} erased"),
    };
    line.kitchen().feed().map(|o| word(&o.news)).collect()
}

#[test]
fn backend_order_starts_only_after_starting_status_is_acknowledged() {
    let mut line = line();
    acknowledge_all(&mut line);
    line.assign("o1", &["plain"], 1);
    // The scheduler runs only after an entry is applied. Apply an entry now, so that the test would notice if the scheduler started the
    // order too early.
    line.configure(|settings| settings.remakes_max += 1);
    line.pass(60_000);
    assert_eq!(status(&line, "o1"), Some(OrderStatus::Accepted));
    assert_eq!(news(&line), ["o1/1 ACCEPTED", "o1/1 STARTING"]);
    acknowledge_all(&mut line);
    line.pass(1_000);
    assert_eq!(status(&line, "o1"), Some(OrderStatus::InProgress));
    line.until("it is ready", |l| l.end_of("o1") == Some(OrderStatus::Ready));
    assert_eq!(news(&line), ["o1/1 IN_PROGRESS", "o1/1 READY"]);
    line.assert_sound();
}

#[test]
fn expired_assignment_lease_blocks_only_unstarted_backend_orders() {
    let mut line = line();
    line.assign("first", &["plain"], 1);
    line.assign("second", &["plain"], 1);
    acknowledge_all(&mut line);
    line.until("the first order has started", |l| status(l, "first") == Some(OrderStatus::InProgress));
    line.outage(310_000);
    line.pass(100);
    assert!(line.kitchen().lease_is_over());
    line.order("local", &["plain"]);
    line.until("the local order is ready", |l| l.end_of("local") == Some(OrderStatus::Ready));
    assert_eq!(status(&line, "first"), Some(OrderStatus::Ready));
    assert_eq!(status(&line, "second"), Some(OrderStatus::Accepted));
    acknowledge_all(&mut line);
    line.until("the second order is ready", |l| l.end_of("second") == Some(OrderStatus::Ready));
    line.assert_sound();
}

#[test]
fn revocation_overrides_acknowledgement_in_same_response() {
    let mut line = line();
    line.assign("o1", &["plain"], 1);
    let acknowledged = line.kitchen().meta().feed_last;
    let (lease_until, revoked) = (line.now + 300_000, vec![("o1".parse().expect("a valid ID"), 1)]);
    line.tenure(Command::FollowBackend(BackendAnswer {
        lease_until,
        acknowledged,
        revoked,
        ..BackendAnswer::default()
    }));
    line.pass(60_000);
    assert_eq!(status(&line, "o1"), Some(OrderStatus::Returned));
    line.assert_sound();
}

#[test]
fn revocation_of_older_assignment_is_ignored() {
    let mut line = line();
    line.assign("o1", &["plain"], 3);
    let revoked = vec![("o1".parse().expect("a valid ID"), 2)];
    line.tenure(Command::FollowBackend(BackendAnswer { revoked, ..BackendAnswer::default() }));
    assert_eq!(status(&line, "o1"), Some(OrderStatus::Accepted));
    line.assert_sound();
}

#[test]
fn assignment_is_idempotent() {
    let mut line = line();
    line.assign("o1", &["plain"], 1);
    assert_eq!(line.assign("o1", &["plain"], 1), Reply::Unchanged);
    line.backend_answers = true;
    acknowledge_all(&mut line);
    line.until("it is ready", |l| l.end_of("o1") == Some(OrderStatus::Ready));
    acknowledge_all(&mut line);
    assert_eq!(line.assign("o1", &["plain"], 1), Reply::Unchanged);
    assert_eq!(news(&line), ["o1/1 READY"], "the outcome is reported again, in case the backend missed it");
    line.assert_sound();
}

#[test]
fn returned_order_can_be_assigned_again() {
    let mut line = line();
    line.direct("b1", brigade_kitchen::Directive::Maintain);
    line.assign("o1", &["plain"], 1);
    line.pass(15_000);
    assert_eq!(status(&line, "o1"), Some(OrderStatus::Returned));
    line.direct("b1", brigade_kitchen::Directive::Resume);
    assert_eq!(line.assign("o1", &["plain"], 1), Reply::Unchanged, "assignment 1 was returned");
    line.backend_answers = true;
    assert!(matches!(line.assign("o1", &["plain"], 2), Reply::Placed { created: true, .. }));
    line.until("it is ready", |l| l.end_of("o1") == Some(OrderStatus::Ready));
    line.assert_sound();
    line.main.archive.remove(&brigade_kitchen::orders::order::archive_key(&"o1".parse().unwrap()));
    assert!(line.wrong().unwrap().contains("does not match"), "a backup without the order is refused");
}

#[test]
fn hold_keeps_order_while_it_can_be_on_time() {
    for (announced_ms, kept_ms) in [(None, 1_200_000), (Some(600_000), 1_200_000), (Some(1_800_000), 5_000)] {
        let mut line = line();
        line.assign("o1", &["plain"], 1);
        hold(&mut line, true);
        announced_ms.map(|duration_ms| line.request(Command::AnnouncePause { duration_ms }));
        line.pass(kept_ms);
        assert_eq!(status(&line, "o1"), Some(OrderStatus::Accepted), "{announced_ms:?}");
        line.pass(if kept_ms > 5_000 { 599_000 } else { 60_000 });
        assert_eq!(status(&line, "o1"), Some(OrderStatus::Returned), "{announced_ms:?}");
        line.assert_sound();
    }
}

#[test]
fn order_that_no_other_kitchen_could_take_stays_through_breakdown() {
    let mut line = line();
    line.assign("o1", &["plain"], 1);
    line.direct("b1", brigade_kitchen::Directive::Maintain);
    let staying = ["o1".parse().unwrap()].into();
    line.tenure(Command::FollowBackend(BackendAnswer { staying, ..BackendAnswer::default() }));
    line.pass(600_000);
    assert_eq!(status(&line, "o1"), Some(OrderStatus::Accepted));
    line.apply_backend_answer(0);
    line.pass(1_000);
    assert_eq!(status(&line, "o1"), Some(OrderStatus::Returned));
    line.assert_sound();
}

#[test]
fn returned_order_gets_its_number_back() {
    let mut line = line();
    let read_number = |line: &Line, id: &str| line.kitchen().order(&id.parse().unwrap()).unwrap().daily_number;
    line.assign("o1", &["plain"], 1);
    let revoked = vec![("o1".parse().unwrap(), 1)];
    line.tenure(Command::FollowBackend(BackendAnswer { revoked, ..BackendAnswer::default() }));
    line.assign("o2", &["plain"], 1);
    line.assign("o1", &["plain"], 2);
    assert_eq!(["o1", "o2"].map(|id| read_number(&line, id)), [1, 2]);
    line.assert_sound();
}

#[test]
fn assignment_conflicting_with_local_order_is_returned() {
    let mut line = line();
    acknowledge_all(&mut line);
    line.order("o1", &["plain"]);
    line.assign("o1", &["plain"], 1);
    assert_eq!(news(&line), ["o1/1 RETURNED"]);
    line.until("the local order is ready", |l| l.end_of("o1") == Some(OrderStatus::Ready));
    line.assert_sound();
}

#[test]
fn refused_assignment_is_returned() {
    let mut line = line();
    acknowledge_all(&mut line);
    assert!(matches!(line.assign("o1", &["nowhere"], 1), Reply::Refused(_)));
    assert_eq!(news(&line), ["o1/1 RETURNED"]);
    line.assert_sound();
}

#[test]
fn only_next_two_backend_orders_are_reported_as_starting() {
    let mut line = line();
    for n in 0..20 {
        line.assign(&format!("o{n}"), &["plain"], 1);
    }
    let starting = |l: &Line| news(l).iter().filter(|n| n.ends_with("STARTING")).count();
    assert_eq!(starting(&line), 2);
    acknowledge_all(&mut line);
    line.until("one order has started", |l| l.state() == Some(S::Prepping));
    assert_eq!(starting(&line), 1, "one more order is announced");
    line.assert_sound();
}

#[test]
fn assignment_lease_is_invalid_after_cold_start() {
    let mut line = line();
    line.assign("o1", &["plain"], 1);
    hold(&mut line, true);
    acknowledge_all(&mut line);
    line.take_charge(false);
    hold(&mut line, false);
    line.pass(20_000);
    assert_eq!(status(&line, "o1"), Some(OrderStatus::Accepted));
    line.assert_sound();
}

#[test]
fn outcomes_are_kept_in_order_until_acknowledged() {
    let mut line = line();
    line.assign("o1", &["plain"], 1);
    acknowledge_all(&mut line);
    line.until("it is ready", |l| l.end_of("o1").is_some());
    let numbers: Vec<u64> = line.kitchen().feed().map(|o| o.number).collect();
    assert!(numbers.len() > 1 && numbers.windows(2).all(|pair| pair[1] == pair[0] + 1));
    let last = *numbers.last().expect("there are outcomes");
    line.apply_backend_answer(last - 1);
    assert_eq!(line.kitchen().feed().map(|o| o.number).collect::<Vec<_>>(), [last]);
    line.apply_backend_answer(last - 1);
    assert_eq!(line.kitchen().feed().count(), 1);
    line.assert_sound();
}

#[test]
fn kitchens_clock_times_order_for_later_unless_it_is_far_off() {
    const HOUR: u64 = 3_600_000;
    // Each case has the time until the order is due by the kitchen's clock and by the backend's, and the time that counts.
    for (by_kitchen, by_backend, expected) in [(HOUR, 0, HOUR), (HOUR, 2 * HOUR, HOUR), (500_000 * HOUR, HOUR, HOUR)] {
        let mut line = line();
        let ready_wall = line.kitchen().wall() + by_kitchen;
        let assigned = serde_json::json!({
            "id": "a", "assignment": 1, "items": ["plain"], "priority": 0, "promise_ms": by_backend, "ready_wall": ready_wall,
        });
        line.tenure(Command::TakeAssignment(serde_json::from_value(assigned).unwrap()));
        let order = line.kitchen().orders().next().unwrap();
        assert_eq!((order.promised_at - order.placed_at).div_ceil(60_000), expected / 60_000, "{by_backend}");
    }
}
