//! Asks staff about a packed pizza whose bake nothing has confirmed, and replaces one that is found to be bad. Since rules version 12.

use crate::message::Ending;
use crate::orders::cooking::lifecycle;
use crate::orders::cooking::remake::{self, Verdict as Rejection};
use crate::orders::counter::reopening;
use crate::orders::order::RemakeRequest;
use crate::orders::pizza::Judgement;
use crate::people::incident::Subject;
use crate::{
    Archive, Decision, DiscardReason, Incident, Job, Kitchen, Millis, Order, OrderId, OrderStatus, Pizza, PizzaId,
    Question, Verdict, people, schedule,
};

/// Time from the end of a bake for which only its oven's report is awaited. It covers a link that is down for 30 s, and the reconnection.
const REPORT_WAIT_MS: Millis = 60_000;
/// Time after which the pizza is remade without an answer. It is cooling down, and its guest is waiting.
const ANSWER_MS: Millis = 300_000;

impl Pizza {
    /// Returns true if the oven has reported a good bake, or a camera or a person has seen one.
    pub(crate) fn is_bake_confirmed(&self) -> bool {
        let is_reported =
            self.history.iter().any(|past| past.job == Job::Bake && past.outcome.starts_with("SUCCEEDED"));
        let is_passed = |own: &Judgement| own.job == Job::InspectBake && own.verdict == Some(Verdict::Pass);
        (is_reported && !self.is_heat_unknown) || self.judgements.iter().any(is_passed)
    }
}

pub(super) fn ask_about_bake(kitchen: &mut Kitchen, order: &Order, pizza: &Pizza) {
    let question = Question::BakeUnconfirmed { order: order.id.clone(), pizza: pizza.id };
    if pizza.is_bake_confirmed() || kitchen.incidents.open().any(|incident| incident.question == question) {
        return;
    }
    // An oven that has reported the bake without its heat has nothing more to say.
    let ask_at = pizza.bake_end.filter(|_| !pizza.is_heat_unknown).map_or(0, |end| end + REPORT_WAIT_MS);
    match ask_at.saturating_sub(kitchen.now()) {
        0 => {
            let incident = people::raise_incident(kitchen, question, Some(kitchen.now() + ANSWER_MS));
            kitchen.incidents.set_subject(incident, Subject::of(order, Some(pizza.id)));
        }
        left_ms => schedule::replan_in(kitchen, left_ms),
    }
}

/// Closes the questions about an order's pizzas that are confirmed, or whose order is closed.
pub(super) fn close_settled_questions(kitchen: &mut Kitchen, id: &OrderId) {
    if !kitchen.waiting_orders.contains(id) {
        return;
    }
    let find_ending = |incident: &Incident| match &incident.question {
        Question::BakeUnconfirmed { order, pizza } if order == id => match kitchen.pizzas.get(pizza) {
            Some(pizza) => pizza.is_bake_confirmed().then_some((incident.id, Ending::BakeConfirmed)),
            None => Some((incident.id, Ending::OrderClosed)),
        },
        _ => None,
    };
    for (incident, ending) in Vec::from_iter(kitchen.incidents.open().filter_map(find_ending)) {
        people::close_incident(kitchen, incident, ending);
    }
}

pub(crate) fn follow_bake_decision(
    kitchen: &mut Kitchen,
    (order, pizza): (&OrderId, PizzaId),
    decision: &Decision,
    word: RemakeRequest,
) {
    if *decision == Decision::Good {
        let passed = Judgement { job: Job::InspectBake, verdict: Some(Verdict::Pass), at: kitchen.now(), photo: None };
        return kitchen.pizzas.add_judgement(pizza, passed);
    }
    remake::reject_boxes(
        kitchen,
        order,
        &[pizza],
        &Rejection { reason: DiscardReason::BakeFailed, is_remade: true, word },
    );
}

/// Remakes a pizza about which nobody has decided. Staff are then asked to take its box from the counter.
pub(crate) fn remake_unconfirmed(kitchen: &mut Kitchen, pizza: PizzaId) {
    if kitchen.pizzas.get(&pizza).is_some_and(|own| !own.is_bake_confirmed()) {
        lifecycle::discard(kitchen, pizza, DiscardReason::BakeFailed, true);
    }
}

/// Remakes a pizza of a READY order that staff have taken from the counter.
pub(crate) fn replace_rejected(kitchen: &mut Kitchen, pizza: PizzaId, word: RemakeRequest, archive: &dyn Archive) {
    let closed = crate::orders::order::find_archived_by_number(archive, pizza.order)
        .filter(|_| kitchen.rules().settles_doubts());
    let ready = closed.filter(|own| own.order.status == OrderStatus::Ready && own.order.pizzas.contains(&pizza));
    let Some(ready) = ready.filter(|ready| reopening::check_reopening(kitchen, ready).is_ok()) else { return };
    let order = ready.order.id.clone();
    reopening::reopen_order(kitchen, ready);
    remake::reject_boxes(
        kitchen,
        &order,
        &[pizza],
        &Rejection { reason: DiscardReason::JudgedBad, is_remade: true, word },
    );
}
