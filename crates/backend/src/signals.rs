//! Wakes tasks waiting for changes to a kitchen or an order. A signal carries no data: the woken task reads the database.
//!
//! A missed signal can delay an order, but never causes one to be lost. Callers must first subscribe, then read the database, then wait.

use std::collections::HashMap;
use std::sync::Arc;

use parking_lot::Mutex;
use tokio::sync::watch;

use brigade_protocol::Id;

/// The change signals of one backend instance. Clones share the same signals.
#[derive(Clone, Default)]
pub(crate) struct ChangeSignals(Arc<Mutex<HashMap<String, watch::Sender<u64>>>>);

/// A subscription to one signal. Its value changes each time the signal is sent.
pub(crate) type Subscription = watch::Receiver<u64>;

impl ChangeSignals {
    /// Subscribes to changes to a kitchen.
    pub(crate) fn subscribe_to_kitchen(&self, kitchen: &Id) -> Subscription {
        self.subscribe(format!("k/{kitchen}"))
    }

    /// Subscribes to changes to an order.
    pub(crate) fn subscribe_to_order(&self, order: &Id) -> Subscription {
        self.subscribe(format!("o/{order}"))
    }

    /// Wakes the tasks waiting for changes to this kitchen.
    pub(crate) fn signal_kitchen(&self, kitchen: &str) {
        self.signal(&format!("k/{kitchen}"));
    }

    /// Wakes the tasks waiting for changes to this order.
    pub(crate) fn signal_order(&self, order: &str) {
        self.signal(&format!("o/{order}"));
    }

    /// Wakes all waiting tasks.
    pub(crate) fn signal_all(&self) {
        let signals = self.0.lock();
        signals.values().for_each(|signal| signal.send_modify(|count| *count += 1));
    }

    /// Wakes all waiting tasks, without counting as a change to any kitchen or order.
    pub(crate) fn wake_all(&self) {
        self.0.lock().values().for_each(|signal| signal.send_modify(|_| {}));
    }

    fn subscribe(&self, key: String) -> Subscription {
        let mut signals = self.0.lock();
        signals.entry(key).or_insert_with(|| watch::channel(0).0).subscribe()
    }

    fn signal(&self, key: &str) {
        let mut signals = self.0.lock();
        let Some(signal) = signals.get(key) else { return };
        if signal.is_closed() {
            // Remove the signal, because it has no subscribers left. Otherwise, the map would keep an entry for every order that a client
            // has ever watched.
            signals.remove(key);
        } else {
            signal.send_modify(|count| *count += 1);
        }
    }

    /// Removes signals without subscribers.
    pub(crate) fn sweep(&self) {
        let mut signals = self.0.lock();
        signals.retain(|_, signal| !signal.is_closed());
    }
}

/// Tracks sequence numbers that may become visible out of order, as they do with concurrent transactions.
#[derive(Clone, Debug, Default)]
pub(crate) struct Tail {
    /// Low watermark: all sequence numbers up to this one have been seen or skipped.
    pub low: u64,
    seen: std::collections::BTreeSet<u64>,
    gap_since_ms: Option<u64>,
}

/// How long to wait for a missing sequence number, in milliseconds. A number is missing if its transaction is still open or has been rolled
/// back.
const GAP_MS: u64 = 2_000;

impl Tail {
    /// Creates a tail that starts after the number `low`.
    pub(crate) fn after(low: u64) -> Self {
        Self { low, ..Self::default() }
    }

    /// Returns true if the number has not been seen before.
    pub(crate) fn is_new(&mut self, number: u64) -> bool {
        number > self.low && self.seen.insert(number)
    }

    /// Advances `low` past numbers that have been seen, and past numbers that have been missing for `GAP_MS`.
    pub(crate) fn advance(&mut self, now_ms: u64) {
        while self.seen.remove(&(self.low + 1)) {
            self.low += 1;
            self.gap_since_ms = None;
        }
        if self.seen.is_empty() {
            self.gap_since_ms = None;
        } else if now_ms.saturating_sub(*self.gap_since_ms.get_or_insert(now_ms)) >= GAP_MS {
            self.low = self.seen.first().map_or(self.low, |next| next - 1);
            self.gap_since_ms = None;
            self.advance(now_ms);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tail_accepts_out_of_order_sequence_numbers() {
        let mut tail = Tail::after(10);
        assert!(tail.is_new(12) && !tail.is_new(12) && !tail.is_new(10));
        tail.advance(0);
        assert_eq!(tail.low, 10);
        assert!(tail.is_new(11));
        tail.advance(10);
        assert_eq!(tail.low, 12);
    }

    #[test]
    fn tail_skips_gap_after_timeout() {
        let mut tail = Tail::after(0);
        assert!(tail.is_new(2) && tail.is_new(4));
        tail.advance(0);
        tail.advance(GAP_MS);
        assert_eq!(tail.low, 2);
        tail.advance(2 * GAP_MS);
        assert_eq!(tail.low, 4);
    }
}
