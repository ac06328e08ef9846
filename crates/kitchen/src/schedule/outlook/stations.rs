//! Adds the available devices to a `Survey`. A lane's `free_at` time is set to 0 only if a task can start in that lane immediately.

use brigade_planner::{Belt, Gripper, Ms, RobotSet, Slot, Time};

use crate::devices::belt::measure_entry_pause;
use crate::devices::device::LaneState;
use crate::schedule::CLEARING_MS;
use crate::schedule::conveyor::EntryWait;
use crate::schedule::{access, conveyor, exits};
use crate::{Action, Content, Device, Place};

use super::survey::Survey;
use super::times::Station;

/// Assumed delay until a device can accept work again, if it is up but temporarily unavailable.
const RETURN_MS: Ms = 5_000;

impl<'k> Survey<'k> {
    pub(super) fn add_device(&mut self, device: &'k Device) {
        let kitchen = self.kitchen;
        if device.facts.can(Action::Prep) || (self.has_layout && device.facts.can(Action::Load)) {
            self.add_grippers(device);
        }
        if device.facts.can(Action::Bake)
            && kitchen.is_available(device)
            && !conveyor::may_have_untracked_object(kitchen, device)
        {
            self.add_oven(device);
        }
        // In a layout, a doubtful robot may be the only one for the pizzas in its ovens. `describe_deck` bars it from new ones instead.
        let is_left_out = if self.has_layout { self.robots.len() == RobotSet::CAPACITY } else { self.shuns(device) };
        if exits::may_take_exits(kitchen, device) && !is_left_out {
            self.robots.push(Station::new(kitchen, device, Action::Finish, Some(Action::Unload)));
            self.line.robots.push(Time::default());
        }
    }

    /// Adds a robot's grippers to the planner's input. A robot that is being drained is included, because it still loads the pizzas that it
    /// holds.
    fn add_grippers(&mut self, robot: &'k Device) {
        let hands = if self.has_layout && robot.facts.is_shared_arm() { 1 } else { robot.lanes.len() };
        let is_available = self.kitchen.is_available(robot);
        for (lane, state) in robot.lanes.iter().take(hands).filter(|(_, state)| is_available || !state.is_free()) {
            self.line.grippers.push(Gripper { free_at: self.estimate_wait(robot, state) });
            self.grippers.push(Place { device: robot.id.clone(), lane: *lane });
            self.loaders.push(Station::new(self.kitchen, robot, Action::Prep, Some(Action::Load)));
        }
    }

    fn add_oven(&mut self, oven: &'k Device) {
        (0..oven.facts.layout.count_rows()).for_each(|row| self.add_row(oven, row));
        if access::has_one_door(self.kitchen, &oven.id) {
            self.line.add_door(self.ovens.len(), access::measure_until_door_is_free(self.kitchen, &oven.id) as Ms);
        }
        self.ovens.push(Station::new(self.kitchen, oven, Action::Bake, None));
    }

    /// Adds the entrance of one row of a conveyor, or all slots of any other oven.
    fn add_row(&mut self, oven: &'k Device, row: u8) {
        let layout = &oven.facts.layout;
        let usable =
            oven.lanes.iter().filter(|(lane, state)| state.blocked.is_none() && layout.find_row(**lane) == row);
        let mut lanes: Vec<_> = usable.map(|(lane, state)| (self.estimate_wait(oven, state), *lane)).collect();
        let belt = oven
            .facts
            .conveyor
            .map(|belt| Belt { spacing_ms: measure_entry_pause(&oven.facts, belt) as Ms, lanes: lanes.len() as i64 });
        if let Some(belt) = belt {
            let entry_at = match conveyor::find_row_wait(self.kitchen, oven, row) {
                None => 0,
                Some(EntryWait::Spacing(ms)) => ms as Ms,
                Some(EntryWait::Loading | EntryWait::Stray) => 1 + belt.spacing_ms,
            };
            lanes = lanes.iter().min().map(|(at, lane)| (entry_at.max(*at), *lane)).into_iter().collect();
        }
        for (free_at, lane) in lanes {
            let slot = Place { device: oven.id.clone(), lane };
            if access::stays_taken(self.kitchen, &slot) {
                continue;
            }
            let free_at = if access::is_taken(self.kitchen, &slot) { free_at.max(RETURN_MS) } else { free_at };
            self.line.slots.push(Slot { oven: self.ovens.len(), free_at, belt });
            self.slots.push(slot);
        }
    }

    /// Returns the minimum time until a lane is free, ignoring any pizzas that occupy it. The time needed for those pizzas is added later.
    pub(super) fn estimate_wait(&self, device: &Device, lane: &LaneState) -> Ms {
        let is_known = |content| matches!(content, Content::Pizza(id) if self.kitchen.pizzas.contains(&id));
        let needs_person = lane.blocked.is_some() || self.kitchen.holds.covers_zone(&device.facts.zone);
        if needs_person || !lane.content.is_none_or(is_known) {
            return if needs_person || lane.busy.is_empty() { CLEARING_MS as Ms } else { RETURN_MS };
        }
        if !super::super::may_begin(self.kitchen, device) {
            return RETURN_MS;
        }
        let bake_end = lane
            .busy
            .iter()
            .filter(|_| device.facts.conveyor.is_some())
            .find_map(|attempt| self.kitchen.pizzas.get(&attempt.task.pizza)?.bake_end);
        bake_end.map_or(0, |at| super::measure_until(self.kitchen, at)).max(Ms::from(!lane.is_free()))
    }
}
