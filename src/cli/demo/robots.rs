//! Cuts power to one simulated robot at a time, and repairs the robot later. The kitchen is not notified, so it must detect the failure on
//! its own.

use std::collections::VecDeque;
use std::time::Duration;

use anyhow::Result;
use tokio::time::Instant;

use super::kitchen::Kitchen;
use super::say;
use crate::cli::device::Fault;
use crate::device::line::DeviceLine;
use crate::protocol::{DeviceId, DeviceKind};

/// How long a robot's power stays off.
const REPAIR_DELAY: Duration = Duration::from_secs(15);

pub struct Robots {
    /// Robots that can be broken, in the order in which they will be picked.
    turns: VecDeque<DeviceId>,
    state: State,
}

enum State {
    Working,
    /// The robot has no power.
    Broken {
        robot: DeviceId,
        repair_at: Instant,
    },
    /// Power has been restored, but the kitchen is not using the robot yet.
    Starting {
        robot: DeviceId,
    },
}

impl Robots {
    /// Chooses the order in which robots will be broken. Before-oven robots are preferred, because losing an after-oven robot can cause
    /// pizzas to burn.
    pub fn of(devices: &[DeviceLine]) -> Self {
        let list =
            |kind| devices.iter().rev().filter(|d| d.kind == kind).map(|d| d.id.clone()).collect::<VecDeque<_>>();
        let mut kinds = [DeviceKind::BeforeOven, DeviceKind::Both, DeviceKind::AfterOven].into_iter().map(list);
        Self { turns: kinds.find(|robots| !robots.is_empty()).unwrap_or_default(), state: State::Working }
    }

    /// Returns the robot that has not recovered yet, if any.
    pub fn find_broken(&self) -> Option<&DeviceId> {
        match &self.state {
            State::Working => None,
            State::Broken { robot, .. } | State::Starting { robot } => Some(robot),
        }
    }

    /// Breaks the next robot, and returns its ID. Returns None if the line has no simulated robot.
    pub async fn break_next(&mut self, kitchen: &Kitchen) -> Result<Option<DeviceId>> {
        let Some(robot) = self.turns.front().cloned() else { return Ok(None) };
        kitchen.processes.lock().await.send_fault(&Fault::Break(robot.clone()))?;
        self.turns.rotate_left(1);
        self.state = State::Broken { robot: robot.clone(), repair_at: Instant::now() + REPAIR_DELAY };
        Ok(Some(robot))
    }

    /// Performs the next recovery step, if one is due. A failed step is retried on the next call.
    pub async fn recover(&mut self, kitchen: &Kitchen) {
        match &self.state {
            State::Working => {}
            State::Broken { robot, repair_at } => {
                let repair = Fault::Repair(robot.clone());
                if Instant::now() >= *repair_at && kitchen.processes.lock().await.send_fault(&repair).is_ok() {
                    say(&format!("Repaired {robot}"));
                    self.state = State::Starting { robot: robot.clone() };
                }
            }
            State::Starting { robot } => {
                if return_to_work(kitchen, robot).await {
                    self.state = State::Working;
                }
            }
        }
    }
}

/// Releases the robot from quarantine, if it was quarantined after repeated failures. Returns true once the robot is connected and not
/// quarantined.
async fn return_to_work(kitchen: &Kitchen, robot: &DeviceId) -> bool {
    let Some(view) = kitchen.client.get(&format!("/v1/devices/{robot}")).await else { return false };
    view["life"] == "LIVE"
        && (view["quarantine"].is_null() || kitchen.client.direct(robot.as_str(), "release").await.is_ok())
}
