//! Follows the demo's orders until all are closed. Meanwhile, places the orders of a replayed day, kills leaders and jams robots.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::Result;
use indicatif::{ProgressBar, ProgressStyle};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::jams::Jams;
use super::kills::Kills;
use super::kitchen::Kitchen;
use super::replay::Replay;
use super::{Args, say};

#[derive(Clone, Copy)]
pub(crate) struct Progress {
    /// Number of the demo's orders that were accepted, and are no longer open.
    pub closed: usize,
    pub total: usize,
    pub is_baking: bool,
}

/// Waits until `total` orders are closed.
pub(crate) async fn wait_for_orders(
    args: &Args,
    kitchen: &Kitchen,
    total: usize,
    mut replay: Option<&mut Replay>,
    stop: &CancellationToken,
) -> Result<()> {
    let (since, mut kills, mut display) = (Instant::now(), Kills::start(args), Display::start(total));
    let mut jams = Jams::start(args);
    loop {
        let progress = read_progress(kitchen, total).await;
        if let Some(Progress { closed, .. }) = progress {
            display.show(closed, total, replay.as_deref().map(Replay::describe_clock).unwrap_or_default());
            if closed == total && kills.is_complete() {
                display.bar.finish();
                return Ok(());
            }
        }
        args.check_waiting(since, stop)?;
        kitchen.check().await?;
        if let Some((replay, progress)) = replay.as_deref_mut().zip(progress) {
            replay.place_due(kitchen, progress.closed).await?;
        }
        if let Some(leader) = kills.kill_if_due(kitchen, progress).await? {
            display.bar.suspend(|| say(&format!("Killed node {leader}, the leader")));
        }
        if let Some(progress) = progress
            && let Some(news) = jams.advance(kitchen, progress).await?
        {
            display.bar.suspend(|| say(&news));
        }
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
}

/// Returns None if no replica responds.
async fn read_progress(kitchen: &Kitchen, total: usize) -> Option<Progress> {
    let orders = kitchen.client.list_orders("open").await?;
    let open: BTreeSet<&str> = orders.iter().filter_map(|order| order["id"].as_str()).collect();
    let closed = kitchen.accepted.lock().iter().filter(|id| !open.contains(id.as_str())).count();
    let mut pizzas = orders.iter().filter_map(|order| order["pizzas"].as_array()).flatten();
    Some(Progress { closed, total, is_baking: pizzas.any(|pizza| pizza["state"] == "BAKING") })
}

struct Display {
    bar: ProgressBar,
    /// Number of closed orders in the last printed line.
    reported: usize,
}

impl Display {
    fn start(total: usize) -> Self {
        let style = ProgressStyle::with_template("{bar:40} {pos} of {len} orders are closed{msg}, {elapsed}");
        let bar = ProgressBar::new(total as u64).with_style(style.expect("the template is valid"));
        bar.enable_steady_tick(Duration::from_millis(500));
        Self { bar, reported: 0 }
    }

    /// Without a terminal, the bar is hidden, so this prints a line after every 10% of progress instead.
    fn show(&mut self, closed: usize, total: usize, clock: String) {
        if self.bar.is_hidden() && closed >= self.reported + total.div_ceil(10) {
            self.reported = closed;
            say(&format!("{closed} of {total} orders are closed{clock}"));
        }
        self.bar.set_position(closed as u64);
        self.bar.set_message(clock);
    }
}
