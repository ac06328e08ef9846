//! Turns the state from a backup into the initial state of a new incarnation. This is not part of `apply`: it runs once, while
//! all replicas are stopped.
//!
//! The backup does not contain the work done since it was made, but the devices still remember the IDs of that work. All
//! unfinished work therefore gets new IDs and starts again. Each open order gets a new number, and each of its pizzas is
//! made from the beginning. The pizzas left in grippers and ovens no longer belong to an order, and are thrown away (`clearing`).
//! No arm moves until each is known to be out of the way (`positions`).

use super::rows::BadRow;
use crate::{Epoch, Kitchen, enrolment, menu, orders, work};

impl Kitchen {
    /// Returns the initial state of a new incarnation whose log continues after `index`. The open orders are renumbered consecutively, and
    /// the last one gets the number `index`. The caller must choose `index` so that all the new numbers are higher than the last index of
    /// the old log.
    pub fn restored(mut self, incarnation: u32, index: u64) -> Result<Self, BadRow> {
        self.clock.continue_after(index);
        self.leadership.restart(Epoch::new(incarnation, index), self.now());
        self.webhooks.restart();
        self.forget_work();
        enrolment::forget_machines(&mut self);
        self.tokens.suspend_all();
        self.numbering.note_restore();
        self.feed.request_ready_orders();
        orders::restart_orders(&mut self);
        orders::doubts::doubt_restored_orders(&mut self);
        orders::allergies::review_allergies(&mut self, &super::rows::InMemory::new());
        orders::report_stranded_orders(&mut self);
        menu::review_stock(&mut self);
        menu::ask_about_restored_menu(&mut self);
        // Round-trip the state through its rows to rebuild all derived data.
        Self::from_rows(self.rows())
    }

    /// Removes all attempts, instructions, incidents and lane states, because they have no meaning in the new incarnation.
    fn forget_work(&mut self) {
        self.attempts.restart();
        self.outbox.clear();
        self.outlook.clear();
        self.incidents.clear();
        self.refills.clear();
        self.locks.clear();
        self.removals.clear();
        self.sensors.clear();
        self.printing.forget_labels();
        self.devices.forget_work();
        work::doubt_all_positions(self);
    }
}
