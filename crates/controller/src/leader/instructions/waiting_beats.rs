//! Keeps the heartbeats that can't be answered yet, because no majority has confirmed this leader since they arrived.
//!
//! A late answer is safe, because a device counts its lease from the heartbeat.

use std::collections::{BTreeMap, VecDeque};

use brigade_kitchen::{DeviceId, Millis};
use brigade_protocol::Heartbeat;

use crate::leader::memory::DEVICES_MAX;

/// The newest heartbeat alone would not do: on a slow network, the next one can replace it before it is confirmed.
const BEATS_PER_DEVICE: usize = 8;

pub(in crate::leader) struct Beat {
    /// Index of the broker that delivered it.
    pub link: usize,
    pub heartbeat: Heartbeat,
    /// In milliseconds (CLOCK_BOOTTIME).
    pub arrived_at: Millis,
}

/// Each device's heartbeats, oldest first.
#[derive(Default)]
pub(in crate::leader) struct WaitingBeats(BTreeMap<DeviceId, VecDeque<Beat>>);

impl WaitingBeats {
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(crate) fn add(&mut self, device: DeviceId, beat: Beat) {
        if self.0.len() < DEVICES_MAX || self.0.contains_key(&device) {
            let beats = self.0.entry(device).or_default();
            beats.drain(..(beats.len() + 1).saturating_sub(BEATS_PER_DEVICE));
            beats.push_back(beat);
        }
    }

    /// Returns each device's newest heartbeat among those that arrived by `covered_until`, and drops the earlier ones.
    pub(crate) fn take_covered(&mut self, covered_until: Millis) -> Vec<(DeviceId, Beat)> {
        let take = |(device, beats): (&DeviceId, &mut VecDeque<Beat>)| {
            let covered = beats.partition_point(|beat| beat.arrived_at <= covered_until);
            beats.drain(..covered).next_back().map(|beat| (device.clone(), beat))
        };
        let taken = self.0.iter_mut().filter_map(take).collect();
        self.0.retain(|_, beats| !beats.is_empty());
        taken
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn heartbeat_waits_for_confirmation_and_is_not_displaced_by_next() {
        let mut waiting = WaitingBeats::default();
        for arrived_at in [100, 200, 300] {
            let heartbeat = Heartbeat { boot: 1, seq: 1, rev: 0, up_ms: 0 };
            waiting.add("oven1".parse().unwrap(), Beat { link: 0, heartbeat, arrived_at });
        }
        let mut take = |until| waiting.take_covered(until).first().map(|(_, beat)| beat.arrived_at);
        assert_eq!([99, 250, 299, 300].map(&mut take), [None, Some(200), None, Some(300)]);
        assert!(waiting.is_empty());
    }
}
