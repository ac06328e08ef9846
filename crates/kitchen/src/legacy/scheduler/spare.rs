//! Checks that the ovens could still be emptied in time after the loss of any one after-oven robot.

use super::plan::{Passage, Plan, planned_wait};
use crate::schedule::conveyor;
use crate::settings::NMinusOne;
use crate::{DeviceId, Kitchen, Millis, Pizza, PizzaState, Recipe, work};

/// A pizza that is in an oven or about to be loaded. A robot must take it out between the times `from` and `until`. The `span` field is how
/// long the robot is then busy with the pizza.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct OvenStay {
    until: Millis,
    from: Millis,
    span: Millis,
    /// Time to unload the pizza and put it on a shelf.
    put_down: Millis,
}

/// Checks whether the ovens could still be emptied in time if this pizza were loaded and any one after-oven robot then failed. Returns
/// the worst-case delay, or 0 if no pizza would be late.
///
/// Also returns 0 if only one robot is up. In that case, the kitchen continues to cook, and reports the risk in its status.
pub(super) fn delay_after_loss(kitchen: &Kitchen, plan: &Plan<'_>, recipe: &Recipe, passage: &Passage) -> Millis {
    if kitchen.settings().n_minus_one == NMinusOne::Off || plan.robots.len() < 2 {
        return 0;
    }
    let robot = &plan.robots[passage.robot];
    let mut inside = oven_stays(kitchen);
    let (from, span) = (passage.bake_end, robot.exit_ms(recipe));
    let until = from + max_oven_wait_ms(recipe);
    inside.push(OvenStay { until, from, span, put_down: 2 * recipe.transfer_ms });
    inside.sort_unstable();
    shorten_by_shelf(kitchen, &mut inside);
    let at_work: Vec<Millis> = plan.robots.iter().map(|r| free_after_current_work(kitchen, r.id)).collect();
    (0..at_work.len()).map(|lost| longest_delay(&inside, &at_work, lost, until)).max().unwrap_or(0)
}

/// Under the `shelf` policy, assumes that the most urgent pizzas go to the free shelf slots, and reduces their `span` to the time
/// needed to unload and shelve them. A robot can shelve a pizza faster than it can finish one.
fn shorten_by_shelf(kitchen: &Kitchen, inside: &mut [OvenStay]) {
    if kitchen.settings().n_minus_one == NMinusOne::Shelf {
        let slots = work::free_shelf_slots(kitchen).len();
        inside.iter_mut().take(slots).for_each(|pizza| pizza.span = pizza.put_down);
    }
}

fn oven_stays(kitchen: &Kitchen) -> Vec<OvenStay> {
    let inside = |p: &Pizza| {
        let waits = matches!(p.state, PizzaState::Loading | PizzaState::Baking | PizzaState::Baked);
        let recipe = &conveyor::recipe_in_oven(kitchen, p).filter(|_| waits)?;
        let (from, exit) = (p.bake_end?.max(kitchen.now()), p.exit.as_ref()?);
        let (until, span) = (p.bake_end? + max_oven_wait_ms(recipe), exit.until - exit.from);
        Some(OvenStay { until, from, span, put_down: 2 * recipe.transfer_ms })
    };
    kitchen.pizzas.list_active().filter_map(inside).collect()
}

/// Returns the time at which a robot will finish with the pizza that it is currently holding or unloading.
fn free_after_current_work(kitchen: &Kitchen, id: &DeviceId) -> Millis {
    let at = |p: &Pizza| {
        let place = p.place().filter(|place| place.device == *id);
        match p.state {
            PizzaState::Unloading => p.exit.as_ref().filter(|e| e.device == *id).map(|e| e.until),
            PizzaState::Unloaded => place.map(|_| kitchen.now() + finish_ms(kitchen, p)),
            PizzaState::Finishing => place.map(|_| p.since + finish_ms(kitchen, p)),
            _ => None,
        }
    };
    kitchen.pizzas.list_active().filter_map(at).max().unwrap_or(kitchen.now())
}

fn finish_ms(kitchen: &Kitchen, pizza: &Pizza) -> Millis {
    kitchen.recipes.get(&pizza.recipe).map_or(0, |r| r.finish_ms)
}

/// Returns the maximum time that a baked pizza may wait in the oven. Used only to plan for a robot failure. The result is shorter than the
/// unloading window, to leave time to detect the failure.
fn max_oven_wait_ms(recipe: &Recipe) -> Millis {
    recipe.window_ms - planned_wait(recipe)
}

/// Simulates emptying the ovens, earliest deadline first, and returns the longest delay. The robot at index `lost` is not used. The `since`
/// parameter is the deadline of the pizza that is about to be loaded. Delays of pizzas with an earlier deadline are ignored, because the
/// new pizza does not cause them.
fn longest_delay(inside: &[OvenStay], free_at: &[Millis], lost: usize, since: Millis) -> Millis {
    let mut free_at = free_at.to_vec();
    free_at.swap_remove(lost);
    let late = |pizza: &OvenStay| {
        let robot = free_at.iter_mut().min().expect("there are at least two robots");
        let out_at = (*robot).max(pizza.from);
        *robot = out_at + pizza.span;
        if pizza.until < since { 0 } else { out_at.saturating_sub(pizza.until) }
    };
    inside.iter().map(late).max().unwrap_or(0)
}
