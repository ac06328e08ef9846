//! Detects overdue pizzas in oven slots (rule 9). A pizza is overdue if its unloading window has ended or if it was already in the slot
//! at power-up.

use std::collections::BTreeMap;

use super::tasks::Ended;
use brigade_protocol::{Action, Fault, Hold, Id, Lane, Level, Millis, TaskState};

/// Tracks unloading deadlines and overdue slots.
#[derive(Debug, Default)]
pub(super) struct Overdue {
    due: BTreeMap<Lane, (Millis, Option<Id>)>,
    overdue: BTreeMap<Lane, Option<Id>>,
}

impl Overdue {
    /// Creates the tracker at power-up. After a reboot, the oven knows nothing about the pizzas in its slots, so occupied slots are overdue
    /// immediately.
    pub(super) fn at_power_up(is_oven: bool, now: Millis, holds: &[Hold]) -> Self {
        let occupied = holds.iter().filter(|_| is_oven).map(|hold| (hold.lane, (now, None)));
        Self { due: occupied.collect(), overdue: BTreeMap::new() }
    }

    /// Starts the unloading window after a successful bake.
    pub(super) fn baked(&mut self, now: Millis, ended: &Ended) {
        if ended.action == Some(Action::Bake) && ended.state == TaskState::Finished {
            self.due.insert(ended.lane, (now + ended.window_ms, Some(ended.task.clone())));
        }
    }

    /// Forgets slots that have been emptied.
    pub(super) fn lanes_changed(&mut self, holds: &[Hold]) {
        let is_occupied = |lane: &Lane| holds.iter().any(|hold| hold.lane == *lane);
        self.due.retain(|lane, _| is_occupied(lane));
        self.overdue.retain(|lane, _| is_occupied(lane));
    }

    /// Returns the slots whose unloading window has ended, and marks them as overdue.
    pub(super) fn due(&mut self, now: Millis) -> Vec<Lane> {
        let lanes: Vec<Lane> = self.due.iter().filter(|(_, (at, _))| now >= *at).map(|(lane, _)| *lane).collect();
        for lane in &lanes {
            let task = self.due.remove(lane).and_then(|(_, task)| task);
            self.overdue.insert(*lane, task);
        }
        lanes
    }

    pub(super) fn next_at(&self) -> Option<Millis> {
        self.due.values().map(|(at, _)| *at).min()
    }

    /// Returns one OVERDUE error for each overdue slot.
    pub(super) fn errors(&self) -> impl Iterator<Item = Fault> {
        self.overdue.iter().map(|(lane, task)| Fault {
            code: "OVERDUE".to_owned(),
            lvl: Level::Critical,
            task: task.clone(),
            detail: format!("slot {lane} was not emptied in time"),
        })
    }
}
