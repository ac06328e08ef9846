//! Ambushes: faults triggered by a specific event.
//!
//! A randomly timed fault hits a critical window of a few milliseconds only once in thousands of seeds. An ambush instead waits for an
//! event that a proof relies on, and injects the fault at that moment.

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
    /// A device starts a task. It is disconnected, and may also lose power, or hang until its watchdog ends the task.
    Start,
    /// Like `Start`, but only for tasks that move or discard a pizza.
    Transfer,
    /// A device receives a task. From then on, its outgoing messages are lost until the kitchen declares the device lost. It still
    /// receives messages.
    Instruction,
    /// A device reports its tasks. A stale copy of the report is delivered later.
    Report,
    /// A node is about to record that this device is lost. The device's messages resume while that decision is being committed.
    Verdict(usize),
}

/// How long disks stay slow while a device is being declared lost, in milliseconds. This is long enough for some heartbeats to arrive.
const SLOW_MS: u64 = 500;

impl Simulation {
    /// Arms a random ambush, replacing the previous one.
    pub fn set_ambush(&mut self) {
        let kinds = [Ambush::Start, Ambush::Transfer, Ambush::Instruction, Ambush::Report];
        self.ambush = Some(kinds[self.chance.below(kinds.len())]);
        self.trace.note(|| format!("!! fault set for {:?}", self.ambush));
    }

    fn trigger_ambush(&mut self, what: &str) {
        self.trace.note(|| format!("!! fault triggered by {:?}", self.ambush));
        self.seen.count(what);
        self.ambush = None;
    }

    /// Injects a fault if an ambush targets the start of this task.
    pub fn ambush_start(&mut self, device: usize, task: &TaskStart) {
        let is_transfer = matches!(task.act.known(), Some(Action::Load | Action::Unload | Action::Discard));
        match self.ambush {
            Some(Ambush::Start) => self.trigger_ambush("faults at the start of a task"),
            Some(Ambush::Transfer) if is_transfer => self.trigger_ambush("faults at the start of a pizza transfer"),
            Some(Ambush::Transfer | Ambush::Instruction | Ambush::Report | Ambush::Verdict(_)) | None => return,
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

    /// Injects a fault if an ambush targets instructions.
    pub fn ambush_instruction(&mut self, id: &DeviceId) {
        let device = self.devices.iter().position(|d| d.id == *id);
        let Some(device) = device.filter(|_| self.ambush == Some(Ambush::Instruction)) else { return };
        self.trigger_ambush("faults after an instruction");
        self.devices[device].is_mute = true;
        self.repair_later(Fault::Mute(device), 10_000, 30_000);
        self.ambush = Some(Ambush::Verdict(device));
    }

    /// Injects a fault if an ambush targets reports and this message is a report.
    pub fn ambush_report(&mut self, broker: usize, message: &Message, packet: &Rc<Packet>) {
        let is_at_work = matches!(message, Message::State(state) if !state.tasks.is_empty());
        if is_at_work && self.ambush == Some(Ambush::Report) {
            self.trigger_ambush("reports repeated when outdated");
            let (at, process) = (self.now + self.chance.between(200, 20_000), self.brokers[broker].process);
            self.agenda.at(at, Event::AtBroker { broker, process, packet: packet.clone() });
        }
    }

    /// Injects a fault if an ambush targets the decision that this device is lost.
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
