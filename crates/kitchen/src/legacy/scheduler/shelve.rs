//! Decides whether a robot shelves a pizza instead of finishing it.

use crate::schedule::conveyor;
use crate::{Action, DeviceId, Kitchen, Millis, Pizza, PizzaState, Recipe};

/// Returns true if shelving this pizza instead of finishing it would keep another one from burning.
pub(crate) fn shelving_prevents_burn(kitchen: &Kitchen, robot: &DeviceId, pizza: &Pizza, recipe: &Recipe) -> bool {
    let now = kitchen.now();
    let finish_ms = kitchen.learned.pace(robot, Action::Finish, &recipe.id).p90_ms(recipe.finish_ms);
    let waits_for_it = |p: &Pizza| {
        matches!(p.state, PizzaState::Baking | PizzaState::Baked) && p.exit.as_ref().is_none_or(|e| e.device == *robot)
    };
    kitchen.pizzas.list_active().filter(|p| p.id != pizza.id && waits_for_it(p)).any(|p| {
        let window_ms = conveyor::recipe_in_oven(kitchen, p).map_or(0, |r| r.window_ms);
        let burns_at = p.bake_end.map_or(Millis::MAX, |end| end + window_ms);
        now + finish_ms > burns_at && now + recipe.transfer_ms <= burns_at
    })
}
