//! Counts orders, pizzas and their value by day, hour and dish.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use brigade_api::kitchen::report::{DishSales, OtherSales, ReportVolume};
use brigade_kitchen::{Item, OrderStatus, RecipeId};
use brigade_simulate::time_of_day::HOUR_MS;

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
    pub(crate) fn new(history: &'a History) -> Self {
        let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
        for price in list_sales(&history.orders).filter_map(|(order, item)| order.find_price(item)) {
            *counts.entry(&price.currency).or_default() += 1;
        }
        Self { history, currency: counts.into_iter().max_by_key(|(_, count)| *count).map(|(currency, _)| currency) }
    }

    /// Returns the figures of a part of the period.
    pub(crate) fn measure(&self, time: String, span: Range<u64>) -> ReportVolume {
        let History { orders, waste, .. } = self.history;
        let [first, end] = [span.start, span.end].map(|wall| orders.partition_point(|order| order.closing.wall < wall));
        let [waste_before, waste_until] =
            [span.start, span.end].map(|wall| waste.partition_point(|it| it.counted_wall < wall));
        let orders = &orders[first..end];
        build!(ReportVolume {
            time,
            orders: orders.iter().filter(|order| order.is_ready()).count() as u64,
            pizzas: orders.iter().map(|order| order.packed).sum(),
            wasted_pizzas: (waste_until - waste_before) as u64,
            value: self.sum_value(list_sales(orders)),
        })
    }

    pub(crate) fn list_days(&self) -> Vec<ReportVolume> {
        self.history.period.list_days().map(|(date, day)| self.measure(date.to_string(), day)).collect()
    }

    pub(crate) fn list_hours(&self) -> Vec<ReportVolume> {
        let History { period, orders, waste, .. } = self.history;
        let walls = orders.iter().map(|order| order.closing.wall).chain(waste.iter().map(|it| it.counted_wall));
        let starts: BTreeSet<u64> = walls.map(|wall| period.find_hour(wall)).collect();
        // Where the clocks change by half an hour, an hour is shorter.
        let find_end = |start: u64| starts.range(start + 1..start + HOUR_MS).next().copied().unwrap_or(start + HOUR_MS);
        starts.iter().map(|start| self.measure(period.format_local(*start), *start..find_end(*start))).collect()
    }

    pub(crate) fn list_other_currencies(&self) -> Vec<OtherSales> {
        let mut sums: BTreeMap<&str, OtherSales> = BTreeMap::new();
        let prices = list_sales(&self.history.orders).filter_map(|(order, item)| order.find_price(item));
        for price in prices.filter(|price| Some(price.currency.as_str()) != self.currency) {
            let sum =
                sums.entry(&price.currency).or_insert_with(|| build!(OtherSales { currency: price.currency.clone() }));
            sum.items += 1;
            sum.value += u64::from(price.amount);
        }
        sums.into_values().collect()
    }

    pub(crate) fn list_dishes(&self, source: &dyn Source) -> Vec<DishSales> {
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

    pub(crate) fn count_unpriced(&self) -> u64 {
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
    let sold = orders.iter().filter(|order| {
        order.is_ready()
            && !matches!(order.status, OrderStatus::Failed | OrderStatus::Cancelled | OrderStatus::Returned)
    });
    sold.flat_map(|order| order.items.iter().map(move |item| (order, item)))
}
