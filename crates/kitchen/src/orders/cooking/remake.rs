//! Remakes or writes off a pizza that a person rejected.
//!
//! The pizza is discarded as if a camera had rejected it, and the person's name and reason are recorded. Its running attempts are
//! cancelled, and their lanes stay blocked until the attempts are confirmed to have ended. The device that holds the pizza throws it away.
//! No failure is recorded against any device, because the person may not know which one caused the defect.

use super::lifecycle;
use crate::ids::PizzaId;
use crate::message::{Denial, Hint, OrderReason};
use crate::orders::counter::reopening;
use crate::orders::intake::{changes, closing};
use crate::orders::order::find_archived_by_number;
use crate::orders::order::{OrderStatus, RemakeRequest};
use crate::orders::pizza::{DiscardReason, PizzaState};
use crate::refusal::Refusal;
use crate::state::rows::Archive;
use crate::{Kitchen, Order, OrderId, Reply};

/// A person's decision to throw pizzas away.
pub(in crate::orders) struct Verdict {
    pub reason: DiscardReason,
    pub is_remade: bool,
    pub word: RemakeRequest,
}

/// Discards a pizza that a person rejected. Each remake gets a new pizza ID (the ID includes the generation), so repeating the request
/// does not cause a second remake.
pub(crate) fn remake_pizza(
    kitchen: &mut Kitchen,
    id: PizzaId,
    actor: &str,
    reason: &str,
    archive: &dyn Archive,
) -> Result<Reply, Denial> {
    let verdict =
        Verdict { reason: DiscardReason::JudgedBad, is_remade: true, word: RemakeRequest::new(actor, reason) };
    reject_pizza(kitchen, id, &verdict, archive)
}

/// Like `remake_pizza`, but the item leaves its order. An order without any item fails.
pub(crate) fn write_off_pizza(
    kitchen: &mut Kitchen,
    id: PizzaId,
    actor: &str,
    reason: &str,
    archive: &dyn Archive,
) -> Result<Reply, Denial> {
    let open = kitchen.orders.values().find(|order| order.number == id.order).cloned();
    let order = open.or_else(|| find_archived_by_number(archive, id.order).map(|archived| archived.order));
    if let Some(order) = order.filter(|order| order.discarded.iter().any(|discarded| discarded.pizza == id)) {
        let is_remade = order.pizzas.iter().any(|pizza| pizza.item == id.item && *pizza != id);
        return if is_remade { Err(changes::refuse(&order, Hint::PizzaRemade)) } else { Ok(Reply::Unchanged) };
    }
    let verdict =
        Verdict { reason: DiscardReason::JudgedBad, is_remade: false, word: RemakeRequest::new(actor, reason) };
    reject_pizza(kitchen, id, &verdict, archive)
}

impl RemakeRequest {
    pub(crate) fn new(actor: &str, reason: &str) -> Self {
        let cut = |text: &str| text.chars().take(200).collect::<String>();
        Self { actor: cut(actor), reason: cut(reason) }
    }
}

fn reject_pizza(kitchen: &mut Kitchen, id: PizzaId, verdict: &Verdict, archive: &dyn Archive) -> Result<Reply, Denial> {
    let is_ready = |order: &Order| order.status == OrderStatus::Ready && order.pizzas.contains(&id);
    if !kitchen.pizzas.contains(&id)
        && let Some(ready) = find_archived_by_number(archive, id.order).filter(|archived| is_ready(&archived.order))
    {
        reopening::check_reopening(kitchen, &ready)?;
        reopening::reopen_order(kitchen, ready);
    }
    let Some(pizza) = kitchen.pizzas.get(&id) else { return reply_for_missing_pizza(kitchen, id, archive) };
    if pizza.state == PizzaState::Queued {
        let hint = match pizza.parked {
            Some(incident) => Hint::Parked { incident },
            None => Hint::NotStarted,
        };
        return Err(Denial::NothingToRemake { pizza: id, state: "QUEUED".to_owned(), hint });
    }
    let order = pizza.order.clone();
    reject_pizzas(kitchen, &order, &[id], verdict);
    Ok(Reply::Done)
}

