//! Lets a pizza that is past its holding limit leave only by a person's decision, and records that it did. Since rules version 9.

use super::holding::{self, Packed};
use crate::message::{Denial, Hint};
use crate::order::RemakeRequest;
use crate::orders::food_safety;
use crate::orders::intake::changes;
use crate::{Archive, ArchivedOrder, Kitchen, Millis, Order, OrderId, Pizza, PizzaId};

/// Returns the pizzas of a READY order that are past their limit.
fn list_expired<'o>(kitchen: &Kitchen, ready: &'o ArchivedOrder) -> Vec<(&'o Pizza, Packed)> {
    let pizzas = ready.pizzas.iter().filter(|_| kitchen.rules().records_late_hand_outs());
    let packed = pizzas.filter_map(|pizza| Some((pizza, find_packed(kitchen, &ready.order, pizza)?)));
    packed.filter(|(_, packed)| packed.measure_left_ms(kitchen) == 0).collect()
}

/// A pizza has no row if its question has expired, or if its limit was set after it was packed.
fn find_packed(kitchen: &Kitchen, order: &Order, pizza: &Pizza) -> Option<Packed> {
    kitchen.holding.get(&pizza.id).cloned().or_else(|| Some(holding::describe_packed(kitchen, order, pizza)?.1))
}

/// Refuses to hand out a pizza past its limit without a decision, and otherwise records it.
///
/// Unlike other refusals, this one may change the state: it has the question asked again, because staff could otherwise never decide.
pub(in crate::orders) fn record_hand_out(kitchen: &mut Kitchen, ready: &ArchivedOrder) -> Result<(), Denial> {
    let expired = list_expired(kitchen, ready);
    if let Some((pizza, _)) = expired.iter().find(|(_, packed)| packed.release.is_none()) {
        let unwatched = expired.iter().filter(|(pizza, _)| !kitchen.holding.contains(&pizza.id));
        holding::watch_pizzas(kitchen, unwatched.map(|(pizza, packed)| (pizza.id, packed.clone())).collect::<Vec<_>>());
        return Err(changes::refuse(&ready.order, Hint::PastHoldingLimit { pizza: pizza.id }));
    }
    for (pizza, packed) in expired {
        food_safety::record_late_hand_out(kitchen, &ready.order, pizza, &packed);
        crate::journal::note_late_hand_out(kitchen, pizza, packed.release);
    }
    Ok(())
}

/// Notes a person's decision that these pizzas may go to the guest.
pub(super) fn release_pizzas(
    kitchen: &mut Kitchen,
    (id, pizzas): (&OrderId, &[PizzaId]),
    word: &RemakeRequest,
    archive: &dyn Archive,
) {
    if !kitchen.rules().records_late_hand_outs() {
        return;
    }
    let ready = crate::orders::intake::placing::archived_order(archive, id).filter(|_| !kitchen.orders.contains(id));
    let release = |pizza: &PizzaId| {
        let packed = match &ready {
            Some(ready) => find_packed(kitchen, &ready.order, ready.pizzas.iter().find(|own| own.id == *pizza)?),
            None => find_packed(kitchen, kitchen.orders.get(id)?, kitchen.pizzas.get(pizza)?),
        };
        Some((*pizza, Packed { is_reported: true, release: Some(word.clone()), ..packed? }))
    };
    holding::watch_pizzas(kitchen, pizzas.iter().filter_map(release).collect::<Vec<_>>());
}

/// Returns the time since the first of these pizzas was packed, if it is known.
pub(crate) fn measure_holding_age(kitchen: &Kitchen, pizzas: &[PizzaId]) -> Option<Millis> {
    pizzas.iter().filter_map(|id| kitchen.holding.get(id)).map(|packed| packed.measure_age(kitchen)).max()
}
