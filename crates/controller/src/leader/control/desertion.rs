//! Notices that the devices leave a broker which the nodes still reach. Only the devices use that path, so nothing else shows its fault.

use std::collections::{BTreeMap, BTreeSet};

use brigade_kitchen::{DeviceId, Epoch, Millis};

use crate::leader::memory::Pulse;

/// Time on one broker after which a device has settled there. Without leases, it moves on sooner.
const SETTLED_MS: Millis = 5_000;
/// Time after a change of leader in which a move proves nothing. Devices then take whichever broker brings the news first.
const FOLLOWING_MS: Millis = 1_000;
/// Time for which a departure counts. Devices don't return by themselves, so nothing tells when the fault has ended.
const NEWS_MS: Millis = 60_000;

/// Where each device is, and which broker it has left. All times are in milliseconds (CLOCK_BOOTTIME).
#[derive(Default)]
pub(super) struct Desertion {
    stays: BTreeMap<DeviceId, Stay>,
    /// The index of the broker, and the time.
    departures: BTreeMap<DeviceId, (usize, Millis)>,
    epoch: Epoch,
    epoch_seen_at: Millis,
}

struct Stay {
    boot: u64,
    link: usize,
    since: Millis,
    heard_at: Millis,
}

impl Desertion {
    /// Returns the brokers that several devices have left, and none uses. `subscribed_at` has the start of this node's connection to each.
    pub(super) fn observe(
        &mut self,
        pulses: &BTreeMap<DeviceId, Pulse>,
        subscribed_at: &[Option<Millis>],
        now: Millis,
    ) -> BTreeSet<usize> {
        let is_up_since =
            |link: usize, since: Millis| subscribed_at.get(link).is_some_and(|at| at.is_some_and(|at| at <= since));
        for (id, pulse) in pulses {
            let arrival =
                || Stay { boot: pulse.boot, link: pulse.link, since: pulse.heard_ms, heard_at: pulse.heard_ms };
            let stay = self.stays.entry(id.clone()).or_insert_with(arrival);
            if (stay.boot, stay.link) == (pulse.boot, pulse.link) {
                stay.heard_at = pulse.heard_ms;
                continue;
            }
            // A node that has lost either broker may have been cut off itself.
            let was_up = is_up_since(stay.link, stay.heard_at) && is_up_since(pulse.link, stay.heard_at);
            let is_following = now < self.epoch_seen_at + FOLLOWING_MS;
            if stay.boot == pulse.boot && was_up && !is_following && stay.heard_at >= stay.since + SETTLED_MS {
                self.departures.insert(id.clone(), (stay.link, now));
            } else {
                // A device that keeps moving has a trouble of its own.
                self.departures.remove(id);
            }
            *stay = arrival();
        }
        let is_used =
            |link: usize| pulses.values().any(|pulse| pulse.link == link && now < pulse.heard_ms + SETTLED_MS);
        // Devices notice a silent broker sooner than the nodes do.
        self.departures.retain(|_, (link, at)| now < *at + NEWS_MS && is_up_since(*link, *at));
        let left = || self.departures.values().map(|(link, _)| *link);
        left().filter(|link| left().filter(|other| other == link).count() >= 2 && !is_used(*link)).collect()
    }

    pub(super) fn note_epoch(&mut self, epoch: Epoch, now: Millis) {
        if std::mem::replace(&mut self.epoch, epoch) != epoch {
            self.epoch_seen_at = now;
        }
    }

    /// Forgets the departures so far, because they have another cause.
    pub(super) fn excuse(&mut self) {
        self.departures.clear();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Two devices use broker 0 for ten seconds. Returns the brokers that count as deserted in the following seconds.
    /// This node's connections begin at time 0, and again at `renewed_at`.
    fn watch(pulse_at: impl Fn(Millis) -> (u64, usize), renewed_at: [Millis; 3], seconds: Millis) -> BTreeSet<usize> {
        let mut desertion = Desertion::default();
        let mut deserted = BTreeSet::new();
        for second in 0..10 + seconds {
            let (boot, link) = second.checked_sub(10).map_or((1, 0), &pulse_at);
            let pulse = Pulse { heard_ms: second * 1_000, boot, link, ..Pulse::default() };
            let pulses = ["b1", "b2"].map(|id| (id.parse().unwrap(), pulse.clone())).into();
            let subscribed_at = renewed_at.map(|at| Some(if at <= second * 1_000 { at } else { 0 }));
            deserted = desertion.observe(&pulses, &subscribed_at, second * 1_000);
        }
        deserted
    }

    #[test]
    fn broker_is_deserted_only_if_running_devices_settle_elsewhere_while_it_is_up() {
        assert_eq!(watch(|_| (1, 1), [0; 3], 20), [0].into());
        assert!(watch(|_| (1, 1), [0; 3], 70).is_empty(), "the departures are too old");
        assert!(watch(|_| (2, 1), [0; 3], 20).is_empty(), "the devices have restarted");
        assert!(watch(|_| (1, 1), [9_500, 0, 0], 20).is_empty(), "the broker has restarted");
        assert!(watch(|_| (1, 1), [16_000, 0, 0], 20).is_empty(), "the nodes have lost the broker too");
        assert!(watch(|_| (1, 1), [0, 9_500, 9_500], 20).is_empty(), "this node was cut off with its broker");
        assert!(watch(|second| (1, 1 + second as usize / 3 % 2), [0; 3], 20).is_empty(), "no broker suits them");
    }
}
