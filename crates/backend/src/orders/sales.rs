//! Prices items by a kitchen's menu, and keeps the prices at which an order's items were sold.

use brigade_protocol::{Id, Item};
use brigade_types::dish::Price;

use super::Routing;
use super::changes::Amendment;
use crate::store::OrderRow;

impl Routing {
    /// Returns the present prices of the items that have one. The items have no notes.
    pub(crate) fn list_prices(&self, kitchen: Option<&Id>, items: &[Item]) -> Vec<(Item, Price)> {
        let directory = self.directory();
        let report = kitchen.and_then(|kitchen| directory.row(kitchen)?.report.as_ref());
        let price = |item: &Item| {
            let offer = report?.menu.get(&item.recipe.as_str().parse::<Id>().ok()?)?;
            let size = item.size.as_ref().and_then(|size| offer.sizes.get(size));
            let size = size.map_or(0, |size| {
                size.discount.map_or(size.surcharge.unwrap_or(0).into(), |amount| -i64::from(amount))
            });
            let price = offer.price.as_ref()?.add_extras(size, item, |option| offer.options.get(option)?.surcharge)?;
            Some((Item { note: String::new(), ..item.clone() }, price))
        };
        items.iter().filter_map(price).collect()
    }

    pub(crate) fn price_quote(&self, kitchen: &Id, items: &[Item]) -> Option<Price> {
        sum_prices(items, &self.list_prices(Some(kitchen), items))
    }

    /// Returns an order's total. An item without a kept price has the present one of the order's kitchen.
    pub(crate) fn price_order(&self, row: &OrderRow) -> Option<Price> {
        let (items, kept) = (&row.body.items, &row.amendment.prices);
        let complete = || [kept.clone(), self.list_prices(row.find_kitchen(), items)].concat();
        sum_prices(items, kept).or_else(|| sum_prices(items, &complete()))
    }
}

impl OrderRow {
    pub(crate) fn sum_kept_prices(&self) -> Option<Price> {
        sum_prices(&self.body.items, &self.amendment.prices)
    }

    /// Leaves out the items without a price, as a kitchen's report does.
    pub(crate) fn sum_priced_items(&self) -> Option<Price> {
        Price::sum(self.body.items.iter().filter_map(|item| find_price(item, &self.amendment.prices)).map(Some))
    }
}

impl Amendment {
    /// Keeps the prices of the items that have none yet. Forgets those of items that the order no longer has or asks for.
    pub(crate) fn keep_prices(&mut self, present: &[Item], new: Vec<(Item, Price)>) {
        let is_wanted =
            |sold: &Item| present.iter().chain(self.requested.iter().flatten()).any(|it| it.is_same_dish(sold));
        self.prices.retain(|(sold, _)| is_wanted(sold));
        for (item, price) in new {
            if find_price(&item, &self.prices).is_none() {
                self.prices.push((item, price));
            }
        }
    }
}

fn find_price(item: &Item, prices: &[(Item, Price)]) -> Option<Price> {
    prices.iter().find(|(sold, _)| sold.is_same_dish(item)).map(|(_, price)| price.clone())
}

fn sum_prices(items: &[Item], prices: &[(Item, Price)]) -> Option<Price> {
    Price::sum(items.iter().map(|item| find_price(item, prices)))
}
