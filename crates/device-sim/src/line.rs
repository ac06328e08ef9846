//! A line: all simulated devices of a kitchen, running in one process. They share a simulated world, and each has its own connection.
//!
//! `LineHandle` can cut and restore power to individual devices without resetting the world.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

pub use brigade_line_file::{DeviceLine, Error, Line, READY_MADE};

use super::sim::{self, FaultHandle, Faults, Machine, MachineOptions, Place, Record, World};
use brigade_device::runtime::{Options, Runtime};
use brigade_history::DeviceFact;
use brigade_net::tls::Dialer;
use brigade_protocol::{DeviceId, Id, Lane};

/// A running line. Dropping it powers off all devices.
pub struct LineHandle {
    line: Line,
    dialer: Dialer,
    world: Arc<World>,
    stop: CancellationToken,
    knobs: BTreeMap<DeviceId, FaultHandle>,
    running: Mutex<BTreeMap<DeviceId, JoinHandle<()>>>,
    followers: Vec<JoinHandle<()>>,
}

/// Runs all devices of a line until `stop` is cancelled.
pub async fn run(line: Line, stop: CancellationToken) -> Result<(), Error> {
    let handle = start(line, stop.clone())?;
    stop.cancelled().await;
    handle.join().await;
    Ok(())
}

/// Starts all devices of a line. Must be called within a tokio runtime.
pub fn start(line: Line, stop: CancellationToken) -> Result<LineHandle, Error> {
    let record = match &line.record {
        Some(path) => {
            Record::to_file(path).map_err(|source| Error::Record { path: path.clone(), why: source.to_string() })?
        }
        None => Record::in_memory(),
    };
    let world = Arc::new(World::new(record));
    let knobs =
        line.devices.iter().map(|device| (device.id.clone(), FaultHandle::new(device.faults.clone()))).collect();
    let dialer = line.ca.as_deref().map(Dialer::trusting).transpose();
    let dialer = dialer.map_err(|error| Error::Form { why: format!("ca: {error}") })?.unwrap_or_default();
    let follow = |broker: &String| {
        let (world, kitchen) = (world.clone(), line.kitchen.clone());
        tokio::spawn(sim::follow(world, kitchen, broker.clone(), dialer.clone(), stop.clone()))
    };
    // `follow` subscribes to the actions that third-party robots report. It connects without a password, so skip it if the brokers require
    // passwords.
    let is_open = line.devices.iter().all(|device| device.key.is_none());
    let followers = line.brokers.iter().filter(|_| is_open).map(follow).collect();
    let handle = LineHandle { line, dialer, world, stop, knobs, running: Mutex::default(), followers };
    for device in &handle.line.devices {
        handle.power_up(device);
    }
    Ok(handle)
}

impl LineHandle {
    /// Returns the simulated world, which includes the event log.
    pub fn world(&self) -> &Arc<World> {
        &self.world
    }

    pub fn devices(&self) -> impl Iterator<Item = &DeviceId> {
        self.line.devices.iter().map(|device| &device.id)
    }

    /// Updates a device's fault injection settings. Returns false if the line has no such device.
    pub fn change_faults(&self, device: &DeviceId, change: impl FnOnce(&mut Faults)) -> bool {
        let knobs = self.knobs.get(device);
        if let Some(knobs) = knobs {
            knobs.change(change);
        }
        knobs.is_some()
    }

    /// Returns the handle to a device's faults, or None if the line has no such device.
    pub fn find_faults(&self, device: &DeviceId) -> Option<&FaultHandle> {
        self.knobs.get(device)
    }

    /// Cuts a device's power. The device loses its connection and its in-memory state, but its pizzas stay where they are. Returns false if
    /// the power was already off.
    pub fn kill(&self, device: &DeviceId) -> bool {
        let running = self.running().remove(device);
        if let Some(task) = &running {
            task.abort();
            self.world.record().write(DeviceFact::new(device, "unpowered"));
            self.world.drive_belt(&device.clone().into(), false);
            // Cutting the power also switches off the heat.
            let lanes = self.line.devices.iter().filter(|line| line.id == *device).flat_map(|line| &line.lanes);
            lanes.for_each(|lane| self.world.switch_off_heat(&Place::new(device.clone(), *lane)));
        }
        running.is_some()
    }

    /// Restores a device's power, with a new boot ID. Returns false if the power was already on, or if the device does not exist.
    pub fn revive(&self, device: &DeviceId) -> bool {
        let is_dead = self.running().get(device).is_none_or(JoinHandle::is_finished);
        let known = self.line.devices.iter().find(|line| line.id == *device).filter(|_| is_dead);
        known.map(|line| self.power_up(line)).is_some()
    }

    /// Reboots a device: cuts its power and restores it immediately.
    pub fn crash(&self, device: &DeviceId) -> bool {
        self.kill(device) && self.revive(device)
    }

    /// Removes the pizza from a lane, as a person would, and returns the pizza's ID.
    pub fn clear(&self, device: &DeviceId, lane: Lane) -> Option<Id> {
        let pizza = self.world.take_away(&Place::new(device.clone(), lane))?;
        let fact =
            DeviceFact { pizza: Some(pizza.to_string()), slot: Some(lane), ..DeviceFact::new(device, "cleared") };
        self.world.record().write(fact);
        Some(pizza)
    }

    /// Waits until all devices have stopped, which happens when the line's cancellation token is cancelled.
    pub async fn join(mut self) {
        let running = std::mem::take(&mut *self.running());
        for task in running.into_values().chain(self.followers.drain(..)) {
            let _ = task.await;
        }
    }

    fn power_up(&self, device: &DeviceLine) {
        let knobs = self.knobs.get(&device.id).cloned().unwrap_or_default();
        if device.kind.is_robot() {
            knobs.sense_position();
        }
        let brokers = self.brokers_of(device);
        let mut options = Options::new(self.line.kitchen.clone(), device.id.clone(), brokers);
        options.dialer = self.dialer.clone();
        options.password = device.key.clone();
        options.controller_keys = self.line.controller_keys.clone();
        options.wire = Some(Box::new(knobs.clone()));
        let machine = MachineOptions {
            id: device.id.clone(),
            facts: crate::sim::declare_home(self.line.describe_device(device)),
            boot: options.boot,
            knobs,
            seed: self.line.seed,
        };
        let machine = Machine::new(machine, self.world.clone());
        let stop = self.stop.clone();
        let task = tokio::spawn(async move { drop(Runtime::new(machine, options).run(stop).await) });
        self.running().insert(device.id.clone(), task);
    }

    /// Returns the brokers in the order in which this device should try them. The list is rotated, so that different devices try different
    /// brokers first. If one broker fails, only some devices are affected.
    fn brokers_of(&self, device: &DeviceLine) -> Vec<String> {
        let mut brokers = self.line.brokers.clone();
        let position = self.line.devices.iter().position(|d| d.id == device.id).unwrap_or(0);
        let turns = position % brokers.len().max(1);
        brokers.rotate_left(turns);
        brokers
    }

    fn running(&self) -> MutexGuard<'_, BTreeMap<DeviceId, JoinHandle<()>>> {
        self.running.lock()
    }
}

impl Drop for LineHandle {
    fn drop(&mut self) {
        let running = std::mem::take(&mut *self.running());
        for task in running.into_values().chain(self.followers.drain(..)) {
            task.abort();
        }
    }
}
