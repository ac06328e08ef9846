//! Decides what staff must be told before they reach into a station. Pages, tablets and `brigade ctl` only display the result. This module
//! changes nothing.

use crate::device::Recovery;
use crate::{Action, Device, DeviceId, DeviceKind, Kitchen, Life, Mode, Question, Standing, schedule};

/// Whether a person may reach into a station. The cases are ordered by how much is left to do.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Clearance {
    /// The kitchen sends no robot there, and none is still moving there.
    Given,
    /// No more robots are sent there, but these may still be moving.
    AwaitsRobots(Vec<DeviceId>),
    /// A robot does not obey the kitchen, and must be stopped with its own button.
    NeedsStop,
    /// The kitchen still uses the station. A person must put the robots on hold.
    NeedsHold,
}

impl Question {
    /// Returns the device or shelf that a person must reach into to answer the question, if any.
    pub fn find_station(&self) -> Option<&DeviceId> {
        match self {
            Self::ClearLane { place } | Self::SlotDisputed { place, .. } | Self::RemoveFromOven { place, .. } => {
                Some(&place.device)
            }
            Self::PizzaFell { device } | Self::Cleaning { device, .. } => Some(device),
            Self::WhereIsPizza { .. }
            | Self::JudgePizza { .. }
            | Self::ItemFails { .. }
            | Self::TwinDevices { .. }
            | Self::ObeysAnotherController { .. }
            | Self::DevicesUncontrolled { .. }
            | Self::AnotherCluster { .. }
            | Self::EmergencyStop { .. }
            | Self::RemoveFromCounter { .. }
            | Self::Refill(_)
            | Self::AllergenRemoved(_)
            | Self::MenuRestored { .. }
            | Self::ColdOven { .. }
            | Self::OrderOverdue { .. }
            | Self::NoOven(_)
            | Self::HoldingLimit { .. } => None,
        }
    }
}

pub(crate) fn find_clearance(kitchen: &Kitchen, station: &DeviceId) -> Clearance {
    if !kitchen.rules().locks_stations() {
        return Clearance::NeedsStop;
    }
    if !kitchen.locks.contains(station) && !schedule::is_on_hold(kitchen, station) {
        return Clearance::NeedsHold;
    }
    let robots = || kitchen.devices.values().filter(|device| is_robot(device) && works_at(kitchen, device, station));
    let moving: Vec<&Device> = robots().filter(|robot| may_be_moving(kitchen, robot, station)).collect();
    if robots().any(is_out_of_hand) || moving.iter().any(|robot| has_hung(robot)) {
        Clearance::NeedsStop
    } else if moving.is_empty() {
        Clearance::Given
    } else {
        Clearance::AwaitsRobots(moving.into_iter().map(|robot| robot.id.clone()).collect())
    }
}

fn is_robot(device: &Device) -> bool {
    matches!(device.facts.kind, DeviceKind::BeforeOven | DeviceKind::AfterOven | DeviceKind::Both)
        && device.standing != Standing::Retired
}

fn works_at(kitchen: &Kitchen, robot: &Device, station: &DeviceId) -> bool {
    let reaches = |action| robot.facts.can_at(action, station);
    match kitchen.devices.get(station) {
        Some(oven) if oven.facts.can(Action::Bake) => reaches(Action::Load) || reaches(Action::Unload),
        Some(device) => device.id == robot.id || robot.facts.picks_from(device),
        None => reaches(Action::Shelve) || reaches(Action::Unload),
    }
}

/// An open attempt may run until there is proof that it has ended, unless its robot has confirmed that a hold has stopped it.
fn may_be_moving(kitchen: &Kitchen, robot: &Device, station: &DeviceId) -> bool {
    let is_heard = robot.life == Life::Live && robot.fence == kitchen.epoch();
    let is_paused = kitchen.is_held(&robot.id) && is_heard && kitchen.pauses.contains(&robot.id);
    let mut attempts = kitchen.attempts.values().filter(|attempt| attempt.device == robot.id);
    let is_testing = robot.id == *station && matches!(robot.recovery, Recovery::SelfTest(_));
    !is_paused && (is_testing || attempts.any(|attempt| attempt.touches.iter().any(|place| place.device == *station)))
}

/// Returns true if something other than this kitchen can move the robot.
fn is_out_of_hand(robot: &Device) -> bool {
    robot.uncontrolled.is_some() || (robot.boot.is_some() && robot.mode != Mode::Automatic)
}

/// Waiting for such a robot might never end.
fn has_hung(robot: &Device) -> bool {
    robot.life == Life::Stuck || robot.quarantine.is_some()
}
