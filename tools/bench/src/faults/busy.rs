//! Counts the elections of healthy clusters beside busy processes. They are the price of short timers.

use std::path::Path;
use std::time::Duration;

use anyhow::Result;
use futures::future::try_join_all;
use serde::Serialize;

use super::kitchen::ProbedKitchen;
use super::start_etcd;
use super::trial::Cluster;
use crate::hosts::Hosts;
use crate::process;
use crate::rivals::etcd::Tuning;

/// Numbers of busy processes for each processor.
const LOADS: [usize; 3] = [2, 16, 64];

#[derive(Debug, Serialize)]
pub(crate) struct Elections {
    busy_per_processor: usize,
    span_s: u64,
    brigade: u64,
    /// The name and the count of each tuning.
    etcd: Vec<(&'static str, u64)>,
}

pub(crate) async fn measure(span: Duration) -> Result<Vec<Elections>> {
    let mut counts = Vec::new();
    for busy_per_processor in LOADS {
        counts.push(count_elections(busy_per_processor, span).await?);
    }
    Ok(counts)
}

/// All clusters run at the same time, so they meet the same load. They are new, so that the kitchen has learned nothing from an earlier one.
async fn count_elections(busy_per_processor: usize, span: Duration) -> Result<Elections> {
    let mut clusters = Vec::new();
    for tuning in Tuning::ALL {
        clusters.push(start_etcd(Hosts::on_loopback()?, tuning).await?);
    }
    let mut kitchen = ProbedKitchen::open(Hosts::on_loopback()?).await?;
    kitchen.prepare().await?;
    let read_terms =
        async || tokio::try_join!(kitchen.read_term(), try_join_all(clusters.iter().map(Cluster::read_term)));
    let before = read_terms().await?;
    keep_busy(busy_per_processor * std::thread::available_parallelism()?.get(), span).await?;
    let after = read_terms().await?;
    let terms = after.1.iter().zip(before.1).map(|(after, before)| after - before);
    let etcd = Tuning::ALL.map(Tuning::name).into_iter().zip(terms).collect();
    Ok(Elections { busy_per_processor, span_s: span.as_secs(), brigade: after.0 - before.0, etcd })
}

async fn keep_busy(processes: usize, span: Duration) -> Result<()> {
    let start = |_| process::start(Path::new("sh"), ["-c", "while :; do :; done"], &[], Path::new("/dev/null"));
    let children = (0..processes).map(start).collect::<Result<Vec<_>>>()?;
    tokio::time::sleep(span).await;
    process::end(children).await
}

impl Elections {
    pub(crate) fn print(&self) {
        let Self { busy_per_processor, span_s, brigade, etcd } = self;
        print!(
            "  Elections in {span_s} s beside {busy_per_processor} busy processes for each processor: Brigade {brigade}"
        );
        etcd.iter().for_each(|(name, count)| print!("; {name}: {count}"));
        println!();
    }
}
