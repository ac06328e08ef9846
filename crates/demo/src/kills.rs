//! Decides when the demo kills the leader: at an interval, or a number of times that are spread over the orders.

use std::time::Duration;

use anyhow::Result;
use tokio::time::Instant;

use super::Args;
use super::kitchen::Kitchen;
use super::waiting::Progress;

pub(crate) struct Kills {
    every: Option<Duration>,
    times: usize,
    done: usize,
    last: Instant,
}

impl Kills {
    pub(crate) fn start(args: &Args) -> Self {
        let (every, times) = (args.kill_leader_every.map(Duration::from_secs), args.kill_leader_times.unwrap_or(0));
        Self { every, times: times as usize, done: 0, last: Instant::now() }
    }

    /// Returns true once the requested number of leaders has been killed.
    pub(crate) fn is_complete(&self) -> bool {
        self.done >= self.times
    }

    /// Kills the leader if that is due, and returns its node ID. `progress` is None if the kitchen did not respond.
    pub(crate) async fn kill_if_due(&mut self, kitchen: &Kitchen, progress: Option<Progress>) -> Result<Option<u64>> {
        let is_counted = progress.is_some_and(|progress| self.is_due(progress));
        if !is_counted && self.every.is_none_or(|every| self.last.elapsed() < every) {
            return Ok(None);
        }
        let leader = kitchen.kill_leader(is_counted).await?;
        if leader.is_some() {
            (self.done, self.last) = (self.done + 1, Instant::now());
        }
        Ok(leader)
    }

    /// A kill waits until a pizza is in an oven, because a failover can do the most harm then.
    fn is_due(&self, Progress { closed, total, is_baking }: Progress) -> bool {
        !self.is_complete() && closed >= total * (self.done + 1) / (self.times + 1) && (is_baking || closed == total)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn kills_are_spread_over_orders_and_wait_for_bake() {
        let is_due = |done, closed, is_baking| {
            Kills { every: None, times: 3, done, last: Instant::now() }.is_due(Progress { closed, total: 8, is_baking })
        };
        assert_eq!([is_due(0, 1, true), is_due(0, 2, false), is_due(0, 2, true)], [false, false, true]);
        assert_eq!([is_due(2, 5, true), is_due(2, 8, false), is_due(3, 8, true)], [false, true, false]);
    }
}
