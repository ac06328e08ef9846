//! Splits a report into its catalogue and the rest. The catalogue is large and rarely changes: it consists of the menu, the opening hours
//! and the ingredients of each recipe. Kitchen and backend both use these functions, so they agree on what an update omits.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::Id;
use super::exchange::Report;
use super::offer::{Offer, Stock};
use super::statistics::identify_past_days;

/// A report without `menu`, `hours` and `stock.recipes`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct ReportUpdate {
    /// The `catalogue` from the backend's answer to the last full report.
    pub catalogue: String,
    /// The `left` of each recipe in the menu that has one.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub left: BTreeMap<Id, u64>,
    pub report: Report,
}

impl Report {
    /// Returns true if an update is enough to turn one report into the other.
    pub fn has_same_catalogue(&self, other: &Self) -> bool {
        // The past days travel only with a full report.
        self.hours == other.hours
            && identify_past_days(&self.statistics) == identify_past_days(&other.statistics)
            && self.stock.as_ref().map(|stock| &stock.recipes) == other.stock.as_ref().map(|stock| &stock.recipes)
            && self.menu.keys().eq(other.menu.keys())
            && self.menu.values().zip(other.menu.values()).all(|(one, other)| is_same_offer(one, other))
    }

    /// Returns the number of pizzas that are left of each limited recipe.
    pub fn list_left(&self) -> impl Iterator<Item = (&Id, u64)> {
        self.menu.iter().filter_map(|(id, offer)| Some((id, offer.left?)))
    }

    /// Copies everything except the catalogue.
    pub fn to_update(&self, catalogue: &str) -> ReportUpdate {
        let copy_amounts = |stock: &Stock| Stock {
            free: stock.free.clone(),
            counted: stock.counted.clone(),
            recipes: BTreeMap::new(),
        };
        let report = Self {
            menu: BTreeMap::new(),
            hours: None,
            stock: self.stock.as_ref().map(copy_amounts),
            status: self.status.clone(),
            state: self.state.clone(),
            capacity: self.capacity.clone(),
            bottleneck: self.bottleneck.clone(),
            quotes: self.quotes.clone(),
            forecasts: self.forecasts.clone(),
            bookings: self.bookings.clone(),
            statistics: self.statistics.clone(),
            version: self.version.clone(),
            overview: self.overview.clone(),
            ..*self
        };
        let left = self.list_left().map(|(id, left)| (id.clone(), left)).collect();
        ReportUpdate { catalogue: catalogue.to_owned(), left, report }
    }

    /// Replaces everything except the catalogue. The caller must have checked that the update is meant for this catalogue.
    pub fn apply_update(&mut self, update: ReportUpdate) {
        let old = std::mem::replace(self, update.report);
        (self.menu, self.hours) = (old.menu, old.hours);
        self.menu.iter_mut().for_each(|(id, offer)| offer.left = update.left.get(id).copied());
        if let Some(stock) = &mut self.stock {
            stock.recipes = old.stock.map(|old| old.recipes).unwrap_or_default();
        }
    }
}

fn is_same_offer(one: &Offer, other: &Offer) -> bool {
    let Offer { title, kind, category, price, allergens, sold_out, left: _, sizes, options } = one;
    (title, kind, category, price, allergens, sold_out, sizes, options)
        == (
            &other.title,
            &other.kind,
            &other.category,
            &other.price,
            &other.allergens,
            &other.sold_out,
            &other.sizes,
            &other.options,
        )
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn report(left: u64, title: &str) -> Report {
        let stock =
            json!({ "free": { "dough": left }, "counted": [], "recipes": { "funghi": { "uses": { "dough": 1 } } } });
        let menu = json!({ "funghi": { "title": title, "left": left } });
        serde_json::from_value(json!({ "open_orders": 9 - left, "menu": menu, "stock": stock })).unwrap()
    }

    #[test]
    fn update_turns_report_into_later_one_with_same_catalogue() {
        let (mut old, new) = (report(5, "Funghi"), report(4, "Funghi"));
        assert!(old.has_same_catalogue(&new) && !old.has_same_catalogue(&report(5, "Mushroom")));
        let update = new.to_update("c1");
        assert!(!serde_json::to_string(&update).unwrap().contains("Funghi"));
        old.apply_update(update);
        assert_eq!(old, new);
    }
}
