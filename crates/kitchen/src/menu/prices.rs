//! The menu's prices for items.

use crate::dish::Price;
use crate::{Item, Kitchen, Recipe};

impl Recipe {
    /// Returns the price of an item with its size and toppings.
    pub fn price_item(&self, item: &Item) -> Option<Price> {
        let size = item.size.as_ref().and_then(|size| self.sizes.get(size)?.signed_surcharge());
        self.price.as_ref()?.add_extras(size.unwrap_or(0), item, |option| self.options.get(option)?.surcharge)
    }
}

impl Kitchen {
    /// Returns the total at the menu's present prices. None unless all items have a price in the same currency.
    pub fn price_items(&self, items: &[Item]) -> Option<Price> {
        Price::sum(items.iter().map(|item| self.recipes.get(&item.recipe)?.price_item(item)))
    }
}
