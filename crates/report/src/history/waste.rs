//! Finds the pizzas that were wasted in a period. Each one counts on the day on which it was discarded.

use std::collections::BTreeSet;
use std::ops::Range;

use brigade_kitchen::journal::Note;
use brigade_simulate::time_of_day::DAY_MS;

use super::closed::{Cause, Waste};
use super::journal::{Notes, group_by_order};
use crate::{Error, Source};

/// `of_closed` has the discards of the orders that were closed in the period, each with the time of that closing.
///
/// The journal lacks the discards from before `since_wall`, and those of a restore. They can be found only through their orders, and so
/// count with them.
pub(super) fn list_waste(
    source: &dyn Source,
    notes: &Notes,
    span: Range<u64>,
    since_wall: u64,
    of_closed: Vec<(Waste, u64)>,
) -> Result<Vec<Waste>, Error> {
    let first_wall = of_closed.iter().map(|(waste, _)| waste.wall).min().unwrap_or(span.start);
    let noted = first_wall.clamp(span.start.saturating_sub(DAY_MS), span.start)..span.end;
    let earlier = Notes::read(source, noted.start..span.start)?;
    let by_order = group_by_order(earlier.iter().chain(notes.iter()).map(|(_, note)| note));
    let explain = |waste: &mut Waste| waste.explain(by_order.get(&waste.order).map_or(&[], Vec::as_slice));
    let mut all = Vec::new();
    for (mut waste, closing_wall) in of_closed {
        explain(&mut waste);
        if waste.wall < since_wall || (waste.cause == Cause::Unknown && noted.contains(&waste.wall)) {
            waste.counted_wall = closing_wall;
        }
        all.push(waste);
    }
    let known: BTreeSet<_> = all.iter().map(|waste| waste.order.clone()).collect();
    let named =
        notes.iter().filter_map(|(_, note)| if let Note::Wasted { order, .. } = note { Some(order) } else { None });
    for id in named.filter(|id| !known.contains(*id)).collect::<BTreeSet<_>>() {
        let Some(other) = source.read_any_order(id)? else { continue };
        let mut discards: Vec<Waste> = Waste::list_all(&other.order).collect();
        discards.iter_mut().for_each(explain);
        all.extend(discards.into_iter().filter(|waste| waste.cause != Cause::Unknown));
    }
    all.retain(|waste| span.contains(&waste.counted_wall));
    all.sort_by_key(|waste| waste.counted_wall);
    Ok(all)
}
