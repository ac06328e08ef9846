//! Runs a chain for a week in virtual time: the real backend with its database, and six real state machines with simulated devices.
//!
//! `towns` describes the kitchens, `story` draws the orders and faults from a seed, and `chain` plays them. `judge` then checks every order,
//! without any of the code that routes orders or applies opening hours. `WEEK_SEED=17` runs another week.

mod chain;
mod judge;
mod story;
mod towns;

#[tokio::test]
async fn every_order_of_a_week_is_made_once_where_it_can_be_or_ends_with_a_reason() {
    let seed = std::env::var("WEEK_SEED").map_or(1, |seed| seed.parse().expect("WEEK_SEED is a number"));
    let story = story::draw_story(seed);
    let record = chain::play(&story).await;
    let verdict = judge::judge_week(&story, &record);
    println!("WEEK_SEED={seed}: {} orders, {:?}", story.orders.len(), verdict.counts);
    assert!(verdict.faults.is_empty(), "WEEK_SEED={seed}:\n{}", verdict.faults.join("\n"));
    let missing: Vec<_> = judge::EXPECTED.iter().filter(|outcome| !verdict.counts.contains_key(*outcome)).collect();
    assert!(missing.is_empty(), "WEEK_SEED={seed} proves too little, because no order was: {missing:?}");
}
