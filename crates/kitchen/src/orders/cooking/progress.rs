//! Records a pizza's progress: its location, reservations, deadlines and inspections.
//!
//! Code outside `orders` changes a pizza only through these methods and the entry points in `mod.rs`. Each method ignores an unknown
//! pizza, because a report may arrive after the pizza has been discarded.

use crate::orders::Pizzas;
use crate::orders::pizza::{Exit, Judgement, OpenGate, PastAttempt};
use crate::{Custody, DeviceId, Job, Millis, Pizza, PizzaId, PizzaState, Place};

/// Maximum number of past attempts in a pizza's history.
const HISTORY_MAX: usize = 64;

impl Pizzas {
    fn change<T>(&mut self, id: PizzaId, change: impl FnOnce(&mut Pizza) -> T) -> Option<T> {
        self.get_mut(&id).map(change)
    }

    /// Writes the pizza's row again without changing it. Earlier releases do so in two places, and during an upgrade, the history checker
    /// compares the rows that each replica writes.
    pub(crate) fn touch(&mut self, id: PizzaId) {
        self.get_mut(&id);
    }

    pub(crate) fn set_custody(&mut self, id: PizzaId, custody: Custody) {
        self.change(id, |pizza| pizza.custody = custody);
    }

    pub(crate) fn set_stale_time(&mut self, id: PizzaId, at: Option<Millis>) {
        self.change(id, |pizza| pizza.stale_at = at);
    }

    /// Reserves an oven slot and the robot that will unload it.
    pub(crate) fn reserve_oven(&mut self, id: PizzaId, slot: Place, exit: Exit, bake_end: Millis) {
        self.change(id, |pizza| (pizza.oven, pizza.exit, pizza.bake_end) = (Some(slot), Some(exit), Some(bake_end)));
    }

    pub(crate) fn set_exit(&mut self, id: PizzaId, exit: Option<Exit>) {
        self.change(id, |pizza| pizza.exit = exit);
    }

    /// Cancels the reservations of a pizza that has not been loaded.
    pub(crate) fn cancel_reservation(&mut self, id: PizzaId) {
        self.change(id, |pizza| (pizza.oven, pizza.exit, pizza.bake_end, pizza.transfer_by) = (None, None, None, None));
    }

    /// Sets the time by which the robot and the oven must agree on the pizza's location.
    pub(crate) fn set_transfer_deadline(&mut self, id: PizzaId, at: Millis) {
        self.change(id, |pizza| pizza.transfer_by = Some(at));
    }

    /// Records that an oven has confirmed the transfer into this slot.
    pub(crate) fn confirm_transfer(&mut self, id: PizzaId, slot: Place) {
        self.change(id, |pizza| (pizza.custody, pizza.transfer_by) = (Custody::On(slot), None));
    }

    /// Assumes that the pizza is baking in this slot, although the oven can't confirm it.
    pub(crate) fn assume_baking(&mut self, id: PizzaId, slot: Place, bake_end: Millis) {
        self.change(id, |pizza| (pizza.custody, pizza.bake_end) = (Custody::On(slot), Some(bake_end)));
    }

    /// Sets the end of the bake from the times that the oven has reported.
    pub(crate) fn set_bake_end(&mut self, id: PizzaId, at: Millis) {
        self.change(id, |pizza| (pizza.bake_end, pizza.unmeasured) = (Some(at), false));
    }

    pub(crate) fn set_burn_time(&mut self, id: PizzaId, at: Option<Millis>) {
        self.change(id, |pizza| pizza.burn_at = at);
    }

    /// Records that the pizza had left its oven by `at`. The earliest such time is kept.
    pub(crate) fn note_left_oven(&mut self, id: PizzaId, at: Millis) {
        self.change(id, |pizza| pizza.left_oven_at = Some(pizza.left_oven_at.map_or(at, |known| known.min(at))));
    }

    /// Records that the oven still holds the pizza, whatever it has reported before.
    pub(crate) fn note_still_in_oven(&mut self, id: PizzaId) {
        self.change(id, |pizza| pizza.left_oven_at = None);
    }

