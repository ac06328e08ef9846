//! Opens a READY order again, so that one of its pizzas can be remade or written off.
//!
//! The order leaves the archive until it is closed again. Statistics count it once, by its first result.

use serde::{Deserialize, Serialize};

use crate::message::{Denial, Hint};
use crate::orders::cooking::{lifecycle, overdue};
use crate::orders::intake::{announcing, changes};
use crate::orders::order::{Waiting, archive_key, archive_number_key};
use crate::{ArchivedOrder, Kitchen, OrderStatus, PizzaId, Row};

/// The pizzas of an order that have their food-safety records already.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Recorded {
    /// Number of entries at the start of `Order::discarded`.
    pub discarded: usize,
    /// Item number and generation of each packed pizza. A restore changes the rest of a pizza's ID.
    pub packed: Vec<(u16, u16)>,
    /// The order's part in the figures of a day.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub counted: Option<crate::journal::Counted>,
}

impl Recorded {
    pub(in crate::orders) fn has_packed(&self, pizza: PizzaId) -> bool {
        self.packed.contains(&(pizza.item, pizza.generation))
    }
}

/// Refuses an order whose pizzas the present recipes no longer describe.
pub(in crate::orders) fn check_reopening(
    kitchen: &Kitchen,
    ArchivedOrder { order, .. }: &ArchivedOrder,
) -> Result<(), Denial> {
    crate::orders::archive::guests::check_guest_is_known(kitchen, order)?;
    let is_known = |item: &crate::Item| {
        let recipe = kitchen.recipes.get(&item.recipe);
        recipe.is_some_and(|recipe| recipe.kind.is_pizza() && recipe.find_unknown_option(item).is_none())
    };
    let has_sides = order.sides.iter().all(|side| kitchen.recipes.is_side(&side.item));
    if has_sides && order.items.iter().all(is_known) { Ok(()) } else { Err(changes::refuse(order, Hint::MenuDiffers)) }
}

/// Moves a READY order back into the state. `check_reopening` must have accepted it.
pub(in crate::orders) fn reopen_order(kitchen: &mut Kitchen, mut ready: ArchivedOrder) {
    kitchen.update_allergens(&mut ready);
    let counted = crate::journal::describe_counted(kitchen, &ready);
    let ArchivedOrder { mut order, pizzas } = ready;
    let keys = [archive_key(&order.id), archive_number_key(order.number)];
    kitchen.scratch.archive.extend(keys.map(|key| Row { key, value: None }));
    let packed = pizzas.iter().map(|pizza| (pizza.id.item, pizza.id.generation)).collect();
    order.reopened = Some(Recorded { discarded: order.discarded.len(), packed, counted });
    (order.status, order.ended_at, order.ended_wall) = (OrderStatus::InProgress, None, None);
    order.delay.accepted_late_ms = order.measure_lateness(kitchen.now()).max(0) as u64;
    crate::orders::archive::status_index::move_order(kitchen, &order, Some(OrderStatus::Ready));
    overdue::watch_order(kitchen, &order);
    announcing::announce_order(kitchen, &order);
    kitchen.orders.insert(order);
    for mut pizza in pizzas {
        lifecycle::fill_pizza(kitchen, &mut pizza);
        kitchen.pizzas.insert(pizza, Waiting::ToBegin);
    }
}
