//! Simulates emergency stops and duplicate device IDs, including their manual resolution.

use brigade_kitchen::DeviceId;

use crate::run::Simulation;
use crate::storm::Fault;

impl Simulation {
    /// Presses a device's emergency stop. The device stops, and its zone is put on hold until a person confirms that it is safe to
    /// continue.
    pub fn press_stop(&mut self, device: usize) {
        self.seen.count("emergency stops");
        self.devices[device].knobs.change(|f| f.estop = true);
        self.wake_device(device, 1);
        self.repair_later(Fault::Stopped(device), 2_000, 60_000);
    }

    /// Resets the emergency stop.
    pub fn reset_stop(&mut self, device: usize) {
        self.devices[device].knobs.change(|f| f.estop = false);
        self.wake_device(device, 1);
    }

    /// Plugs in a spare camera that has the same ID as a working camera.
    ///
    /// The simulation duplicates only camera IDs, because cameras hold no pizzas. Two simulated robots with the same ID would share one
    /// gripper, which is physically impossible.
    pub fn plug_in_twin(&mut self) {
        let twin = self.count_installed();
        if self.unplugged.is_some() || self.devices[twin].running.is_some() {
            return;
        }
        self.seen.count("devices with a duplicate ID connected");
        let name = self.devices[twin].id.clone();
        self.checks.add_twin(&name);
        self.power_up(twin);
    }

    /// Resolves a conflict between two devices with the same ID: unplugs one of them at random, and restarts the other.
    ///
    /// A delayed report from a boot that the kitchen never saw raises the same question. The cook then finds only one device, and restarts
    /// it as the question asks.
    pub fn unplug_twin(&mut self, id: &DeviceId) {
        let twin = self.count_installed();
        if self.devices[twin].running.is_none() || self.devices[twin].id != *id || self.unplugged.is_some() {
            if let Some(only) = self.devices.iter().position(|d| d.id == *id && d.running.is_some()) {
                self.lose_power(only);
                self.repair_later(Fault::NoPower(only), 300, 5_000);
            }
            return;
        }
        self.seen.count("duplicate device IDs resolved");
        let first = self.devices.iter().position(|d| d.id == *id).expect("another device has the same ID");
        let unplugged = if self.chance.happens(5_000) { first } else { twin };
        self.unplugged = Some(unplugged);
        let left = if unplugged == first { twin } else { first };
        for device in [unplugged, left] {
            self.lose_power(device);
        }
        self.repair_later(Fault::NoPower(left), 300, 5_000);
    }

    /// Disconnects any other device that has the same ID as this one, because a broker allows only one connection per client ID.
    pub fn disconnect_twin(&mut self, device: usize) {
        let (id, broker) = (self.devices[device].id.clone(), self.devices[device].broker);
        let is_twin = |other: usize| other != device && self.devices[other].id == id;
        let twin = (0..self.devices.len()).find(|other| is_twin(*other));
        if let Some(twin) = twin.filter(|twin| self.devices[*twin].connection_to(broker).is_some()) {
            self.schedule_will(twin);
            self.reconnect_to_next_broker(twin);
        }
    }
}
