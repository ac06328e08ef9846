//! Raises the rate of orders until the backend finishes no more of them, and then offers three times its peak. The recording is sped up, so
//! that all the work of an order falls into the same step.

use std::time::Duration;

use anyhow::Result;
use serde::Serialize;

use super::chain::{Chain, Offered, STARTS_PER_S};
use crate::{Args, Distribution};

const KITCHENS: u32 = 1_000;
const SPEED: u32 = 60;
/// Long enough for an order at `SPEED`, and for the backlog to settle.
const SETTLE: Duration = Duration::from_secs(8);
const FIRST_PER_S: f64 = 100.0;

#[derive(Debug, Serialize)]
pub struct Figures {
    database: &'static str,
    steps: Vec<Step>,
}

#[derive(Debug, Serialize)]
struct Step {
    offered_per_s: f64,
    accepted_per_s: f64,
    /// The useful work: orders whose READY the backend has stored.
    ready_per_s: f64,
    accepted_ms: Distribution,
    exchanges_refused: u64,
    exchanges_failed: u64,
}

pub async fn measure(args: &Args) -> Result<Figures> {
    let (mut chain, span) = (start_chain(args).await?, Duration::from_secs(3 * args.span));
    let mut steps = vec![measure_step(&mut chain, FIRST_PER_S, span).await?];
    while let Some(last) = steps.last().filter(|last| last.ready_per_s > 0.9 * last.offered_per_s) {
        steps.push(measure_step(&mut chain, last.offered_per_s * 1.3, span).await?);
    }
    let peak = steps.iter().map(|step| step.ready_per_s).fold(0.0, f64::max);
    steps.push(measure_step(&mut chain, 3.0 * peak, 3 * span).await?);
    Ok(Figures { database: chain.database.name(), steps })
}

async fn start_chain(args: &Args) -> Result<Chain> {
    let mut chain = Chain::open(args.database.as_deref(), KITCHENS).await?;
    chain.start_kitchens(KITCHENS, SPEED)?;
    tokio::time::sleep(Duration::from_secs(1) * KITCHENS / STARTS_PER_S).await;
    Ok(chain)
}

async fn measure_step(chain: &mut Chain, offered_per_s: f64, span: Duration) -> Result<Step> {
    chain.offer(KITCHENS, offered_per_s, SETTLE).await.detach_all();
    let before = chain.count().await?;
    let orders = chain.offer(KITCHENS, offered_per_s, span).await;
    let (after, offered) = (chain.count().await?, Offered::of(orders).await);
    Ok(Step {
        offered_per_s,
        accepted_per_s: offered.accepted_ms.len() as f64 / span.as_secs_f64(),
        ready_per_s: (after.ready - before.ready) as f64 / span.as_secs_f64(),
        accepted_ms: Distribution::of(offered.accepted_ms),
        exchanges_refused: after.refused - before.refused,
        exchanges_failed: after.failed - before.failed,
    })
}

impl Figures {
    pub fn print(&self) {
        println!(
            "overload on {}, in orders per second\n  offered  accepted  ready  p99 ms  exchanges refused, failed",
            self.database
        );
        for s in &self.steps {
            let (offered, accepted, ready, p99) = (s.offered_per_s, s.accepted_per_s, s.ready_per_s, s.accepted_ms.p99);
            println!(
                "  {offered:7.0}  {accepted:8.0}  {ready:5.0}  {p99:6.0}  {}, {}",
                s.exchanges_refused, s.exchanges_failed
            );
        }
    }
}
