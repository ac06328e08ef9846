//! Counts the elections of healthy clusters beside busy processes. They are the price of short timers.

use std::path::Path;
use std::time::Duration;

use anyhow::Result;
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
    etcd: u64,
    best_etcd: u64,
}

/// All three clusters run at the same time, so they meet the same load.
pub(crate) async fn measure(span: Duration) -> Result<Vec<Elections>> {
    let mut kitchen = ProbedKitchen::open(Hosts::on_loopback()?).await?;
    let etcd = start_etcd(Hosts::on_loopback()?, Tuning::Default).await?;
    let best_etcd = start_etcd(Hosts::on_loopback()?, Tuning::Best).await?;
    kitchen.prepare().await?;
    let read_terms = async || tokio::try_join!(kitchen.read_term(), etcd.read_term(), best_etcd.read_term());
    let mut counts = Vec::new();
    for busy_per_processor in LOADS {
        let before = read_terms().await?;
        keep_busy(busy_per_processor * std::thread::available_parallelism()?.get(), span).await?;
        let after = read_terms().await?;
        let [brigade, etcd, best_etcd] = [after.0 - before.0, after.1 - before.1, after.2 - before.2];
        counts.push(Elections { busy_per_processor, span_s: span.as_secs(), brigade, etcd, best_etcd });
    }
    Ok(counts)
}

async fn keep_busy(processes: usize, span: Duration) -> Result<()> {
    let start = |_| process::start(Path::new("sh"), ["-c", "while :; do :; done"], &[], Path::new("/dev/null"));
    let children = (0..processes).map(start).collect::<Result<Vec<_>>>()?;
    tokio::time::sleep(span).await;
    process::end(children).await
}

impl Elections {
    pub(crate) fn print(&self) {
        let Self { busy_per_processor, span_s, brigade, etcd, best_etcd } = self;
        println!(
            "  Elections in {span_s} s beside {busy_per_processor} busy processes for each processor: \
             Brigade {brigade}, etcd {etcd}, best etcd {best_etcd}"
        );
    }
}
