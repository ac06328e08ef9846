//! Manages incidents, holds, API tokens and the audit log.

pub mod access;
mod all_clear;
pub mod audit;
mod audit_sections;
mod claims;
mod clearance;
mod decisions;
pub mod holds;
pub mod incident;
mod incidents;
mod locks;
mod reminders;
mod zones;

// Entry points for other folders.
pub(crate) use all_clear::{is_waiting_arm, require_all_clear, review_all_clear};
pub(crate) use audit::{record_removed_allergen, record_request};
pub(crate) use claims::{claim_incident, end_waiting};
pub(crate) use clearance::{find_clearance, is_stopping, works_at};
pub(crate) use incidents::{
    ask_to_clear, close_cleared_lanes, close_incident, close_incidents_about, close_unanswered, decide_incident,
    raise_incident, raise_once, record_answer,
};
pub(crate) use locks::{Locks, STEP_BACK_MS, check_locks, find_lockable, review_locks};
pub(crate) use reminders::{Escalated, escalate_questions, measure_urgency};
pub(crate) use zones::hold_zone;

pub use clearance::Clearance;
pub use reminders::Urgency;

use crate::state::meta::keeps_in_meta;
use crate::state::table::{Table, owns_rows};

pub(crate) use audit_sections::AuditLog;
use incident::{Incident, Question};

/// The incidents that are open or were recently closed.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Incidents {
    rows: Table<u64, Incident>,
    last_id: u64,
}

owns_rows!(Incidents, u64, Incident);
keeps_in_meta!(Incidents { last_id: incidents });

impl Incidents {
    /// Returns the unresolved incidents.
    pub(crate) fn open(&self) -> impl Iterator<Item = &Incident> {
        self.rows.values().filter(|incident| incident.answer.is_none())
    }

    /// Removes all incidents but the open ones about allergens, which still apply. Used when restoring from a backup.
    pub(crate) fn clear(&mut self) {
        let is_kept = |incident: &&Incident| {
            matches!(
                incident.question,
                Question::AllergenRemoved(_)
                    | Question::AllergenAdded(_)
                    | Question::PrecautionKept(_)
                    | Question::AllergyUnread { .. }
                    | Question::AllergenServed { .. }
                    | Question::AllergyConflict { .. }
            )
        };
        let kept: Vec<Incident> = self.open().filter(is_kept).cloned().collect();
        self.rows.clear();
        kept.into_iter().for_each(|incident| self.insert(incident));
    }

    fn list_about(&self, order: &crate::Order) -> Vec<Incident> {
        self.rows.values().filter(|incident| incident.question.concerns(order)).cloned().collect()
    }

    /// Removes a guest's words and allergens, and the typed reasons, from the questions about their order and its pizzas.
    pub(crate) fn erase_answers_about(&mut self, order: &crate::Order) {
        let names_order = |it: &&Incident| matches!(&it.question, Question::AllergenAdded(added) if added.orders.contains_key(&order.id));
        let shared = Vec::from_iter(self.rows.values().filter(names_order).cloned());
        self.list_about(order).iter().chain(&shared).for_each(|incident| self.insert(incident.without_guest()));
    }

    pub(crate) fn remove_about(&mut self, order: &crate::Order) {
        self.list_about(order).iter().for_each(|incident| self.remove(&incident.id));
    }

    /// Like `erase_answers_about`, under rules version 11.
    pub(crate) fn erase_guest_of(&mut self, order: &crate::OrderId) {
        let own = self.rows.values().filter(|incident| incident.question.find_concern().0 == Some(order));
        for erased in Vec::from_iter(own.filter_map(|incident| crate::personal::erase_guest(incident).ok())) {
            self.insert(erased);
        }
    }

    fn insert(&mut self, incident: Incident) {
        self.rows.insert(incident.id, incident);
    }

    fn get_mut(&mut self, id: &u64) -> Option<&mut Incident> {
        self.rows.get_mut(id)
    }

    fn remove(&mut self, id: &u64) {
        self.rows.remove(id);
    }

    pub(crate) fn set_subject(&mut self, id: u64, subject: incident::Subject) {
        if let Some(incident) = self.get_mut(&id) {
            incident.subject = Some(subject);
        }
    }

    pub(crate) fn update(&mut self, id: u64, question: Question) {
        if let Some(incident) = self.get_mut(&id) {
            incident.question = question;
        }
    }
}
