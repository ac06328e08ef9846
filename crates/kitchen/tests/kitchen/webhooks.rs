//! Tests the replicated webhook queue: ordering, back-off and limits.

use brigade_kitchen::recipe::built_in_menu;
use brigade_kitchen::state::invariants;
use brigade_kitchen::state::rows;
use brigade_kitchen::state::rows::InMemory;
use brigade_kitchen::webhooks::{
    FAILURES_MAX, LOGGED_MAX, PENDING_MAX, Retry, Secret, SendResult, Webhook, WebhookChange,
};
use brigade_kitchen::{Command, Entry, Epoch, Kitchen, Millis, Reply, Rules};
use serde_json::json;

/// A kitchen that has no devices and one webhook, named `w`.
#[derive(Default)]
struct Queue {
    kitchen: Kitchen,
    stored: InMemory,
    now: Millis,
}

impl Queue {
    /// Places and cancels `count` orders. This queues two deliveries per order.
    fn with_orders(count: u64) -> Self {
        let mut queue = Self::default();
        queue.apply(Command::RaiseRules { to: Rules::NEWEST });
        queue.apply(Command::PutRecipe { recipe: built_in_menu().remove(0) });
        let webhook = Webhook { id: "w".into(), url: String::new(), shop: None, secret: Secret([7; 32]) };
        queue.change(WebhookChange::Put { webhook, rotate_secret: false });
        for id in (0..count).map(|n| format!("o{n}")) {
            let new = json!({ "id": id, "items": ["margherita"], "priority": 0 });
            queue.apply(Command::PlaceOrder(serde_json::from_value(new).unwrap()));
            queue.apply(Command::CancelOrder { order: id.parse().unwrap(), reason: String::new() });
        }
        queue
    }

    fn apply(&mut self, command: Command) -> Reply {
        let entry = Entry { at: self.now, wall: 0, epoch: Some(Epoch(0)), asked: None, command };
        let applied = self.kitchen.apply(self.kitchen.index() + 1, &entry, &InMemory::new());
        rows::write(&mut self.stored, &applied.rows);
        applied.reply
    }

    fn change(&mut self, change: WebhookChange) -> Reply {
        let reply = self.apply(Command::ChangeWebhook(change));
        rows::write(&mut self.stored, &[self.kitchen.first_row()]);
        assert!(Kitchen::from_rows(self.stored.clone()).unwrap() == self.kitchen);
        invariants::check(&self.kitchen).unwrap();
        reply
    }

    fn record(&mut self, number: u64, attempts: u32, is_delivered: bool) -> Reply {
        let result = SendResult { wall: 0, is_delivered, text: String::new() };
        self.change(WebhookChange::RecordAttempt { id: "w".into(), number, attempts, result })
    }

    fn list_due(&self) -> Vec<u64> {
        self.kitchen.webhooks().list_due_deliveries("w", self.now).map(|delivery| delivery.number).collect()
    }
}

#[test]
fn failing_delivery_is_retried_for_three_days_without_blocking_other_orders() {
    let mut queue = Queue::with_orders(2);
    for attempts in 0..FAILURES_MAX {
        queue.now = queue.kitchen.webhooks().find_delivery("w", 1).unwrap().due_at;
        assert_eq!(queue.list_due(), [1, 3]);
        queue.record(1, attempts, false);
        assert!(!queue.list_due().contains(&1));
    }
    assert_eq!((queue.now / 3_600_000, queue.list_due()), (72, vec![2, 3]));
    queue.change(WebhookChange::Redeliver { id: "w".into(), number: None });
    assert_eq!(queue.list_due(), [1, 3]);
}

#[test]
fn stale_result_does_not_complete_redelivery() {
    let mut queue = Queue::with_orders(1);
    assert_eq!((queue.record(1, 0, true), queue.list_due()), (Reply::Done, vec![2]));
    queue.change(WebhookChange::Redeliver { id: "w".into(), number: Some(1) });
    assert_eq!((queue.record(1, 0, true), queue.list_due()), (Reply::Unchanged, vec![1]));
}

#[test]
fn oldest_deliveries_are_dropped_if_queue_is_full() {
    let mut queue = Queue::with_orders((PENDING_MAX + LOGGED_MAX) / 2 + 1);
    assert_eq!(queue.kitchen.webhooks().find("w").unwrap().counts, [PENDING_MAX, 0, LOGGED_MAX]);
    assert_eq!(queue.list_due()[0], LOGGED_MAX + 3);
    assert_eq!(queue.change(WebhookChange::Remove { id: "w".into() }), Reply::Done);
}

#[test]
fn changed_shop_drops_deliveries() {
    let mut queue = Queue::with_orders(1);
    queue.record(1, 0, true);
    for (shop, counts) in [(None, [1, 1, 0]), (Some("other".to_owned()), [0; 3])] {
        let webhook = Webhook { id: "w".into(), url: "new".into(), shop, secret: Secret([7; 32]) };
        queue.change(WebhookChange::Put { webhook, rotate_secret: false });
        assert_eq!(queue.kitchen.webhooks().find("w").unwrap().counts, counts);
    }
}

#[test]
fn restore_skips_delivery_numbers_used_since_backup() {
    let restored = Queue::with_orders(1).kitchen.restored(2, 10_000).unwrap();
    assert!(restored.meta().deliveries > Queue::with_orders(5).kitchen.meta().deliveries);
}

#[test]
fn retry_after_and_410_hold_back_all_orders() {
    let mut queue = Queue::with_orders(2);
    let fail = |queue: &mut Queue, attempts, retry| {
        let result = SendResult { wall: 0, is_delivered: false, text: String::new() };
        queue.change(WebhookChange::RecordFailure { id: "w".into(), number: 1, attempts, result, retry });
    };
    fail(&mut queue, 0, Retry { jitter_pct: 10, after_ms: 60_000, is_gone: false });
    for (now, due) in [(59_999, &[][..]), (60_000, &[3]), (66_000, &[1, 3])] {
        queue.now = now;
        assert_eq!(queue.list_due(), due);
    }
    fail(&mut queue, 1, Retry { is_gone: true, ..Retry::default() });
    queue.now += 86_400_000;
    assert!(queue.list_due().is_empty());
    queue.change(WebhookChange::Redeliver { id: "w".into(), number: None });
    assert_eq!(queue.list_due(), [1, 3]);
}
