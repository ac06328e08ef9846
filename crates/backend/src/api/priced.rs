//! An order or a quote with its total price. The released types can't gain a field.

use serde::Serialize;
use utoipa::ToSchema;

use brigade_api::backend::order::QuoteView;
use brigade_protocol::{Id, Item};
use brigade_types::dish::Price;

use super::views::OrderView;
use crate::Backend;
use crate::store::OrderRow;

/// An order with its total.
#[derive(Serialize, ToSchema)]
pub(super) struct PricedOrder {
    #[serde(flatten)]
    order: OrderView,
    /// Total at the present prices of the order's kitchen. Omitted unless it has one, and every item has a price in the same currency.
    #[serde(skip_serializing_if = "Option::is_none")]
    total: Option<Price>,
}

/// A quote with its total.
#[derive(Serialize, ToSchema)]
pub(super) struct PricedQuote {
    #[serde(flatten)]
    pub quote: QuoteView,
    /// Total at the prices of the quoted kitchen. Omitted unless every item has a price in the same currency.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub total: Option<Price>,
}

impl PricedOrder {
    pub fn of(row: &OrderRow, backend: &Backend) -> Self {
        let total = row.standing.kitchen.as_ref().and_then(|kitchen| compute_total(backend, kitchen, &row.body.items));
        Self { order: OrderView::of(row, backend), total }
    }
}

pub(super) fn compute_total(backend: &Backend, kitchen: &Id, items: &[Item]) -> Option<Price> {
    let directory = backend.kitchens.directory();
    let menu = &directory.row(kitchen)?.report.as_ref()?.menu;
    Price::sum(items.iter().map(|item| {
        let offer = menu.get(&item.recipe.as_str().parse::<Id>().ok()?)?;
        let size = item.size.as_ref().and_then(|size| offer.sizes.get(size));
        let size = size
            .map_or(0, |size| size.discount.map_or(size.surcharge.unwrap_or(0).into(), |amount| -i64::from(amount)));
        offer.price.as_ref()?.add_extras(size, item, |option| offer.options.get(option)?.surcharge)
    }))
}
