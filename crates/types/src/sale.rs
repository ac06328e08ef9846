//! The prices and the number of an order. A kitchen and its backend both keep them, so that each can restore them for the other.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::Item;
use crate::dish::Price;

/// The prices at which an order was sold, and the number that its guest has been given.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default)]
pub struct Sale {
    /// One entry for each different item that has a price.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub prices: Vec<SoldItem>,
    /// The kitchen's short number for the order. Omitted until this kitchen has given it one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub daily_number: Option<u32>,
}

/// An item without its note, and the price at which it was sold.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct SoldItem {
    pub item: Item,
    pub price: Price,
}

impl Sale {
    pub fn new(prices: &[(Item, Price)], daily_number: Option<u32>) -> Self {
        Self { prices: prices.iter().cloned().map(|(item, price)| SoldItem { item, price }).collect(), daily_number }
    }

    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Returns the valid price of each different one of `items`.
    pub fn list_prices(&self, items: &[Item]) -> Vec<(Item, Price)> {
        let is_valid =
            |price: &Price| price.currency.len() == 3 && price.currency.bytes().all(|c| c.is_ascii_uppercase());
        let mut prices: Vec<(Item, Price)> = Vec::new();
        for item in items {
            let sold = self.prices.iter().find(|sold| sold.item.is_same_dish(item) && is_valid(&sold.price));
            if let Some(sold) = sold.filter(|_| !prices.iter().any(|(known, _)| known.is_same_dish(item))) {
                prices.push((Item { note: String::new(), ..item.clone() }, sold.price.clone()));
            }
        }
        prices
    }
}
