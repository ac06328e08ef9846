//! Runs a chain for a week in virtual time: the real backend with its database, and six real state machines with simulated devices.
//!
//! `towns` describes the kitchens, `story` draws the orders and faults from a seed, and `chain` plays them. `judge` then checks every order,
//! without any of the code that routes orders or applies opening hours. `WEEK_SEED=17` runs another week.
//!
//! `rush` draws shorter stories in which the backend and the kitchens are restored, and `accounts` checks them. `RUSH_SEEDS=1000` runs more
//! of these, and `RUSH_FROM=17` begins with another seed.
//!
//! `books` counts the figures of a week in two kitchens, and `views` compares the reports, the files and head office with them. `month`
//! compares the money that a shop hears of, that the backend exports, and that the kitchens report.

mod accounts;
mod books;
mod chain;
mod guests;
mod happenings;
mod judge;
mod losses;
mod month;
mod record;
mod rush;
mod site;
mod story;
mod towns;
mod views;

#[tokio::test]
async fn every_order_of_a_week_is_made_once_where_it_can_be_or_ends_with_a_reason() {
    let seed = read_number("WEEK_SEED", 1);
    let story = story::draw_story(seed, 7);
    let record = chain::play(&story).await;
    let verdict = judge::judge_week(&story, &record);
    println!("WEEK_SEED={seed}: {} orders, {:?}", story.orders.len(), verdict.counts);
    assert!(verdict.faults.is_empty(), "WEEK_SEED={seed}:\n{}", verdict.faults.join("\n"));
    let missing: Vec<_> = judge::EXPECTED.iter().filter(|outcome| !verdict.counts.contains_key(*outcome)).collect();
    assert!(missing.is_empty(), "WEEK_SEED={seed} proves too little, because no order was: {missing:?}");
}

#[tokio::test]
async fn every_view_of_a_week_equals_an_independent_count() {
    let story = books::draw_story(read_number("WEEK_SEED", 1));
    let record = chain::play_and_inspect(&story, async |chain| {
        views::compare_views(chain, &books::count_figures(&story, &chain.record)).await;
    })
    .await;
    assert!(
        record.escalations.iter().any(|text| text.starts_with("The backend's clock is")),
        "{:?}",
        record.escalations
    );
    assert!(record.thrown_away.len() > 20, "too few pizzas were thrown away");
}

#[tokio::test]
async fn books_of_a_week_agree_to_the_cent() {
    month::balance_books(read_number("WEEK_SEED", 1), 7).await;
}

#[tokio::test]
#[ignore = "long: make long-books"]
async fn books_of_a_month_agree_to_the_cent() {
    month::balance_books(read_number("WEEK_SEED", 1), 29).await;
}

#[tokio::test]
async fn restores_change_no_order() {
    let from = read_number("RUSH_FROM", 0);
    let total = check_rushes(from..from + read_number("RUSH_SEEDS", 20)).await;
    let missing: Vec<_> = accounts::EXPECTED.iter().filter(|outcome| !total.counts.contains_key(*outcome)).collect();
    assert!(missing.is_empty(), "these seeds prove too little, because no order was: {missing:?}");
}

#[tokio::test]
async fn a_few_rushes_end_right() {
    let total = check_rushes(20..22).await;
    assert!(!total.counts.is_empty(), "no order was judged");
}

/// Panics if an order ends wrong.
async fn check_rushes(seeds: std::ops::Range<u64>) -> judge::Verdict {
    let mut total = judge::Verdict::default();
    for seed in seeds {
        let story = rush::draw_rush(seed);
        let verdict = accounts::compare_records(&story, &chain::play(&story).await);
        verdict.counts.into_iter().for_each(|(outcome, count)| *total.counts.entry(outcome).or_default() += count);
        let context = format!("RUSH_FROM={seed} RUSH_SEEDS=1: {:?} {:?}", story.restores, story.faults);
        total.faults.extend(verdict.faults.into_iter().map(|fault| format!("{context}\n{fault}")));
    }
    println!("{:?}", total.counts);
    assert!(total.faults.is_empty(), "{} orders ended wrong:\n{}", total.faults.len(), total.faults.join("\n"));
    total
}

fn read_number(variable: &str, default: u64) -> u64 {
    let text = std::env::var(variable).ok().filter(|text| !text.is_empty());
    text.map_or(default, |text| text.parse().unwrap_or_else(|_| panic!("{variable} must be a number")))
}
