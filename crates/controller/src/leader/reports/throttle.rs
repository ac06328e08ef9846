//! Limits the rate of messages on each topic of each device, so that one device can't flood the log. Used by `serve::intake`.
//!
//! The latest message on a topic is never lost. A message that exceeds the limit is deferred, and replaces any earlier deferred
//! message. This is safe because every device message is self-contained. Each topic has its own limit, so state reports never delay
//! heartbeats.

use std::collections::BTreeMap;

use brigade_kitchen::Millis;
use brigade_protocol::{Leaf, Topic};

/// Burst window, in microseconds. A topic that has been idle may send a whole window's worth of messages at once.
const BURST_US: u64 = 5_000_000;

/// Interval at which idle topics are removed, so that bogus device IDs can't accumulate.
const PRUNE_MS: Millis = 1_000;

/// Rate limits for messages of type `M`. The caller passes in the time (CLOCK_BOOTTIME).
#[derive(Debug)]
pub struct Throttle<M> {
    speed: u64,
    buckets: BTreeMap<Topic, Bucket>,
    waiting: BTreeMap<Topic, M>,
    pruned_at: Millis,
}

#[derive(Debug, Default)]
struct Bucket {
    /// Time when the bucket will be full again, in microseconds.
    full_at_us: u64,
    has_warned: bool,
}

impl<M> Throttle<M> {
    /// Creates a throttle. `speed` is the demo's speed-up factor, which raises the limits because devices report more often.
    pub fn new(speed: u64) -> Self {
        Self { speed, buckets: BTreeMap::new(), waiting: BTreeMap::new(), pruned_at: 0 }
    }

    /// Returns true if a message may be processed now. If not, the caller should pass the message to `defer`.
    pub fn admit(&mut self, topic: &Topic, now: Millis) -> bool {
        if now >= self.pruned_at + PRUNE_MS {
            self.buckets.retain(|_, bucket| bucket.full_at_us > now * 1_000);
            self.pruned_at = now;
        }
        !self.waiting.contains_key(topic) && self.charge_bucket(topic, now)
    }

    /// Stores a message until the rate limit allows it to be processed. Returns true if it replaces an earlier deferred message.
    pub fn defer(&mut self, topic: Topic, message: M) -> bool {
        let has_warned = std::mem::replace(&mut self.buckets.entry(topic.clone()).or_default().has_warned, true);
        if !has_warned && let Topic::Device(device, leaf) = &topic {
            tracing::warn!(%device, "Device {device} publishes `{leaf}` too often. Only its latest messages are processed");
        }
        self.waiting.insert(topic, message).is_some()
    }

    pub fn has_waiting(&self) -> bool {
        !self.waiting.is_empty()
    }

    /// Returns the deferred messages that are now due.
    pub fn release_due(&mut self, now: Millis) -> Vec<M> {
        let mut waiting = std::mem::take(&mut self.waiting);
        let due =
            waiting.extract_if(.., |topic, _| self.charge_bucket(topic, now)).map(|(_, message)| message).collect();
        self.waiting = waiting;
        due
    }

    fn charge_bucket(&mut self, topic: &Topic, now: Millis) -> bool {
        let (cost_us, now_us) = (1_000_000 / self.messages_per_s(topic.leaf()), now * 1_000);
        let bucket = self.buckets.entry(topic.clone()).or_default();
        let full_at_us = bucket.full_at_us.max(now_us) + cost_us;
        let has_room = full_at_us <= now_us + BURST_US;
        if has_room {
            bucket.full_at_us = full_at_us;
        }
        has_room
    }

    fn messages_per_s(&self, leaf: Leaf) -> u64 {
        // At normal speed, a working device sends less than one message per second. The limit therefore only needs to rise by one message
        // per second each time `speed` increases by one.
        let for_speed = self.speed.saturating_sub(1);
        match leaf {
            // The protocol allows 50 periodic heartbeats per second, and instructions trigger additional ones.
            Leaf::Hb => for_speed.saturating_add(100),
            Leaf::State | Leaf::Obs => for_speed.saturating_add(20),
            Leaf::Conn | Leaf::Facts | Leaf::Lease | Leaf::Cmd | Leaf::AllCmd | Leaf::Leader => 5,
        }
    }
}
