//! Simulates `leader::deadlines`: when a deadline in the kitchen's state has passed, the node in charge proposes an entry.

use brigade_kitchen::{Command, Millis};

use crate::agenda::Event;
use crate::raft::Purpose;
use crate::run::Simulation;

const DEADLINE_PAUSE_MS: Millis = 100;

/// Maximum number of entries to propose for one deadline. The run fails if the deadline is still pending after that.
const DEADLINE_REPEATS_MAX: u32 = 50;

impl Simulation {
    /// Schedules a check for the next deadline.
    pub fn plan_deadlines(&mut self, node: usize) {
        let now = self.kitchen_now(node);
        let it = &mut self.nodes[node];
        let Some(tenure) = &mut it.tenure else { return };
        if tenure.deadlines_proposed {
            return;
        }
        let wait_ms = it.kitchen.next_deadline().map_or(1_000, |at| at.saturating_sub(now)).min(1_000);
        it.deadline_token += 1;
        let (process, token) = (it.process, it.deadline_token);
        self.agenda.at(self.now + wait_ms.max(1), Event::Deadline { node, process, token });
    }

    /// Proposes `DeadlinesDue` if a deadline has passed.
    pub fn deadline(&mut self, node: usize, token: u64) {
        let now = self.kitchen_now(node);
        let it = &mut self.nodes[node];
        let Some(tenure) = it.tenure.as_mut().filter(|_| it.deadline_token == token) else { return };
        let next = it.kitchen.next_deadline();
        if next.is_none_or(|at| at > now) {
            return self.plan_deadlines(node);
        }
        tenure.deadlines_proposed = true;
        tenure.repeats = if tenure.last_deadline == next { tenure.repeats + 1 } else { 0 };
        tenure.last_deadline = next;
        let (epoch, repeats) = (tenure.epoch, tenure.repeats);
        if repeats > DEADLINE_REPEATS_MAX {
            return self.fail(format!("a deadline is still due after it was handled: {next:?}"));
        }
        self.propose(node, Command::DeadlinesDue, Some(epoch), Purpose::Deadlines);
    }

    pub fn continue_after_deadlines(&mut self, node: usize) {
        let it = &mut self.nodes[node];
        let Some(tenure) = &mut it.tenure else { return };
        tenure.deadlines_proposed = false;
        if it.kitchen.next_deadline() != tenure.last_deadline {
            return self.plan_deadlines(node);
        }
        it.deadline_token += 1;
        let (process, token) = (it.process, it.deadline_token);
        self.agenda.at(self.now + DEADLINE_PAUSE_MS, Event::Deadline { node, process, token });
    }
}
