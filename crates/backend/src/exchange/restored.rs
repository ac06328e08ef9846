//! Tells a restored kitchen what has happened at its counter since its backup.

use brigade_protocol::Id;
use brigade_protocol::exchange::{ExchangeAnswer, ReadyOrder, Restored};
use brigade_protocol::guests::OrderHandover;
use brigade_types::hours::DAY_MS;

use super::Exchange;
use super::answer::{as_held, assignment, limit_size};
use crate::orders::order::State;
use crate::store::Error;

/// Maximum total size of the READY orders in a response: about 200. Only a kitchen that records no hand-outs has more.
const READY_BYTES_MAX: usize = 128 << 10;
/// An order that has been READY for longer than this is not brought back, in milliseconds.
const READY_AGE_MS_MAX: u64 = 6 * 3_600_000;

impl Exchange {
    /// `counter` has the orders that were READY in the backup.
    pub(super) async fn add_restored(
        &self,
        kitchen: &Id,
        counter: &[Id],
        answer: &mut ExchangeAnswer,
    ) -> Result<(), Error> {
        let (store, wall) = (self.core.store(), self.core.now().wall);
        let mut recent = store.list_recent_orders(kitchen, wall.saturating_sub(DAY_MS)).await?;
        let highest_number = recent.iter().filter_map(|(row, _)| row.find_daily_number()).max().unwrap_or(0);
        recent.retain(|(row, _)| {
            row.standing.state == State::Ready && !row.amendment.is_erased && row.changed_wall + READY_AGE_MS_MAX > wall
        });
        let ready = recent.iter().map(|(row, started_wall)| {
            let assignment = assignment(row, self.core.seal_receipt(kitchen, row), wall, 0);
            (ReadyOrder { assignment, age_ms: wall.saturating_sub(*started_wall) }, row)
        });
        let ready = limit_size(ready, READY_BYTES_MAX, &mut answer.allergies);
        for (row, _) in &recent[..ready.len()] {
            answer.handovers.get_or_insert_default().extend(OrderHandover::of(&row.id, &row.amendment.handover));
        }
        let mut collected = Vec::new();
        for order in counter {
            let own = store.order(order).await?.filter(|row| row.standing.kitchen.as_ref() == Some(kitchen));
            collected.extend(own.filter(|row| row.standing.state == State::Collected).as_ref().map(as_held));
        }
        answer.restored = Some(Restored { ready, collected, highest_number });
        Ok(())
    }
}
