//! Explains why pizzas and robots are waiting. Explanations are derived from the stored plan, so they always match the scheduler's
//! decisions.

use brigade_planner::Wait;
use serde::{Deserialize, Serialize};

use crate::schedule::explain::{Explanation, seconds, why};
use crate::schedule::prep;
use crate::{Kitchen, Pizza, PizzaState};

/// Stored form of `Wait`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Reason {
    Slot,
    Exit,
    Together,
    Risk,
    Reserve,
    Program,
    Shelf,
    Arm,
}

impl From<Wait> for Reason {
    fn from(wait: Wait) -> Self {
        match wait {
            Wait::Slot => Self::Slot,
            Wait::Exit => Self::Exit,
            Wait::Together => Self::Together,
            Wait::Risk => Self::Risk,
            Wait::Reserve => Self::Reserve,
            Wait::Program => Self::Program,
            Wait::Shelf => Self::Shelf,
            Wait::Arm => Self::Arm,
        }
    }
}

/// Explains why a pizza has not been loaded yet. Returns None if it is not in the plan.
pub(in crate::schedule) fn explain_planned_load(kitchen: &Kitchen, pizza: &Pizza) -> Option<Explanation> {
    let step = super::find_planned_step(kitchen, pizza.id)?;
    let (reason, text) = match step.reason {
        Reason::Slot => ("slots-taken", "the oven slots are occupied or planned for other pizzas"),
        Reason::Exit => ("exit-taken", "no robot could take it out in time if it were loaded now"),
        Reason::Together => ("together", "it would otherwise get cold before the rest of its order is ready"),
        Reason::Risk => ("burn-risk", "timings vary, and the risk of burning a pizza outweighs the delay"),
        Reason::Program => ("changeover", "its oven must change its program first"),
        Reason::Shelf => ("shelf-full", "the shelf would have no room for it after the bake"),
        Reason::Arm => ("arm-reserved", "the arm must stay free to take pizzas out in time"),
        Reason::Reserve => ("n-1", "if it were loaded now, the loss of an after-oven robot could burn a pizza (n-1)"),
    };
    Some(why(reason, format!("{} is waiting: {text}", pizza.id), Some(step.at.saturating_sub(kitchen.now()))))
}

/// Explains when a queued pizza will start. If a newer order is planned ahead of the pizza, also explains why that order goes first.
/// Returns None if the pizza is not in the plan.
pub(in crate::schedule) fn explain_planned_start(kitchen: &Kitchen, pizza: &Pizza) -> Option<Explanation> {
    let (id, step) = (pizza.id, super::find_planned_step(kitchen, pizza.id)?);
    let left = step.at.saturating_sub(kitchen.now());
    let start = format!("{id} is planned to start in {}", seconds(left));
    let earlier = super::list_planned_steps(kitchen).iter().filter(|other| other.at < step.at);
    let mut ahead = earlier.filter_map(|other| kitchen.pizzas.get(&other.pizza)).chain(kitchen.pizzas.list_active());
    match ahead.find(|other| other.id.order > id.order) {
        Some(other) => {
            let text = format!(
                "{start}. Order {} goes first because {}",
                other.order,
                justify_overtaking(kitchen, other, pizza)
            );
            Some(why("overtaken", text, Some(left)))
        }
        None if matches!(step.reason, Reason::Together | Reason::Program | Reason::Shelf | Reason::Arm) => {
            explain_planned_load(kitchen, pizza)
        }
        None => Some(why("queued", start, Some(left))),
    }
}

fn justify_overtaking(kitchen: &Kitchen, winner: &Pizza, loser: &Pizza) -> &'static str {
    if winner.priority > loser.priority {
        "it has a higher priority"
    } else if winner.promised_at < loser.promised_at {
        "it is promised earlier"
    } else if loser.id.generation > 0 && winner.state != PizzaState::Queued {
        "this pizza had to be remade"
    } else if winner.state == PizzaState::Queued && prep::is_begun(kitchen, winner) {
        "its other pizzas have been started, and would get cold"
    } else {
        "its timings suit the free ovens and robots better, which reduces waiting for devices and packed pizzas"
    }
}

/// Explains why a before-oven robot is idle. Returns None if no preparation is planned.
pub(in crate::schedule) fn explain_planned_prep(kitchen: &Kitchen) -> Option<Explanation> {
    let steps =
        super::list_planned_steps(kitchen).iter().filter_map(|step| Some((step.at, kitchen.pizzas.get(&step.pizza)?)));
    let (at, pizza) = steps.filter(|(_, pizza)| pizza.state == PizzaState::Queued).min_by_key(|(at, _)| *at)?;
    let left = at.saturating_sub(kitchen.now());
    let text = format!(
        "starts {} ({}) in {}, so that it is ready when it can be loaded",
        pizza.id,
        pizza.recipe,
        seconds(left)
    );
    Some(why("just-in-time", text, Some(left)))
}
