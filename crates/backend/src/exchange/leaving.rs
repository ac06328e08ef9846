//! Completes an answer with what a kitchen must know before an order leaves it.

use brigade_protocol::Id;
use brigade_protocol::exchange::{ExchangeAnswer, ExchangeRequest};

use super::Exchange;
use super::answer::cancellation;
use crate::orders::order::State;
use crate::orders::routing::KitchenState;
use crate::store::Error;

impl Exchange {
    /// Says which revoked orders their clients have cancelled, so that the kitchen's report counts them as that.
    pub(super) async fn explain_revocations(
        &self,
        request: &ExchangeRequest,
        answer: &mut ExchangeAnswer,
    ) -> Result<(), Error> {
        for held in answer.revoked.iter().filter(|held| request.held.contains(held)) {
            let row = self.core.store().order(&held.order).await?;
            let row =
                row.filter(|row| row.standing.state == State::Cancelled && row.standing.assignment == held.assignment);
            answer.cancellations.extend(row.as_ref().map(cancellation));
        }
        Ok(())
    }

    /// Returns true if the kitchen has orders, and can't cook them.
    pub(super) fn is_stopped(&self, kitchen: &Id, request: &ExchangeRequest) -> bool {
        let read_state = || {
            let directory = self.kitchens.directory();
            Some(KitchenState::reported(&directory.row(kitchen)?.report.as_ref()?.state))
        };
        !request.held.is_empty() && read_state() == Some(KitchenState::OutOfOrder)
    }

    pub(super) async fn list_staying(&self, kitchen: &Id) -> Result<Vec<Id>, Error> {
        let mut staying = Vec::new();
        for row in self.core.store().orders_of(kitchen).await? {
            if row.standing.state != State::InProgress && self.orders.must_stay(&row, kitchen).await {
                staying.push(row.id);
            }
        }
        Ok(staying)
    }
}
