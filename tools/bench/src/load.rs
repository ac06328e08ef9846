//! Generates load from a fixed number of clients. Each client waits for the response before it sends its next request. Used to benchmark
//! order placement, the Raft log on its own, and the baseline systems.

use std::future::Future;
use std::ops::RangeInclusive;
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
    let (count, from) = (clients.len(), Instant::now() + WARM_UP);
    let tasks: JoinSet<_> =
        clients.into_iter().map(|client| send_writes(client, Tally::new(from..=from + span))).collect();
    let tallies = tasks.join_all().await.into_iter().collect::<Result<Vec<_>>>()?;
    summarize(count, &tallies, span)
}

async fn send_writes<C: WriteClient>(mut client: C, mut tally: Tally) -> Result<Tally> {
    loop {
        let sent = Instant::now();
        if sent >= *tally.window.end() {
            return Ok(tally);
        }
        let is_acknowledged = client.send().await?;
        tally.record(sent, Instant::now(), is_acknowledged);
    }
}

/// The writes of one client that both started and ended within the measurement window.
struct Tally {
    window: RangeInclusive<Instant>,
    latencies_ms: Vec<f64>,
    refused: usize,
}

impl Tally {
    fn new(window: RangeInclusive<Instant>) -> Self {
        Self { window, latencies_ms: Vec::new(), refused: 0 }
    }

    fn record(&mut self, sent: Instant, answered: Instant, is_acknowledged: bool) {
        match (self.window.contains(&sent) && self.window.contains(&answered), is_acknowledged) {
            (true, true) => self.latencies_ms.push((answered - sent).as_secs_f64() * 1_000.0),
            (true, false) => self.refused += 1,
            (false, _) => {}
        }
    }
}

fn summarize(clients: usize, tallies: &[Tally], span: Duration) -> Result<Step> {
    let latencies_ms: Vec<f64> = tallies.iter().flat_map(|tally| tally.latencies_ms.iter().copied()).collect();
    let refused = tallies.iter().map(|tally| tally.refused).sum();
    if latencies_ms.is_empty() {
        bail!("no write succeeded within {} s, and {refused} were refused", span.as_secs_f64());
    }
    let per_s = latencies_ms.len() as f64 / span.as_secs_f64();
    Ok(Step { clients, per_s, ms: Distribution::of(latencies_ms), refused })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Summarizes two equal clients for a window from second 2 to second 6. Each write is sent at the given second, and takes one.
    fn summarize_writes(writes: &[(u64, bool)]) -> Result<Step> {
        let began = Instant::now();
        let at = |second| began + Duration::from_secs(second);
        let tallies = [(); 2].map(|()| {
            let mut tally = Tally::new(at(2)..=at(6));
            writes
                .iter()
                .for_each(|&(second, is_acknowledged)| tally.record(at(second), at(second + 1), is_acknowledged));
            tally
        });
        summarize(2, &tallies, at(6) - at(2))
    }

    #[test]
    fn refused_writes_are_counted_separately() {
        let step = summarize_writes(&[(2, true), (3, true), (4, false), (5, true)]).unwrap();
        assert_eq!((step.per_s, step.ms.count, step.ms.max, step.refused), (1.5, 6, 1_000.0, 2));
    }

    #[test]
    fn writes_that_overlap_the_window_are_not_counted() {
        let step = summarize_writes(&[(1, true), (1, false), (2, true), (6, true)]).unwrap();
        assert_eq!((step.ms.count, step.refused), (2, 0));
    }

    #[test]
    fn run_fails_if_all_writes_are_refused() {
        let error = summarize_writes(&[(2, false)]).unwrap_err();
        assert!(error.to_string().starts_with("no write succeeded"), "{error}");
    }
}
