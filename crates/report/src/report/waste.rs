//! Lists the wasted pizzas and their causes.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use brigade_api::kitchen::report::{Mishap, WasteCause};
use brigade_api::rfc3339;
use brigade_kitchen::OrderStatus;

use crate::Source;
use crate::history::History;
use crate::history::closed::{Cause, Closed, Waste};

/// Maximum number of mishaps in a report. The counts by cause include all.
const MISHAPS_MAX: usize = 100;

pub(super) fn list_causes(history: &History) -> Vec<WasteCause> {
    let mut counts: BTreeMap<(&str, &Cause), u64> = BTreeMap::new();
    for waste in history.orders.iter().flat_map(|order| &order.waste) {
        *counts.entry((waste.reason.as_str(), &waste.cause)).or_default() += 1;
    }
    let describe = |((reason, cause), pizzas): ((&str, &Cause), u64)| {
        let (device, is_cause_known) = (cause.name_device(), *cause != Cause::Unknown);
        build!(WasteCause { reason: reason.to_owned(), device, is_cause_known, pizzas })
    };
    let mut causes: Vec<_> = counts.into_iter().map(describe).collect();
    causes.sort_by_key(|cause| Reverse(cause.pizzas));
    causes
}

pub(super) fn list_mishaps(source: &dyn Source, history: &History) -> Vec<Mishap> {
    let wasted =
        history.orders.iter().flat_map(|order| order.waste.iter().map(move |waste| (waste.wall, order, Some(waste))));
    let failed = history.orders.iter().filter(|order| order.status == OrderStatus::Failed);
    let mut all: Vec<_> = failed.map(|order| (order.closing.wall, order, None)).chain(wasted).collect();
    all.sort_by_key(|(wall, ..)| Reverse(*wall));
    all.into_iter().take(MISHAPS_MAX).map(|(wall, order, waste)| describe(source, wall, order, waste)).collect()
}

fn describe(source: &dyn Source, wall: u64, order: &Closed, waste: Option<&Waste>) -> Mishap {
    build!(Mishap {
        at: rfc3339(wall),
        order: order.id.to_string(),
        daily_number: order.daily_number,
        dish: waste.and_then(|waste| waste.recipe.as_ref()).map(|recipe| source.name_dish(recipe)),
        reason: waste.map_or(order.status.as_str(), |waste| waste.reason.as_str()).to_owned(),
        device: waste.and_then(|waste| waste.cause.name_device()),
        words: waste.map_or(&order.reason, |waste| &waste.words).clone(),
    })
}
