//! Tracks each attempt and its instructions until the attempt is proven to have ended.
//!
//! `opening` begins an attempt, `merge` compares it with the reports from its device, and `outcome` ends it. `steps` then decides what
//! happens to the pizza next. After a transfer that did not succeed, `obstructions` keeps its place taken, and `homing` frees it.

pub mod attempt;
mod burning;
mod danger;
mod deadline;
pub mod disputes;
mod doubt;
mod gates;
mod held;
mod merge;
pub mod observations;
mod opening;
pub mod outbox;
mod outcome;
mod picks;
mod purpose;
mod removals;
mod rescues;
mod shelves;
mod steps;
mod stopped;

// Entry points for other folders.
pub(crate) use burning::{compute_report_grace_ms, discard_reported_overdue, note_emptied_slots, will_burn};
pub(crate) use danger::list_unattended_ovens;
pub(crate) use deadline::{cancel_expired_unloads, extend_report_deadlines, handle_deadlines, next_deadline};
pub(crate) use disputes::{
    clear_oven_of, close_emptied_ovens, cut_all_heat, cut_heat, dispute_if_undetected, is_block_resolved,
    request_removal,
};
pub(crate) use doubt::{mark_attempts_unknown, proof_ms};
pub(crate) use gates::{accept_late_rejection, pass_gates, record_verdict};
pub(crate) use held::{mark_held_attempts, time_holds};
pub(crate) use merge::{merge_results, merge_tasks};
pub(crate) use observations::record_observation;
pub(crate) use opening::{Start, build_start, instruct, open_attempt, watchdog_ms};
pub(crate) use outcome::{end_attempt, record_overtaken, request_cancel};
pub(crate) use picks::begin_pick;
pub(crate) use purpose::Purpose;
pub(crate) use removals::{Removals, list_held_requests, restart_removals, review_removals, withdraw_requests};
pub(crate) use rescues::{
    ask_about_rescue, give_up_rescue, is_taken_out, is_with_staff, note_baked_inside, pack_by_hand,
};
pub(crate) use shelves::{
    ask_about_shelf_of, free_shelf_slots, is_on_shelf, is_shelf_slot_blocked, is_shelf_slot_free, list_shelf_slots,
    shelved,
};
pub(crate) use steps::abandon_bake;
pub(crate) use stopped::homing::{awaits_homing, is_leaving, recall_stopped_robots, review_obstructions};
pub(crate) use stopped::obstructions::{
    Obstruction, Obstructions, confirm_clear, note_late_ends, take_places_at_startup,
};
pub(crate) use stopped::positions::{doubt_all_positions, doubt_newcomer, record_clear_report, record_unclear_report};

use crate::report::{AttemptId, Job, TaskId};
use crate::state::meta::keeps_in_meta;
use crate::state::table::{Table, owns_rows};
use crate::{DeviceId, InstructionId, PizzaId};

pub use danger::UnattendedOven;
pub(crate) use held::HELD_TOO_LONG;
pub use stopped::homing::HomeFact;

use attempt::Attempt;
use outbox::{Instruction, Op};

/// Amount by which a restore advances the discard counter. It is larger than the number of discards that could have occurred since the
/// backup, so no number is reused.
const DISCARDS_AHEAD: u32 = 1 << 20;

/// The open attempts. An attempt stays open until it is proven to have ended.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Attempts {
    rows: Table<AttemptId, Attempt>,
    discards: u32,
}

owns_rows!(Attempts, AttemptId, Attempt);
keeps_in_meta!(Attempts { discards: discards });

impl Attempts {
    /// Returns the attempts for a pizza.
    pub(crate) fn of(&self, pizza: PizzaId) -> impl Iterator<Item = &Attempt> {
        let first = AttemptId { task: TaskId { pizza, job: Job::Prep }, number: 0 };
        self.rows.range(first..).map(|(_, attempt)| attempt).take_while(move |attempt| attempt.id.task.pizza == pizza)
    }

    /// Returns the IDs of the attempts for a pizza.
    pub(crate) fn ids_of(&self, pizza: PizzaId) -> Vec<AttemptId> {
        self.of(pizza).map(|attempt| attempt.id).collect()
    }

    /// Returns the IDs of the attempts on a device.
    pub(crate) fn ids_on(&self, device: &DeviceId) -> Vec<AttemptId> {
        self.rows.values().filter(|attempt| attempt.device == *device).map(|attempt| attempt.id).collect()
    }

    /// Returns a pizza's latest attempt at the given job.
    pub(crate) fn latest(&self, pizza: PizzaId, job: Job) -> Option<&Attempt> {
        let task = TaskId { pizza, job };
        let all = AttemptId { task, number: 0 }..=AttemptId { task, number: u32::MAX };
        self.rows.range(all).next_back().map(|(_, attempt)| attempt)
    }

    /// Removes all attempts, and skips the discard numbers that may have been used since the backup was made.
    pub(crate) fn restart(&mut self) {
        self.rows.clear();
        self.discards = self.discards.saturating_add(DISCARDS_AHEAD);
    }

    /// Marks a bake that is still open when its pizza's order becomes READY, so that a late failure can recall the pizza.
    pub(crate) fn note_on_counter(&mut self, pizza: PizzaId) {
        if let Some(bake) = self.latest(pizza, Job::Bake).map(|bake| bake.id) {
            self.get_mut(&bake).into_iter().for_each(|bake| bake.is_on_counter = true);
        }
    }

    fn insert(&mut self, attempt: Attempt) {
        self.rows.insert(attempt.id, attempt);
    }

    fn get_mut(&mut self, id: &AttemptId) -> Option<&mut Attempt> {
        self.rows.get_mut(id)
    }

    fn remove(&mut self, id: &AttemptId) -> Option<Attempt> {
        self.rows.remove(id)
    }
}

/// Pending instructions. Each one is resent until its device confirms it.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Outbox {
    rows: Table<InstructionId, Instruction>,
}

owns_rows!(Outbox, InstructionId, Instruction);

impl Outbox {
    /// Returns true if the outbox contains this operation for the device.
    pub(crate) fn contains_op(&self, device: &DeviceId, op: &Op) -> bool {
        self.rows.values().any(|i| i.device == *device && i.op == *op)
    }

    /// Removes the instructions for a device.
    pub(crate) fn forget(&mut self, device: &DeviceId) {
        let all: Vec<_> = self.rows.values().filter(|i| i.device == *device).map(|i| i.id).collect();
        all.iter().for_each(|id| drop(self.rows.remove(id)));
    }

    /// Removes all instructions. Used when restoring from a backup.
    pub(crate) fn clear(&mut self) {
        self.rows.clear();
    }

    fn insert(&mut self, instruction: Instruction) {
        self.rows.insert(instruction.id, instruction);
    }

    fn remove(&mut self, id: &InstructionId) -> Option<Instruction> {
        self.rows.remove(id)
    }
}
