//! Drops the copies of a device's message that arrive through the other nodes of a broker cluster. Used by `link`.
//!
//! A copy is harmless, but it would count against the device's rate limit, and get a lease of its own.

use std::collections::HashMap;
use std::hash::{BuildHasher, RandomState};

use brigade_kitchen::Millis;

/// A message that arrives this much later than an equal one has been sent again.
const WINDOW_MS: Millis = 500;
/// In a flood, all messages are forgotten at this number, and some copies get through.
const MESSAGES_MAX: usize = 4_096;

#[derive(Default)]
pub(in crate::leader) struct Copies {
    hasher: RandomState,
    /// The link and the time of each recent message, by its hash.
    recent: HashMap<u64, (usize, Millis)>,
    /// True once a heartbeat has come through two links. A device may repeat any other message when it moves to an independent broker.
    has_cluster: bool,
}

impl Copies {
    pub(crate) fn is_copy(&mut self, link: usize, topic: &str, payload: &[u8], now: Millis) -> bool {
        let hash = self.hasher.hash_one((topic, payload));
        if self.recent.get(&hash).is_some_and(|(first, at)| *first != link && now < at + WINDOW_MS) {
            self.has_cluster |= topic.ends_with("/hb");
            return self.has_cluster;
        }
        if self.recent.len() >= MESSAGES_MAX {
            self.recent.clear();
        }
        self.recent.insert(hash, (link, now));
        false
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn message_is_dropped_only_as_prompt_copy_from_cluster() {
        let mut copies = Copies::default();
        let mut receive = |(link, topic, now)| copies.is_copy(link, topic, b"1", now);
        assert_eq!([(0, "d/state", 0), (1, "d/state", 1)].map(&mut receive), [false, false]);
        assert_eq!([(0, "d/hb", 2), (1, "d/hb", 3), (2, "d/hb", 3)].map(&mut receive), [false, true, true]);
        assert_eq!([(0, "d/state", 4), (1, "d/state", 5), (1, "d/state", 900)].map(receive), [false, true, false]);
    }
}
