//! A quote with its total price.

use serde::Serialize;
use utoipa::ToSchema;

use brigade_kitchen::dish::Price;

use super::quote::QuoteView;

/// A quote with its total.
#[derive(Serialize, ToSchema)]
pub(in crate::http) struct PricedQuote {
    #[serde(flatten)]
    pub quote: QuoteView,
    /// Total at the menu's present prices. Omitted unless every item has a price in the same currency.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub total: Option<Price>,
}