    /// Moves the pizza to a robot's gripper, and frees its oven slot and its exit.
    pub(crate) fn move_to_gripper(&mut self, id: PizzaId, gripper: Place) {
        self.change(id, |pizza| (pizza.custody, pizza.oven, pizza.exit) = (Custody::On(gripper), None, None));
    }

    /// Marks the pizza's location as unknown until `incident` is resolved.
    pub(crate) fn mark_missing(&mut self, id: PizzaId, incident: u64) {
        self.change(id, |pizza| {
            (pizza.custody, pizza.transfer_by, pizza.incident) = (Custody::Unknown, None, Some(incident))
        });
    }

    pub(crate) fn doubt_heat(&mut self, id: PizzaId) {
        self.change(id, |pizza| pizza.is_heat_unknown = true);
    }

    pub(crate) fn note_seen_baked(&mut self, id: PizzaId) {
        self.change(id, |pizza| pizza.was_seen_baked = true);
    }

    /// Frees the oven slot of a pizza that staff had taken out by `at`. They answer `incident` about it.
    pub(crate) fn mark_taken_out(&mut self, id: PizzaId, incident: u64, at: Millis) {
        self.mark_missing(id, incident);
        self.change(id, |pizza| (pizza.oven, pizza.exit, pizza.left_oven_at) = (None, None, Some(at)));
    }

    pub(crate) fn mark_found(&mut self, id: PizzaId, gripper: Place) {
        self.change(id, |pizza| pizza.incident = None);
        self.move_to_gripper(id, gripper);
    }

    /// Records that the time spent in the current state is unknown. The end of a running bake is then unknown too.
    pub(crate) fn mark_unmeasured(&mut self, id: PizzaId) {
        self.change(id, |pizza| {
            pizza.unmeasured = true;
            pizza.bake_end = pizza.bake_end.filter(|_| pizza.state != PizzaState::Baking);
        });
    }

    /// Makes the pizza wait for the inspection `job`.
    pub(crate) fn open_gate(&mut self, id: PizzaId, job: Job, since: Millis) {
        self.change(id, |pizza| pizza.gate = Some(OpenGate { job, looks: 0, since, incident: None }));
    }

    /// Counts an inspection, and returns the number so far. Returns None if the pizza is not waiting for the inspection `job`.
    pub(crate) fn count_inspection(&mut self, id: PizzaId, job: Job) -> Option<u8> {
        let gate = self.get_mut(&id)?.gate.as_mut().filter(|gate| gate.job == job)?;
        gate.looks += 1;
        Some(gate.looks)
    }

    pub(crate) fn add_judgement(&mut self, id: PizzaId, judgement: Judgement) {
        self.change(id, |pizza| pizza.judgements.push(judgement));
    }

    /// Records the incident that asks a person for the verdict.
    pub(crate) fn await_manual_verdict(&mut self, id: PizzaId, incident: u64) {
        if let Some(gate) = self.get_mut(&id).and_then(|pizza| pizza.gate.as_mut()) {
            gate.incident = Some(incident);
        }
    }

    /// Ends the wait for a verdict, and returns the gate.
    pub(crate) fn close_gate(&mut self, id: PizzaId) -> Option<OpenGate> {
        self.get_mut(&id)?.gate.take()
    }

    /// Counts a new attempt at a job, and returns its number.
    pub(crate) fn count_attempt(&mut self, id: PizzaId, job: Job) -> Option<u32> {
        let tries = self.get_mut(&id)?.tries.entry(job).or_insert(0);
        *tries += 1;
        Some(*tries)
    }

    pub(crate) fn add_to_history(&mut self, id: PizzaId, past: PastAttempt) {
        self.change(id, |pizza| pizza.add_to_history(past));
    }

    /// Records that a device failed while it was handling the pizza.
    pub(crate) fn note_failure_on(&mut self, id: PizzaId, device: &DeviceId) {
        self.change(id, |pizza| pizza.failed_on.insert(device.clone()));
    }
}

impl Pizza {
    pub(crate) fn add_to_history(&mut self, past: PastAttempt) {
        if self.history.len() >= HISTORY_MAX {
            self.history.remove(0);
        }
        self.history.push(past);
    }
}
