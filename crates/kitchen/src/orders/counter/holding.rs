//! Asks staff about packed pizzas that have waited for longer than their recipe's `holding_ms`.
//!
//! An order has at most one such incident. It names the pizzas that have passed their limit, and closes once the order has been handed out.

use serde::{Deserialize, Serialize};

use super::{late_hand_outs, reopening};
use crate::message::{Denial, Ending};
use crate::orders::cooking::remake::{self, Verdict};
use crate::orders::intake::handing_out;
use crate::orders::intake::identity;
use crate::orders::order::RemakeRequest;
use crate::orders::order::archived_order;
use crate::people::incident::Subject;
use crate::state::table::{Table, owns_rows};
use crate::{
    Archive, Decision, DiscardReason, Kitchen, Millis, Order, OrderId, Pizza, PizzaId, Question, people, schedule,
};

/// Time after which an unanswered incident is closed. Otherwise, incidents for uncollected orders would accumulate.
pub(in crate::orders) const UNANSWERED_MS: Millis = 24 * 3_600_000;

/// A packed pizza whose recipe has a limit. Before rules version 9, its row was removed at the limit.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Packed {
    pub(in crate::orders) order: OrderId,
    pub(super) subject: Subject,
    pub(in crate::orders) at: Millis,
    pub(in crate::orders) wall: u64,
    pub(in crate::orders) limit_ms: Millis,
    /// True once staff have been asked.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub(in crate::orders) is_reported: bool,
    /// The decision to hand the pizza out anyway.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(in crate::orders) release: Option<RemakeRequest>,
}

impl Packed {
    pub(in crate::orders) fn measure_age(&self, kitchen: &Kitchen) -> Millis {
        identity::measure_age(kitchen, self.at, self.wall)
    }

    pub(super) fn measure_left_ms(&self, kitchen: &Kitchen) -> Millis {
        self.limit_ms.saturating_sub(self.measure_age(kitchen))
    }
}

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Holding {
    rows: Table<PizzaId, Packed>,
}

owns_rows!(Holding, PizzaId, Packed);

impl Holding {
    pub(in crate::orders) fn erase_reasons_of(&mut self, order: &OrderId) {
        let released = self.iter().filter(|(_, packed)| packed.order == *order && packed.release.is_some());
        for id in Vec::from_iter(released.map(|(id, _)| *id)) {
            self.rows
                .get_mut(&id)
                .into_iter()
                .flat_map(|packed| &mut packed.release)
                .for_each(|word| word.reason.clear());
        }
    }
}

/// Returns the row for a packed pizza whose recipe states a limit. The default limit is asked about only when the order is to leave,
/// because a kitchen that records no hand-outs would otherwise get a question for every order.
pub(in crate::orders) fn describe_watched(
    kitchen: &Kitchen,
    order: &Order,
    pizza: &Pizza,
) -> Option<(PizzaId, Packed)> {
    kitchen.recipes.get(&pizza.recipe)?.holding_ms?;
    describe_packed(kitchen, order, pizza)
}

/// Returns the row for a packed pizza, or None if it has no limit.
pub(super) fn describe_packed(kitchen: &Kitchen, order: &Order, pizza: &Pizza) -> Option<(PizzaId, Packed)> {
    let default_ms = kitchen.rules().limits_all_holding().then_some(crate::recipe::HOLDING_MS);
    let limit_ms = kitchen.recipes.get(&pizza.recipe)?.holding_ms.or(default_ms)?;
    // The clock starts when the box is closed, not when the last verdict arrives.
    let packing = pizza.history.iter().rfind(|past| past.job == crate::Job::Finish);
    let (at, wall) = packing.map_or((pizza.since, kitchen.wall()), |past| (past.ended_at, past.ended_wall));
    let (order, subject) = (order.id.clone(), Subject::of(order, Some(pizza.id)));
    Some((pizza.id, Packed { order, subject, at, wall, limit_ms, is_reported: false, release: None }))
}

pub(in crate::orders) fn watch_pizzas(kitchen: &mut Kitchen, rows: impl IntoIterator<Item = (PizzaId, Packed)>) {
    rows.into_iter().for_each(|(id, packed)| kitchen.holding.rows.insert(id, packed));
}

