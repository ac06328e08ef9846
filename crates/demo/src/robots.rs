//! Jams or unplugs a simulated robot, and repairs it later. The kitchen is not notified, so it must detect the failure on its own.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use anyhow::Result;
use serde::{Deserialize, Serialize};
use tokio::time::sleep;

use brigade_line_file::DeviceLine;
use brigade_protocol::{Action, DeviceId, DeviceKind};

use super::kitchen::Kitchen;
use super::say;
use crate::local::cook::Cook;
use crate::{Fault, Mishap};

/// How long a robot stays broken.
const REPAIR_DELAY: Duration = Duration::from_secs(15);
const POLL: Duration = Duration::from_millis(200);

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum RobotFault {
    /// The robot jams during its next transfer.
    Jam,
    Unplug,
}

pub(super) struct Robots {
    /// Robots that can be broken, in the order in which they will be picked.
    turns: VecDeque<DeviceId>,
    /// The robots that load or unload, with their fault until they have recovered from it.
    pub faults: BTreeMap<DeviceId, Option<RobotFault>>,
}

impl Robots {
    /// Chooses the order in which robots will be broken. Before-oven robots are preferred, because losing an after-oven robot can cause
    /// pizzas to burn.
    pub(crate) fn of(devices: &[DeviceLine]) -> Self {
        let list =
            |kind| devices.iter().rev().filter(|d| d.kind == kind).map(|d| d.id.clone()).collect::<VecDeque<_>>();
        let mut kinds = [DeviceKind::BeforeOven, DeviceKind::Both, DeviceKind::AfterOven].into_iter().map(list);
        let turns: VecDeque<DeviceId> = kinds.find(|robots| !robots.is_empty()).unwrap_or_default();
        let arms = devices.iter().filter(|it| it.can(Action::Load) || it.can(Action::Unload)).map(|it| &it.id);
        Self { faults: arms.chain(&turns).map(|id| (id.clone(), None)).collect(), turns }
    }

    /// Returns a robot that has not recovered yet, if any.
    pub(crate) fn find_broken(&self) -> Option<&DeviceId> {
        self.faults.iter().find_map(|(robot, fault)| fault.map(|_| robot))
    }

    /// Returns None if the line has no simulated robot.
    pub(crate) fn take_turn(&mut self) -> Option<DeviceId> {
        let robot = self.turns.pop_front()?;
        self.turns.push_back(robot.clone());
        Some(robot)
    }
}

/// Returns false if the robot has not recovered from an earlier fault. With a `cook`, the questions that follow are answered too.
pub(super) async fn strike(
    kitchen: &Arc<Kitchen>,
    robot: &DeviceId,
    fault: RobotFault,
    cook: Option<Cook>,
) -> Result<bool> {
    let mut processes = kitchen.processes.lock().await;
    if kitchen.robots.lock().faults.get(robot) != Some(&None) {
        return Ok(false);
    }
    match fault {
        RobotFault::Unplug => processes.send_fault(&Fault::Break(robot.clone()))?,
        RobotFault::Jam if kitchen.unloaders.contains(robot) => processes.tell_devices(&Mishap::Jam(robot.clone()))?,
        RobotFault::Jam => processes.tell_devices(&Mishap::JamLoad(robot.clone()))?,
    }
    say(&format!("{} {robot}", if fault == RobotFault::Jam { "Jammed" } else { "Cut power to" }));
    kitchen.robots.lock().faults.insert(robot.clone(), Some(fault));
    // The demo's own jams come with a cook, and `damage` judges them more strictly.
    if cook.is_none() {
        kitchen.score.lock().note_outage(brigade_host::clock::boottime_ms(), REPAIR_DELAY);
    }
    kitchen.spawn(repair(kitchen.clone(), robot.clone(), fault, cook));
    Ok(true)
}

async fn repair(kitchen: Arc<Kitchen>, robot: DeviceId, fault: RobotFault, mut cook: Option<Cook>) -> Result<()> {
    sleep(REPAIR_DELAY).await;
    match fault {
        RobotFault::Unplug => kitchen.processes.lock().await.tell_devices(&Mishap::Plug(robot.clone()))?,
        RobotFault::Jam => kitchen.processes.lock().await.tell_devices(&Mishap::Spare(robot.clone()))?,
    }
    say(&format!("Repaired {robot}"));
    loop {
        let is_attended = match &mut cook {
            Some(cook) => cook.work(&kitchen.client, &kitchen.processes).await?,
            None => true,
        };
        if is_back(&kitchen, &robot).await && is_attended {
            kitchen.robots.lock().faults.insert(robot, None);
            return Ok(());
        }
        sleep(POLL).await;
    }
}

/// Returns true once the robot is connected, and any quarantine has ended.
async fn is_back(kitchen: &Kitchen, robot: &DeviceId) -> bool {
    let view = kitchen.client.get(&format!("/v1/devices/{robot}")).await;
    view.is_some_and(|view| view["life"] == "LIVE" && view["quarantine"].is_null())
}
