//! Gives an ending to a pizza that staff take out of an oven because no robot can.
//!
//! Staff may pack it only if the oven has proven its bake: the oven reported a successful bake, still held the pizza afterwards, and
//! reported the slot empty before the pizza could burn. Staff are told to throw any other pizza away.

use super::{danger, gates};
use crate::orders::pizza::{Input, Judgement};
use crate::recipe::Gate;
use crate::report::Content;
use crate::vocabulary::Verdict;
use crate::{
    Custody, DiscardReason, Job, Kitchen, Life, Millis, Pizza, PizzaId, PizzaState, Place, Question, orders, people,
};

/// Time after which the pizza is remade without an answer. It is cooling down, and its guest is waiting.
const ANSWER_MS: Millis = 300_000;

/// Records that an oven which is up to date still holds a pizza whose bake has succeeded.
pub(crate) fn note_baked_inside(kitchen: &mut Kitchen, id: PizzaId) {
    let is_baked = |pizza: &Pizza| {
        pizza.state == PizzaState::Baked
            && pizza.history.iter().any(|past| past.job == Job::Bake && past.outcome.starts_with("SUCCEEDED"))
    };
    if kitchen.pizzas.get(&id).is_some_and(|p| !p.was_seen_baked && is_baked(p)) {
        kitchen.pizzas.note_seen_baked(id);
    }
}

/// Asks what became of a pizza that is missing from its oven. Returns false if staff may not pack it.
pub(crate) fn ask_about_rescue(kitchen: &mut Kitchen, id: PizzaId) -> bool {
    let now = kitchen.now();
    let is_good =
        |pizza: &&Pizza| pizza.was_seen_baked && !pizza.unmeasured && pizza.burn_at.is_some_and(|at| now < at);
    let pizza = kitchen.pizzas.get(&id).filter(|pizza| pizza.state == PizzaState::Baked).filter(is_good);
    let Some(place) = pizza.and_then(|pizza| find_slot_emptied_by_hand(kitchen, pizza)).cloned() else { return false };
    for input in [Input::UnloadOpened, Input::CustodyLost] {
        orders::apply_pizza_input(kitchen, id, input);
    }
    let incident = people::raise_incident(kitchen, Question::PizzaTakenOut { pizza: id, place }, Some(now + ANSWER_MS));
    kitchen.pizzas.mark_taken_out(id, incident, now);
    true
}

/// Returns the pizza's slot if its oven reports it empty, although no robot could have emptied it.
fn find_slot_emptied_by_hand<'p>(kitchen: &Kitchen, pizza: &'p Pizza) -> Option<&'p Place> {
    let slot = pizza.oven.as_ref()?;
    let oven = kitchen.devices.get(&slot.device).filter(|oven| oven.life == Life::Live)?;
    let is_gone = match oven.lanes.get(&slot.lane)?.content {
        Some(Content::Pizza(other)) => other != pizza.id,
        Some(Content::Unknown) => false,
        None => true,
    };
    // A pizza that is missing from a belt may have fallen off.
    (is_gone && oven.facts.conveyor.is_none() && !danger::is_attended(kitchen, pizza, slot, kitchen.now()))
        .then_some(slot)
}

/// Returns true while staff are asked what became of the pizza.
pub(crate) fn is_taken_out(kitchen: &Kitchen, id: PizzaId) -> bool {
    kitchen.incidents.open().any(|open| matches!(open.question, Question::PizzaTakenOut { pizza, .. } if pizza == id))
}

/// Returns true if staff may have a pizza that is being discarded in their hands.
pub(crate) fn is_with_staff(kitchen: &Kitchen, pizza: &Pizza) -> bool {
    match pizza.state {
        PizzaState::Baking | PizzaState::Baked => find_slot_emptied_by_hand(kitchen, pizza).is_some(),
        PizzaState::Uncertain => is_taken_out(kitchen, pizza.id),
        _ => false,
    }
}

/// Completes a pizza that a person has packed. The person's word stands for each inspection that the recipe requires.
pub(crate) fn pack_by_hand(kitchen: &mut Kitchen, id: PizzaId) {
    let Some(pizza) = kitchen.pizzas.get(&id) else { return };
    if pizza.unmeasured {
        return give_up_rescue(kitchen, id);
    }
    let is_required =
        |job: &Job| kitchen.recipes.for_pizza(pizza).is_some_and(|it| gates::gate_of(it, *job) == Gate::Required);
    let judged: Vec<Job> = [Job::InspectBake, Job::InspectFinish].into_iter().filter(is_required).collect();
    for job in judged {
        kitchen
            .pizzas
            .add_judgement(id, Judgement { job, verdict: Some(Verdict::Pass), at: kitchen.now(), photo: None });
    }
    kitchen.pizzas.set_custody(id, Custody::Counter);
    for input in [Input::UnloadDone, Input::FinishOpened, Input::FinishDone, Input::Released] {
        orders::apply_pizza_input(kitchen, id, input);
    }
}

/// Remakes a pizza that has been out of its oven for too long, or for an unknown time.
pub(crate) fn give_up_rescue(kitchen: &mut Kitchen, id: PizzaId) {
    orders::discard(kitchen, id, DiscardReason::Stale, true);
    people::raise_incident(kitchen, Question::RemoveFromCounter { pizza: id }, None);
}
