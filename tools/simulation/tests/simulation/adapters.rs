//! Puts the simulated machines behind the adapter's own code. Such a device has the adapter's default times, and knows only what its sensors
//! and the adapter's files tell it.

use brigade_adapter::logbook::Logbook;
use brigade_device::{DeviceEvent, Status};
use brigade_device_sim::line::Line;
use brigade_device_sim::sim::World;
use brigade_kitchen::{DeviceId, Lane, Millis};
use brigade_protocol::{Facts, Mode, TaskStart};
use tempfile::TempDir;

use crate::run::Simulation;

/// Time that a robot's program needs to answer the first `stop`.
const STARTUP_MS: Millis = 1_500;

/// The robots' equipment beyond `move` and `stop`. Ovens always have sensors.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Gear {
    Plain,
    /// `home`, and sensors for the gripper and the position.
    Equipped,
}

pub struct Adapter {
    id: DeviceId,
    facts: Facts,
    gear: Gear,
    /// The only memory that survives a restart.
    dir: TempDir,
    logbook: Logbook,
    ready_at: Millis,
}

impl Adapter {
    pub fn restart(&mut self, now: Millis) {
        self.logbook = Logbook::open(self.id.clone(), self.facts.clone(), self.dir.path().to_owned());
        self.ready_at = now + STARTUP_MS;
    }

    pub fn begin_task(&mut self, task: &TaskStart) {
        if self.facts.kind.is_robot() {
            self.logbook.begin_task(task).expect("the directory is writable");
        }
    }

    pub fn confirm_empty(&self, lane: Lane) {
        self.logbook.confirm_empty(lane);
    }

    /// Turns the machine's true status into the one that the adapter reports.
    pub fn relay(&mut self, now: Millis, world: &World, truth: Status, events: &[DeviceEvent]) -> Status {
        let is_robot = self.facts.kind.is_robot();
        let has_sensors = !is_robot || self.gear == Gear::Equipped;
        let occupied = has_sensors.then(|| truth.holds.iter().map(|hold| hold.lane).collect());
        let clear = (is_robot && has_sensors).then(|| world.locate_arm(&self.id.clone().into()).is_none());
        self.logbook.apply_readings(occupied, clear);
        for event in events {
            if let DeviceEvent::Ended { attempt, end } = event {
                self.logbook.end_task(attempt, end);
            }
        }
        if now >= self.ready_at {
            self.logbook.confirm_stop();
        }
        let known = self.logbook.read_status();
        let mode = if known.mode == Mode::Startup { known.mode } else { truth.mode };
        Status { mode, holds: known.holds, telem: known.telem.or(truth.telem.clone()), ..truth }
    }
}

impl Simulation {
    pub fn install_adapters(&mut self, gear: Gear) {
        let line = &self.layout.as_ref().expect("adapters need a line file").line;
        let scaled = Line { speed_pct: 100 * self.speed as u32, ..line.clone() };
        for (device, described) in self.devices.iter_mut().zip(&line.devices) {
            let has_home = gear == Gear::Equipped && described.kind.is_robot();
            device.facts = Logbook::describe_device(&scaled, described, has_home).expect("the defaults are valid");
            let dir = TempDir::new().expect("a temporary directory");
            let id = device.id.clone();
            let logbook = Logbook::open(id.clone(), device.facts.clone(), dir.path().to_owned());
            device.adapter = Some(Adapter { id, facts: device.facts.clone(), gear, dir, logbook, ready_at: 0 });
        }
    }

    pub fn has_adapters(&self) -> bool {
        self.devices[0].adapter.is_some()
    }
}
