//! Builds the timetables of the after-oven robots from the kitchen's state.

use std::collections::BTreeMap;

use super::exits;
use super::robot::{Robot, Span, margin};
use crate::devices::learned::Pace;
use crate::{Action, Device, DeviceId, Kitchen, Pizza, PizzaState, devices, work};

/// Returns the timetable of each robot that may take exits.
pub(crate) fn plan_robots<'k>(kitchen: &'k Kitchen) -> Vec<Robot<'k>> {
    let robot = |d: &'k Device| Robot {
        id: &d.id,
        unload: kitchen.learned.find(&d.id, Action::Unload).map_or(Pace::default(), |l| l.overall),
        declared_unload_ms: devices::provisional_ms(kitchen, &d.id, Action::Unload),
        finish: kitchen.learned.find(&d.id, Action::Finish),
        spans: Vec::new(),
    };
    let mut robots: Vec<Robot<'k>> =
        kitchen.devices.values().filter(|d| exits::may_take_exits(kitchen, d)).map(robot).collect();
    let by_id: BTreeMap<&DeviceId, usize> = robots.iter().enumerate().map(|(n, r)| (r.id, n)).collect();
    for pizza in kitchen.pizzas.list_active() {
        let taken = executor(pizza).and_then(|id| by_id.get(id));
        if let Some(robot) = taken.map(|n| &mut robots[*n])
            && let Some(span) = reserved_span(kitchen, pizza, robot)
        {
            robot.reserve(span);
        }
    }
    reserve_for_shelved(kitchen, &mut robots);
    robots
}

/// Reserves robot time for finishing the shelved pizzas. Each pizza is assigned to the robot that becomes available first.
fn reserve_for_shelved(kitchen: &Kitchen, robots: &mut [Robot<'_>]) {
    for id in work::shelved(kitchen) {
        let Some(recipe) = kitchen.pizzas.get(&id).and_then(|p| kitchen.recipes.for_pizza(p)) else { continue };
        let gap = |robot: &Robot<'_>| robot.gap(kitchen.now(), 0, robot.exit_ms(recipe));
        if let Some(robot) = robots.iter_mut().min_by_key(|r| gap(r)) {
            let from = gap(robot);
            robot.reserve((from, from + robot.exit_ms(recipe)));
        }
    }
}

/// Returns the after-oven robot that holds a pizza or is reserved for it.
fn executor(pizza: &Pizza) -> Option<&DeviceId> {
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
fn reserved_span(kitchen: &Kitchen, pizza: &Pizza, robot: &Robot<'_>) -> Option<Span> {
    let now = kitchen.now();
    let recipe = kitchen.recipes.for_pizza(pizza)?;
    let span = match pizza.state {
        PizzaState::Loading | PizzaState::Baking => {
            let from = pizza.exit.as_ref()?.from.max(now);
            let oven = &pizza.oven.as_ref()?.device;
            let early = margin(kitchen.learned.pace(oven, Action::Bake, &recipe.id).spread_ms(recipe.bake_ms));
            let (span, spread) = robot.exit(recipe);
            (from.saturating_sub(early).max(now), from + span + early + spread)
        }
        // If the unload should already have started, assume that it starts now and takes its full duration. If the unload is in
        // progress, measure that duration from the actual start time.
        PizzaState::Baked => (now, pizza.exit.as_ref()?.from.max(now) + robot.exit_ms(recipe)),
        PizzaState::Unloading => (now, pizza.since + robot.exit_ms(recipe)),
        _ => {
            let begun = if pizza.state == PizzaState::Finishing { pizza.since } else { now };
            (now, begun + robot.find_finishing_pace(recipe).mean_ms(recipe.finish_ms))
        }
    };
    Some((span.0, span.1.max(now + 1)))
}
