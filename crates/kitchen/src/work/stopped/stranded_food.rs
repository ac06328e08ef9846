//! Looks after a pizza in the gripper of a robot that may have stopped inside an oven.
//!
//! The slot's sensor does not show such a pizza, but the heat still reaches it, and no camera can see it.

use super::obstructions::Obstruction;
use crate::{DiscardReason, Kitchen, Millis, Pizza, PizzaState, Place, orders, schedule};

/// Returns true if the pizza's inspection must wait for its robot.
pub(in crate::work) fn is_out_of_sight(kitchen: &Kitchen, pizza: &Pizza) -> bool {
    pizza.place().is_some_and(|gripper| kitchen.obstructions.contains(gripper))
}

/// Remakes the pizza once it may have had too much heat.
pub(super) fn watch_pizza(kitchen: &mut Kitchen, gripper: &Place, obstruction: &Obstruction) {
    match find_spoiling(kitchen, gripper, obstruction) {
        Some((at, reason)) if at <= kitchen.now() => orders::discard(kitchen, obstruction.pizza, reason, true),
        Some((at, _)) => schedule::replan_in(kitchen, at - kitchen.now()),
        None => {}
    }
}

/// Lets the pizza go on if its robot has left in time.
pub(super) fn resume_pizza(kitchen: &mut Kitchen, gripper: &Place, obstruction: &Obstruction) {
    watch_pizza(kitchen, gripper, obstruction);
    let Some(pizza) = find_pizza(kitchen, gripper, obstruction) else { return };
    let inspection = pizza.gate.as_ref().filter(|gate| gate.incident.is_none()).map(|gate| gate.job);
    if pizza.state == PizzaState::Unloaded {
        kitchen.pizzas.note_still_in_oven(obstruction.pizza);
        kitchen.pizzas.note_left_oven(obstruction.pizza, kitchen.now());
    }
    if let Some(job) = inspection {
        kitchen.pizzas.open_gate(obstruction.pizza, job, kitchen.now());
    }
}

fn find_pizza<'k>(kitchen: &'k Kitchen, gripper: &Place, obstruction: &Obstruction) -> Option<&'k Pizza> {
    kitchen.pizzas.get(&obstruction.pizza).filter(|pizza| pizza.place() == Some(gripper))
}

/// A raw pizza still has its whole bake ahead, so it gets half of its window, like one that waits in a slot for a lease.
fn find_spoiling(kitchen: &Kitchen, gripper: &Place, obstruction: &Obstruction) -> Option<(Millis, DiscardReason)> {
    let pizza = find_pizza(kitchen, gripper, obstruction)?;
    Some(match pizza.burn_at {
        Some(at) => (at, DiscardReason::Burnt),
        None => (obstruction.due_at + kitchen.recipes.for_pizza(pizza)?.window_ms / 2, DiscardReason::Stale),
    })
}
