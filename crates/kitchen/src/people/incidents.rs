//! Raises and resolves incidents, and closes obsolete ones.

use crate::command::Reply;
use crate::event::Event;
use crate::ids::{DeviceId, Millis, PizzaId};
use crate::incident::{Answer, Decision, Incident, Question};
use crate::pizza::{DiscardReason, Place};
use crate::refusal::Refusal;
use crate::vocabulary::Verdict;
use crate::{Kitchen, Op, Rules};

/// Maximum number of closed incidents to retain.
const CLOSED_MAX: usize = 200;

impl Kitchen {
    pub(crate) fn raise_incident(&mut self, question: Question, decides_itself_at: Option<Millis>) -> u64 {
        self.incidents.last_id += 1;
        let id = self.incidents.last_id;
        self.event(Event::IncidentRaised { incident: id, question: question.recorded_text(self.rules()) });
        let incident =
            Incident { id, question, raised_at: self.now(), raised_wall: self.wall(), decides_itself_at, answer: None };
        self.incidents.insert(incident);
        id
    }

    /// Raises an incident, unless an identical one is already open.
    pub(crate) fn raise_once(&mut self, question: Question) {
        if !self.incidents.open().any(|i| i.question == question) {
            self.raise_incident(question, None);
        }
    }

    pub(crate) fn update_incident(&mut self, id: u64, question: Question) {
        if let Some(incident) = self.incidents.get_mut(&id) {
            incident.question = question;
        }
    }

    /// Asks a person to clear a lane. The lane is not used until it has been cleared.
    pub(crate) fn ask_to_clear(&mut self, place: Place) {
        let incident = self.raise_incident(Question::ClearLane { place: place.clone() }, None);
        self.devices.block_lane(&place, incident);
    }

    /// Checks the device's report, and unblocks any lanes that no longer need to be cleared by hand.
    pub(crate) fn close_cleared_lanes(&mut self, id: &DeviceId) {
        let Some(device) = self.devices.get(id) else { return };
        let cleared: Vec<(u8, u64)> = device
            .lanes
            .iter()
            .filter_map(|(n, l)| Some((*n, l.blocked.filter(|incident| self.is_block_resolved(*incident, l.content))?)))
            .collect();
        for (lane, incident) in cleared {
            self.devices.unblock_lane(&Place { device: id.clone(), lane });
            self.close_incident(incident, "the device says that the lane is empty", "", "");
        }
    }

    pub(crate) fn close_incidents_about(&mut self, id: PizzaId, why: &str) {
        let about = |q: &Question| match q {
            Question::WhereIsPizza { pizza }
            | Question::JudgePizza { pizza, .. }
            | Question::ItemFails { pizza, .. } => *pizza == id,
            Question::ClearLane { .. }
            | Question::TwinDevices { .. }
            | Question::ObeysAnotherController { .. }
            | Question::DevicesUncontrolled { .. }
            | Question::AnotherCluster { .. }
            | Question::EmergencyStop { .. }
            | Question::RemoveFromCounter { .. }
            | Question::SlotDisputed { .. }
            | Question::PizzaFell { .. }
            | Question::Refill(_)
            | Question::RemoveFromOven { .. } => false,
        };
        let open: Vec<u64> = self.incidents.open().filter(|i| about(&i.question)).map(|i| i.id).collect();
        for incident in open {
            self.close_incident(incident, why, "", "");
        }
    }

    pub(crate) fn close_incident(&mut self, id: u64, decision: &str, actor: &str, reason: &str) {
        let at = self.now();
        let Some(incident) = self.incidents.get_mut(&id).filter(|i| i.answer.is_none()) else { return };
        incident.answer =
            Some(Answer { decision: decision.to_owned(), actor: actor.to_owned(), reason: reason.to_owned(), at });
        self.event(Event::IncidentClosed { incident: id, answer: decision.to_owned() });
        let decided: Vec<u64> = self.incidents.values().filter(|i| i.answer.is_some()).map(|i| i.id).collect();
        let surplus = decided.len().saturating_sub(CLOSED_MAX);
        for old in decided.into_iter().take(surplus) {
            self.incidents.remove(&old);
        }
    }

    /// Applies a person's decision, and records who made it and why.
    pub(crate) fn decide_incident(
        &mut self,
        id: u64,
        decision: &Decision,
        actor: &str,
        reason: &str,
    ) -> Result<Reply, Refusal> {
        let open = self.incidents.get(&id).filter(|i| i.answer.is_none());
        let Some(question) = open.map(|i| i.question.clone()) else {
            return Err(Refusal::UnknownIncident { incident: id });
        };
        self.check_decision(&question, decision)?;
        let cut = |text: &str| text.chars().take(200).collect::<String>();
        // Close the incident first, because applying the decision may close all incidents for the same pizza.
        self.close_incident(id, &format!("{decision:?}"), &cut(actor), &cut(reason));
        self.follow_decision(&question, decision);
        Ok(Reply::Done)
    }

