//! Explains when this scheduler would start or load a pizza. Explanations are never stored, so their wording may change.

use super::plan::PassageRequest;
use super::{line, load, prep, spare};
use crate::schedule::conveyor::adapt_recipe;
use crate::schedule::explain::{Explanation, seconds, why};
use crate::{Kitchen, Pizza, Place, Recipe};

/// Explains when an idle robot will start one of the `waiting` pizzas.
pub(crate) fn explain_next_prep(kitchen: &Kitchen, waiting: &[&Pizza], gripper: Place) -> Explanation {
    let mut plan = line::build_plan(kitchen);
    prep::book_prepared(kitchen, &mut plan);
    match prep::next_choice(kitchen, &plan, waiting, &[gripper]) {
        Some(choice) => {
            let recipe = kitchen.pizzas.get(&choice.pizza).map_or("", |p| p.recipe.as_str());
            let slot_in = seconds(plan.slots[choice.slot].free_at.saturating_sub(plan.now));
            let text = format!(
                "starts {} ({recipe}) in {}, so that it is ready when an oven slot becomes free in {slot_in}",
                choice.pizza,
                seconds(choice.begin_in)
            );
            why("just-in-time", text, Some(choice.begin_in))
        }
        None => why("no-slot", "no oven slot is available".to_owned(), None),
    }
}

/// Explains when a prepared pizza will be loaded.
pub(crate) fn explain_next_load(kitchen: &Kitchen, pizza: &Pizza, recipe: &Recipe) -> Explanation {
    let (id, plan) = (pizza.id, line::build_plan(kitchen));
    let request = PassageRequest { recipe, ready_at: plan.now, load_ms: load::load_ms(kitchen, pizza, recipe) };
    let slot = plan.next_slot(|slot| slot.suits(recipe));
    let recipe = &*adapt_recipe(recipe, slot.and_then(|slot| plan.slots[slot].belt));
    let passage = slot.and_then(|slot| plan.passage(request, slot, 0));
    let Some(passage) = passage else {
        return why("no-exit", format!("{id} is waiting: no oven or no after-oven robot is available"), None);
    };
    let left = passage.load_at.saturating_sub(plan.now);
    if passage.held_ms > 0 {
        let text = format!("{id} is waiting: no robot could take it out in time if it were loaded now");
        return why("exit-taken", text, Some(left));
    }
    if left > 0 {
        return why("slots-taken", format!("{id} is waiting for an oven slot"), Some(left));
    }
    let late_ms = spare::delay_after_loss(kitchen, &plan, recipe, &passage);
    if late_ms > 0 {
        let text =
            format!("{id} is waiting: if it were loaded now, the loss of an after-oven robot would burn a pizza (n-1)");
        return why("n-1", text, Some(late_ms));
    }
    why("next", format!("{id} will be loaded next"), Some(0))
}
