//! Lets a pizza that is past its holding limit leave only by a person's decision, and records that it did.

use super::holding::{self, Packed};
use crate::orders::food_safety;
use crate::orders::order::RemakeRequest;
use crate::{Archive, ArchivedOrder, Kitchen, Millis, Order, OrderId, Pizza, PizzaId, PizzaState};

/// Returns the row of a packed pizza that is past its limit at the kitchen time `now`.
fn find_expired(kitchen: &Kitchen, order: &Order, pizza: &Pizza, now: Millis) -> Option<Packed> {
    let is_limited = pizza.state == PizzaState::Packed;
    let packed = is_limited.then(|| find_packed(kitchen, order, pizza))??;
    (packed.measure_left_ms(kitchen) <= now.saturating_sub(kitchen.now())).then_some(packed)
}

/// A pizza has no row if its question has expired, or if its recipe stated no limit when it was packed.
fn find_packed(kitchen: &Kitchen, order: &Order, pizza: &Pizza) -> Option<Packed> {
    kitchen.holding.get(&pizza.id).cloned().or_else(|| Some(holding::describe_packed(kitchen, order, pizza)?.1))
}

/// Returns true if a pizza is past its limit, and nobody has decided to serve it.
pub(in crate::orders) fn needs_release(kitchen: &Kitchen, order: &Order, pizza: &Pizza, now: Millis) -> bool {
    find_expired(kitchen, order, pizza, now).is_some_and(|packed| packed.release.is_none())
}

/// Has staff asked about the pizzas that are past their limit, and have no row.
pub(in crate::orders) fn watch_expired(kitchen: &mut Kitchen, order: &Order, pizzas: &[Pizza]) {
    let unwatched = pizzas.iter().filter(|pizza| !kitchen.holding.contains(&pizza.id));
    let expired = unwatched.filter_map(|pizza| Some((pizza.id, find_expired(kitchen, order, pizza, kitchen.now())?)));
    holding::watch_pizzas(kitchen, expired.collect::<Vec<_>>());
}

/// Records the pizzas that leave after their limit.
pub(in crate::orders) fn record_hand_out(kitchen: &mut Kitchen, ArchivedOrder { order, pizzas }: &ArchivedOrder) {
    for pizza in pizzas {
        let Some(packed) = find_expired(kitchen, order, pizza, kitchen.now()) else { continue };
        food_safety::record_late_hand_out(kitchen, order, pizza, &packed);
        crate::journal::note_late_hand_out(kitchen, pizza, packed.release);
    }
}

/// Notes a person's decision that these pizzas may go to the guest.
pub(super) fn release_pizzas(
    kitchen: &mut Kitchen,
    (id, pizzas): (&OrderId, &[PizzaId]),
    word: &RemakeRequest,
    archive: &dyn Archive,
) {
    let ready = crate::orders::order::archived_order(archive, id).filter(|_| !kitchen.orders.contains(id));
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
