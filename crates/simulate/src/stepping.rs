//! A simulated kitchen that its caller moves through time, so that several of them can run beside one backend.

use brigade_kitchen::state::rows::InMemory;
use brigade_kitchen::{Command, DeviceKind, Kitchen, Millis, Reply};

use super::plan::Plan;
use super::result::Span;
use super::run::Simulation;

/// A kitchen with its devices. Times are in milliseconds since it was opened.
pub struct SteppedKitchen<'a>(Simulation<'a>);

/// A copy of a simulated kitchen's state and archive.
#[derive(Clone)]
#[non_exhaustive]
pub struct Backup(Kitchen, InMemory);

impl<'a> SteppedKitchen<'a> {
    /// Opens the kitchen at `start_wall`, in milliseconds since 1970.
    pub fn open(plan: &'a Plan, start_wall: u64) -> Self {
        let mut simulation = Simulation::new(plan, start_wall);
        simulation.open();
        Self(simulation)
    }

    /// Handles all events up to and including this time.
    pub fn run_until(&mut self, at: Millis) {
        self.0.run_until(at);
    }

    /// Applies a command at the present time.
    pub fn apply(&mut self, command: Command) -> Reply {
        let is_takeover = matches!(command, Command::TakeCharge { .. });
        let reply = self.0.apply(command);
        if is_takeover {
            self.0.repeat_reports();
        }
        reply
    }

    /// Switches the devices of one kind on or off. A device that is switched on has lost its pizzas and tasks.
    pub fn set_power(&mut self, kind: DeviceKind, is_on: bool) {
        self.0.set_power(kind, is_on);
    }

    pub fn kitchen(&self) -> &Kitchen {
        &self.0.kitchen
    }

    pub fn archive(&self) -> &InMemory {
        &self.0.archive
    }

    /// Changes the state and the archive without an entry, for example to those that an earlier release would have stored.
    pub fn rewrite(&mut self, change: impl FnOnce(&mut Kitchen, &mut InMemory)) {
        change(&mut self.0.kitchen, &mut self.0.archive);
    }

    pub fn back_up(&self) -> Backup {
        Backup(self.0.kitchen.clone(), self.0.archive.clone())
    }

    /// Replaces the kitchen with a backup, as `brigade ctl restore` does. All devices are switched off.
    pub fn restore(&mut self, Backup(kitchen, archive): Backup) {
        self.0.restore(kitchen, archive);
    }

    /// Returns the tasks that the devices have finished or abandoned. They are recorded without the kitchen's help.
    pub fn spans(&self) -> &[Span] {
        &self.0.world.spans
    }
}
