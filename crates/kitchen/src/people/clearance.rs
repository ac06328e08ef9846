//! Decides what staff must be told before they reach into a station. Pages, tablets and `brigade ctl` only display the result. This module
//! changes nothing.

use crate::devices::device::Recovery;
use crate::{Action, Condition, Device, DeviceId, DeviceKind, Kitchen, Life, Mode, Question, Standing, schedule};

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
            Self::RobotInTheWay { place, may_go_home, .. } => (!may_go_home).then_some(&place.device),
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
            | Self::AllergenAdded(_)
            | Self::AllergyUnread { .. }
            | Self::AllergenServed { .. }
            | Self::PizzaTakenOut { .. }
            | Self::AllergyConflict { .. }
            | Self::MenuRestored { .. }
            | Self::ColdOven { .. }
            | Self::BakeUnconfirmed { .. }
            | Self::NoTemperature { .. }
            | Self::AllClear { .. }
            | Self::PrecautionKept(_)
            | Self::OrderOverdue { .. }
            | Self::NoOven(_)
            | Self::HoldingLimit { .. } => None,
        }
    }
}

pub(crate) fn find_clearance(kitchen: &Kitchen, station: &DeviceId) -> Clearance {
    if !kitchen.locks.contains(station) && !schedule::is_on_hold(kitchen, station) {
        let is_hold_enough = !may_retreat(kitchen, station) && !may_ignore_hold(kitchen, station);
        return if is_hold_enough { Clearance::NeedsHold } else { Clearance::NeedsStop };
    }
    let robots = || kitchen.devices.values().filter(|device| is_robot(device) && works_at(kitchen, device, station));
    let moving: Vec<&Device> = robots().filter(|robot| may_be_moving(kitchen, robot, station)).collect();
    if robots().any(is_out_of_hand) || may_retreat(kitchen, station) || moving.iter().any(|robot| has_hung(robot)) {
        Clearance::NeedsStop
    } else if moving.is_empty() {
        Clearance::Given
    } else {
        Clearance::AwaitsRobots(moving.into_iter().map(|robot| robot.id.clone()).collect())
    }
}

/// A lost robot's own program may pull the arm back when it starts again. Retiring a robot ends its task, but not its motion.
fn may_retreat(kitchen: &Kitchen, station: &DeviceId) -> bool {
    let mut gone = kitchen.devices.values().filter(|it| it.life == Life::Lost || it.standing == Standing::Retired);
    gone.any(|robot| kitchen.obstructions.find_place(&robot.id).is_some_and(|place| place.device == *station))
}

/// Returns true if a robot with a transfer in the station is silent, or has a fault and yet can't confirm that it has stopped.
fn may_ignore_hold(kitchen: &Kitchen, station: &DeviceId) -> bool {
    let transfers = kitchen.attempts.values().filter(|it| it.touches.get(1).is_some_and(|at| at.device == *station));
    let mut robots = transfers.filter_map(|it| kitchen.devices.get(&it.device)).filter(|device| is_robot(device));
    robots.any(|robot| robot.life == Life::Lost || robot.condition == Condition::Stopped)
}

fn is_robot(device: &Device) -> bool {
    matches!(device.facts.kind, DeviceKind::BeforeOven | DeviceKind::AfterOven | DeviceKind::Both)
        && device.standing != Standing::Retired
}

/// Returns true if the robot can reach into this oven, shelf or station, or is that device.
pub(crate) fn works_at(kitchen: &Kitchen, robot: &Device, station: &DeviceId) -> bool {
    let reaches = |action| robot.facts.can_at(action, station);
    match kitchen.devices.get(station) {
        Some(oven) if oven.facts.can(Action::Bake) => reaches(Action::Load) || reaches(Action::Unload),
        Some(device) => device.id == robot.id || robot.facts.picks_from(device),
        None => reaches(Action::Shelve) || reaches(Action::Unload),
    }
}

/// An open attempt may run until there is proof that it has ended, unless its robot has confirmed that a hold has stopped it.
fn may_be_moving(kitchen: &Kitchen, robot: &Device, station: &DeviceId) -> bool {
    let mut attempts = kitchen.attempts.values().filter(|attempt| attempt.device == robot.id);
    let is_testing = robot.id == *station && matches!(robot.recovery, Recovery::SelfTest(_));
    let is_here = |attempt: &crate::Attempt| {
        let left = kitchen.obstructions.get(attempt.lane()).map(|obstruction| &obstruction.place);
        attempt.touches.iter().chain(left).any(|place| place.device == *station)
    };
    !has_paused(kitchen, robot) && (is_testing || attempts.any(is_here))
}

/// Returns true if the device is a robot on hold that has not confirmed that it stands still.
pub(crate) fn is_stopping(kitchen: &Kitchen, robot: &Device) -> bool {
    if !is_robot(robot) || !kitchen.is_held(&robot.id) {
        return false;
    }
    let may_start = !is_heard(kitchen, robot) || matches!(robot.condition, Condition::Idle | Condition::Execute);
    let mut attempts = kitchen.attempts.values().filter(|attempt| attempt.device == robot.id);
    !has_paused(kitchen, robot) && attempts.any(|attempt| may_start || attempt.started_at.is_some())
}

fn has_paused(kitchen: &Kitchen, robot: &Device) -> bool {
    kitchen.is_held(&robot.id) && is_heard(kitchen, robot) && kitchen.pauses.contains(&robot.id)
}

fn is_heard(kitchen: &Kitchen, robot: &Device) -> bool {
    robot.life == Life::Live && robot.fence == kitchen.epoch()
}

/// Returns true if something other than this kitchen can move the robot.
fn is_out_of_hand(robot: &Device) -> bool {
    robot.uncontrolled.is_some() || (robot.boot.is_some() && robot.mode != Mode::Automatic)
}

/// Waiting for such a robot might never end.
fn has_hung(robot: &Device) -> bool {
    robot.life == Life::Stuck || robot.quarantine.is_some()
}
