//! Lists the wasted pizzas and their causes, and the other mishaps.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use brigade_api::kitchen::report::{Mishap, WasteCause};
use brigade_api::rfc3339;
use brigade_kitchen::OrderStatus;
use brigade_kitchen::journal::Note;

use crate::history::History;
use crate::history::closed::Cause;
use crate::{Error, Source};

/// Maximum number of mishaps in a report. The counts by cause include all.
const MISHAPS_MAX: usize = 100;

pub(super) fn list_causes(history: &History) -> Vec<WasteCause> {
    let mut counts: BTreeMap<(&str, &Cause), u64> = BTreeMap::new();
    for waste in &history.waste {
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

pub(super) fn list_mishaps(source: &dyn Source, history: &History) -> Result<Vec<Mishap>, Error> {
    let failed = history.orders.iter().rev().filter(|order| order.status == OrderStatus::Failed).map(|order| {
        build!(Mishap {
            at: rfc3339(order.closing.wall),
            order: order.id.to_string(),
            daily_number: order.daily_number,
            reason: order.status.as_str().to_owned(),
            words: order.reason.clone(),
        })
    });
    let wasted = history.waste.iter().rev().map(|waste| {
        build!(Mishap {
            at: rfc3339(waste.wall),
            order: waste.order.to_string(),
            daily_number: waste.daily_number,
            dish: waste.recipe.as_ref().map(|recipe| source.name_dish(recipe)),
            reason: waste.reason.as_str().to_owned(),
            device: waste.cause.name_device(),
            words: waste.words.clone(),
        })
    });
    let mut all: Vec<Mishap> = failed.take(MISHAPS_MAX).chain(wasted.take(MISHAPS_MAX)).collect();
    all.extend(list_late_hand_outs(source, history)?);
    all.sort_by(|one, other| other.at.cmp(&one.at));
    all.truncate(MISHAPS_MAX);
    Ok(all)
}

fn list_late_hand_outs(source: &dyn Source, history: &History) -> Result<Vec<Mishap>, Error> {
    let mut mishaps = Vec::new();
    for (wall, note) in history.notes.iter() {
        let Note::HandedOutLate { order, pizza, word } = note else { continue };
        let known = source.read_any_order(order)?.map(|archived| archived.order);
        mishaps.push(build!(Mishap {
            at: rfc3339(wall),
            order: order.to_string(),
            daily_number: known.as_ref().map(|order| order.daily_number),
            dish: known.as_ref().and_then(|order| order.find_item(*pizza)).map(|item| source.name_dish(&item.recipe)),
            reason: "PAST_HOLDING_LIMIT".to_owned(),
            words: word.as_ref().map(|word| format!("{}: {}", word.actor, word.reason)),
        }));
    }
    Ok(mishaps)
}
