//! Finds the path on which a pizza can be loaded soonest, in a line with a `Layout`. `bookings` then reserves the path's devices.
//!
//! A shared arm can't unload while it holds a raw pizza. It therefore takes one only if the slot is empty, and if the time until the
//! pizza is loaded fits between the unloads that are reserved.

use super::Timeline;
use crate::doors::Visit;
use crate::exits::compute_slack_ms;
use crate::time::{Deviation, NEVER};
use crate::timetable::{Period, Urgency};
use crate::{Bake, Job, Layout, Ms, Step, Time};

/// The effort of timing one path, in bookings of a line without a layout.
const PATH_EFFORT: u64 = 2;

/// A pizza's devices and times.
#[derive(Clone, Copy)]
pub(super) struct Path {
    pub supply: Supply,
    pub entry: Entry,
    pub robot: usize,
    pub shelf_slot: Option<usize>,
    /// Time at which the pizza could be loaded if no robot had other work.
    pub wanted_at: Ms,
    pub load_at: Ms,
    pub exit: Period,
}

/// How a prepared pizza gets into the gripper that loads it.
#[derive(Clone, Copy)]
pub(super) struct Supply {
    /// The gripper that prepares or holds the pizza, and the earliest start of the preparation.
    pub source: usize,
    pub source_at: Ms,
    /// The gripper that loads the pizza, and the earliest start of its work.
    pub carrier: usize,
    pub carrier_at: Ms,
    /// Time that the carrier needs to prepare or pick the pizza.
    pub lead: Time,
    pub load_ms: Ms,
}

/// The slot that an oven offers.
#[derive(Clone, Copy)]
pub(super) struct Entry {
    pub slot: usize,
    pub bake: Bake,
    /// Time from which the slot waits for no robot.
    pub empty_at: Ms,
    pub ready_at: Ms,
    /// Set if the oven must change its program first.
    pub change_at: Option<Ms>,
}

impl Entry {
    /// Ranks a load into this slot: the earliest is best, and then one without a change of program.
    fn rank(&self, load_at: Ms) -> (Ms, bool, Ms) {
        (load_at, self.change_at.is_some(), self.ready_at)
    }
}

