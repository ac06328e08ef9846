//! API representation of the menu and of the stock.

use std::collections::BTreeMap;

use serde::Serialize;
use utoipa::ToSchema;

use brigade_kitchen::Kitchen;
use brigade_kitchen::menu::Outlook;
use brigade_protocol::offer::{Offer, SoldOut};

use crate::offers::{describe_sold_out, list_offers};

/// The menu as shops see it.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct MenuView {
    /// All recipes, including those that are sold out.
    pub items: Vec<OfferView>,
    /// Recipes, options and ingredients that have been manually marked as sold out.
    pub marks: Vec<SoldOut>,
}

/// A recipe with its sizes, options and availability.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct OfferView {
    /// Recipe ID.
    pub recipe: String,
    #[serde(flatten)]
    pub offer: Offer,
}

impl MenuView {
    pub fn of(kitchen: &Kitchen) -> Self {
        let items = list_offers(kitchen).into_iter().map(|(id, offer)| OfferView { recipe: id.into(), offer });
        let marks = kitchen.marks().map(|(article, mark)| describe_sold_out(article, Some(*mark)));
        Self { items: items.collect(), marks: marks.collect() }
    }
}

/// The stock of an ingredient. All amounts are in the unit that the recipes use for it.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct IngredientView {
    /// Ingredient ID.
    pub id: String,
    /// Amount in the kitchen: the counted stock or the total in the hoppers, whichever is higher. If neither is known, this field is null
    /// and the stock is treated as unlimited.
    pub level: Option<u64>,
    /// Amount that each device reports in its hopper.
    pub hoppers: BTreeMap<String, u64>,
    /// Amount reserved for the pizzas of accepted orders. A pizza is counted only if it is due within a day and has not been prepared yet.
    pub reserved: u64,
    /// A `refill` incident is raised when the unreserved amount falls below this level.
    pub low: u64,
    /// Estimated time until less than one portion is left, in milliseconds. Null if the accepted orders will not use up the stock, or if
    /// the line has stopped.
    pub runs_out_in_ms: Option<u64>,
    /// Like `runs_out_in_ms`, but for the total amount in the hoppers.
    pub hoppers_empty_in_ms: Option<u64>,
}

impl IngredientView {
    pub fn of(outlook: Outlook) -> Self {
        let Outlook { id, level, hoppers, reserved, low, runs_out_in_ms, hoppers_empty_in_ms } = outlook;
        let hoppers = hoppers.into_iter().map(|(device, level)| (device.into(), level)).collect();
        Self { id: id.into(), level, hoppers, reserved, low, runs_out_in_ms, hoppers_empty_in_ms }
    }
}
