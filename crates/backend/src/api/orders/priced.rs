//! A quote with its total price.

use serde::Serialize;
use utoipa::ToSchema;

use brigade_api::backend::order::QuoteView;
use brigade_types::dish::Price;

/// A quote with its total.
#[derive(Serialize, ToSchema)]
pub(crate) struct PricedQuote {
    #[serde(flatten)]
    pub quote: QuoteView,
    /// Total at the prices of the quoted kitchen. Omitted unless every item has a price in the same currency.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub total: Option<Price>,
}
