//! Finds the paths on which a pizza can get from its preparation to the counter.
//!
//! A station prepares pizzas, and another device picks and loads them. A robot that can't finish a pizza passes it on through a shelf.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::{Action, Device, DeviceId, DeviceKind, Facts, Kitchen, Lane, Standing};

/// Devices and shelves that work together.
pub struct Paths<'a> {
    pub devices: Vec<&'a Device>,
    pub shelves: &'a BTreeMap<DeviceId, Lane>,
}

/// The reason why a line has no complete path.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[serde(rename_all = "snake_case")]
pub enum Gap {
    #[error("no oven is available")]
    NoOven,
    #[error("no device reaches {oven} to load it")]
    NoLoader { oven: DeviceId },
    #[error("{robot} gets no pizzas to load: it must prepare them, or unload them from a station in its reach")]
    NoSupply { robot: DeviceId },
    #[error("no device reaches {oven} to unload it")]
    NoUnloader { oven: DeviceId },
    #[error("no device finishes the pizzas that {robot} unloads: it needs a shelf that a finisher also reaches")]
    NoFinisher { robot: DeviceId },
}

impl Facts {
    /// Returns true if the device works on both sides of the ovens, or has a layout of its own.
    pub fn declares_layout(&self) -> bool {
        self.kind == DeviceKind::Both || !self.layout.is_plain()
    }

    pub fn is_station(&self) -> bool {
        self.can(Action::Prep) && !self.can(Action::Load)
    }

    /// Returns true if the device handles both raw and baked pizzas.
    pub(crate) fn is_shared_arm(&self) -> bool {
        self.can(Action::Load) && self.can(Action::Unload)
    }

    /// Returns true if the device can perform an action at an oven, a shelf or a station.
    pub fn can_at(&self, action: Action, place: &DeviceId) -> bool {
        self.can(action) && self.layout.reaches(place)
    }

    pub(crate) fn picks_from(&self, station: &Device) -> bool {
        station.facts.is_station() && self.is_shared_arm() && self.layout.reaches(&station.id)
    }

    pub(crate) fn passes_to(&self, shelf: &DeviceId) -> bool {
        !self.can(Action::Finish) && self.can_at(Action::Shelve, shelf)
    }

    pub(crate) fn finishes_from(&self, shelf: &DeviceId) -> bool {
        self.can(Action::Finish) && self.can_at(Action::Unload, shelf)
    }
}

impl Device {
    pub(crate) fn is_installed(&self) -> bool {
        !matches!(self.standing, Standing::Pending | Standing::Retired)
    }
}

/// Returns false for a plain line, in which each robot does all the work on one side of all ovens.
pub(crate) fn has_layout(kitchen: &Kitchen) -> bool {
    let is_special = |facts: &Facts| {
        let is_odd_unloader = || facts.can(Action::Unload) && (facts.can(Action::Prep) || !facts.can(Action::Finish));
        facts.declares_layout()
            || (!matches!(facts.kind, DeviceKind::Oven | DeviceKind::Camera)
                && (facts.is_station() || is_odd_unloader()))
    };
    kitchen.devices.values().any(|device| device.is_installed() && is_special(&device.facts))
}

/// Returns the paths among the selected devices, or None for a plain line.
pub(crate) fn find_paths(kitchen: &Kitchen, select: impl Fn(&Device) -> bool) -> Option<Paths<'_>> {
    let devices = kitchen.devices.values().filter(|device| select(device));
    has_layout(kitchen).then(|| Paths { devices: devices.collect(), shelves: &kitchen.settings().shelves })
}

/// Returns the paths among the available devices, or None for a plain line.
pub(crate) fn find_available_paths(kitchen: &Kitchen) -> Option<Paths<'_>> {
    find_paths(kitchen, |device| super::is_available(kitchen, device))
}

/// The devices on the complete paths through some ovens, by their part.
pub struct Crew<'a> {
    pub preparers: Vec<&'a Device>,
    pub loaders: Vec<&'a Device>,
    pub ovens: Vec<&'a Device>,
    pub unloaders: Vec<&'a Device>,
    pub finishers: Vec<&'a Device>,
}

