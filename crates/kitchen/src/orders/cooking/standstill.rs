//! Notices that a due order waits while no pizza advances. The check ignores the cause, so it also finds unforeseen faults.
//!
//! Each node watches its own copy of the kitchen. Nothing here may change the state, or be called by `apply`.

use std::collections::BTreeMap;

use crate::schedule::{LOOK_AHEAD, explain};
use crate::status::KitchenState;
use crate::{AttemptState, Job, Kitchen, Millis, Pizza, PizzaId, PizzaState, devices};

/// Time without an advance that needs no explanation. It covers a failover, a refused task, and the pauses between steps.
const SPARE_MS: Millis = 45_000;

/// Remembers how far each pizza has come, and what has run since one last advanced.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct StandstillWatch {
    milestones: BTreeMap<PizzaId, u8>,
    packed_at: Option<Millis>,
    /// Kitchen time since which a due pizza has waited, and none has advanced.
    since: Option<Millis>,
    /// The longest time that a step of each kind may take. A step that is repeated in vain thus explains its time only once.
    explained_ms: BTreeMap<Job, Millis>,
}

impl StandstillWatch {
    /// Returns the time for which no pizza has advanced, if the steps that have run don't explain it. `now` is the kitchen time.
    /// Call this at least once a second.
    pub fn observe(&mut self, kitchen: &Kitchen, now: Millis) -> Option<Millis> {
        if self.note_advance(kitchen) || !is_advance_due(kitchen, now) {
            self.since = None;
            self.explained_ms.clear();
            return None;
        }
        for (job, ms) in list_running_steps(kitchen) {
            let longest_ms = self.explained_ms.entry(job).or_default();
            *longest_ms = ms.max(*longest_ms);
        }
        let waited_ms = now.saturating_sub(*self.since.get_or_insert(now));
        (waited_ms > SPARE_MS + self.explained_ms.values().sum::<Millis>()).then_some(waited_ms)
    }

    fn note_advance(&mut self, kitchen: &Kitchen) -> bool {
        let packed_at = kitchen.pizzas.packed_at().last().copied();
        let mut has_advanced = std::mem::replace(&mut self.packed_at, packed_at) != packed_at;
        self.milestones.retain(|id, _| kitchen.pizzas.active().contains_key(id));
        for (id, state) in kitchen.pizzas.active() {
            let reached = self.milestones.entry(*id).or_default();
            has_advanced |= count_milestones(*state) > *reached;
            *reached = count_milestones(*state).max(*reached);
        }
        has_advanced
    }
}

/// Only a finished step counts, because a step can be begun and abandoned without end.
fn count_milestones(state: PizzaState) -> u8 {
    match state {
        PizzaState::Queued | PizzaState::Prepping | PizzaState::Uncertain => 0,
        PizzaState::Prepped | PizzaState::Loading => 1,
        PizzaState::Baking => 2,
        PizzaState::Baked | PizzaState::Unloading => 3,
        PizzaState::Unloaded | PizzaState::Shelved | PizzaState::Finishing => 4,
        PizzaState::Finished | PizzaState::Packed => 5,
    }
}

/// A kitchen that is on hold or out of order says so itself.
fn is_advance_due(kitchen: &Kitchen, now: Millis) -> bool {
    let is_held = |pizza: &Pizza| pizza.place().is_some_and(|place| kitchen.is_held(&place.device));
    let is_early = |pizza: &Pizza| {
        kitchen.order(&pizza.order).is_some_and(|order| order.ready_wall.is_some() && now < order.promised_at)
    };
    let queued = kitchen.pizzas.queue().iter().take(LOOK_AHEAD).filter_map(|key| kitchen.pizzas.get(&key.2));
    kitchen.pizzas.list_active().chain(queued).any(|pizza| !is_early(pizza) && !explain::is_set_aside(kitchen, pizza))
        && !kitchen.pizzas.list_active().any(is_held)
        && kitchen.status().state != KitchenState::OutOfOrder
}

/// Returns each step that is under way, with the time that it may take.
fn list_running_steps(kitchen: &Kitchen) -> impl Iterator<Item = (Job, Millis)> {
    let running = kitchen.attempts().filter(|attempt| attempt.state == AttemptState::Running);
    let tasks = running.map(|attempt| (attempt.id.task.job, attempt.max_ms.unwrap_or(attempt.typ_ms)));
    // A pizza keeps baking in an oven that has lost its connection.
    let baking = kitchen.pizzas.list_active().filter(|pizza| pizza.state == PizzaState::Baking);
    let bakes = baking.filter_map(|pizza| Some((Job::Bake, pizza.bake_end?.saturating_sub(pizza.since))));
    let gates = kitchen.pizzas.list_active().filter_map(|pizza| pizza.gate.as_ref());
    let verdicts = gates.map(|gate| (gate.job, kitchen.settings().verdict_wait_ms));
    let changeovers = kitchen.devices().filter_map(|oven| Some((Job::Bake, devices::find_program(kitchen, oven)?.1)));
    tasks.chain(bakes).chain(verdicts).chain(changeovers)
}
