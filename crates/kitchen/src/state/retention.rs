//! Deletes the oldest orders and food-safety records from the archive once it exceeds `archive_orders_max` or
//! `food_safety_records_max`. Since rules version 2.
//!
//! The limits are row counts, not ages. They bound the disk usage and do not depend on a clock, so a clock that jumps can't empty
//! the archive. Each log entry deletes only a few rows, so lowering a limit does not stall the kitchen.

use crate::food_safety;
use crate::order::{archive_key, archive_number_key, number_of};
use crate::rows::Row;
use crate::{Archive, Kitchen, OrderId, Rules};

/// Maximum number of deletions per log entry, counted separately for orders and records.
const DELETED_MAX: usize = 4;

impl Kitchen {
    /// Deletes the oldest orders and records if there are too many, but only a few at a time.
    pub(crate) fn apply_retention_limits(&mut self, archive: &dyn Archive) {
        if self.rules() < Rules::RETENTION {
            return;
        }
        for _ in 0..DELETED_MAX {
            self.delete_oldest_order(archive);
            self.delete_oldest_record();
        }
    }

    fn delete_oldest_order(&mut self, archive: &dyn Archive) {
        let max = self.settings().archive_orders_max;
        let kept = self.meta.ended.iter().sum::<u64>() - self.meta.orders_let_go;
        if max == 0 || kept <= u64::from(max) {
            return;
        }
        // The order that this entry archives is not in the archive yet, but it is never the oldest.
        let Some((key, id)) = archive.next(&archive_number_key(self.meta.orders_let_go_upto)) else { return };
        let Some(number) = number_of(&key) else { return };
        self.meta.orders_let_go += 1;
        self.meta.orders_let_go_upto = number;
        self.scratch.archive.push(Row { key, value: None });
        let id = String::from_utf8(id).ok().and_then(|id| OrderId::try_from(id).ok());
        self.scratch.archive.extend(id.map(|id| Row { key: archive_key(&id), value: None }));
    }

    fn delete_oldest_record(&mut self) {
        let max = self.settings().food_safety_records_max;
        let chain = &mut self.meta.food;
        if max == 0 || chain.records - chain.let_go <= u64::from(max) {
            return;
        }
        chain.let_go += 1;
        let key = food_safety::archive_key(chain.let_go);
        self.scratch.archive.push(Row { key, value: None });
    }
}