impl<'a> Paths<'a> {
    /// Returns the ovens that are on a complete path.
    pub fn list_ovens(&self) -> Vec<&'a Device> {
        self.select(|oven| oven.facts.can(Action::Bake) && self.find_gap_at(&oven.id).is_none())
    }

    /// Returns the devices that can make pizzas with these ovens, which must come from `list_ovens`.
    pub fn gather_crew(&self, ovens: Vec<&'a Device>) -> Crew<'a> {
        let serves = |robot: &Device, action| ovens.iter().any(|oven| robot.facts.can_at(action, &oven.id));
        let loaders = self.select(|robot| serves(robot, Action::Load) && self.has_supply(robot));
        let unloaders = self.select(|robot| serves(robot, Action::Unload) && self.has_finisher(robot));
        let preparers = self.select(|device| loaders.iter().any(|robot| prepares_for(device, robot)));
        let finishers = self.select(|device| unloaders.iter().any(|robot| self.finishes_for(device, robot)));
        Crew { preparers, loaders, ovens, unloaders, finishers }
    }

    /// Returns the reason why no oven that `suits` is on a complete path.
    pub fn find_gap(&self, suits: impl Fn(&Device) -> bool) -> Option<Gap> {
        let ovens = self.devices.iter().filter(|oven| oven.facts.can(Action::Bake) && suits(oven));
        let gaps: Vec<Gap> = ovens.map(|oven| self.find_gap_at(&oven.id)).collect::<Option<_>>()?;
        Some(gaps.into_iter().next().unwrap_or(Gap::NoOven))
    }

    fn find_gap_at(&self, oven: &DeviceId) -> Option<Gap> {
        let serving = |action| self.devices.iter().filter(move |robot| robot.facts.can_at(action, oven));
        let first = |action| serving(action).next().map(|robot| robot.id.clone());
        if !serving(Action::Load).any(|robot| self.has_supply(robot)) {
            return Some(
                first(Action::Load).map_or(Gap::NoLoader { oven: oven.clone() }, |robot| Gap::NoSupply { robot }),
            );
        }
        let lacks_exit = !serving(Action::Unload).any(|robot| self.has_finisher(robot));
        lacks_exit.then(|| {
            first(Action::Unload).map_or(Gap::NoUnloader { oven: oven.clone() }, |robot| Gap::NoFinisher { robot })
        })
    }

    fn has_supply(&self, robot: &Device) -> bool {
        robot.facts.can(Action::Prep) || self.devices.iter().any(|station| robot.facts.picks_from(station))
    }

    fn has_finisher(&self, robot: &Device) -> bool {
        robot.facts.can(Action::Finish) || self.devices.iter().any(|device| self.finishes_for(device, robot))
    }

    fn finishes_for(&self, device: &Device, robot: &Device) -> bool {
        let links = |(shelf, slots): (&DeviceId, &Lane)| {
            *slots > 0 && robot.facts.passes_to(shelf) && device.facts.finishes_from(shelf)
        };
        (device.id == robot.id && robot.facts.can(Action::Finish)) || self.shelves.iter().any(links)
    }

    fn select(&self, is_wanted: impl Fn(&Device) -> bool) -> Vec<&'a Device> {
        self.devices.iter().copied().filter(|device| is_wanted(device)).collect()
    }
}

fn prepares_for(device: &Device, robot: &Device) -> bool {
    (device.id == robot.id && robot.facts.can(Action::Prep)) || robot.facts.picks_from(device)
}

impl Crew<'_> {
    pub fn includes(&self, id: &DeviceId) -> bool {
        [&self.preparers, &self.loaders, &self.ovens, &self.unloaders, &self.finishers]
            .into_iter()
            .flatten()
            .any(|device| device.id == *id)
    }

    /// Returns true if one of the ovens depends on a single robot to unload it.
    pub(crate) fn lacks_spare(&self) -> bool {
        self.ovens
            .iter()
            .any(|oven| self.unloaders.iter().filter(|robot| robot.facts.layout.reaches(&oven.id)).count() == 1)
    }
}
