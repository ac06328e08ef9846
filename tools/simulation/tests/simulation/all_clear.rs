//! The person who lets restarted arms move, and the check that no arm moves before that. The check uses the devices' own starts.

use std::collections::BTreeSet;

use brigade_kitchen::{Command, Decision, DeviceId, Incident, Millis, Question, Rules};

use crate::raft::Purpose;
use crate::run::Simulation;

/// Time after which a person taps again, because their answer was lost.
const REPEAT_MS: Millis = 1_000;

#[derive(Default)]
pub struct AllClear {
    /// No person taps before this time.
    pub away_until: Millis,
    /// The arms that have got power since a person last tapped for them.
    waiting: BTreeSet<DeviceId>,
}

impl Simulation {
    pub fn note_restart(&mut self, device: usize) {
        let it = &self.devices[device];
        if it.facts.kind.is_robot() {
            self.all_clear.waiting.insert(it.id.clone());
        }
    }

    pub fn give_all_clear(&mut self) {
        let Some(node) = self.in_charge().filter(|_| self.now >= self.all_clear.away_until) else { return };
        let read = |incident: &Incident| match &incident.question {
            Question::AllClear { .. } if incident.answer.is_none() => Some(incident.id),
            _ => None,
        };
        let Some(incident) = self.nodes[node].kitchen.incidents().rev().find_map(read) else { return };
        self.all_clear.away_until = self.now + REPEAT_MS;
        self.all_clear.waiting.clear();
        self.seen.count("all-clears given");
        let actor = "cook".to_owned();
        let command = Command::DecideIncident { incident, decision: Decision::Resolved, actor, reason: String::new() };
        self.propose(node, command, None, Purpose::Other);
    }

    /// Fails the run if an arm starts while the person is away. At other times, a tap may have been on its way during the restart.
    pub fn check_all_clear(&mut self, device: usize) {
        let id = &self.devices[device].id;
        let is_required = |node: usize| {
            let kitchen = &self.nodes[node].kitchen;
            kitchen.rules() >= Rules::ALL_CLEAR && !kitchen.settings().guarded_cell
        };
        let is_away = self.all_clear.away_until > self.now + REPEAT_MS;
        if is_away && self.all_clear.waiting.contains(id) && self.in_charge().is_some_and(is_required) {
            self.fail(format!("{id} has moved between its restart and the all-clear"));
        }
    }
}
