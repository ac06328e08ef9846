//! Sides: the items of an order that no device makes, such as drinks.
//!
//! A side reserves its ingredients like a pizza. They leave the stock when the order becomes READY.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::dish::{Allergens, Amounts};
use crate::orders::order::Waiting;
use crate::orders::{Orders, allergies};
use crate::{Item, Kitchen, Order, OrderId, Recipe, backend};

/// One side of an order.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Side {
    pub item: Item,
    pub allergens: Allergens,
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub allergen_remarks: Option<Box<crate::orders::allergies::AllergenRemarks>>,
    /// The ingredients that are reserved. Empty once they have left the stock.
    pub uses: Amounts,
}

/// The open orders that have sides, and those among them that have nothing else.
#[derive(Clone, Debug, Default, PartialEq)]
pub(in crate::orders) struct SideIndex {
    with_sides: BTreeSet<OrderId>,
    without_pizzas: BTreeSet<OrderId>,
}

impl SideIndex {
    pub(in crate::orders) fn update(&mut self, order: &Order) {
        self.remove(&order.id);
        if !order.sides.is_empty() {
            self.with_sides.insert(order.id.clone());
            self.without_pizzas.extend(order.pizzas.is_empty().then(|| order.id.clone()));
        }
    }

    pub(in crate::orders) fn remove(&mut self, id: &OrderId) {
        self.with_sides.remove(id);
        self.without_pizzas.remove(id);
    }
}

impl Order {
    /// Returns all items: the pizzas, and then the sides.
    pub fn list_items(&self) -> Vec<Item> {
        self.items.iter().chain(self.sides.iter().map(|side| &side.item)).cloned().collect()
    }

    /// Removes the sides that `items` lacks.
    pub(in crate::orders) fn keep_sides(&mut self, items: &[Item]) {
        let (mut wanted, before): (Vec<&Item>, _) = (items.iter().collect(), self.sides.len());
        self.sides.retain(|side| {
            wanted.iter().position(|item| **item == side.item).map(|at| wanted.swap_remove(at)).is_some()
        });
        self.changes.removed_sides += (before - self.sides.len()) as u64;
    }
}

impl Orders {
    pub(crate) fn list_with_sides(&self) -> impl Iterator<Item = &Order> {
        self.side_index.with_sides.iter().filter_map(|id| self.get(id))
    }

    /// Updates the index after an order's items have changed.
    pub(in crate::orders) fn index_sides(&mut self, id: &OrderId) {
        self.rows.get(id).into_iter().for_each(|order| self.side_index.update(order));
    }

    /// Builds the index after the rows have been loaded.
    pub(crate) fn derive(&mut self) {
        self.assigned = self.values().filter_map(|order| order.assignment.map(|_| order.id.clone())).collect();
        self.rows.values().for_each(|order| self.side_index.update(order));
    }
}

/// Returns the side for an item, or None if the item is a pizza.
pub(in crate::orders) fn build_side(kitchen: &Kitchen, item: &Item) -> Option<Side> {
    let recipe = kitchen.recipes.get(&item.recipe).filter(|recipe| !recipe.kind.is_pizza())?;
    let (allergens, allergen_remarks) = kitchen.extend_allergens(item, Default::default());
    Some(Side { item: item.clone(), allergens, allergen_remarks, uses: recipe.sum_ingredients(item) })
}

/// Updates the sides of open orders after their recipe has changed. No allergen is removed, because staff may have put the side out.
pub(crate) fn update_sides(kitchen: &mut Kitchen, recipe: &Recipe) {
    let is_affected = |order: &&Order| order.sides.iter().any(|side| side.item.recipe == recipe.id);
    let orders = kitchen.orders.list_with_sides().take(if recipe.kind.is_pizza() { 0 } else { usize::MAX });
    for id in orders.filter(is_affected).map(|order| order.id.clone()).collect::<Vec<_>>() {
        let mut order = kitchen.orders.get(&id).expect("it was just listed").clone();
        for side in order.sides.iter_mut().filter(|side| side.item.recipe == recipe.id) {
            let before = side.state_allergens();
            kitchen.extend_side(side);
            allergies::note_contents(kitchen, &id, &recipe.id, side.state_allergens().list_added(&before));
            if order.reopened.is_none() {
                side.uses = recipe.sum_ingredients(&side.item);
            }
        }
        kitchen.orders.insert(order);
    }
}

/// Makes the orders without pizzas READY. One from the backend is announced first, so that no other kitchen hands it out too.
pub(crate) fn finish_orders_without_pizzas(kitchen: &mut Kitchen) {
    let orders = kitchen.orders.side_index.without_pizzas.iter().filter_map(|id| kitchen.orders.get(id));
    let may_have_moved = |order: &Order| order.is_returnable() && backend::lease_is_over(kitchen);
    let is_due = |order: &&Order| !order.is_scheduled && !may_have_moved(order);
    for (id, waiting) in orders.filter(is_due).map(|order| (order.id.clone(), order.waiting())).collect::<Vec<_>>() {
        match waiting {
            Waiting::ToBegin => crate::orders::doubts::finish_order(kitchen, &id),
            Waiting::ToBeAnnounced => backend::announce_start(kitchen, &id),
            Waiting::ToBeCleared | Waiting::ToBeConfirmed => {}
        }
    }
}
