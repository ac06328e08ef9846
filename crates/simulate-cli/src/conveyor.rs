//! Tells the user how a conveyor changes their menu. A belt has one speed, so the simulation bakes every pizza for its travel time.

use std::collections::BTreeSet;

use brigade_kitchen::Recipe;
use brigade_simulate::LinePlan;
use brigade_simulate::plan::Arrival;
use brigade_simulate::words::{count, list_some};

/// Returns a note if the line changes the baking time of an ordered recipe. `menu` has the original times.
pub(crate) fn describe_changed_times(line: LinePlan, menu: &[Recipe], arrivals: &[Arrival]) -> Option<String> {
    let belt = line.conveyor?;
    let ordered: BTreeSet<_> = arrivals.iter().flat_map(|arrival| &arrival.items).collect();
    let changed: Vec<&Recipe> =
        menu.iter().filter(|r| r.bake_ms != belt.travel_ms && ordered.contains(&r.id)).collect();
    let unsuited: BTreeSet<_> = changed.iter().filter(|r| !belt.suits(r.bake_ms, 0)).map(|r| &r.id).collect();
    let refused = arrivals.iter().filter(|arrival| arrival.items.iter().any(|id| unsuited.contains(id))).count();
    let mut note = format!(
        "Line {line} changes the menu: its conveyor bakes every pizza for {} s, instead of the time of {} ({}).",
        belt.travel_ms / 1_000,
        count(changed.len(), "recipe"),
        list_some(changed.iter().map(|r| format!("{} {} s", r.id, r.bake_ms as f64 / 1_000.0))),
    );
    if refused > 0 {
        let orders = count(arrivals.len(), "order");
        note += &format!(
            " Unless you change those that differ by more than 5%, a real kitchen refuses {refused} of {orders}."
        );
    }
    (!changed.is_empty()).then_some(note)
}
