//! Tests the recommendation that a comparison produces. The simulation results are synthetic, so that changes to the scheduler do not
//! affect these tests.

use brigade_kitchen::recipe::built_in_menu;

use super::*;

fn summary(line: &str, pizzas_per_hour: f64, on_time_percent: f64) -> Summary {
    let line: LinePlan = line.parse().unwrap();
    let exact = |mean| Figure { mean, min: mean, max: mean };
    Summary {
        line: line.into(),
        policy: "priced",
        runs: 10,
        pizzas_per_hour: exact(pizzas_per_hour),
        limit_per_hour: line.steady_rate(&built_in_menu()).unwrap().milli_per_hour as f64 / 1_000.0,
        on_time_percent: exact(on_time_percent),
        wait_minutes: exact(20.0),
        spread_minutes: 1.0,
        late_orders: (100.0 - on_time_percent) / 2.0,
        burnt: 0.0,
        bottleneck: Stage::Oven,
        busy_percent: [30.0, 95.0, 42.0],
        waits: Vec::new(),
        price: None,
        late_cost: None,
    }
}

fn compare(lines: Vec<Summary>, pizzas_per_hour: Option<f64>, prices: &str) -> Comparison {
    let goal = Goal { on_time_percent: Some(90.0), pizzas_per_hour };
    let prices = prices.parse().unwrap_or_default();
    Comparison::new(lines, &Question { goal, prices, menu: &built_in_menu(), reached: None, start_ms: None })
}

#[test]
fn verdict_reports_what_to_buy_what_does_not_help_and_what_is_still_needed() {
    let lines = vec![summary("2/2/1", 34.7, 34.0), summary("2/2/2", 35.0, 36.0), summary("2/3/1", 48.0, 76.0)];
    let comparison = compare(lines, Some(60.0), "oven=9000,late=5");
    assert_eq!(
        comparison.headline(),
        "Buy the third oven: 48 instead of 35 pizzas an hour, and 76% instead of 34% of orders on time."
    );
    let expected = [
        "The purchase costs 9,000 and saves 105 a day in late orders, so it pays off after 86 such days.",
        "Another finishing robot would not help: the one you have is busy 42% of the time.",
        "For 60 pizzas an hour, you also need at least the fourth oven (2/4/1).",
    ];
    assert_eq!(comparison.explain(), expected);
    assert_eq!(comparison.lines.iter().map(|s| s.price).collect::<Vec<_>>(), [Some(0.0), None, Some(9_000.0)]);
}

#[test]
fn cheapest_sufficient_line_is_preferred_to_better_performing_one() {
    let lines = || vec![summary("1/3/1", 40.0, 50.0), summary("1/5/1", 45.0, 91.0), summary("2/3/1", 50.0, 99.0)];
    assert!(compare(lines(), None, "").headline().starts_with("Buy the second prep robot:"));
    assert!(compare(lines(), None, "oven=9000,prep=30000").headline().starts_with("Buy 2 more ovens:"));
    assert!(compare(lines(), None, "oven=9000").headline().starts_with("Buy the second prep robot:"));
}

#[test]
fn no_purchase_is_recommended_if_unnecessary_or_ineffective() {
    let headline = |today, other| compare(vec![today, other], None, "").headline();
    assert_eq!(
        headline(summary("2/4/2", 50.0, 92.0), summary("2/5/2", 55.0, 100.0)),
        "Buy nothing: line 2/4/2 already has 92% of orders on time."
    );
    assert_eq!(
        headline(summary("2/4/2", 50.0, 99.0), summary("2/4/1", 50.0, 95.0)),
        "The smaller line 2/4/1 is enough: 95% of orders on time."
    );
    assert_eq!(
        headline(summary("2/2/1", 35.0, 34.0), summary("2/2/2", 35.5, 36.0)),
        "None of the compared lines does better than 2/2/1, which achieves 34% of orders on time."
    );
}

#[test]
fn line_slower_than_order_rate_misses_goal_even_if_all_orders_are_on_time() {
    assert_eq!(compare(vec![summary("2/2/1", 30.0, 100.0)], Some(60.0), "").verdict.is_enough, Some(false));
}

#[test]
fn ovens_of_another_type_are_priced_as_new() {
    let comparison = compare(vec![summary("2/2/1", 35.0, 34.0), summary("2/2x2/1", 55.0, 95.0)], None, "oven=1000");
    assert!(comparison.headline().starts_with("Switch to line 2/2x2/1:"));
    assert_eq!(comparison.chosen().price, Some(2_000.0));
}

#[test]
fn invalid_prices_are_rejected() {
    for text in ["", "oven", "stove=1", "oven=-1", "oven=NaN", "oven=9,000"] {
        assert!(text.parse::<Prices>().is_err(), "{text}");
    }
}
