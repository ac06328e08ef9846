//! Takes in the allergies that a kitchen reports, and takes orders with an allergy away from a kitchen that would drop it.
//!
//! A kitchen repeats the allergies of its open orders in every request. They therefore arrive even if an instance of an earlier release
//! has acknowledged their outcomes.

use brigade_protocol::envelope::OrderAllergy;
use brigade_protocol::exchange::{Held, Progress};

use super::absorb::Intake;
use crate::orders::allergy::KitchenCopy;
use crate::orders::explain::Exclusion;
use crate::orders::late_edits::{PATIENCE_MS, abandon_request};
use crate::orders::order::{Input, State, Verdict};
use crate::store::{self, Change, Connection, Error, OrderRow};

/// Returns true if the order would wait for ever for this kitchen to take its allergy or its late edit.
pub(super) fn is_stranded(row: &OrderRow, keeps_allergies: bool, wall: u64) -> bool {
    match row.standing.state {
        State::Assigned | State::Accepted => row.has_allergy() && !keeps_allergies,
        State::Ready => row.has_pending_change() && (!keeps_allergies || wall > row.changed_wall + PATIENCE_MS),
        State::Waiting | State::Starting | State::InProgress | State::Collected | State::Cancelled | State::Failed => {
            false
        }
    }
}

impl Intake {
    pub async fn take_allergies(&mut self, connection: &mut Connection) -> Result<(), Error> {
        let listed = self.request.allergies.iter().flatten();
        for held in
            Vec::from_iter(listed.map(|entry| Held { order: entry.order.clone(), assignment: entry.assignment }))
        {
            self.take_allergy(connection, held, false).await?;
        }
        Ok(())
    }

    pub async fn take_allergy(
        &mut self,
        connection: &mut Connection,
        held: Held,
        is_recalled: bool,
    ) -> Result<(), Error> {
        if is_recalled {
            self.read_order(connection, &held.order).await?;
        }
        let Some(row) = self.orders.get(&held.order) else { return Ok(()) };
        let allergy =
            OrderAllergy::find(self.request.allergies.as_deref().unwrap_or_default(), &held.order, held.assignment);
        let copy = KitchenCopy { kitchen: &self.kitchen, held, allergy, is_recalled };
        if let Some(merged) = copy.store(connection, row, self.wall).await? {
            self.changed.insert(merged.id.clone());
            self.orders.insert(merged.id.clone(), merged);
        }
        Ok(())
    }

    /// Must precede the outcomes, so that the start of a stranded order is revoked instead of acknowledged.
    pub async fn release_stranded(&mut self, connection: &mut Connection) -> Result<(), Error> {
        let stranded = Vec::from_iter(self.orders.values().filter(|row| self.strands(row)).map(|row| row.id.clone()));
        for order in stranded {
            match store::lock_order(connection, &order).await?.filter(|row| self.strands(row)) {
                Some(mut row) if row.standing.state == State::Ready => {
                    abandon_request(connection, &mut row, self.wall).await?
                }
                Some(row) => self.withdraw_order(connection, &row).await?,
                None => {}
            }
            self.read_order(connection, &order).await?;
            self.changed.insert(order);
        }
        Ok(())
    }

    fn strands(&self, row: &OrderRow) -> bool {
        row.standing.kitchen.as_ref() == Some(&self.kitchen)
            && is_stranded(row, self.request.allergies.is_some(), self.wall)
    }

    async fn withdraw_order(&mut self, connection: &mut Connection, row: &OrderRow) -> Result<(), Error> {
        let input = Input::News(self.kitchen.clone(), row.standing.assignment, Progress::Returned);
        let Verdict::Change(standing) = row.standing.decide(&input) else { return Ok(()) };
        let reason = format!("{} {}", self.kitchen, Exclusion::NoAllergies);
        let what = format!("withdrawn: {reason}");
        let change =
            Change { standing, what, reason: Some(reason), returned_by: Some(self.kitchen.clone()), why: None };
        store::change_order(connection, row, &change, self.wall).await?;
        self.wakes_keeper = true;
        store::save_returns(connection, &row.id, &row.returns.with_return(&self.kitchen, false)).await
    }
}
