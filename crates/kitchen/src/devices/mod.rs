//! Tracks the state of each device and handles device failures.

pub mod belt;
pub mod ceiling;
mod clearing;
pub mod control;
pub mod device;
mod directives;
mod discipline;
pub mod escalations;
mod lanes;
pub mod learned;
mod liveness;
mod reports;
pub mod variation;

use crate::DeviceId;
use crate::table::{Table, owns_rows};

use device::{Device, LaneState, Recovery};

/// The devices that have announced themselves.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Devices {
    rows: Table<DeviceId, Device>,
}

owns_rows!(Devices, DeviceId, Device);

impl Devices {
    /// Clears all work in progress. Used when restoring from a backup.
    pub(crate) fn forget_work(&mut self) {
        for id in self.rows.keys().cloned().collect::<Vec<_>>() {
            let Some(device) = self.rows.get_mut(&id) else { continue };
            device.lanes.values_mut().for_each(|lane| *lane = LaneState::default());
            device.rev = 0;
            (device.fence, device.uncontrolled) = (crate::Epoch(0), None);
            if matches!(device.recovery, Recovery::SelfTest(_)) {
                device.recovery = Recovery::Clearing;
            }
        }
    }

    fn get_mut(&mut self, id: &DeviceId) -> Option<&mut Device> {
        self.rows.get_mut(id)
    }

    fn insert(&mut self, device: Device) {
        self.rows.insert(device.id.clone(), device);
    }
}
