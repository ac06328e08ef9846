//! An order or a quote with its total price.

use serde::Serialize;
use utoipa::ToSchema;

use brigade_api::backend::order::QuoteView;
use brigade_types::dish::Price;

use crate::Backend;
use crate::api::views::{OrderView, describe_order};
use crate::store::OrderRow;

/// An order with its total.
#[derive(Serialize, ToSchema)]
pub(crate) struct PricedOrder {
    #[serde(flatten)]
    order: OrderView,
    /// Total at the kitchen's prices when the items were ordered. Omitted unless every item has a price in the same currency.
    #[serde(skip_serializing_if = "Option::is_none")]
    total: Option<Price>,
}

/// A quote with its total.
#[derive(Serialize, ToSchema)]
pub(crate) struct PricedQuote {
    #[serde(flatten)]
    pub quote: QuoteView,
    /// Total at the prices of the quoted kitchen. Omitted unless every item has a price in the same currency.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub total: Option<Price>,
}

impl PricedOrder {
    pub(crate) fn of(row: &OrderRow, backend: &Backend) -> Self {
        Self { order: describe_order(row, backend), total: backend.routing.price_order(row) }
    }
}
