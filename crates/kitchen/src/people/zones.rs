//! Puts zones on hold and resumes them. A hold can come from a person or from an emergency stop. Releasing one kind of hold does not
//! release the other.

use super::holds::Holds;
use crate::message::{Denial, Violation};
use crate::{AuditContext, HoldTarget, Kitchen, Question, Reply, work};

impl Holds {
    /// Resumes a zone, unless a person has it on hold.
    pub(super) fn release_unowned_zone(&mut self, zone: &str) {
        if self.on(&HoldTarget::Zone(zone.to_owned())).is_empty() {
            self.zones.remove(zone);
        }
    }
}

pub(crate) fn hold_zone(kitchen: &mut Kitchen, zone: &str, held: bool, caller: &AuditContext) -> Result<Reply, Denial> {
    if zone.len() > 48 {
        return Err(Violation::LongZoneName.into());
    }
    if !held {
        return resume_zone(kitchen, zone, caller);
    }
    let has_new_owner =
        kitchen.holds.add(&HoldTarget::Zone(zone.to_owned()), caller, kitchen.rules(), kitchen.wall())?;
    let is_new = kitchen.holds.zones.insert(zone.to_owned());
    work::mark_held_attempts(kitchen);
    Ok(if is_new || has_new_owner { Reply::Done } else { Reply::Unchanged })
}

fn resume_zone(kitchen: &mut Kitchen, zone: &str, caller: &AuditContext) -> Result<Reply, Denial> {
    let target = HoldTarget::Zone(zone.to_owned());
    if !kitchen.holds.zones.contains(zone) {
        return Ok(Reply::Unchanged);
    }
    if kitchen.holds.leave_shared(&target, caller) {
        return Ok(Reply::Done);
    }
    let had_owner = kitchen.holds.end_all(&target, caller)? == Reply::Done;
    match find_emergency_stop(kitchen, zone) {
        None => kitchen.holds.release_unowned_zone(zone),
        Some(_) if had_owner => {}
        Some(incident) => {
            return Err(Violation::HeldByEmergencyStop { target, incident }.into());
        }
    }
    Ok(Reply::Done)
}

/// Returns the ID of an open incident that keeps this zone on hold.
fn find_emergency_stop(kitchen: &Kitchen, name: &str) -> Option<u64> {
    let is_here = |question: &Question| matches!(question, Question::EmergencyStop { zone, .. } if zone == name);
    kitchen.incidents.open().find(|incident| is_here(&incident.question)).map(|incident| incident.id)
}
