//! Explains why pizzas and robots are waiting. Explanations are derived from the stored plan, so they always match the scheduler's
//! decisions.

use brigade_planner::Wait;
use serde::{Deserialize, Serialize};

use crate::schedule::explain::{Explanation, seconds, why};
use crate::{Kitchen, Pizza, PizzaState};

/// Stored form of `Wait`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Reason {
    Slot,
    Exit,
    Together,
    Risk,
    Reserve,
}

impl From<Wait> for Reason {
    fn from(wait: Wait) -> Self {
        match wait {
            Wait::Slot => Self::Slot,
            Wait::Exit => Self::Exit,
            Wait::Together => Self::Together,
            Wait::Risk => Self::Risk,
            Wait::Reserve => Self::Reserve,
        }
    }
}

impl Kitchen {
    /// Explains why a pizza has not been loaded yet. Returns None if it is not in the plan.
    pub(in crate::schedule) fn explain_planned_load(&self, pizza: &Pizza) -> Option<Explanation> {
        let step = self.find_planned_step(pizza.id)?;
        let (reason, text) = match step.reason {
            Reason::Slot => ("slots-taken", "the oven slots are occupied or planned for other pizzas"),
            Reason::Exit => ("exit-taken", "no robot could take it out in time if it were loaded now"),
            Reason::Together => ("together", "it would otherwise get cold before the rest of its order is ready"),
            Reason::Risk => ("burn-risk", "timings vary, and the risk of burning a pizza outweighs the delay"),
            Reason::Reserve => {
                ("n-1", "if it were loaded now, the loss of an after-oven robot could burn a pizza (n-1)")
            }
        };
        Some(why(reason, format!("{} is waiting: {text}", pizza.id), Some(step.at.saturating_sub(self.now()))))
    }

    /// Explains when a queued pizza will start. If a newer order is planned ahead of the pizza, also explains why that order goes first.
    /// Returns None if the pizza is not in the plan.
    pub(in crate::schedule) fn explain_planned_start(&self, pizza: &Pizza) -> Option<Explanation> {
        let (id, step) = (pizza.id, self.find_planned_step(pizza.id)?);
        let left = step.at.saturating_sub(self.now());
        let start = format!("{id} is planned to start in {}", seconds(left));
        let earlier = self.list_planned_steps().iter().filter(|other| other.at < step.at);
        let mut ahead = earlier.filter_map(|other| self.pizzas.get(&other.pizza)).chain(self.active_pizzas());
        match ahead.find(|other| other.id.order > id.order) {
            Some(other) => {
                let text = format!(
                    "{start}. Order {} goes first because {}",
                    other.order,
                    self.justify_overtaking(other, pizza)
                );
                Some(why("overtaken", text, Some(left)))
            }
            None if step.reason == Reason::Together => self.explain_planned_load(pizza),
            None => Some(why("queued", start, Some(left))),
        }
    }

    fn justify_overtaking(&self, winner: &Pizza, loser: &Pizza) -> &'static str {
        if winner.priority > loser.priority {
            "it has a higher priority"
        } else if winner.promised_at < loser.promised_at {
            "it is promised earlier"
        } else if loser.id.generation > 0 && winner.state != PizzaState::Queued {
            "this pizza had to be remade"
        } else if winner.state == PizzaState::Queued && self.is_begun(winner) {
            "its other pizzas have been started, and would get cold"
        } else {
            "its timings suit the free ovens and robots better, which reduces waiting for devices and packed pizzas"
        }
    }

    /// Explains why a before-oven robot is idle. Returns None if no preparation is planned.
    pub(in crate::schedule) fn explain_planned_prep(&self) -> Option<Explanation> {
        let steps = self.list_planned_steps().iter().filter_map(|step| Some((step.at, self.pizzas.get(&step.pizza)?)));
        let (at, pizza) = steps.filter(|(_, pizza)| pizza.state == PizzaState::Queued).min_by_key(|(at, _)| *at)?;
        let left = at.saturating_sub(self.now());
        let text = format!(
            "starts {} ({}) in {}, so that it is ready when it can be loaded",
            pizza.id,
            pizza.recipe,
            seconds(left)
        );
        Some(why("just-in-time", text, Some(left)))
    }
}
