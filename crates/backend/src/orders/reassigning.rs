//! Finds another kitchen for an accepted order, or gives the order up with a reason. The keeper calls these functions.

use brigade_api::backend::order::Failure;
use brigade_protocol::{Id, Millis};

use super::Orders;
use super::order::{Input, Verdict};
use super::placing::Note;
use super::refusals::PlaceError;
use super::returns::Returns;
use super::serving::{Demand, check_hours};
use crate::input::make_printable;
use crate::store::{Error, OrderRow};

/// Delay before a returned order may be offered to the same kitchen again.
const REOFFER_MS: Millis = 30_000;
/// A returned order does not fail sooner than this, because its kitchen's report may still count the order's own ingredients.
const SETTLE_MS: Millis = 2_000;

impl Orders {
    /// Assigns a waiting order. It fails if no kitchen will ever serve it, or if it has waited too long.
    pub(crate) async fn assign_waiting_order(&self, row: OrderRow) -> Result<(), Error> {
        let waited_ms = self.core.now().wall.saturating_sub(row.changed_wall);
        let row = self.amend_waiting_order(row).await?;
        if self.is_past_hope(&row) {
            return self.give_up(&row, None, Failure::NoKitchen, "no kitchen could take it in time").await;
        }
        // An order that was adopted without its items waits for its shop to send it again.
        if row.body.items.is_empty() {
            return Ok(());
        }
        let avoided = row.returned_by.as_ref().filter(|_| waited_ms < REOFFER_MS);
        let found = match self.routing.find_kitchen(Demand { avoided, ..Demand::of(&row) }).await {
            Err(PlaceError::Refused) => Err(self.find_cause_of_refusal(&row).await),
            found => found,
        };
        match found {
            Ok(pick) => {
                let what = format!("assigned to {}", pick.choice.kitchen);
                // The reason for a return no longer applies.
                let reason = Some(String::new());
                let note = Note { what, reason, why: Some(pick.choice.why), claim: pick.claim, ..Note::default() };
                self.change(&row.id, None, Input::Assign(pick.choice.kitchen), note).await.map(drop)
            }
            Err(PlaceError::Store(error)) => Err(error),
            // By a wrong clock, an open kitchen seems closed.
            Err(PlaceError::Closed { .. }) if self.core.is_time_disputed() => Ok(()),
            Err(error) => match judge_refusal(&error, &row).filter(|_| waited_ms >= SETTLE_MS) {
                Some((failure, why)) => self.give_up(&row, None, failure, &why).await,
                None => Ok(()),
            },
        }
    }

    /// A kitchen that refuses an order has usually sold the last ingredient in the meantime. That says more to the guest than the refusal.
    async fn find_cause_of_refusal(&self, row: &OrderRow) -> PlaceError {
        match self
            .routing
            .find_kitchen(Demand { returns: Returns::NONE, ..Demand::of(row) })
            .await
            .map(|pick| self.routing.withdraw_pick(&pick))
        {
            Err(cause @ (PlaceError::SoldOut(_) | PlaceError::Store(_))) => cause,
            Ok(()) | Err(_) => PlaceError::Refused,
        }
    }

    /// Moves an order that has not started away from a kitchen whose lease expired at the exchange counter `beat`. If no other kitchen can
    /// take the order, it stays, because its kitchen may still reconnect.
    pub(crate) async fn move_order(&self, row: &OrderRow, from: &Id, beat: u64) -> Result<(), Error> {
        let expected = Some((from.clone(), beat));
        if self.is_past_hope(row) {
            return self.give_up(row, expected, Failure::NoKitchen, &format!("kitchen {from} can't be reached")).await;
        }
        if self.awaits_opening(row, from) || row.body.items.is_empty() {
            return Ok(());
        }
        let demand = Demand { avoided: Some(from), needs_contact: true, ..Demand::of(row) };
        let Ok(pick) = self.routing.find_kitchen(demand).await else { return Ok(()) };
        let (to, what) = (pick.choice.kitchen, format!("moved from {from}: its lease expired"));
        let note = Note { what, why: Some(pick.choice.why), claim: pick.claim, ..Note::default() };
        let moved = self.change(&row.id, expected, Input::Move { from: from.clone(), to: to.clone() }, note).await?;
        if matches!(moved, Some((_, Verdict::Change(_)))) {
            tracing::warn!(order.id = %row.id, %from, %to, "Order {} moved from {from} to {to}", row.id);
            metrics::counter!("brigade_backend_orders_moved_total").increment(1);
        }
        Ok(())
    }

