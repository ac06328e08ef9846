//! Builds a plan from the kitchen's state. The plan shows when each oven slot and each after-oven robot will become free.

use std::collections::BTreeMap;

use crate::ids::{DeviceId, Millis};
use crate::learned::Pace;
use crate::pizza::{Pizza, PizzaState, Place};
use crate::{Action, Device, Kitchen};

use super::plan::{Pacing, Plan, Robot, Slot, Span, margin};

/// Assumed time until an unexpected object is removed from a slot, in milliseconds.
pub(super) const CLEARING_MS: Millis = 60_000;

impl Kitchen {
    /// Returns a plan in which every device runs at its mean speed.
    pub(super) fn plan(&self) -> Plan<'_> {
        self.plan_at(Pacing::Mean)
    }

    /// Returns a plan that assumes the given speed for all devices.
    pub(super) fn plan_at(&self, pace: Pacing) -> Plan<'_> {
        Plan { now: self.now(), robots: self.plan_robots(pace), slots: self.plan_slots(pace) }
    }

    fn plan_robots<'k>(&'k self, pace: Pacing) -> Vec<Robot<'k>> {
        let robot = |d: &'k Device| Robot {
            id: &d.id,
            unload: pace.of(self.learned(&d.id, Action::Unload).map_or(Pace::default(), |l| l.overall)),
            declared_unload_ms: self.provisional_ms(&d.id, Action::Unload),
            pace,
            finish: self.learned(&d.id, Action::Finish),
            spans: Vec::new(),
        };
        let mut robots: Vec<Robot<'k>> = self.devices.values().filter(|d| self.may_take_exits(d)).map(robot).collect();
        let by_id: BTreeMap<&DeviceId, usize> = robots.iter().enumerate().map(|(n, r)| (r.id, n)).collect();
        for pizza in self.active_pizzas() {
            let taken = self.executor(pizza).and_then(|id| by_id.get(id));
            if let Some(robot) = taken.map(|n| &mut robots[*n])
                && let Some(span) = self.reserved_span(pizza, robot)
            {
                robot.reserve(span);
            }
        }
        self.reserve_for_shelved(&mut robots);
        robots
    }

    /// Reserves robot time for finishing the shelved pizzas. Each pizza is assigned to the robot that becomes available first.
    fn reserve_for_shelved(&self, robots: &mut [Robot<'_>]) {
        for id in self.shelved() {
            let Some(recipe) = self.pizzas.get(&id).and_then(|p| self.recipes.get(&p.recipe)) else { continue };
            let gap = |robot: &Robot<'_>| robot.gap(self.now(), 0, robot.exit_ms(recipe));
            if let Some(robot) = robots.iter_mut().min_by_key(|r| gap(r)) {
                let from = gap(robot);
                robot.reserve((from, from + robot.exit_ms(recipe)));
            }
        }
    }

    /// Returns the after-oven robot that holds a pizza or is reserved for it.
    fn executor<'a>(&'a self, pizza: &'a Pizza) -> Option<&'a DeviceId> {
        match pizza.state {
            PizzaState::Loading | PizzaState::Baking | PizzaState::Baked | PizzaState::Unloading => {
                pizza.exit.as_ref().map(|e| &e.device)
            }
            PizzaState::Unloaded | PizzaState::Finishing => pizza.place().map(|p| &p.device),
            PizzaState::Shelved
            | PizzaState::Queued
            | PizzaState::Prepping
            | PizzaState::Prepped
            | PizzaState::Finished
            | PizzaState::Packed
            | PizzaState::Uncertain => None,
        }
    }

    /// Returns the period during which this pizza keeps its robot busy.
    fn reserved_span(&self, pizza: &Pizza, robot: &Robot<'_>) -> Option<Span> {
        let now = self.now();
        let recipe = self.recipes.get(&pizza.recipe)?;
        let span = match pizza.state {
            PizzaState::Loading | PizzaState::Baking => {
                let from = pizza.exit.as_ref()?.from.max(now);
                let oven = &pizza.oven.as_ref()?.device;
                let early = margin(self.pace(oven, Action::Bake, &recipe.id).spread_ms(recipe.bake_ms));
                let (span, spread) = robot.exit(recipe);
                (from.saturating_sub(early).max(now), from + span + early + spread)
            }
            // If the unload should already have started, assume that it starts now and takes its full duration. If the unload is in
            // progress, measure that duration from the actual start time.
            PizzaState::Baked => (now, pizza.exit.as_ref()?.from.max(now) + robot.exit_ms(recipe)),
            PizzaState::Unloading => (now, pizza.since + robot.exit_ms(recipe)),
            _ => {
                let begun = if pizza.state == PizzaState::Finishing { pizza.since } else { now };
                (now, begun + robot.pace.learned(robot.finish, &recipe.id).mean_ms(recipe.finish_ms))
            }
        };
        Some((span.0, span.1.max(now + 1)))
    }

    /// Builds a plan `Slot` for this oven.
    pub(super) fn plan_slot(&self, oven: &DeviceId, free_at: Millis) -> Slot<'_> {
        let belt = self.conveyor(oven);
        // A belt runs at a fixed speed, so ignore the learned bake timings for a conveyor. They may have been measured on other ovens.
        let bake = self.learned(oven, Action::Bake).filter(|_| belt.is_none());
        Slot { bake, pace: Pacing::Mean, free_at, belt, lanes: 1 }
    }

    /// Combines a conveyor's slots into a single slot that represents its entry. Returns None while the belt needs clearing.
    fn plan_entry(&self, oven: &Device, slots: &[Slot<'_>]) -> Option<Slot<'_>> {
        let belt = oven.facts.conveyor.filter(|_| !self.may_have_untracked_object(oven))?;
        let loaded_at = |pizza: &Pizza| {
            pizza.oven.as_ref().filter(|slot| slot.device == oven.id && pizza.state == PizzaState::Loading)?;
            Some((pizza.since + self.recipes.get(&pizza.recipe)?.transfer_ms).max(self.now()))
        };
        let spaced_at = self.active_pizzas().find_map(loaded_at).map_or(oven.entry_free_at, |at| at + belt.spacing_ms);
        let free_at = slots.iter().map(|slot| slot.free_at).min()?.max(spaced_at);
        Some(Slot { lanes: slots.len() as u64, ..self.plan_slot(&oven.id, free_at) })
    }

    fn plan_slots(&self, pace: Pacing) -> Vec<Slot<'_>> {
        let now = self.now();
        let inside: BTreeMap<&Place, &Pizza> =
            self.active_pizzas().filter_map(|p| Some((p.oven.as_ref()?, p))).collect();
        let mut slots = Vec::new();
        for oven in self.devices.values().filter(|d| d.is_up() && d.facts.can(Action::Bake)) {
            let (bake, first) = (self.learned(&oven.id, Action::Bake), slots.len());
            for (lane, state) in oven.lanes.iter().filter(|(_, l)| l.blocked.is_none()) {
                let place = Place { device: oven.id.clone(), lane: *lane };
                let free_at = match inside.get(&place) {
                    Some(pizza) => self.leaves_at(pizza),
                    None if state.is_free() => now,
                    None => now + CLEARING_MS,
                };
                slots.push(Slot { bake, pace, free_at, belt: None, lanes: 1 });
            }
            if oven.facts.conveyor.is_some() {
                let lanes = slots.split_off(first);
                slots.extend(self.plan_entry(oven, &lanes));
            }
        }
        slots
    }

    /// Returns the time at which a pizza will have left its slot.
    fn leaves_at(&self, pizza: &Pizza) -> Millis {
        let transfer_ms = self.recipes.get(&pizza.recipe).map_or(0, |r| r.transfer_ms);
        let out_at = match pizza.state {
            PizzaState::Unloading => pizza.since,
            _ => pizza.exit.as_ref().map(|e| e.from).max(pizza.bake_end).unwrap_or(self.now()).max(self.now()),
        };
        (out_at + transfer_ms).max(self.now())
    }
}