/// Like `reject_pizzas`, for boxes that the person takes away, so that no second incident has to ask for that.
pub(in crate::orders) fn reject_boxes(kitchen: &mut Kitchen, order: &OrderId, pizzas: &[PizzaId], verdict: &Verdict) {
    pizzas.iter().for_each(|id| kitchen.pizzas.set_custody(*id, crate::Custody::None));
    reject_pizzas(kitchen, order, pizzas, verdict);
}

/// Throws away pizzas of an open order, and records who decided that.
pub(in crate::orders) fn reject_pizzas(kitchen: &mut Kitchen, order: &OrderId, pizzas: &[PizzaId], verdict: &Verdict) {
    let pizzas: Vec<PizzaId> = pizzas.iter().copied().filter(|id| kitchen.pizzas.contains(id)).collect();
    for id in &pizzas {
        lifecycle::discard(kitchen, *id, verdict.reason, verdict.is_remade);
        if let Some(record) = kitchen.orders.get_mut(order).and_then(|order| order.discarded.last_mut()) {
            record.word = Some(verdict.word.clone());
        }
    }
    let Some(items) = kitchen.orders.get(order).filter(|_| !verdict.is_remade).map(Order::list_items) else { return };
    if items.len() == pizzas.len() {
        return closing::end_order(kitchen, order, OrderStatus::Failed, Some(OrderReason::WrittenOff.into()));
    }
    changes::rewrite_items(kitchen, order, &items, &pizzas, Vec::new());
    changes::finish_order_change(kitchen, order, None);
}

/// Builds the reply when the pizza is not found in the kitchen's state. The pizza may have been remade, may have left the kitchen, or
/// may never have existed.
fn reply_for_missing_pizza(kitchen: &Kitchen, id: PizzaId, archive: &dyn Archive) -> Result<Reply, Denial> {
    let is_same = |discarded: &crate::orders::order::DiscardedPizza| discarded.pizza == id;
    if let Some(order) = kitchen.orders.values().find(|order| order.number == id.order) {
        let remade = order.discarded.iter().any(is_same);
        if remade {
            check_not_removed(order, id)?;
        }
        return if remade { Ok(Reply::Unchanged) } else { Err(Refusal::UnknownPizza { pizza: id }.into()) };
    }
    let Some(ended) = find_archived_by_number(archive, id.order) else {
        return Err(Refusal::UnknownPizza { pizza: id }.into());
    };
    let followed = ended.order.pizzas.iter().any(|p| p.item == id.item && p.generation > id.generation);
    if ended.order.discarded.iter().any(is_same) {
        check_not_removed(&ended.order, id)?;
        if followed {
            return Ok(Reply::Unchanged);
        }
    }
    if !ended.order.pizzas.contains(&id) {
        return Err(Refusal::UnknownPizza { pizza: id }.into());
    }
    let hint = match ended.order.status {
        OrderStatus::Ready | OrderStatus::Collected => Hint::OrderGone,
        OrderStatus::Cancelled
        | OrderStatus::Failed
        | OrderStatus::Returned
        | OrderStatus::Accepted
        | OrderStatus::InProgress => Hint::OrderClosed,
    };
    let state = ended.order.status.as_str().to_owned();
    Err(Denial::NothingToRemake { pizza: id, state, hint })
}

/// Refuses to remake a pizza whose item has been removed from the order.
fn check_not_removed(order: &Order, pizza: PizzaId) -> Result<(), Denial> {
    if order.changes.removed.contains_key(&pizza.item) {
        let hint = Hint::ItemRemoved;
        return Err(Denial::NothingToRemake { pizza, state: "CANCELLED".to_owned(), hint });
    }
    Ok(())
}
