//! Runs a whole kitchen on this machine, for the demo, tests and benchmarks. The submodules manage the kitchen's files and processes,
//! provide an API client, and read the physical events that the devices have recorded.

pub mod backend;
pub mod client;
pub(crate) mod cook;
pub mod files;
mod guests;
mod keys;
mod ports;
pub mod processes;
pub mod record;
pub(crate) mod wishes;

use std::time::Duration;

use anyhow::{Result, bail};
use serde_json::Value;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use brigade_kitchen::schedule::limit::Line;
use brigade_line_file::DeviceLine;

pub use backend::Backend;
pub use client::{Client, Placed};
pub use cook::Cook;
pub use files::{Plan, Site};
pub use processes::Processes;
pub use record::Record;

/// How long to wait for a kitchen to open.
const OPEN_TIMEOUT: Duration = Duration::from_secs(120);

/// Interval between messages about missing devices.
const REMINDER: Duration = Duration::from_secs(15);

/// Waits until all devices are present and up. Returns the line's capacity.
pub async fn wait_until_open(
    client: &Client,
    site: &Site,
    processes: &mut Processes,
    stop: &CancellationToken,
) -> Result<Line> {
    let devices = site.devices()?;
    let limit = Instant::now() + OPEN_TIMEOUT;
    let mut next_reminder = Instant::now() + REMINDER;
    loop {
        if stop.is_cancelled() {
            bail!("stopped");
        }
        processes.check()?;
        if let Some(line) = client.line_if_up(devices.len()).await {
            return Ok(line);
        }
        if Instant::now() > limit {
            let missing = describe_missing(client.get("/v1/devices").await, &devices);
            bail!("the kitchen did not open within {} s: it was waiting for {missing}", OPEN_TIMEOUT.as_secs());
        }
        if Instant::now() > next_reminder {
            eprintln!("Still waiting for {}", describe_missing(client.get("/v1/devices").await, &devices));
            next_reminder = Instant::now() + REMINDER;
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}

/// Explains why a kitchen is not open yet. `known` is the kitchen's device list, or None if the kitchen did not respond.
fn describe_missing(known: Option<Value>, devices: &[DeviceLine]) -> String {
    let Some(known) = known else { return "the nodes to elect a leader".to_owned() };
    let is_up = |id: &&str| known["items"].as_array().into_iter().flatten().any(|d| d["id"] == *id && d["up"] == true);
    let missing: Vec<&str> = devices.iter().map(|device| device.id.as_str()).filter(|id| !is_up(id)).collect();
    match missing.is_empty() {
        true => "an oven, and a robot on each side of it: check the line file".to_owned(),
        false => format!("{} to connect and become ready", missing.join(", ")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn describe_missing_lists_absent_and_unready_devices() {
        let line = brigade_line_file::Line::built_in("demo".parse().unwrap(), Vec::new());
        let ovens: Vec<DeviceLine> = line.devices.into_iter().filter(|d| d.id.as_str().starts_with("oven")).collect();
        let known = [("oven1", true), ("oven2", false), ("oven4", true)];
        let known = serde_json::json!({ "items": known.map(|(id, up)| serde_json::json!({ "id": id, "up": up })) });
        assert_eq!(describe_missing(Some(known), &ovens), "oven2, oven3 to connect and become ready");
    }
}
