//! The commands with which `brigade demo` breaks a device, jams a simulated robot, cuts the power, and acts as the cook.

use serde::{Deserialize, Serialize};

use brigade_device_sim::line::LineHandle;
use brigade_device_sim::sim::Grip;
use brigade_line_file::Line;
use brigade_protocol::{Action, DeviceId, Lane};

/// A command to break or repair a running device, sent as one line of JSON.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Fault {
    /// Cuts power to the device.
    Break(DeviceId),
    /// Empties the device's lanes, as a person would, and then restores power to the device.
    Repair(DeviceId),
}

impl Fault {
    pub fn apply(&self, line: &Line, running: &LineHandle) {
        match self {
            Self::Break(id) => {
                running.kill(id);
            }
            Self::Repair(id) => {
                for lane in line.devices.iter().filter(|device| device.id == *id).flat_map(|device| &device.lanes) {
                    running.clear(id, *lane);
                }
                running.revive(id);
            }
        }
    }
}

/// Sent as one line of JSON to the standard input of `brigade device`.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Mishap {
    /// The robot jams during its next unload, and can't tell what is in its gripper.
    Jam(DeviceId),
    /// The same during its next load.
    JamLoad(DeviceId),
    /// Calls off a jam that has not happened yet.
    Spare(DeviceId),
    /// A person empties a lane.
    Clear(DeviceId, Lane),
    /// A person moves a robot out of the place in which it has stopped.
    Withdraw(DeviceId),
    /// A device gets its power back. Its pizzas and its arm stay where they are.
    Plug(DeviceId),
    /// All devices lose their power.
    PowerCut,
    PowerBack,
}

impl Mishap {
    pub fn apply(&self, running: &LineHandle) {
        match self {
            Self::Jam(id) => running.find_faults(id).iter().for_each(|it| it.jam_next(Action::Unload, Grip::Unknown)),
            Self::JamLoad(id) => running.find_faults(id).iter().for_each(|it| it.jam_next(Action::Load, Grip::Unknown)),
            Self::Spare(id) => running.find_faults(id).iter().for_each(|it| it.end_mishaps()),
            Self::Withdraw(id) => running.world().withdraw_arm(&id.clone().into()),
            Self::Plug(id) => _ = running.revive(id),
            Self::PowerCut => running.devices().for_each(|id| _ = running.kill(id)),
            Self::PowerBack => running.devices().for_each(|id| _ = running.revive(id)),
            Self::Clear(id, lane) => drop(running.clear(id, *lane)),
        }
    }
}
