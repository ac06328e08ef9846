//! Applies the entries that an earlier release has stored but not applied, under today's rules.
//!
//! A lost node may have applied such an entry and acknowledged it, but no row records its answer. If today's rules refuse an order, it is
//! therefore accepted anyway, and waits for a person. If they refuse an edit, the order keeps the edit's allergy, and also waits.

use crate::message::Denial;
use crate::{Applied, Archive, Command, Entry, Kitchen, OrderChange, Reply, orders, phases};

impl Kitchen {
    /// Like `apply`, for an entry that was proposed under rules from before `Rules::OLDEST`.
    pub fn import(&mut self, index: u64, entry: &Entry, archive: &dyn Archive) -> Applied {
        let applied = phases::run_phases(self, index, entry, archive, execute_leniently);
        Applied { rows: self.drain_rows(), ..applied }
    }
}

/// An assignment needs no such care: if it is refused, the backend takes the order back, and nothing is lost.
fn execute_leniently(kitchen: &mut Kitchen, entry: &Entry, archive: &dyn Archive) -> Result<Reply, Denial> {
    match (kitchen.execute(entry, archive), &entry.command) {
        (Err(denial), Command::PlaceOrder(new)) => orders::import_order(kitchen, entry, new, archive).ok_or(denial),
        (Err(denial), Command::ChangeOrder { order, change: OrderChange::Edit(edit) }) => {
            orders::allergies::add_allergy(kitchen, order, &edit.allergy, archive);
            orders::ask_once_about_order(kitchen, order);
            Err(denial)
        }
        (
            Err(denial),
            Command::ChangeOrder { order, change: OrderChange::Items { .. } | OrderChange::CancelPizza { .. } },
        ) => {
            orders::ask_once_about_order(kitchen, order);
            Err(denial)
        }
        (result, _) => result,
    }
}
