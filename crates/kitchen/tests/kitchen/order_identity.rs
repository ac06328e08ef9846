//! Tests retries, reused IDs, and cancellations that arrive before their orders.

use brigade_kitchen::ticket::{EARLY_CANCELLATION_MS, EARLY_CANCELLATIONS_MAX, RETRY_MS};
use brigade_kitchen::{AuditContext, Command, Entry, NewOrder, OrderStatus, Refusal, Reply, Role};

use crate::line::Line;
use crate::orders_for_later::{HOUR, book, new_order};

fn is_retry(reply: &Reply) -> bool {
    matches!(reply, Reply::Placed { created: false, .. })
}

#[test]
fn retry_with_new_promise_and_reordered_items_is_accepted() {
    let mut line = Line::bare();
    line.order("o1", &["plain", "seen"]);
    let retry = NewOrder { promise_ms: Some(1_798_000), ..new_order("o1", &["seen", "plain"]) };
    assert!(is_retry(&line.request(Command::PlaceOrder(retry))));
}

#[test]
fn retry_is_accepted_only_if_ready_time_is_close_to_original() {
    let mut line = Line::bare();
    book(&mut line, "o1", 1, HOUR);
    line.now += 200_000;
    assert!(is_retry(&book(&mut line, "o1", 1, HOUR)));
    for reply in [book(&mut line, "o1", 1, 2 * HOUR), line.order("o1", &["plain"])] {
        assert!(matches!(reply, Reply::Refused(Refusal::OrderDiffers { field, .. }) if field == "ready_at"));
    }
}

#[test]
fn reusing_id_of_order_closed_long_ago_is_refused() {
    let mut line = Line::new(1, 1, 2, 0);
    line.order("table-7", &["plain"]);
    line.until("the order is ready", |line| line.end_of("table-7").is_some());
    assert!(is_retry(&line.order("table-7", &["plain"])));
    line.now += RETRY_MS + 1;
    assert!(matches!(line.order("table-7", &["plain"]), Reply::Refused(Refusal::OrderEnded { .. })));
}

#[test]
fn early_cancellation_applies_to_later_order_unless_cancellation_has_expired() {
    let mut line = Line::new(1, 1, 2, 0);
    line.cancel("o1");
    line.cancel("o2");
    line.restore_third();
    line.order("o1", &["plain"]);
    assert_eq!((line.end_of("o1"), line.kitchen().attempts().count()), (Some(OrderStatus::Cancelled), 0));
    line.now += EARLY_CANCELLATION_MS + 1;
    line.order("o2", &["plain"]);
    assert_eq!(line.end_of("o2"), None);
    line.assert_sound();
}

#[test]
fn early_cancellations_are_capped_per_shop_and_do_not_affect_other_shops() {
    let mut line = Line::bare();
    let mut send = |shop: &str, command| {
        line.index += 1;
        let asked = Some(AuditContext { actor: shop.to_owned(), role: Some(Role::Shop), ..AuditContext::default() });
        line.main.apply(line.index, &Entry { at: line.now + line.index, wall: 0, epoch: None, asked, command });
    };
    let cancel = |id: &str| Command::CancelOrder { order: id.parse().unwrap(), reason: String::new() };
    send("shop", cancel("own"));
    (0..=EARLY_CANCELLATIONS_MAX).for_each(|n| send("thief", cancel(&format!("o{n}"))));
    let orders = [("shop", "own"), ("shop", "o5"), ("thief", "o0"), ("thief", "o1")];
    orders.iter().for_each(|(shop, id)| send(shop, Command::PlaceOrder(new_order(id, &["plain"]))));
    assert_eq!(orders.map(|(_, id)| line.end_of(id).is_some()), [true, false, false, true]);
}
