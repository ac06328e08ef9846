//! Puts zones on hold and resumes them. A hold can come from a person or from an emergency stop. Since rules version 4, releasing one kind
//! of hold does not release the other.

use crate::{AuditContext, HoldTarget, Kitchen, Question, Refusal, Reply, Rules};

impl Kitchen {
    pub(crate) fn hold_zone(&mut self, zone: &str, held: bool, caller: &AuditContext) -> Result<Reply, Refusal> {
        if zone.len() > 48 {
            return Err(Refusal::Invalid { what: "a zone's name must have at most 48 bytes".to_owned() });
        }
        if !held {
            return self.resume_zone(zone, caller);
        }
        let has_new_owner = self.holds.add(&HoldTarget::Zone(zone.to_owned()), caller, self.rules(), self.wall())?;
        let is_new = self.holds.zones.insert(zone.to_owned());
        self.mark_held_attempts();
        Ok(if is_new || has_new_owner { Reply::Done } else { Reply::Unchanged })
    }

    fn resume_zone(&mut self, zone: &str, caller: &AuditContext) -> Result<Reply, Refusal> {
        let target = HoldTarget::Zone(zone.to_owned());
        if !self.holds.zones.contains(zone) {
            return Ok(Reply::Unchanged);
        }
        if self.holds.leave_shared(&target, caller) {
            return Ok(Reply::Done);
        }
        let had_owner = self.holds.end_all(&target, caller)? == Reply::Done;
        match self.find_emergency_stop(zone) {
            None => self.release_unowned_zone(zone),
            Some(_) if had_owner => {}
            Some(incident) => {
                let what = format!("an emergency stop holds {target}: reset it, then resolve incident {incident}");
                return Err(Refusal::Invalid { what });
            }
        }
        Ok(Reply::Done)
    }

    /// Resumes a zone, unless a person has it on hold.
    pub(super) fn release_unowned_zone(&mut self, zone: &str) {
        if self.holds.on(&HoldTarget::Zone(zone.to_owned())).is_empty() {
            self.holds.zones.remove(zone);
        }
    }

    /// Returns the ID of an open incident that keeps this zone on hold.
    fn find_emergency_stop(&self, name: &str) -> Option<u64> {
        let is_here = |question: &Question| matches!(question, Question::EmergencyStop { zone, .. } if zone == name);
        let incident = self.incidents.open().find(|incident| is_here(&incident.question))?;
        (self.rules() >= Rules::OWNED_HOLDS).then_some(incident.id)
    }
}
