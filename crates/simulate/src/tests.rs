//! Simulates whole kitchens, with and without failures.

use brigade_kitchen::recipe::{NMinusOne, built_in_menu};
use brigade_kitchen::report::Job;

use super::plan::{Failures, Plan};
use super::{arrivals, run};

fn plan(line: &str, pizzas: usize) -> Plan {
    let mut plan = Plan::new(line.parse().expect("the text describes a line"), arrivals::reference_menu(pizzas, 7));
    plan.arrivals = arrivals::at_once(&plan.menu, pizzas, Some(24 * 3_600_000));
    plan.settings.admit_late_ms = 24 * 3_600_000;
    plan.settings.n_minus_one = NMinusOne::Off;
    plan
}

#[test]
fn oven_utilization_is_high_without_failures() {
    let outcome = run(&plan("2/4/2", 80));
    assert_eq!((outcome.packed, outcome.remade), (80, 0), "{:?}", outcome.remade_by);
    assert!(outcome.makespan_by_bound < 1.06, "{}", outcome.makespan_by_bound);
    assert!(outcome.busy_percent["ovens"] > 90.0, "{:?}", outcome.busy_percent);
}

#[test]
fn same_plan_and_seed_give_same_result() {
    let mut plan = plan("3/4/2", 30);
    plan.noise_permille = 100;
    plan.failures = Failures { robots_mtbf_ms: 900_000, ovens_mtbf_ms: 3_600_000, mttr_ms: 120_000, bad_permille: 20 };
    let text = |plan: &Plan| serde_json::to_string(&run(plan)).expect("an outcome can be written as JSON");
    let first = text(&plan);
    assert_eq!(first, text(&plan));
    plan.seed += 1;
    assert_ne!(first, text(&plan));
}

#[test]
fn all_pizzas_are_made_despite_failures() {
    let mut plan = plan("3/4/2/2", 60);
    plan.menu = built_in_menu();
    plan.arrivals = arrivals::at_once(&plan.menu, 60, None);
    plan.settings.n_minus_one = NMinusOne::Strict;
    plan.failures =
        Failures { robots_mtbf_ms: 1_800_000, ovens_mtbf_ms: 7_200_000, mttr_ms: 300_000, bad_permille: 20 };
    plan.noise_permille = 100;
    plan.link_ms = 20;
    let outcome = run(&plan);
    assert_eq!(outcome.packed, 60, "{outcome:?}");
    assert!(outcome.device_failures > 3 && outcome.remade > 0, "{outcome:?}");
}

#[test]
fn refused_orders_are_counted_and_first_reason_is_recorded() {
    let mut plan = plan("1/1/1", 40);
    plan.settings.admit_late_ms = 1;
    plan.arrivals.iter_mut().for_each(|a| a.promise_ms = Some(3_600_000));
    let outcome = run(&plan);
    assert!(outcome.refused > 10 && outcome.packed as usize + outcome.refused == 40, "{outcome:?}");
    assert!(outcome.refused_why.is_some_and(|why| why.contains("minutes")));
}

#[test]
fn shelf_reduces_burnt_pizzas_when_robots_fail() {
    let burnt = |slots: Option<u8>| {
        let mut sum = (0, 0);
        for seed in 0..3 {
            let mut plan = plan("6/10/3", 70);
            plan.seed = seed;
            plan.settings.n_minus_one = NMinusOne::Strict;
            plan.settings.shelves =
                slots.map(|n| ("shelf".parse().expect("shelf is a valid ID"), n)).into_iter().collect();
            plan.failures = Failures { robots_mtbf_ms: 1_200_000, mttr_ms: 300_000, ..Failures::default() };
            let outcome = run(&plan);
            assert_eq!(outcome.packed, 70, "{outcome:?}");
            sum.0 += outcome.burnt;
            sum.1 += outcome.spans.iter().filter(|s| s.job == Job::Fetch).count();
        }
        sum
    };
    let ((without, _), (with, fetched)) = (burnt(None), burnt(Some(4)));
    assert!(fetched > 3, "{fetched} pizzas were shelved and fetched");
    assert!(2 * with <= without + 1, "{with} burnt with a shelf, {without} without");
}

