//! Ambushes: faults triggered by a specific event.
//!
//! Some critical time windows last only a few milliseconds, so a randomly timed fault hits them only once in thousands of seeds. An ambush
//! instead waits for an event that is critical to a safety proof, and injects the fault at that moment.

use std::rc::Rc;

use brigade_kitchen::DeviceId;
use brigade_protocol::{Action, Message, TaskStart};

use crate::agenda::Event;
use crate::bus::Packet;
use crate::run::Simulation;
use crate::storm::Fault;

/// Event that triggers the fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ambush {
    /// A device starts a task. The device is then disconnected. It may also lose power, or hang until its watchdog aborts the task.
    Start,
    /// Like `Start`, but only for tasks that move or discard a pizza.
    Transfer,
    /// A device receives a task. From then on, its outgoing messages are dropped until the kitchen marks the device as lost. The device can
    /// still receive messages.
    Instruction,
    /// A device reports its tasks. A stale copy of the report is delivered later.
    Report,
    /// A node is about to record that this device is lost. The device's messages start arriving again while the log entry that records the
    /// loss is being committed.
    Verdict(usize),
}

/// Duration of the disk slowdown in a `Verdict` ambush, in milliseconds. The slowdown delays the commit that marks the device as lost, so
/// that some of the device's heartbeats arrive first.
const SLOW_MS: u64 = 500;

impl Simulation {
    /// Arms a random ambush, replacing the previous one.
    pub fn set_ambush(&mut self) {
        let kinds = [Ambush::Start, Ambush::Transfer, Ambush::Instruction, Ambush::Report];
        self.ambush = Some(kinds[self.chance.below(kinds.len())]);
        self.trace.note(|| format!("!! fault armed for {:?}", self.ambush));
    }

    fn trigger_ambush(&mut self, what: &str) {
        self.trace.note(|| format!("!! fault triggered by {:?}", self.ambush));
        self.seen.count(what);
        self.ambush = None;
    }

    /// Injects a fault if the start of this task triggers the armed ambush.
    pub fn ambush_start(&mut self, device: usize, task: &TaskStart) {
        let is_transfer = matches!(task.act.known(), Some(Action::Load | Action::Unload | Action::Discard));
        match self.ambush {
            Some(Ambush::Start) => self.trigger_ambush("faults at the start of a task"),
            Some(Ambush::Transfer) if is_transfer => self.trigger_ambush("faults at the start of a pizza transfer"),
            Some(Ambush::Transfer | Ambush::Instruction | Ambush::Report | Ambush::Verdict(_)) | None => return,
        }
        // Make the camera unreliable, so that it rejects some pizzas. Losing a verdict matters only if that verdict was a rejection.
        if task.act.known() == Some(Action::Inspect) {
            self.seen.count("faults at the start of an inspection");
            self.blur_camera(device);
        }
        match self.chance.below(5) {
            0 => {
                self.lose_power(device);
                self.repair_later(Fault::NoPower(device), 2_000, 40_000);
            }
            1 | 2 => self.hang(device),
            _ => {}
        }
        self.cut_off(device, 2_000, 40_000);
    }

    /// Injects a fault if an `Instruction` ambush is armed.
    pub fn ambush_instruction(&mut self, id: &DeviceId) {
        let device = self.devices.iter().position(|d| d.id == *id);
        let Some(device) = device.filter(|_| self.ambush == Some(Ambush::Instruction)) else { return };
        self.trigger_ambush("faults after an instruction");
        self.devices[device].is_mute = true;
        self.repair_later(Fault::Mute(device), 10_000, 30_000);
        self.ambush = Some(Ambush::Verdict(device));
    }

    /// Injects a fault if a `Report` ambush is armed and this message reports a device's tasks.
    pub fn ambush_report(&mut self, broker: usize, message: &Message, packet: &Rc<Packet>) {
        let is_at_work = matches!(message, Message::State(state) if !state.tasks.is_empty());
        if is_at_work && self.ambush == Some(Ambush::Report) {
            self.trigger_ambush("stale reports redelivered");
            let (at, process) = (self.now + self.chance.between(200, 20_000), self.brokers[broker].process);
            self.agenda.at(at, Event::AtBroker { broker, process, packet: packet.clone() });
        }
    }

    /// Injects a fault if a `Verdict` ambush is armed for this device, which is about to be declared lost.
    pub fn ambush_verdict(&mut self, id: &DeviceId) {
        let Some(Ambush::Verdict(device)) = self.ambush else { return };
        if self.devices[device].id != *id {
            return;
        }
        self.trigger_ambush("faults while a device is being declared lost");
        self.raft.slow_until = self.now + SLOW_MS;
        self.repair(Fault::Mute(device));
    }
}
