//! Generates load from a fixed number of clients. Each client waits for the response before it sends its next request. Used to benchmark
//! order placement, the Raft log on its own, and the baseline systems.

use std::future::Future;
use std::time::Duration;

use anyhow::{Result, bail};
use serde::Serialize;
use tokio::task::JoinSet;
use tokio::time::Instant;

use super::Distribution;

/// Concurrency levels to measure, in order.
pub(super) const CLIENTS: [usize; 4] = [1, 16, 64, 256];

/// Duration of the warm-up, which opens connections and fills caches. It is not measured.
const WARM_UP: Duration = Duration::from_secs(1);

/// A client with its own connection.
pub(super) trait WriteClient: Send + 'static {
    /// Sends one write, and waits for its acknowledgement. Returns false if the write was refused.
    fn send(&mut self) -> impl Future<Output = Result<bool>> + Send;
}

/// Results for a given number of clients.
#[derive(Clone, Debug, Default, PartialEq, Serialize)]
pub(super) struct Step {
    /// Number of concurrent clients.
    pub(super) clients: usize,
    /// Acknowledged writes per second.
    pub(super) per_s: f64,
    /// Time from request to response, in milliseconds.
    pub(super) ms: Distribution,
    /// Number of refused writes, which are not included in the figures above.
    pub(super) refused: usize,
}

/// Runs the clients for `span`, after a 1 s warm-up.
pub(super) async fn run<C: WriteClient>(clients: Vec<C>, span: Duration) -> Result<Step> {
    run_after(WARM_UP, clients, span).await
}

async fn run_after<C: WriteClient>(warm_up: Duration, clients: Vec<C>, span: Duration) -> Result<Step> {
    let (count, from) = (clients.len(), Instant::now() + warm_up);
    let until = from + span;
    let mut tasks = JoinSet::new();
    for client in clients {
        tasks.spawn(send_until(client, from, until));
    }
    let (mut latencies_ms, mut refused) = (Vec::new(), 0);
    while let Some(client) = tasks.join_next().await {
        let (ms, no) = client??;
        latencies_ms.extend(ms);
        refused += no;
    }
    if latencies_ms.is_empty() {
        bail!("no write succeeded within {} s, and {refused} were refused", span.as_secs_f64());
    }
    let per_s = latencies_ms.len() as f64 / span.as_secs_f64();
    Ok(Step { clients: count, per_s, ms: Distribution::of(latencies_ms), refused })
}

/// Returns the latency of each acknowledged write, in milliseconds, and the number of refused writes.
async fn send_until<C: WriteClient>(mut client: C, from: Instant, until: Instant) -> Result<(Vec<f64>, usize)> {
    let (mut latencies_ms, mut refused) = (Vec::new(), 0);
    loop {
        let asked = Instant::now();
        if asked >= until {
            return Ok((latencies_ms, refused));
        }
        let is_acknowledged = client.send().await?;
        let answered = Instant::now();
        // Count only requests that both started and completed within the measurement window.
        if asked < from || answered > until {
            continue;
        }
        match is_acknowledged {
            true => latencies_ms.push((answered - asked).as_secs_f64() * 1_000.0),
            false => refused += 1,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    struct RefusesEveryFourth(usize);

    impl WriteClient for RefusesEveryFourth {
        async fn send(&mut self) -> Result<bool> {
            tokio::task::yield_now().await;
            self.0 += 1;
            Ok(!self.0.is_multiple_of(4))
        }
    }

    struct RefusesAll;

    impl WriteClient for RefusesAll {
        async fn send(&mut self) -> Result<bool> {
            tokio::task::yield_now().await;
            Ok(false)
        }
    }

    const SPAN: Duration = Duration::from_millis(20);

    #[tokio::test]
    async fn refused_writes_are_counted_separately() {
        let step = run_after(Duration::ZERO, vec![RefusesEveryFourth(0), RefusesEveryFourth(0)], SPAN).await.unwrap();
        assert_eq!(step.clients, 2);
        let kept = (step.per_s * SPAN.as_secs_f64()).round() as usize;
        assert_eq!(kept, step.ms.count);
        assert!(kept.abs_diff(3 * step.refused) <= 6, "{step:?}");
    }

    #[tokio::test]
    async fn run_fails_if_all_writes_are_refused() {
        let error = run_after(Duration::ZERO, vec![RefusesAll], SPAN).await.unwrap_err();
        assert!(error.to_string().starts_with("no write succeeded"), "{error}");
    }
}
