//! Counts orders, pizzas and their value by day, hour and dish.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use brigade_api::kitchen::report::{DishSales, ReportVolume};
use brigade_kitchen::{Item, RecipeId};

use crate::Source;
use crate::history::History;
use crate::history::closed::Closed;

/// One item of a ready order.
type Sale<'a> = (&'a Closed, &'a Item);

pub(super) struct Sales<'a> {
    history: &'a History,
    /// The currency of most prices. Amounts in another one are never added to it.
    pub currency: Option<&'a str>,
}

impl<'a> Sales<'a> {
    pub fn new(history: &'a History) -> Self {
        let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
        for price in list_sales(&history.orders).filter_map(|(order, item)| order.find_price(item)) {
            *counts.entry(&price.currency).or_default() += 1;
        }
        Self { history, currency: counts.into_iter().max_by_key(|(_, count)| *count).map(|(currency, _)| currency) }
    }

    pub fn measure(&self, time: String, orders: &[Closed]) -> ReportVolume {
        build!(ReportVolume {
            time,
            orders: orders.iter().filter(|order| order.is_ready()).count() as u64,
            pizzas: orders.iter().map(|order| order.packed).sum(),
            wasted_pizzas: orders.iter().map(|order| order.waste.len() as u64).sum(),
            value: self.sum_value(list_sales(orders)),
        })
    }

    pub fn list_days(&self) -> Vec<ReportVolume> {
        let orders = &self.history.orders;
        let count_before = |wall| orders.partition_point(|order| order.closing.wall < wall);
        let days = self.history.period.list_days();
        days.map(|(date, day)| self.measure(date.to_string(), &orders[count_before(day.start)..count_before(day.end)]))
            .collect()
    }

    pub fn list_hours(&self) -> Vec<ReportVolume> {
        let period = &self.history.period;
        let find_hour = |order: &Closed| period.find_hour(order.closing.wall);
        let hours = self.history.orders.chunk_by(|a, b| find_hour(a) == find_hour(b));
        hours.map(|orders| self.measure(period.format_local(find_hour(&orders[0])), orders)).collect()
    }

    pub fn list_dishes(&self, source: &dyn Source) -> Vec<DishSales> {
        let mut by_recipe: BTreeMap<&RecipeId, Vec<Sale<'_>>> = BTreeMap::new();
        list_sales(&self.history.orders).for_each(|sale| by_recipe.entry(&sale.1.recipe).or_default().push(sale));
        let describe = |(recipe, sales): (&RecipeId, Vec<Sale<'a>>)| {
            let (count, value) = (sales.len() as u64, self.sum_value(sales.into_iter()));
            build!(DishSales { recipe: recipe.to_string(), title: source.name_dish(recipe), count, value })
        };
        let mut dishes: Vec<_> = by_recipe.into_iter().map(describe).collect();
        dishes.sort_by_key(|dish| Reverse(dish.count));
        dishes
    }

    pub fn count_unpriced(&self) -> u64 {
        list_sales(&self.history.orders).filter(|sale| self.find_amount(*sale).is_none()).count() as u64
    }

    /// Returns None if the prices of an order were not recorded, or if none of the items had a price.
    fn sum_value<'s>(&self, sales: impl Iterator<Item = Sale<'s>>) -> Option<u64> {
        let (mut value, mut is_empty) = (None, true);
        for sale in sales {
            sale.0.closing.prices.as_ref()?;
            value = self.find_amount(sale).map(|amount| amount + value.unwrap_or(0)).or(value);
            is_empty = false;
        }
        if is_empty { self.currency.map(|_| 0) } else { value }
    }

    fn find_amount(&self, (order, item): Sale<'_>) -> Option<u64> {
        let price = order.find_price(item).filter(|price| Some(price.currency.as_str()) == self.currency)?;
        Some(price.amount.into())
    }
}

/// A ready order can still fail, if staff write off its pizzas. Nothing was sold then.
fn list_sales(orders: &[Closed]) -> impl Iterator<Item = Sale<'_>> {
    let sold = orders.iter().filter(|order| order.is_ready() && order.status.classic() == "completed");
    sold.flat_map(|order| order.items.iter().map(move |item| (order, item)))
}
