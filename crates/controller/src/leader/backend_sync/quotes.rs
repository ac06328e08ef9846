//! Estimates for the backend when one pizza of each recipe would be ready.

use std::collections::BTreeMap;

use brigade_kitchen::{Kitchen, Millis, Recipe};
use brigade_protocol::Id;
use brigade_protocol::exchange::QuoteMs;
use brigade_protocol::offer::Offer;

/// Maximum number of recipes that get their own forecast. The kitchen's state stays locked while they are computed.
const FORECASTS_MAX: usize = 32;

/// Returns a quote for each offer that the kitchen can make now. On a large menu, pizzas that take about as long share a forecast.
pub(super) fn list_quotes(kitchen: &Kitchen, offers: &BTreeMap<Id, Offer>) -> BTreeMap<Id, QuoteMs> {
    let (mut pizzas, sides): (Vec<&Recipe>, Vec<&Recipe>) =
        kitchen.recipes().take(offers.len()).partition(|recipe| recipe.kind.is_pizza());
    let has_oven =
        |recipe: &&Recipe| offers[&Id::from(&recipe.id)].sold_out.as_ref().is_none_or(|why| why.no_oven.is_none());
    if pizzas.len() > FORECASTS_MAX {
        pizzas.retain(has_oven);
    }
    pizzas.sort_by_key(|recipe| std::cmp::Reverse(recipe.work_ms()));
    let groups = pizzas.chunks(pizzas.len().div_ceil(FORECASTS_MAX).max(1));
    let at_once = sides.into_iter().map(|side| (Id::from(&side.id), QuoteMs::default()));
    groups.filter_map(|group| quote_group(kitchen, group)).flatten().chain(at_once).collect()
}

/// Derives the quotes of a group from the forecast for its first and longest pizza. Times are rounded up to whole seconds.
fn quote_group(kitchen: &Kitchen, group: &[&Recipe]) -> Option<Vec<(Id, QuoteMs)>> {
    let longest = kitchen.quote(std::slice::from_ref(&group[0].id), 0, None)?;
    let derive = |recipe: &&Recipe| {
        let shorten = |ms: Millis| (ms + recipe.work_ms()).saturating_sub(group[0].work_ms()).next_multiple_of(1_000);
        (Id::from(&recipe.id), QuoteMs { p50_ms: shorten(longest.p50_ms), p95_ms: shorten(longest.p95_ms) })
    };
    Some(group.iter().map(derive).collect())
}