    /// Returns true if the order's stopped kitchen is its only hope. One that is past hope must come back, so that it can be given up.
    pub(crate) async fn must_stay(&self, row: &OrderRow, kitchen: &Id) -> bool {
        if self.is_past_hope(row) {
            return false;
        }
        let demand = Demand { avoided: Some(kitchen), needs_contact: true, ..Demand::of(row) };
        self.routing.find_kitchen(demand).await.map(|pick| self.routing.withdraw_pick(&pick)).is_err()
    }

    fn is_past_hope(&self, row: &OrderRow) -> bool {
        !self.core.is_time_disputed()
            && self.core.now().wall > row.due_wall().saturating_add(self.core.options().give_up_ms)
    }

    /// Returns true if the kitchen is only closed for now, and will be open when the order is due. It may be switched off until then.
    fn awaits_opening(&self, row: &OrderRow, kitchen: &Id) -> bool {
        let (directory, now) = (self.routing.directory(), self.core.now());
        let kitchen = directory.find(kitchen, self.core.options(), now).filter(|kitchen| !kitchen.is_open_at(now.wall));
        kitchen.is_some_and(|kitchen| check_hours(&Demand::of(row), &kitchen, now.wall).is_ok())
    }

    async fn give_up(
        &self,
        row: &OrderRow,
        expected: Option<(Id, u64)>,
        failure: Failure,
        why: &str,
    ) -> Result<(), Error> {
        let note = Note { failure: Some(failure), ..Note::of_ending("given up", &make_printable(why, 1_000), None) };
        let input = Input::GiveUp { assignment: row.standing.assignment, from: row.standing.kitchen.clone() };
        if let Some((_, Verdict::Change(_))) = self.change(&row.id, expected, input, note).await? {
            tracing::warn!(order.id = %row.id, "Gave up order {}: {why}", row.id);
            metrics::counter!("brigade_backend_orders_given_up_total", "failure" => failure.as_str()).increment(1);
        }
        Ok(())
    }
}

/// Returns the failure and its reason if waiting would not help the order.
fn judge_refusal(error: &PlaceError, row: &OrderRow) -> Option<(Failure, String)> {
    Some(match error {
        PlaceError::SoldOut(item) => (Failure::SoldOut, format!("{item} is sold out")),
        PlaceError::UnknownOption(item) => (Failure::SoldOut, format!("{item} is no longer offered")),
        PlaceError::UnknownRecipe(recipe) => (Failure::SoldOut, format!("{recipe} is no longer offered")),
        PlaceError::Closed { .. } => (Failure::Closed, "the kitchen is closed at that time".to_owned()),
        PlaceError::Refused => (Failure::NoKitchen, format!("the kitchen handed it back: {}", row.reason)),
        PlaceError::OutOfReach => (Failure::NoKitchen, "no kitchen delivers to this place any more".to_owned()),
        PlaceError::UnknownKitchen(kitchen) => (Failure::NoKitchen, format!("kitchen {kitchen} has been retired")),
        PlaceError::NoKitchen(_)
        | PlaceError::FullyBooked
        | PlaceError::Unplaceable { .. }
        | PlaceError::AllergenConflict(_)
        | PlaceError::TooLate { .. }
        | PlaceError::BadId(_)
        | PlaceError::BadTime(_)
        | PlaceError::Reused(_)
        | PlaceError::Differs { .. }
        | PlaceError::Ended { .. }
        | PlaceError::Store(_) => return None,
    })
}