impl Timeline<'_> {
    /// Returns None if a pizza that has not been booked yet must go first.
    pub(super) fn find_path(&mut self, layout: &Layout, job: &Job, step: &Step, luck: [Deviation; 3]) -> Option<Path> {
        let is_arm_blocked =
            layout.hands.iter().zip(&self.grippers).any(|(hand, at)| hand.robot.is_some() && *at == NEVER);
        if is_arm_blocked && !self.line.blocks_arm(job) {
            return None;
        }
        let may_use = |device: usize| step.avoid != Some(device as u16);
        let (first_robot, first_gripper) = (layout.decks.len(), layout.decks.len() + self.line.robots.len());
        let mut best: Option<Path> = None;
        for (carrier, hand) in
            layout.hands.iter().enumerate().filter(|(n, hand)| !hand.ovens.is_empty() && may_use(first_gripper + n))
        {
            let supplies = layout
                .list_sources(self.line, job, carrier)
                .filter_map(|source| self.time_supply(layout, job, source, carrier, luck[0]));
            let Some(supply) = supplies.min_by_key(|supply| (supply.carrier_at + supply.lead.mean, supply.source_at))
            else {
                continue;
            };
            for oven in hand.ovens.iter().filter(|oven| may_use(**oven)) {
                let Some(entry) = self.find_entry(layout, job, *oven) else { continue };
                let wanted_at = (supply.carrier_at + supply.lead.mean).max(entry.ready_at).max(step.hold_until);
                for robot in layout.decks[*oven].barred.list_others(self.line.robots.len()) {
                    let beats_best =
                        |at| best.as_ref().is_none_or(|best| entry.rank(at) < best.entry.rank(best.load_at));
                    if may_use(first_robot + robot)
                        && beats_best(wanted_at)
                        && let Some(path) =
                            self.time_path_through_door(layout, job, (supply, entry, robot), wanted_at, luck)
                        && beats_best(path.load_at)
                    {
                        best = Some(path);
                    }
                }
            }
        }
        best
    }

    fn time_supply(
        &self,
        layout: &Layout,
        job: &Job,
        source: usize,
        carrier: usize,
        luck: Deviation,
    ) -> Option<Supply> {
        let preps = &self.line.recipes[job.recipe].preps;
        let (time, load_ms) = (preps[source]?.time, preps[carrier]?.load_ms);
        let (source_at, prep) = match job.gripper {
            Some(_) => (job.ready_at, Time::default()),
            None => (job.ready_at.max(self.grippers[source]), Time { mean: luck.apply(time), ..time }),
        };
        let mut supply = Supply { source, source_at, carrier, carrier_at: source_at, lead: prep, load_ms };
        if let Some(station) = layout.hands[source].station.map(|n| self.equipment.stations[n]) {
            if station.interval_ms > 0 && self.is_behind_unbooked(layout, job, source) {
                return None;
            }
            supply.source_at = source_at.max(job.gripper.map_or(station.entry_at, |_| 0));
            supply.carrier_at = (supply.source_at + prep.mean).max(station.exit_at).max(self.grippers[carrier]);
            supply.lead = Time::exact(load_ms);
        }
        (supply.carrier_at < NEVER).then_some(supply)
    }

    /// Returns true if a pizza that has not been booked yet is ahead of the job's pizza on a topping line.
    fn is_behind_unbooked(&self, layout: &Layout, job: &Job, source: usize) -> bool {
        let own = &layout.hands[source];
        let mut unbooked = layout.hands.iter().zip(&self.grippers).filter(|(_, at)| **at == NEVER);
        unbooked.any(|(other, _)| {
            other.station == own.station && (job.gripper.is_none() || other.entered_at < own.entered_at)
        })
    }

    fn find_entry(&self, layout: &Layout, job: &Job, oven: usize) -> Option<Entry> {
        let (bake, deck) = (self.line.recipes[job.recipe].bakes[oven]?, &self.equipment.decks[oven]);
        let slot = (0..self.slots.len()).filter(|n| self.line.slots[*n].oven == oven).min_by_key(|n| self.slots[*n])?;
        let free_at = self.slots[slot];
        Some(match deck.changeover_ms.filter(|_| deck.program != Some(layout.programs[job.recipe])) {
            Some(ms) => {
                // A changeover is never interrupted, so two plans can't keep switching an oven back and forth.
                let empty_at = deck.empty_at.max(deck.ready_at).max(free_at);
                Entry { slot, bake, empty_at, ready_at: empty_at + ms, change_at: Some(empty_at) }
            }
            None => {
                let empty_at = if layout.has_free_lane[slot] { 0 } else { free_at };
                Entry { slot, bake, empty_at, ready_at: free_at.max(deck.ready_at), change_at: None }
            }
        })
    }

    /// Like `time_path`, but also waits until an oven's only door is free for both transfers. A shared arm can't wait with its pizza,
    /// because it may itself be needed for the unload that has booked the door.
    fn time_path_through_door(
        &mut self,
        layout: &Layout,
        job: &Job,
        devices: (Supply, Entry, usize),
        wanted_at: Ms,
        luck: [Deviation; 3],
    ) -> Option<Path> {
        let mut path = self.time_path(layout, job, devices, wanted_at, luck)?;
        if let Some(door) = self.line.find_door(path.entry.slot).filter(|_| !self.line.blocks_arm(job)) {
            while let wait_ms @ 1.. = self.doors.find_wait(door, self.list_visits(job, &path)) {
                path = Path { wanted_at, ..self.time_path(layout, job, devices, path.load_at + wait_ms, luck)? };
            }
        }
        Some(path)
    }

    pub(super) fn list_visits(&self, job: &Job, path: &Path) -> [Visit; 2] {
        let unload_ms = self.line.recipes[job.recipe].exits[path.robot].unload.mean;
        [Visit { at: path.load_at, ms: path.supply.load_ms }, Visit { at: path.exit.from, ms: unload_ms }]
    }

    /// Finds the earliest load for which the robot has time to unload. A robot that passes the pizza on also needs a shelf slot. That slot
    /// must be free before the load, so that no pizza burns if the finisher is late.
    fn time_path(
        &mut self,
        layout: &Layout,
        job: &Job,
        (supply, mut entry, robot): (Supply, Entry, usize),
        wanted_at: Ms,
        luck: [Deviation; 3],
    ) -> Option<Path> {
        self.bookings += PATH_EFFORT;
        let shelf_slot = match &layout.passes[robot] {
            Some(slots) => Some(self.find_shelf_slot(layout, slots)?),
            None => None,
        };
        entry.empty_at = entry.empty_at.max(shelf_slot.map_or(0, |slot| self.equipment.shelf_slots[slot]));
        let (bake, times) = (entry.bake, self.line.recipes[job.recipe].exits[robot]);
        let load_at = wanted_at.max(entry.empty_at);
        let due = load_at + supply.load_ms + bake.release(luck[1].apply(bake.end));
        let until = due + times.unload.mean + luck[2].apply(times.finish) + self.compute_margin(&bake, &times);
        let exit = Period { from: due, until, due, slack_ms: compute_slack_ms(bake.window_ms, times.unload.mean) };
        let mut path = Path { supply, entry, robot, shelf_slot, wanted_at, load_at, exit };
        let timetable = &self.equipment.timetables[robot];
        let find_wait = |urgency| timetable.find_gap(due, until - due, urgency) - due;
        match (layout.hands[supply.carrier].robot, job.gripper == Some(supply.carrier)) {
            (Some(arm), false) => self.fit_into_arm(&mut path, arm),
            (Some(_), true) => path.wait(find_wait(Urgency::High), 2 * exit.slack_ms),
            (None, true) => path.wait(find_wait(Urgency::Normal), 0),
            (None, false) => path.wait(find_wait(Urgency::Low), 0),
        }
        Some(path)
    }

    /// Delays the path until the arm has time to prepare and load the pizza in one go, and the exit fits as well.
    fn fit_into_arm(&mut self, path: &mut Path, arm: usize) {
        let (timetables, trial) = (&self.equipment.timetables, &mut self.equipment.trial);
        let (lead, slack_ms) = (path.supply.lead, path.exit.slack_ms);
        let span = lead.mean + path.supply.load_ms;
        // The work can push an obstacle ahead of itself, so the steps grow.
        let mut step_ms = 1;
        loop {
            let wanted_at = path.load_at - lead.mean;
            let from = timetables[arm].find_gap(
                wanted_at.max(path.entry.empty_at),
                span + (lead.width - slack_ms).max(0),
                Urgency::Normal,
            );
            path.wait(from - wanted_at, 0);
            trial.try_out(&timetables[arm], Period::fix(from, from + span));
            let unloader = if path.robot == arm { &*trial } else { &timetables[path.robot] };
            let wait_ms =
                unloader.find_gap(path.exit.due, path.exit.until - path.exit.from, Urgency::Normal) - path.exit.due;
            if wait_ms <= slack_ms {
                return path.wait(wait_ms, slack_ms);
            }
            path.wait(step_ms.max(wait_ms - slack_ms), 0);
            step_ms *= 2;
        }
    }
}

impl Path {
    /// Postpones the exit by `ms`. The baked pizza waits in its oven for up to `inside_ms`, and the load is delayed by the rest.
    fn wait(&mut self, ms: Ms, inside_ms: Ms) {
        let delay = (ms - inside_ms).max(0);
        self.load_at += delay;
        self.exit =
            Period { from: self.exit.from + ms, until: self.exit.until + ms, due: self.exit.due + delay, ..self.exit };
    }
}
