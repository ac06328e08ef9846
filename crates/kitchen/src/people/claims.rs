//! Lets robots keep a job until a person has said that they will do it.
//!
//! In a guarded cell, staff give notice before they reach in. A request for hands is thus only an alarm at first. It locks its station, and
//! keeps robots from going home, once a person has claimed it. A claim is never taken back, because hands may be inside from then on.

use crate::message::Denial;
use crate::{DeviceId, Incident, Kitchen, Question, Refusal, Reply};

impl Incident {
    /// Returns the station that a person has been told to reach into. That is none while the incident waits for its claim.
    pub(crate) fn find_attended_station(&self) -> Option<&DeviceId> {
        self.question.find_station().filter(|_| !self.awaits_claim)
    }

    /// Returns true if staff must claim the open incident before they reach in.
    pub fn needs_claim(&self) -> bool {
        self.awaits_claim && self.answer.is_none() && self.question.find_station().is_some()
    }
}

impl Question {
    /// Returns the station at which something is in the robots' way: a pizza, an object or an arm.
    pub fn find_obstructed_station(&self) -> Option<&DeviceId> {
        let (Self::ClearLane { place }
        | Self::SlotDisputed { place, .. }
        | Self::RemoveFromOven { place, .. }
        | Self::RobotInTheWay { place, .. }) = self
        else {
            return None;
        };
        Some(&place.device)
    }
}

/// Returns true if a new question must wait for a claim. It need not if a person has claimed its station, or if no robot could settle it.
pub(super) fn must_be_claimed(kitchen: &Kitchen, question: &Question) -> bool {
    let Some(station) = question.find_obstructed_station().filter(|_| kitchen.settings().guarded_cell) else {
        return false;
    };
    let is_unplaced = matches!(question, Question::RobotInTheWay { robot, .. } if robot == station);
    !is_unplaced && !kitchen.incidents.open().any(|open| open.find_attended_station() == Some(station))
}

/// Claims an incident, and all others at its station.
pub(crate) fn claim_incident(kitchen: &mut Kitchen, id: u64) -> Result<Reply, Denial> {
    let Some(incident) = kitchen.incidents.get(&id).filter(|incident| incident.answer.is_none()) else {
        return Err(Refusal::UnknownIncident { incident: id }.into());
    };
    let station = incident.question.find_obstructed_station().cloned();
    let has_changed = end_waiting(kitchen, |question| question.find_obstructed_station() == station.as_ref());
    Ok(if has_changed { Reply::Done } else { Reply::Unchanged })
}

/// Treats all incidents as claimed if the setting `guarded_cell` is off.
pub(super) fn review_claims(kitchen: &mut Kitchen) {
    if !kitchen.settings().guarded_cell {
        end_waiting(kitchen, |_| true);
    }
}

/// Returns false if none of the selected incidents was waiting for a claim.
pub(crate) fn end_waiting(kitchen: &mut Kitchen, select: impl Fn(&Question) -> bool) -> bool {
    let waiting = kitchen.incidents.open().filter(|incident| incident.awaits_claim && select(&incident.question));
    let ids: Vec<u64> = waiting.map(|incident| incident.id).collect();
    for id in &ids {
        kitchen.incidents.get_mut(id).expect("it was just listed").awaits_claim = false;
    }
    !ids.is_empty()
}