#[test]
fn conveyor_is_limited_by_spacing_and_drops_pizzas_only_if_robots_fail() {
    let mut plan = plan("3/1c150:60:40/2", 40);
    let outcome = run(&plan);
    assert_eq!((outcome.line.as_str(), outcome.packed, outcome.remade), ("3/1c150:60:40/2", 40, 0));
    assert!((39 * 68_000..46 * 68_000).contains(&outcome.makespan_ms), "{}", outcome.makespan_ms);
    plan.failures = Failures { robots_mtbf_ms: 600_000, mttr_ms: 300_000, ..Failures::default() };
    let outcome = run(&plan);
    assert!(outcome.packed == 40 && outcome.burnt == 0 && outcome.remade_by.contains_key("DROPPED"), "{outcome:?}");
}

#[test]
fn makespan_stays_near_lower_bound_and_few_pizzas_burn_despite_timing_noise() {
    let mut plan = plan("6/10/3", 100);
    (plan.noise_permille, plan.settings.n_minus_one) = (100, NMinusOne::Priced);
    // One late remake can add a tenth to a single run.
    let outcomes: Vec<_> = (1..=50).map(|seed| run(&Plan { seed, ..plan.clone() })).collect();
    let mean = outcomes.iter().map(|outcome| outcome.makespan_by_bound).sum::<f64>() / 50.0;
    let burnt: u64 = outcomes.iter().map(|outcome| outcome.burnt).sum();
    assert!(mean < 1.13 && burnt <= 25, "{mean} times the bound, and {burnt} of 5,000 pizzas burnt");
}

#[test]
fn pizzas_in_an_order_finish_together_and_quotes_are_met_under_realistic_load() {
    let mut plan = Plan::new("2/4/2".parse().expect("the text describes a line"), built_in_menu());
    let rate = arrivals::Rate { pizzas_per_hour: 57.6, span_ms: 12 * 3_600_000, peak: 1.0, items_max: 4 };
    (plan.arrivals, plan.noise_permille) = (arrivals::at_rate(&plan.menu, rate, 1), 100);
    let outcome = run(&plan);
    assert!(outcome.spread_p90_ms <= 120_000, "{}", outcome.spread_p90_ms);
    let kept_percent = 100 * outcome.quotes_kept / (outcome.quotes_kept + outcome.quotes_missed);
    assert!((95..=98).contains(&kept_percent), "{kept_percent}");
}

#[test]
fn omitting_idle_entries_keeps_result_with_and_without_failures() {
    let mut plan = Plan::new("2/4/2/1".parse().expect("the text describes a line"), built_in_menu());
    plan.arrivals = arrivals::at_once(&plan.menu, 40, None);
    let full = run(&plan);
    plan.omits_idle_entries = true;
    let short = run(&plan);
    assert!(short.makespan_ms.abs_diff(full.makespan_ms) < full.makespan_ms / 50, "{short:?} {full:?}");
    plan.failures = Failures { robots_mtbf_ms: 900_000, ovens_mtbf_ms: 3_600_000, mttr_ms: 120_000, bad_permille: 20 };
    let outcome = run(&plan);
    assert!(outcome.packed == 40 && outcome.device_failures > 3, "{outcome:?}");
}

#[test]
fn oven_with_one_door_admits_one_arm_and_burns_nothing() {
    let mut plan = plan("4/1/4", 30);
    plan.line.slots_per_oven = 8;
    plan.noise_permille = 100;
    let count_overlaps = |outcome: &crate::Outcome| {
        let mut visits: Vec<_> =
            outcome.spans.iter().filter(|span| matches!(span.job, Job::Load | Job::Unload)).collect();
        visits.sort_by_key(|span| span.from);
        visits.windows(2).filter(|pair| pair[1].from < pair[0].until).count()
    };
    let outcome = run(&plan);
    assert_eq!((count_overlaps(&outcome), outcome.packed, outcome.remade), (0, 30, 0), "{:?}", outcome.remade_by);
    plan.settings.multi_door_ovens = plan.line.list_deck_ovens().into_iter().collect();
    assert!(count_overlaps(&run(&plan)) > 0);
    plan.settings.one_door_ovens = plan.settings.multi_door_ovens.clone();
    assert_eq!(count_overlaps(&run(&plan)), 0);
}
