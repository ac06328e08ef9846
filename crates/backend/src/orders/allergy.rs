//! Keeps an order's allergy. Backend and kitchen each add the other's copy to their own, so the order of their messages does not matter.

use brigade_protocol::Id;
use brigade_protocol::allergens::{Allergy, describe_conflicts};
use brigade_protocol::dish::Allergens;
use brigade_protocol::exchange::Held;

use super::amendment::{OrderEdit, subtract_items};
use super::changes::Part;
use super::refusals::PlaceError;
use crate::kitchens::directory::Listing;
use crate::store::{self, AuditEntry, Connection, Error, OrderRow};

/// Maximum number of decisions in an order, so that no kitchen can make its row grow for ever.
const DECISIONS_MAX: usize = 200;

/// A kitchen's copy of an order's allergy.
pub(crate) struct KitchenCopy<'a> {
    pub kitchen: &'a Id,
    pub held: Held,
    pub allergy: Allergy,
    /// True if the database has lost changes, and so does not know which allergens the kitchen was sent.
    pub is_recalled: bool,
}

impl OrderRow {
    pub(crate) fn has_allergy(&self) -> bool {
        !self.body.avoid_allergens.is_empty()
    }

    /// Includes the allergens that the kitchen has yet to confirm.
    pub(crate) fn to_allergy(&self) -> Allergy {
        let mut allergy = Allergy::new(self.body.avoid_allergens.clone());
        allergy.accepted.clone_from(&self.amendment.accepted);
        allergy
    }

    pub(crate) fn to_confirmed_allergy(&self) -> Allergy {
        let mut allergy = self.to_allergy();
        allergy.avoid.retain(|allergen| !self.amendment.undelivered.contains(allergen));
        allergy
    }

    /// Returns true if each of the allergens has reached the kitchen, or is on its way.
    pub(super) fn avoids_all(&self, allergens: &Allergens) -> bool {
        allergens.is_subset(&self.body.avoid_allergens)
            && (self.has_pending_change() || allergens.is_disjoint(&self.amendment.undelivered))
    }

    /// New allergens count as undelivered.
    pub(super) fn add_allergy(&mut self, added: &Allergy) {
        let mut all = self.to_allergy();
        self.amendment.undelivered.extend(&added.avoid - &all.avoid);
        self.amendment.has_late_edit |= all.merge(added);
        all.accepted.truncate(DECISIONS_MAX);
        self.body.avoid_allergens = all.avoid;
        self.amendment.accepted = all.accepted;
    }
}

/// Returns the allergens that an edit names, with the decision that it makes. Only added items can be refused for a conflict.
pub(super) fn judge_edit(
    row: &OrderRow,
    edit: &OrderEdit,
    kitchen: Option<Listing<'_>>,
    entry: &AuditEntry,
    wall: u64,
) -> Result<Allergy, PlaceError> {
    let mut named = Allergy::new(edit.avoid_allergens.clone());
    let Some(kitchen) = kitchen else { return Ok(named) };
    let mut known = row.to_allergy();
    known.merge(&named);
    let (present, _) = row.find_target();
    let items = edit.items.as_ref().unwrap_or(&present);
    if edit.accept_allergen_conflicts {
        named.accept(kitchen.list_open_conflicts(items, &known), &entry.actor, &entry.reason, wall);
        return Ok(named);
    }
    let conflicts = kitchen.list_open_conflicts(&subtract_items(items, &present), &known);
    if conflicts.is_empty() { Ok(named) } else { Err(PlaceError::AllergenConflict(describe_conflicts(&conflicts))) }
}

/// The audit log is never erased, so the record names no allergen.
pub(super) fn mention_decision(entry: AuditEntry, allergy: &Allergy) -> AuditEntry {
    if allergy.accepted.is_empty() {
        return entry;
    }
    let detail = format!("{}, allergen conflicts accepted", entry.detail);
    entry.with_detail(detail.trim_start_matches(", "))
}

impl KitchenCopy<'_> {
    /// Adds the copy to the stored order. Returns the order if it has changed. `row` may have been read without a lock.
    pub async fn store(
        &self,
        connection: &mut Connection,
        row: &OrderRow,
        wall: u64,
    ) -> Result<Option<OrderRow>, Error> {
        if self.merge_into(row, wall).is_none() {
            return Ok(None);
        }
        let has_had_order =
            [&row.standing.kitchen, &row.returned_by].into_iter().flatten().any(|id| id == self.kitchen)
                || store::knows_assignment(connection, self.kitchen, &self.held).await?;
        let locked = store::lock_order(connection, &row.id).await?.filter(|_| has_had_order);
        let Some(mut merged) = locked.and_then(|row| self.merge_into(&row, wall)) else { return Ok(None) };
        // The history outlives the guest's data, so it names no allergen.
        store::amend_order(connection, &mut merged, format!("allergy compared with {}", self.kitchen), wall).await?;
        Ok(Some(merged))
    }

    /// Returns None if nothing changes.
    fn merge_into(&self, before: &OrderRow, wall: u64) -> Option<OrderRow> {
        let mut row = before.clone();
        if row.standing.is_assigned_to(self.kitchen, self.held.assignment) {
            row.add_allergy(&self.allergy);
            let doubted = if self.is_recalled { &row.body.avoid_allergens } else { &row.amendment.undelivered };
            row.amendment.undelivered = doubted - &self.allergy.avoid;
        } else if row.standing.awaits_hand_out() {
            // The order has left this kitchen. Its decisions were about its own food.
            row.add_allergy(&Allergy::new(self.allergy.avoid.clone()));
        }
        let sent = if self.is_recalled { &Allergens::new() } else { &before.amendment.undelivered };
        if !row.amendment.undelivered.is_subset(sent) && row.standing.awaits_hand_out() {
            row.request_again(Part::Allergy, wall);
        }
        (row.body != before.body || row.amendment != before.amendment).then_some(row)
    }
}
