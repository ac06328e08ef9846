//! Runs a whole kitchen on this machine, for the demo, tests and benchmarks. The modules provide its files, its processes, a client, and
//! the devices' record of physical events.

pub mod backend;
pub mod client;
pub mod files;
mod guests;
mod keys;
pub mod processes;
pub mod record;
mod wishes;

use std::time::Duration;

use anyhow::{Result, bail};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use crate::kitchen::limit::Line;

pub use backend::Backend;
pub use client::{Client, Placed};
pub use files::{Plan, Site};
pub use processes::Processes;
pub use record::Record;

/// How long to wait for a kitchen to open.
const OPEN_TIMEOUT: Duration = Duration::from_secs(120);

/// Waits until all devices are present and up. Returns the line's capacity.
pub async fn wait_until_open(
    client: &Client,
    site: &Site,
    processes: &mut Processes,
    stop: &CancellationToken,
) -> Result<Line> {
    let devices = site.devices()?;
    let limit = Instant::now() + OPEN_TIMEOUT;
    loop {
        if stop.is_cancelled() {
            bail!("stopped");
        }
        processes.check()?;
        if let Some(line) = client.line_if_up(devices).await {
            return Ok(line);
        }
        if Instant::now() > limit {
            bail!("the kitchen did not open within {} s", OPEN_TIMEOUT.as_secs());
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}
