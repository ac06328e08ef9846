//! The model's state: the replicated decisions, two controllers, two devices, and the message bus.

use super::bus::Bus;
use super::controller::Controller;
use super::device::Device;
use super::kitchen::Kitchen;

/// A span of time. A lease lasts one or two units.
///
/// States store ages instead of absolute times, and each age is capped once it no longer matters. This keeps the state space finite.
pub type Span = u8;

/// Number of attempts at the model's only step. Attempts are numbered from 0.
pub const ATTEMPTS: usize = 2;

/// Indexes of the two controllers, and of the two devices.
pub const BOTH: [u8; 2] = [0, 1];

/// A state of the whole model.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct State {
    /// Decisions recorded in the log.
    pub kitchen: Kitchen,
    pub controllers: [Controller; 2],
    pub devices: [Device; 2],
    /// In-flight messages that can still have an effect.
    pub bus: Bus,
    /// The record of physical events, which is used to check the properties.
    pub record: Record,
}

/// A record of events, used only to check the properties. No part of the protocol reads it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Record {
    /// Number of times each attempt was started, across all devices.
    pub starts: [u8; ATTEMPTS],
    /// True if a device started a task whose epoch was lower than the highest epoch that the device had seen.
    pub below_fence: bool,
    /// A device started a task without a valid lease.
    pub unleased: bool,
    /// Number of reboots across all devices.
    pub reboots: u8,
}

impl State {
    /// Creates the initial state: node 0 is in charge, both robots are idle, and there is one step to do.
    pub fn new() -> Self {
        let mut controllers = [Controller::default(); 2];
        controllers[0].take_charge(1);
        let devices = [Device::new(); 2];
        let record = Record::default();
        Self { kitchen: Kitchen::new(), controllers, devices, bus: Bus::default(), record }
    }

    /// Returns the node that is in charge according to the log.
    pub fn leader(&self) -> &Controller {
        &self.controllers[usize::from(self.kitchen.node())]
    }

    /// Returns the node that is in charge according to the log.
    pub fn leader_mut(&mut self) -> &mut Controller {
        &mut self.controllers[usize::from(self.kitchen.node())]
    }
}
