//! Adds the layout of a line to a `Survey`: which devices reach each other, and the state of programs, topping lines and shelves.

use brigade_planner::{Deck, Hand, Layout, Ms, Passed, RobotSet, ShelfSlot, Station, Time};

use super::survey::Survey;
use crate::schedule::{CLEARING_MS, conveyor, is_off_limits};
use crate::{Action, Device, DeviceId, Kitchen, Pizza, Place, Recipe, devices, work};

/// Assumed time until a robot has put a pizza into a shelf slot, or taken one out.
const SHELVING_MS: Ms = 5_000;

impl<'k> Survey<'k> {
    /// Describes the devices that have been added.
    pub(super) fn describe_layout(&mut self) -> Layout {
        let kitchen = self.kitchen;
        let mut stations: Vec<&Device> =
            self.loaders.iter().map(|lane| lane.device).filter(|d| d.facts.is_station()).collect();
        stations.dedup_by_key(|station| &station.id);
        let describe_station = |station: &&Device| Station {
            interval_ms: station.facts.layout.interval_ms as Ms,
            entry_at: devices::measure_until_entry(kitchen, station) as Ms,
            exit_at: 0,
        };
        let has_free_lane = |slot: &Place| {
            kitchen.devices.conveyor(&slot.device).is_some()
                && kitchen.devices.lane(slot).is_some_and(|lane| lane.is_free())
        };
        let free = work::free_shelf_slots(kitchen);
        let is_spare = |slot: &&Place| self.robots.iter().all(|robot| robot.device.facts.finishes_from(&slot.device));
        self.line.risk.shelf_slots = self.line.risk.shelf_slots.min(free.iter().filter(is_spare).count());
        Layout {
            hands: (0..self.grippers.len()).map(|gripper| self.describe_hand(gripper, &stations)).collect(),
            stations: stations.iter().map(describe_station).collect(),
            decks: (0..self.ovens.len()).map(|oven| self.describe_deck(self.ovens[oven].device)).collect(),
            has_free_lane: self.slots.iter().map(has_free_lane).collect(),
            passes: self.robots.iter().map(|robot| list_pass(kitchen, robot.device)).collect(),
            shelf_slots: work::list_shelf_slots(kitchen).map(|slot| self.describe_shelf_slot(&slot, &free)).collect(),
            passed: Vec::new(),
            programs: Vec::new(),
        }
    }

    fn describe_hand(&self, gripper: usize, stations: &[&Device]) -> Hand {
        let device = self.loaders[gripper].device;
        Hand {
            prepares: device.facts.can(Action::Prep),
            ovens: list_positions(&self.ovens, |oven| device.facts.can_at(Action::Load, &oven.device.id)),
            sources: list_positions(&self.loaders, |lane| device.facts.picks_from(lane.device)),
            robot: self.find_robot(&device.id),
            station: stations.iter().position(|station| station.id == device.id),
            entered_at: super::measure_until(self.kitchen, device.lanes[&self.grippers[gripper].lane].entered_at),
        }
    }

    fn describe_deck(&mut self, oven: &'k Device) -> Deck {
        let (layout, program) = (&oven.facts.layout, devices::find_program(self.kitchen, oven));
        let is_barred = |robot: &Device| !robot.facts.layout.reaches(&oven.id) || self.shuns(robot);
        Deck {
            barred: (0..self.robots.len()).filter(|n| is_barred(self.robots[*n].device)).collect(),
            changeover_ms: layout.has_several_programs().then_some(layout.changeover_ms as Ms),
            program: program.map(|(name, _)| self.index_program(name.as_str())),
            ready_at: program.map_or(0, |(_, left_ms)| left_ms as Ms),
            empty_at: oven.lanes.values().map(|lane| self.estimate_wait(oven, lane)).max().unwrap_or(0),
        }
    }

    fn describe_shelf_slot(&self, slot: &Place, free: &[Place]) -> ShelfSlot {
        let is_in_use = || self.kitchen.attempts.values().any(|attempt| attempt.touches.contains(slot));
        let free_at = match free.contains(slot) && !is_off_limits(self.kitchen, slot) {
            true => 0,
            false if is_in_use() => SHELVING_MS,
            false => CLEARING_MS as Ms,
        };
        ShelfSlot {
            free_at,
            finishers: list_positions(&self.robots, |robot| robot.device.facts.finishes_from(&slot.device)),
        }
    }

    /// Returns the after-oven robots that don't reach an oven.
    pub(super) fn list_barred(&self, oven: &DeviceId) -> RobotSet {
        (0..self.robots.len()).filter(|n| !self.robots[*n].device.facts.layout.reaches(oven)).collect()
    }

    pub(super) fn index_program(&mut self, name: &'k str) -> usize {
        self.programs.iter().position(|known| *known == name).unwrap_or_else(|| {
            self.programs.push(name);
            self.programs.len() - 1
        })
    }

    /// If the gripper belongs to a shared arm, records that the arm can't unload before the time `until`.
    pub(super) fn occupy_arm(&mut self, gripper: usize, until: Ms) {
        if let Some(robot) = self.line.layout.as_ref().and_then(|layout| layout.hands[gripper].robot) {
            self.line.robots[robot] = Time::exact(until.max(self.line.robots[robot].mean));
        }
    }

    /// Records that a robot is picking from a station's lane. Only one robot at a time works at a station.
    pub(super) fn occupy_station(&mut self, lane: usize, until: Ms) {
        self.line.grippers[lane].free_at = until;
        if let Some(layout) = &mut self.line.layout
            && let Some(station) = layout.hands[lane].station
        {
            layout.stations[station].exit_at = until;
        }
    }

    /// Adds a baked pizza that will be in a shelf slot by the time `at`. `may_use` selects the possible slots.
    pub(super) fn add_passed(
        &mut self,
        pizza: &Pizza,
        recipe: &'k Recipe,
        at: Ms,
        may_use: impl Fn(&Place) -> bool,
    ) -> Option<()> {
        let slots = list_positions(work::list_shelf_slots(self.kitchen), |slot| may_use(&slot));
        let passed =
            Passed { recipe: self.index_recipe(recipe, Vec::new()), order: self.index_order(pizza), slots, at };
        self.line.layout.as_mut()?.passed.push(passed);
        Some(())
    }
}

/// Returns the shelf slots through which a robot passes its pizzas on, or None if it finishes them.
fn list_pass(kitchen: &Kitchen, robot: &Device) -> Option<Vec<usize>> {
    let list = || list_positions(work::list_shelf_slots(kitchen), |slot| robot.facts.passes_to(&slot.device));
    (!robot.facts.can(Action::Finish)).then(list)
}

fn list_positions<T>(items: impl IntoIterator<Item = T>, is_wanted: impl Fn(T) -> bool) -> Vec<usize> {
    items.into_iter().enumerate().filter_map(|(n, item)| is_wanted(item).then_some(n)).collect()
}

/// Returns the state of a layout that decides whether a task can start. It is empty for a plain line.
pub(super) fn list_layout_state(kitchen: &Kitchen) -> Vec<u64> {
    if !devices::has_layout(kitchen) {
        return Vec::new();
    }
    let mut state = vec![work::free_shelf_slots(kitchen).len() as u64];
    for device in kitchen.devices.values() {
        state.push(devices::measure_until_entry(kitchen, device).min(1));
        state.push(devices::find_program(kitchen, device).map_or(2, |(_, left_ms)| left_ms.min(1)));
        let rows = 0..device.facts.layout.count_rows();
        state.extend(rows.map(|row| u64::from(conveyor::find_row_wait(kitchen, device, row).is_none())));
    }
    state
}