/// Stops watching a pizza that has been handed out or discarded.
pub(in crate::orders) fn forget_pizza(kitchen: &mut Kitchen, order: &OrderId, id: PizzaId, ending: Ending) {
    kitchen.holding.rows.remove(&id);
    let Some((incident, mut pizzas)) = find_incident(kitchen, order).filter(|(_, pizzas)| pizzas.contains(&id)) else {
        return;
    };
    if pizzas.len() == 1 {
        return people::close_incident(kitchen, incident, ending);
    }
    pizzas.retain(|pizza| *pizza != id);
    kitchen.incidents.update(incident, Question::HoldingLimit { order: order.clone(), pizzas });
}

fn find_incident(kitchen: &Kitchen, id: &OrderId) -> Option<(u64, Vec<PizzaId>)> {
    kitchen.incidents.open().find_map(|incident| match &incident.question {
        Question::HoldingLimit { order, pizzas } if order == id => Some((incident.id, pizzas.clone())),
        _ => None,
    })
}

/// Reports the pizzas that have reached their limit, and sets a timer for the next one.
pub(crate) fn ask_about_held_pizzas(kitchen: &mut Kitchen) {
    forget_old_pizzas(kitchen);
    let left_ms = |packed: &Packed| packed.measure_left_ms(kitchen);
    let expired = kitchen.holding.iter().filter(|(_, packed)| !packed.is_reported && left_ms(packed) == 0);
    let expired: Vec<PizzaId> = expired.map(|(id, _)| *id).collect();
    if let Some(ms) = kitchen.holding.values().map(left_ms).filter(|ms| *ms > 0).min() {
        schedule::replan_in(kitchen, ms);
    }
    for id in expired {
        let packed = kitchen.holding.rows.remove(&id).expect("it was just listed");
        kitchen.holding.rows.insert(id, Packed { is_reported: true, ..packed.clone() });
        let Packed { order, subject, .. } = packed;
        match find_incident(kitchen, &order) {
            Some((_, pizzas)) if pizzas.contains(&id) => {}
            Some((incident, pizzas)) => {
                kitchen
                    .incidents
                    .update(incident, Question::HoldingLimit { order, pizzas: [pizzas, vec![id]].concat() });
            }
            None => {
                let (question, closes_at) =
                    (Question::HoldingLimit { order, pizzas: vec![id] }, kitchen.now() + UNANSWERED_MS);
                let incident = people::raise_incident(kitchen, question, Some(closes_at));
                kitchen.incidents.set_subject(incident, subject);
            }
        }
    }
}

/// Removes the rows of pizzas whose question has expired, and of those that were released but have not left for as long.
fn forget_old_pizzas(kitchen: &mut Kitchen) {
    let is_old = |packed: &Packed| match packed.release {
        Some(_) => packed.measure_age(kitchen) > packed.limit_ms + UNANSWERED_MS,
        None => find_incident(kitchen, &packed.order).is_none(),
    };
    let old = kitchen.holding.iter().filter(|(_, packed)| packed.is_reported && is_old(packed));
    for id in old.map(|(id, _)| *id).collect::<Vec<_>>() {
        kitchen.holding.rows.remove(&id);
    }
}

pub(crate) fn check_holding_decision(
    kitchen: &Kitchen,
    order: &OrderId,
    decision: &Decision,
    archive: &dyn Archive,
) -> Result<(), Denial> {
    let ready =
        archived_order(archive, order).filter(|_| *decision != Decision::HandOut && !kitchen.orders.contains(order));
    ready.map_or(Ok(()), |ready| reopening::check_reopening(kitchen, &ready))
}

/// Hands the order out if it is READY, or throws the pizzas away.
pub(crate) fn follow_holding_decision(
    kitchen: &mut Kitchen,
    (order, pizzas): (&OrderId, &[PizzaId]),
    decision: &Decision,
    word: RemakeRequest,
    archive: &dyn Archive,
) {
    if *decision == Decision::HandOut {
        late_hand_outs::release_pizzas(kitchen, (order, pizzas), &word, archive);
        // An order that still waits for other pizzas stays open, and its packed pizzas stay in it.
        return drop(handing_out::collect_order(kitchen, order, archive));
    }
    if let Some(ready) = archived_order(archive, order).filter(|_| !kitchen.orders.contains(order)) {
        reopening::reopen_order(kitchen, ready);
    }
    let verdict = Verdict { reason: DiscardReason::Stale, is_remade: *decision == Decision::Remake, word };
    remake::reject_boxes(kitchen, order, pizzas, &verdict);
}
