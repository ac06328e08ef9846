//! Tracks which lanes are in use, blocked or empty. Lanes are the only part of a device that code outside `devices` can change.

use crate::devices::Devices;
use crate::devices::device::LaneState;
use crate::{Attempt, Content, PizzaId, Place};

impl Devices {
    pub(crate) fn lane(&self, place: &Place) -> Option<&LaneState> {
        self.get(&place.device)?.lanes.get(&place.lane)
    }

    /// Returns true if the device reports this pizza in this lane.
    pub(crate) fn holds(&self, place: &Place, pizza: PizzaId) -> bool {
        self.lane(place).is_some_and(|lane| lane.content == Some(Content::Pizza(pizza)))
    }

    /// Marks the lanes of an attempt as busy. They stay busy until there is proof that the attempt has ended.
    pub(crate) fn occupy_lanes(&mut self, attempt: &Attempt) {
        for place in &attempt.touches {
            self.change_lane(place, |lane| lane.busy.insert(attempt.id));
        }
    }

    pub(crate) fn free_lanes(&mut self, attempt: &Attempt) {
        for place in &attempt.touches {
            self.change_lane(place, |lane| lane.busy.remove(&attempt.id));
        }
    }

    /// Keeps a lane out of use until `incident` is resolved.
    pub(crate) fn block_lane(&mut self, place: &Place, incident: u64) {
        self.change_lane(place, |lane| lane.blocked = Some(incident));
    }

    pub(crate) fn unblock_lane(&mut self, place: &Place) {
        self.change_lane(place, |lane| lane.blocked = None);
    }

    /// Records that a person has emptied a lane, and unblocks it.
    pub(crate) fn note_lane_cleared(&mut self, place: &Place) {
        self.change_lane(place, |lane| {
            *lane =
                LaneState { busy: std::mem::take(&mut lane.busy), entered_at: lane.entered_at, ..LaneState::default() }
        });
    }

    pub(in crate::devices) fn change_lane<T>(&mut self, place: &Place, change: impl FnOnce(&mut LaneState) -> T) {
        if let Some(lane) = self.get_mut(&place.device).and_then(|device| device.lanes.get_mut(&place.lane)) {
            change(lane);
        }
    }
}