    /// Rejects a decision that is invalid for the incident or the current state.
    fn check_decision(&self, question: &Question, decision: &Decision) -> Result<(), Refusal> {
        match (question, decision) {
            (Question::WhereIsPizza { .. }, Decision::OnDevice { place }) => {
                if self.devices.lane(place).is_none() {
                    return Err(Refusal::UnknownDevice { device: place.device.clone() });
                }
            }
            (Question::EmergencyStop { zone, .. }, Decision::Resolved) => {
                let pressed = self.devices.values().find(|d| d.estop && d.facts.zone == *zone);
                if let Some(device) = pressed.map(|d| &d.id) {
                    let what = format!("{device} still reports an emergency stop: reset it by hand first");
                    return Err(Refusal::Invalid { what });
                }
            }
            (Question::WhereIsPizza { .. }, Decision::PizzaGone)
            | (
                Question::ClearLane { .. } | Question::SlotDisputed { .. } | Question::RemoveFromOven { .. },
                Decision::LaneClear,
            )
            | (
                Question::DevicesUncontrolled { cause: crate::Uncontrolled::Foreign { .. }, .. }
                | Question::AnotherCluster { has_yielded: true, .. },
                Decision::TakeOver,
            )
            | (Question::JudgePizza { .. }, Decision::Good | Decision::Bad)
            | (Question::ItemFails { .. }, Decision::Retry | Decision::GiveUp)
            | (
                Question::TwinDevices { .. }
                | Question::ObeysAnotherController { .. }
                | Question::DevicesUncontrolled { .. }
                | Question::AnotherCluster { .. }
                | Question::PizzaFell { .. }
                | Question::Refill(_)
                | Question::RemoveFromCounter { .. },
                Decision::Resolved,
            ) => {}
            (question, _) => return Err(Refusal::Invalid { what: question.recorded_text(self.rules()) }),
        }
        Ok(())
    }

    fn follow_decision(&mut self, question: &Question, decision: &Decision) {
        match (question, decision) {
            (Question::WhereIsPizza { pizza }, Decision::PizzaGone) => self.discard(*pizza, DiscardReason::Lost, true),
            (Question::WhereIsPizza { pizza }, Decision::OnDevice { place }) => self.handle_pizza_found(*pizza, place),
            (
                Question::ClearLane { place }
                | Question::SlotDisputed { place, .. }
                | Question::RemoveFromOven { place, .. },
                Decision::LaneClear,
            ) => self.person_cleared(place),
            (Question::JudgePizza { pizza, job }, Decision::Good) => {
                self.record_verdict(*pizza, *job, Some(Verdict::Pass))
            }
            (Question::JudgePizza { pizza, job }, Decision::Bad) => {
                self.record_verdict(*pizza, *job, Some(Verdict::Fail))
            }
            (Question::ItemFails { pizza, .. }, Decision::Retry) => self.retry_item(*pizza),
            (Question::ItemFails { order, .. }, Decision::GiveUp) => self.fail_order(&order.clone()),
            (Question::TwinDevices { device }, Decision::Resolved) => self.end_quarantine(device),
            (Question::EmergencyStop { zone, .. }, Decision::Resolved) => self.release_unowned_zone(zone),
            (Question::AnotherCluster { rival, .. }, _) => self.follow_control_decision(decision, Some(*rival)),
            (Question::DevicesUncontrolled { .. }, _) => self.follow_control_decision(decision, None),
            // The other decisions that `check_decision` accepts need no further action.
            _ => {}
        }
    }

    /// Handles an operator's report that a missing pizza has been found. If the pizza was found on a robot and that robot reports holding
    /// it, work on the pizza resumes. If it was found in an idle oven slot, or the robot does not recognize it, the pizza is remade.
    fn handle_pizza_found(&mut self, pizza: PizzaId, place: &Place) {
        let oven = self.devices.get(&place.device).is_some_and(|d| d.facts.can(crate::Action::Bake));
        if !oven && self.devices.holds(place, pizza) {
            self.resume_found_pizza(pizza, place.clone());
        }
        if self.pizzas.get(&pizza).is_some_and(|p| p.state == crate::PizzaState::Uncertain) {
            self.discard(pizza, if oven { DiscardReason::BakeFailed } else { DiscardReason::Lost }, true);
        }
    }

    fn person_cleared(&mut self, place: &Place) {
        // Tell the device that the lane was cleared. Otherwise, a device that has no sensor would keep reporting the lane's old contents.
        if self.rules() >= Rules::CLEARED_LANES && self.devices.lane(place).is_some_and(|lane| lane.content.is_some()) {
            self.instruct(&place.device, Op::ClearLane(place.lane), self.settings().start_within_ms);
        }
        self.devices.note_lane_cleared(place);
    }

    /// Closes an incident that has timed out. If it is a `WhereIsPizza` incident, the pizza is remade.
    pub(crate) fn close_unanswered(&mut self, id: u64) {
        let Some(question) = self.incidents.get(&id).map(|i| i.question.clone()) else { return };
        self.close_incident(id, "nobody answered in time", "", "");
        if let Question::WhereIsPizza { pizza } = question {
            self.discard(pizza, DiscardReason::Lost, true);
        }
    }
}
