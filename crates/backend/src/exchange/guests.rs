//! Takes in the guests that a kitchen has erased, and the destinations of the orders that it has recalled.

use brigade_protocol::Id;
use brigade_protocol::guests::OrderHandover;

use super::absorb::Intake;
use crate::store::{self, Connection, Erasures, Error};

impl Intake {
    /// Must follow the outcomes, which close the orders.
    pub(crate) async fn take_erasures(&mut self, connection: &mut Connection) -> Result<(), Error> {
        for order in self.request.erased.clone().unwrap_or_default() {
            let row = store::lock_order(connection, &order).await?;
            // An order that was cancelled before its start has no kitchen any more.
            let has_had_it = store::list_past_kitchens(connection, &order).await?.contains(&self.kitchen);
            let own = row.filter(|row| row.standing.kitchen.as_ref().map_or(has_had_it, |own| *own == self.kitchen));
            if let Some(mut row) = own.filter(|row| !row.standing.state.is_open() && !row.amendment.is_erased) {
                let by = (self.kitchen.as_str(), Some(&self.kitchen));
                store::erase_on_request(connection, &mut row, by, self.wall).await?;
                self.changed.insert(order.clone());
                self.orders.entry(order.clone()).and_modify(|known| *known = row);
            }
            self.change_erasures(connection, |erasures| erasures.confirm(&order)).await?;
        }
        Ok(())
    }

    pub(crate) async fn change_erasures(
        &mut self,
        connection: &mut Connection,
        change: impl FnOnce(&mut Erasures) + Send,
    ) -> Result<(), Error> {
        let changed = self.exchange.kitchens.directory().row_mut(&self.kitchen).and_then(|row| {
            let before = row.erasures.clone();
            change(&mut row.erasures);
            (row.erasures != before).then(|| row.erasures.clone())
        });
        let Some(erasures) = changed else { return Ok(()) };
        self.ledger.stamp += 1;
        store::save_erasures(connection, &self.kitchen, &erasures).await
    }

    /// Completes an order that the database had lost.
    pub(crate) async fn take_handover(&mut self, connection: &mut Connection, order: &Id) -> Result<(), Error> {
        let handover = OrderHandover::find(self.request.handovers.as_deref(), order);
        let lacks_it = |row: &&mut store::OrderRow| {
            row.standing.kitchen.as_ref() == Some(&self.kitchen) && row.amendment.handover.is_empty()
        };
        let Some(row) = self.orders.get_mut(order).filter(lacks_it) else { return Ok(()) };
        if handover.is_empty() || row.amendment.is_erased {
            return Ok(());
        }
        row.amendment.handover = handover;
        store::save_amendment(connection, row).await
    }
}
