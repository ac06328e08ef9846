//! The changes that each rules version makes to the rows of earlier ones. `tests/system/releases/migration.rs` compares the results with
//! those of release 0.6.0.

use crate::{Kitchen, Rules, journal, orders};

/// A change of the rows, and the first rules version whose rows don't need it.
type Step = (Rules, fn(&mut Kitchen));

/// The steps are in the order in which they run. That order is part of the rules.
const STEPS: [Step; 10] = [
    (Rules(4), |kitchen| kitchen.audit.begin_sections()),
    (Rules(9), journal::begin_journal),
    (Rules(10), begin_figures),
    (Rules(10), orders::status_index::begin_index),
    (Rules(3), |kitchen| kitchen.tokens.keep_order_rights()),
    (Rules(8), recount_portions),
    (Rules::FOLLOWED_RECIPES, |kitchen| kitchen.feed.request_baseline()),
    (Rules::DOUBTS, doubt_restored_orders),
    (Rules::ERASURES, orders::guests::begin_retention),
    (Rules(8), assume_outage),
];

pub(crate) fn run_steps(kitchen: &mut Kitchen, from: Rules, to: Rules) {
    for (_, step) in STEPS.iter().filter(|(since, _)| from < *since && *since <= to) {
        step(kitchen);
    }
    orders::ask_about_overdue_orders(kitchen);
}

fn begin_figures(kitchen: &mut Kitchen) {
    orders::review_day_start(kitchen, kitchen.find_configured_start());
    journal::open_ledger(kitchen);
    journal::note_hours(kitchen);
}

fn recount_portions(kitchen: &mut Kitchen) {
    for recipe in kitchen.recipes.keys().cloned().collect::<Vec<_>>() {
        orders::update_contents(kitchen, &recipe);
    }
}

/// Earlier rules restored a backup without a mark on its orders.
fn doubt_restored_orders(kitchen: &mut Kitchen) {
    if kitchen.has_restored_menu() {
        orders::doubts::doubt_restored_orders(kitchen);
    }
}

/// Earlier rules did not count outages, and the oldest did not even record them.
fn assume_outage(kitchen: &mut Kitchen) {
    if !kitchen.orders.is_empty() {
        kitchen.leadership.note_outage(kitchen.now());
        orders::begin_counting_outage(kitchen);
    }
}
