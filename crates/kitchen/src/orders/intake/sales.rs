//! Keeps the prices at which an order's items were sold.

use crate::dish::Price;
use crate::{Item, Kitchen, Order};

impl Order {
    /// Returns the price that an item had when it was ordered.
    pub fn find_price(&self, item: &Item) -> Option<&Price> {
        self.prices.iter().find(|(sold, _)| sold.is_same_dish(item)).map(|(_, price)| price)
    }

    /// Returns the items of the pizzas, and then those of the sides.
    pub(crate) fn iter_items(&self) -> impl Iterator<Item = &Item> {
        self.items.iter().chain(self.sides.iter().map(|side| &side.item))
    }
}

impl Kitchen {
    /// Returns an order's total. An item without a kept price has the menu's present one.
    pub fn price_order(&self, order: &Order) -> Option<Price> {
        Price::sum(order.iter_items().map(|item| self.price_sale(order, item)))
    }

    pub(crate) fn price_sale(&self, order: &Order, item: &Item) -> Option<Price> {
        order.find_price(item).cloned().or_else(|| self.recipes.get(&item.recipe)?.price_item(item))
    }

    /// Returns the prices that an order must keep: those that it has, and the menu's for its other items.
    pub(super) fn list_prices(&self, order: &Order) -> Vec<(Item, Price)> {
        let mut prices: Vec<(Item, Price)> = Vec::new();
        for item in order.iter_items() {
            if !prices.iter().any(|(sold, _)| sold.is_same_dish(item)) {
                let without_note = || Item { note: String::new(), ..item.clone() };
                prices.extend(self.price_sale(order, item).map(|price| (without_note(), price)));
            }
        }
        prices
    }
}
