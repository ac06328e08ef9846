//! Keeps an order's allergy. Backend and kitchen each add the other's copy to their own, so the order of their messages does not matter.

use std::collections::BTreeSet;

use brigade_protocol::Id;
use brigade_protocol::allergens::{Allergy, Conflict, describe_conflicts};
use brigade_protocol::dish::Allergens;
use brigade_protocol::exchange::Held;

use super::amendment::{OrderEdit, subtract_items};
use super::changes::Part;
use super::new_order::NewOrder;
use super::refusals::PlaceError;
use crate::kitchens::directory::Listing;
use crate::store::{self, AuditEntry, Connection, Error, OrderRow};

/// Maximum number of decisions in an order, so that no kitchen can make its row grow for ever.
const DECISIONS_MAX: usize = 200;
/// Maximum number of conflicts that one request accepts, because a refusal names no more. The kitchen asks its staff about any others.
pub(super) const NAMED_MAX: usize = 50;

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
        !self.body.avoid_allergens.allergens.is_empty()
    }

    /// Includes the allergens that the kitchen has yet to confirm.
    pub(crate) fn to_allergy(&self) -> Allergy {
        let mut allergy = self.amendment.allergy.clone();
        allergy.avoid.clone_from(&self.body.avoid_allergens.allergens);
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
        allergens.is_subset(&self.body.avoid_allergens.allergens)
            && (self.has_pending_change() || allergens.is_disjoint(&self.amendment.undelivered))
    }

    /// New allergens count as undelivered.
    pub(super) fn add_allergy(&mut self, added: &Allergy) {
        let mut all = self.to_allergy();
        self.amendment.undelivered.extend(&added.avoid - &all.avoid);
        self.amendment.has_late_edit |= all.merge(added);
        self.keep_allergy(all);
    }

    pub(super) fn keep_allergy(&mut self, mut allergy: Allergy) {
        allergy.accepted.truncate(DECISIONS_MAX);
        allergy.received = allergy.received.into_iter().take(DECISIONS_MAX).collect();
        self.body.avoid_allergens.allergens = std::mem::take(&mut allergy.avoid);
        self.amendment.accepted = std::mem::take(&mut allergy.accepted);
        self.amendment.allergy = allergy;
    }

    /// Returns false if a repeated request asks more of a dish than the order does.
    pub(super) fn includes_allergy_of(&self, retry: &NewOrder) -> bool {
        let asked = retry.to_allergy();
        self.avoids_all(&asked.avoid)
            && (self.amendment.placed.is_some() || self.to_allergy().includes(&asked, &retry.items))
    }
}

/// Returns true if a request accepts a conflict. A list of shown conflicts limits the flag that accepts all.
pub(super) fn is_consented(accepts_all: bool, shown: &BTreeSet<Conflict>, conflict: &Conflict) -> bool {
    if shown.is_empty() { accepts_all } else { shown.iter().any(|known| known.covers(conflict)) }
}

/// Returns the allergy that an edit states, with the decision that it makes. Only added items can be refused for a conflict, but the
/// refusal names every conflict that consent would cover.
pub(super) fn judge_edit(
    row: &OrderRow,
    edit: &OrderEdit,
    kitchen: Option<Listing<'_>>,
    entry: &AuditEntry,
    wall: u64,
) -> Result<Allergy, PlaceError> {
    let (present, _) = row.find_target();
    let items = edit.items.as_ref().unwrap_or(&present);
    let mut known = row.to_allergy();
    known.restate(&edit.avoid_allergens, items, &edit.avoid_by_item);
    let mut named = Allergy::new(edit.avoid_by_item.iter().flatten().chain(&edit.avoid_allergens).cloned().collect());
    named.exemptions.clone_from(&known.exemptions);
    named.unread.clone_from(&edit.unread);
    named.staff_notes.extend(edit.staff_note.clone());
    let Some(kitchen) = kitchen else { return Ok(named) };
    known.align(items);
    let mut conflicts = kitchen.list_open_conflicts(items, &known);
    // Only the kitchen still knows a dish that has left its menu, and it asks its staff.
    conflicts.retain(|own| kitchen.report.menu.contains_key(&Id::from(&own.recipe)));
    let is_covered = |own: &&Conflict| is_consented(edit.accept_allergen_conflicts, &edit.accepted_conflicts, own);
    let added = subtract_items(items, &present);
    if conflicts.iter().any(|own| !is_covered(&own) && added.iter().any(|item| own.is_about(item))) {
        return Err(PlaceError::AllergenConflict(describe_conflicts(&conflicts)));
    }
    named.accept(conflicts.iter().filter(is_covered).take(NAMED_MAX).cloned(), &entry.actor, &entry.reason, wall);
    Ok(named)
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
    pub(crate) async fn store(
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
            let doubted =
                if self.is_recalled { &row.body.avoid_allergens.allergens } else { &row.amendment.undelivered };
            row.amendment.undelivered = doubted - &self.allergy.avoid;
        } else if row.standing.awaits_hand_out() {
            // The order has left this kitchen. Its decisions were about its own food.
            let mut facts = self.allergy.clone();
            facts.accepted.clear();
            row.add_allergy(&facts);
        }
        let sent = if self.is_recalled { &Allergens::new() } else { &before.amendment.undelivered };
        let has_left = !row.standing.is_assigned_to(self.kitchen, self.held.assignment);
        let has_news = has_left && row.amendment.allergy != before.amendment.allergy;
        if (has_news || !row.amendment.undelivered.is_subset(sent)) && row.standing.awaits_hand_out() {
            row.request_again(Part::Allergy, wall);
        }
        (row.body != before.body || row.amendment != before.amendment).then_some(row)
    }
}
