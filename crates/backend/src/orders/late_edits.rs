//! Sees to it that an added note or allergy reaches the kitchen, or that the order says why it has not.

use brigade_protocol::Millis;
use brigade_types::ticket::OrderDetails;

use super::changes::Part;
use super::order::State;
use crate::store::{self, Connection, Error, OrderRow};

/// Time for which a request about a READY order is repeated. A kitchen that was restored may not have the order at all.
pub(crate) const PATIENCE_MS: Millis = 3_600_000;

impl OrderRow {
    pub(crate) fn has_pending_change(&self) -> bool {
        let is_late = self.standing.state == State::Ready && self.amendment.has_late_edit;
        self.amendment.requested.is_some() && (self.standing.state.is_open() || is_late)
    }

    /// Tells head office if the order's kitchen lacks a part of its allergy. Call this once no request can deliver it any more.
    pub(crate) async fn escalate_lost_allergy(&self, connection: &mut Connection, wall: u64) -> Result<(), Error> {
        let Some(kitchen) = self.standing.kitchen.as_ref().filter(|_| !self.amendment.undelivered.is_empty()) else {
            return Ok(());
        };
        let detail = format!("The allergy of order {} did not reach {kitchen} in time. Warn the guest now.", self.id);
        store::add_own_escalation(connection, "allergy", &detail, wall).await
    }

    /// Gives the pending request a new number of at least `number_min`. Without one, starts a request that leaves the items alone.
    pub(super) fn request_again(&mut self, part: Part, number_min: u64) {
        if !self.has_pending_change() {
            self.amendment.settle();
            self.amendment.requested = Some(self.body.items.clone());
            self.amendment.previous = vec![self.body.items.clone()];
        }
        self.amendment.edited.insert(part);
        self.amendment.has_late_edit = true;
        self.amendment.number = number_min.max(self.amendment.number.saturating_add(1));
    }

    /// Ends the pending request. If a note has failed only because other edits had joined it, the note is requested on its own.
    pub(super) fn settle_request(&mut self, answered: u64) {
        let details = self.amendment.requested_details.take().filter(|_| self.amendment.is_note_separate);
        let has_company = self.amendment.edited.iter().any(|part| !matches!(part, Part::Note | Part::Allergy));
        self.amendment.settle();
        if let Some(OrderDetails { note, .. }) = details.filter(|details| has_company && details.note != self.body.note)
        {
            self.request_again(Part::Note, answered.saturating_add(1));
            self.amendment.requested_details = Some(OrderDetails { note, ..self.body.to_details(0) });
        }
    }

    /// Prepares for a note that the kitchen reports. If its staff wrote it, neither a pending edit nor a repeated import may undo it.
    pub(super) fn protect_staff_note(&mut self, note: &str) {
        let is_requested = self.amendment.requested.is_some() && self.amendment.list_edited().contains(&Part::Note);
        if note != self.body.note && !is_requested {
            self.amendment.client_note.get_or_insert_with(|| self.body.note.clone());
            self.amendment.has_late_edit = true;
            if let Some(details) = &mut self.amendment.requested_details {
                note.clone_into(&mut details.note);
            }
        }
    }
}

/// Refuses the pending request of a locked READY order.
pub(crate) async fn abandon_request(connection: &mut Connection, row: &mut OrderRow, wall: u64) -> Result<(), Error> {
    row.amendment.settle();
    row.amendment.refusal =
        Some("the order is ready, and its kitchen has not taken the change: tell its staff".to_owned());
    row.escalate_lost_allergy(connection, wall).await?;
    store::amend_order(connection, row, "edit given up".to_owned(), wall).await
}
