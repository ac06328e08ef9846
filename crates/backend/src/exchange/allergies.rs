//! Takes in the allergies that a kitchen reports, and gives up late edits that it never answers.
//!
//! A kitchen repeats the allergies of its open orders in every request.

use brigade_protocol::exchange::Held;
use brigade_protocol::guests::OrderAllergy;

use super::absorb::Intake;
use crate::orders::allergy::KitchenCopy;
use crate::orders::late_edits::{PATIENCE_MS, abandon_request};
use crate::orders::order::State;
use crate::store::{self, Connection, Error, OrderRow};

/// Returns true if the order would wait for ever for its kitchen to take a late edit.
pub(super) fn is_stranded(row: &OrderRow, wall: u64) -> bool {
    row.standing.state == State::Ready && row.has_pending_change() && wall > row.changed_wall + PATIENCE_MS
}

impl Intake {
    pub(crate) async fn take_allergies(&mut self, connection: &mut Connection) -> Result<(), Error> {
        let listed = self.request.allergies.iter().flatten();
        for held in
            Vec::from_iter(listed.map(|entry| Held { order: entry.order.clone(), assignment: entry.assignment }))
        {
            self.take_allergy(connection, held, false).await?;
        }
        Ok(())
    }

    pub(crate) async fn take_allergy(
        &mut self,
        connection: &mut Connection,
        held: Held,
        is_recalled: bool,
    ) -> Result<(), Error> {
        if is_recalled {
            self.read_order(connection, &held.order).await?;
        }
        // A restored kitchen may still have the guest.
        let Some(row) = self.orders.get(&held.order).filter(|row| !row.amendment.is_erased) else { return Ok(()) };
        let allergy =
            OrderAllergy::find(self.request.allergies.as_deref().unwrap_or_default(), &held.order, held.assignment);
        let copy = KitchenCopy { kitchen: &self.kitchen, held, allergy, is_recalled };
        if let Some(merged) = copy.store(connection, row, self.wall).await? {
            self.changed.insert(merged.id.clone());
            self.orders.insert(merged.id.clone(), merged);
        }
        Ok(())
    }

    pub(crate) async fn release_stranded(&mut self, connection: &mut Connection) -> Result<(), Error> {
        let stranded = Vec::from_iter(self.orders.values().filter(|row| self.strands(row)).map(|row| row.id.clone()));
        for order in stranded {
            if let Some(mut row) = store::lock_order(connection, &order).await?.filter(|row| self.strands(row)) {
                abandon_request(connection, &mut row, self.wall).await?;
            }
            self.read_order(connection, &order).await?;
            self.changed.insert(order);
        }
        Ok(())
    }

    fn strands(&self, row: &OrderRow) -> bool {
        row.standing.kitchen.as_ref() == Some(&self.kitchen) && is_stranded(row, self.wall)
    }
}
