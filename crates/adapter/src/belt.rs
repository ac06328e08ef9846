//! Handles the failures specific to conveyor ovens. A bake fails if the belt stops, and a pizza falls off the end unless a robot picks it
//! up.

use std::time::{Duration, Instant};

use super::message::Failure;
use super::panel::Panel;
use brigade_protocol::Lane;

const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Returns how long a pizza stays within a robot's reach at the conveyor's exit. Returns None if the device is not a conveyor.
fn find_exit_time(panel: &Panel) -> Option<Duration> {
    panel.facts.conveyor.map(|belt| Duration::from_millis(belt.exit_ms))
}

/// Waits for any sign that the belt has stopped. Never returns if the device is not a conveyor.
pub(super) async fn wait_for_standstill(panel: &Panel) -> Failure {
    if find_exit_time(panel).is_none() {
        return std::future::pending().await;
    }
    loop {
        let status = panel.read_status();
        if status.estop || status.condition.is_some() {
            return Failure::new("JAMMED", "the belt has stopped, or its state is unknown");
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Records that a pizza has reached the exit. Does nothing if the device is not a conveyor.
pub(super) fn record_arrival(panel: &Panel, lane: Lane) {
    if let Some(exit_time) = find_exit_time(panel) {
        panel.lanes.lock().schedule_fall(lane, Instant::now() + exit_time);
    }
}
