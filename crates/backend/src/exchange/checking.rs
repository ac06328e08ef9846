//! Checks a kitchen's request against the limits of the protocol.

use std::collections::BTreeMap;

use brigade_protocol::allergens::vocabulary::ALLERGENS;
use brigade_protocol::exchange::{EXCHANGE_ITEMS_MAX, EXCHANGE_VERSION, ExchangeRequest, Report};
use brigade_protocol::guests::OrderAllergy;
use brigade_protocol::offer::Stock;
use brigade_protocol::recall::RECALLED_MAX;
use brigade_types::hours::Hours;

/// Maximum number of orders that a kitchen may report holding. This is far more than any kitchen can handle.
const HELD_MAX: usize = 10_000;
/// Maximum number of entries and accepted conflicts for one order. Merging them takes quadratic time, inside a transaction.
const CONFLICTS_MAX: usize = 500;
/// Maximum length of each text field in a log line, in bytes.
const TEXT_MAX: usize = 4_096;

/// Rejects a request that violates the protocol.
pub(super) fn check(request: &ExchangeRequest) -> Result<(), String> {
    if request.v != EXCHANGE_VERSION {
        return Err(format!("v is {}: this backend supports version {EXCHANGE_VERSION}", request.v));
    }
    let counts = [
        ("outcomes", request.outcomes.len(), EXCHANGE_ITEMS_MAX),
        ("logs", request.logs.len(), EXCHANGE_ITEMS_MAX),
        ("recalled.orders", request.recalled.as_ref().map_or(0, |page| page.orders.len()), RECALLED_MAX),
        ("counter", request.counter.as_ref().map_or(0, Vec::len), EXCHANGE_ITEMS_MAX),
        ("held", request.held.len(), HELD_MAX),
        ("allergies", request.allergies.as_ref().map_or(0, Vec::len), HELD_MAX),
    ];
    if let Some((name, count, max)) = counts.into_iter().find(|(_, count, max)| count > max) {
        return Err(format!("{name} has {count} entries: send at most {max}"));
    }
    if request.first == 0 || request.outcomes.first().is_some_and(|o| o.number != request.first) {
        return Err("`first` must be the number of the first outcome, starting at 1".to_owned());
    }
    if let Some(Report { hours, stock, .. }) =
        request.report.as_ref().or(request.update.as_ref().map(|update| &update.report))
        && !(hours.iter().all(Hours::is_within_limits) && stock.iter().all(Stock::is_within_limits))
    {
        return Err("the hours or the stock in the report exceed a limit".to_owned());
    }
    check_allergies(request.allergies.as_deref().unwrap_or_default())?;
    let too_long = |line: &brigade_protocol::exchange::LogLine| {
        [&line.event, &line.text].into_iter().chain(&line.order).chain(&line.device).any(|text| text.len() > TEXT_MAX)
    };
    if request.logs.iter().any(too_long) {
        return Err(format!("a log line has a field longer than {TEXT_MAX} bytes: shorten it"));
    }
    Ok(())
}

fn check_allergies(entries: &[OrderAllergy]) -> Result<(), String> {
    let mut sizes = BTreeMap::<_, usize>::new();
    for OrderAllergy { order, allergy, .. } in entries {
        if let Some(unknown) =
            allergy.avoid.iter().find(|allergen| ALLERGENS.iter().all(|(tag, _)| *tag != allergen.as_str()))
        {
            return Err(format!(
                "allergies has the unknown allergen {unknown}: use one of the 14 that orders can name"
            ));
        }
        let size = sizes.entry(order).or_default();
        *size += 1 + allergy.accepted.iter().map(|decision| decision.conflicts.len()).sum::<usize>();
        if *size > CONFLICTS_MAX {
            return Err(format!("allergies has too much about order {order}: send at most {CONFLICTS_MAX} conflicts"));
        }
    }
    Ok(())
}
