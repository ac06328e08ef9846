//! Records which devices can work, and whether the kitchen can cook.
//!
//! Each row has the whole state, so a reader needs only one earlier row to know how a day began.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::state::table::{Table, owns_rows};
use crate::status::KitchenState;
use crate::{DeviceId, Kitchen, KitchenStatus};

/// The state from the time of its row until that of the next.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Availability {
    /// Whether each installed device can do its part without a person.
    pub devices: BTreeMap<DeviceId, bool>,
    /// None while the kitchen can cook.
    pub stop: Option<Stop>,
}

/// Why the kitchen can't cook: a hold, or the first stage that has no working device.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Stop {
    Hold,
    Prep,
    Bake,
    Finish,
}

impl Availability {
    /// Decodes a row of `Series::Availability`.
    pub fn read(bytes: &[u8]) -> Result<Self, String> {
        crate::state::rows::decode(bytes)
    }
}

impl Stop {
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Hold => "hold",
            Self::Prep => "prep",
            Self::Bake => "bake",
            Self::Finish => "finish",
        }
    }

    fn find(kitchen: &Kitchen, status: KitchenStatus) -> Option<Self> {
        let causes = [
            (kitchen.held_zones().contains(""), Self::Hold),
            (status.prep.up == 0, Self::Prep),
            (status.bake.up == 0, Self::Bake),
            (status.finish.up == 0, Self::Finish),
        ];
        let cause = causes.into_iter().find_map(|(holds, cause)| holds.then_some(cause));
        cause.filter(|_| status.state == KitchenState::OutOfOrder)
    }
}

/// The latest row.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct LastAvailability {
    rows: Table<u8, Availability>,
}

owns_rows!(LastAvailability, u8, Availability);

/// Adds a row if anything has changed. `available` has one value for each device, in the order of their IDs.
pub(crate) fn note_availability(kitchen: &mut Kitchen, available: &[bool], status: KitchenStatus) {
    let list = || {
        let devices = kitchen.devices.values().zip(available).filter(|(device, _)| device.is_installed());
        devices.map(|(device, is_available)| (&device.id, is_available))
    };
    let stop = Stop::find(kitchen, status);
    if kitchen.availability.get(&0).is_some_and(|last| last.stop == stop && last.devices.iter().eq(list())) {
        return;
    }
    let devices = list().map(|(id, is_available)| (id.clone(), *is_available)).collect();
    let availability = Availability { devices, stop };
    kitchen.scratch.journal.availability = Some(availability.clone());
    kitchen.availability.rows.insert(0, availability);
}
