//! Reserves the devices on a pizza's path, in a line with a `Layout`.

use super::paths::Path;
use super::{AHEAD_MS, Passage, Timeline};
use crate::exits::{compute_slack_ms, expect_services};
use crate::time::Deviation;
use crate::timetable::{Period, Timetable, Urgency};
use crate::{Deck, Job, Layout, Ms, Station, Step, Wait};

/// The planned use of everything that only a layout describes.
#[derive(Clone, Default)]
pub(super) struct Equipment {
    /// Indexed by after-oven robot.
    pub timetables: Vec<Timetable>,
    pub stations: Vec<Station>,
    pub decks: Vec<Deck>,
    pub shelf_slots: Vec<Ms>,
    /// A buffer, so that trying a path allocates nothing.
    pub trial: Timetable,
}

impl Equipment {
    pub(crate) fn reset(&mut self, to: &Self) {
        self.timetables.iter_mut().zip(&to.timetables).for_each(|(own, other)| own.reset(other));
        self.stations.copy_from_slice(&to.stations);
        self.decks.copy_from_slice(&to.decks);
        self.shelf_slots.copy_from_slice(&to.shelf_slots);
    }
}

impl Timeline<'_> {
    /// Books the pizzas that are already in an oven or have left one.
    pub(super) fn book_work_in_progress(&mut self, layout: &Layout) {
        let line = self.line;
        self.equipment = Equipment {
            timetables: vec![Timetable::default(); line.robots.len()],
            stations: layout.stations.clone(),
            decks: layout.decks.clone(),
            shelf_slots: layout.shelf_slots.iter().map(|slot| slot.free_at).collect(),
            trial: Timetable::default(),
        };
        for (timetable, busy) in self.equipment.timetables.iter_mut().zip(&line.robots) {
            timetable.reserve(Period::fix(0, busy.mean));
        }
        let services = expect_services(line, None);
        for (stay, service) in line.stays.iter().zip(&services) {
            let slack_ms = compute_slack_ms(stay.bake.window_ms, service.unloaded_at - service.from);
            let due = stay.bake.release(stay.bake.end.mean);
            self.equipment.timetables[service.robot].reserve(Period {
                from: service.from,
                until: service.until,
                due,
                slack_ms,
            });
            if let Some(slot) = stay.slot {
                self.slots[slot] = self.slots[slot].max(service.unloaded_at).max(stay.bake.end.mean);
                let deck = &mut self.equipment.decks[line.slots[slot].oven];
                deck.empty_at = deck.empty_at.max(self.slots[slot]);
            }
        }
        for passed in &layout.passed {
            self.book_finish(
                layout,
                (passed.recipe, passed.order),
                self.find_shelf_slot(layout, &passed.slots),
                passed.at,
            );
        }
        for (stay, service) in line.stays.iter().zip(&services) {
            let slot = layout.passes[service.robot].as_ref().and_then(|slots| self.find_shelf_slot(layout, slots));
            self.book_finish(layout, (stay.recipe, stay.order), slot, service.until);
        }
    }

    #[inline(never)]
    pub(super) fn book_path(
        &mut self,
        layout: &Layout,
        job: &Job,
        step: &Step,
        luck: [Deviation; 3],
    ) -> Option<Passage> {
        let hold_until = if self.line.blocks_arm(job) { 0 } else { step.hold_until };
        let path = self.find_path(layout, job, &Step { hold_until, ..*step }, luck)?;
        // A shared arm must not wait with its pizza for a better path.
        if step.avoid.is_some() && self.line.blocks_arm(job) && path.load_at > job.ready_at {
            return self.book_path(layout, job, &Step { avoid: None, ..*step }, luck);
        }
        let Path { supply, entry, load_at, .. } = path;
        let slot_at = self.slots[entry.slot];
        let (gripper_at, prep_at) = self.book_supply(layout, job, &path);
        self.book_oven(layout, job, &path);
        self.equipment.timetables[path.robot].reserve(path.exit);
        let packed_at = self.book_finish(layout, (job.recipe, job.order), path.shelf_slot, path.exit.until);
        let wait = match Wait::classify(load_at > path.wanted_at, hold_until > 0 && hold_until == path.wanted_at) {
            Wait::Slot if entry.ready_at > slot_at => Wait::Program,
            Wait::Exit if entry.empty_at > entry.ready_at => Wait::Shelf,
            Wait::Together if self.line.orders[job.order].size == 1 => Wait::Arm,
            Wait::Exit if layout.hands[supply.carrier].robot.is_some() => Wait::Arm,
            wait => wait,
        };
        let gripper = job.gripper.map_or(supply.source, |_| supply.carrier);
        let changes_program = entry.change_at == Some(0) && entry.ready_at > 0;
        Some(Passage {
            gripper,
            slot: entry.slot,
            gripper_at,
            slot_at,
            prep_at,
            load_at,
            packed_at,
            wait,
            changes_program,
            robot: Some(path.robot),
        })
    }

    /// Books the grippers. Returns two times for the pizza's preparation or pick: when its devices are free, and when it starts.
    fn book_supply(&mut self, layout: &Layout, job: &Job, path: &Path) -> (Ms, Ms) {
        let (recipe, supply) = (&self.line.recipes[job.recipe], path.supply);
        let (latest_at, loaded_at) = (path.load_at - supply.lead.mean, path.load_at + supply.load_ms);
        self.grippers[supply.carrier] = loaded_at;
        let (free_at, start_at) = match layout.hands[supply.carrier].robot.filter(|_| !self.line.blocks_arm(job)) {
            Some(arm) => {
                self.equipment.timetables[arm].reserve(Period::fix(latest_at, loaded_at));
                (supply.carrier_at.max(path.entry.empty_at), latest_at)
            }
            None => {
                let ahead_ms = (AHEAD_MS + supply.lead.width + path.entry.bake.end.width).min(recipe.stale_ms / 2);
                (supply.carrier_at, supply.carrier_at.max(latest_at - ahead_ms))
            }
        };
        let Some(station) = layout.hands[supply.source].station else { return (free_at, start_at) };
        let station = &mut self.equipment.stations[station];
        station.exit_at = start_at + supply.lead.mean;
        self.grippers[supply.source] = station.exit_at;
        if job.gripper.is_some() {
            return (free_at, start_at);
        }
        // A station works well ahead, because a waiting pizza occupies no robot there.
        let prep_ms = recipe.preps[supply.source].map_or(0, |prep| prep.time.mean);
        let prep_at = supply.source_at.max(start_at - prep_ms - recipe.stale_ms / 8);
        if station.interval_ms > 0 {
            station.entry_at = prep_at + station.interval_ms;
        }
        (supply.source_at, prep_at)
    }

    fn book_oven(&mut self, layout: &Layout, job: &Job, path: &Path) {
        let left_at = path.exit.from + self.line.recipes[job.recipe].exits[path.robot].unload.mean;
        self.occupy_slot(path.entry.slot, path.load_at, path.supply.load_ms, left_at);
        if let Some(door) = self.line.find_door(path.entry.slot) {
            self.doors.reserve(door, self.list_visits(job, path));
        }
        let deck = &mut self.equipment.decks[self.line.slots[path.entry.slot].oven];
        deck.empty_at = deck.empty_at.max(left_at);
        if path.entry.change_at.is_some() {
            (deck.program, deck.ready_at) = (Some(layout.programs[job.recipe]), path.entry.ready_at);
        }
    }

    /// Returns the slot that is free soonest, of those that a finisher reaches.
    pub(super) fn find_shelf_slot(&self, layout: &Layout, slots: &[usize]) -> Option<usize> {
        let served = slots.iter().copied().filter(|slot| !layout.shelf_slots[*slot].finishers.is_empty());
        served.min_by_key(|slot| self.equipment.shelf_slots[*slot])
    }

    /// Books the finisher for a pizza that its robot releases at the time `at`, and returns the time at which the pizza is packed. Without
    /// a shelf slot, the robot has packed it.
    fn book_finish(&mut self, layout: &Layout, (recipe, order): (usize, usize), slot: Option<usize>, mut at: Ms) -> Ms {
        if let Some(slot) = slot {
            let exits = &self.line.recipes[recipe].exits;
            let offer = |robot: &usize| {
                let span = exits[*robot].unload.mean + exits[*robot].finish.mean;
                let from = self.equipment.timetables[*robot].find_gap(at, span, Urgency::Low);
                (from + span, from, *robot)
            };
            let (until, from, robot) =
                layout.shelf_slots[slot].finishers.iter().map(offer).min().expect("the slot has a finisher");
            self.equipment.timetables[robot].reserve(Period::fix(from, until));
            self.equipment.shelf_slots[slot] = from + exits[robot].unload.mean;
            at = until;
        }
        self.orders[order].add(at);
        at
    }
}
