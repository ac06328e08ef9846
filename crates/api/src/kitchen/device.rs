//! Devices.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use brigade_types::{Lane, Layout};

use super::hold::HoldView;
use super::words::{
    ActionWord, ConditionWord, DeviceKindWord, DeviceStateWord, LifeWord, ModeWord, RecoveryWord, StandingWord,
};
use crate::fields::Keyword;

/// A device: a robot, oven or camera, or a person standing in for one.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct DeviceView {
    /// Device ID.
    pub id: String,
    /// Kind of device. `robot.before_oven` prepares pizzas, and `robot.after_oven` slices and packs them. `robot.both` may do either.
    #[schema(value_type = DeviceKindWord)]
    pub kind: Keyword,
    /// Overall state of the device.
    #[schema(value_type = DeviceStateWord)]
    pub state: Keyword,
    /// Whether the device is available for work and counts towards the kitchen's capacity.
    pub up: bool,
    /// Whether the device belongs to the kitchen. PENDING devices are waiting for an operator to adopt them.
    #[schema(value_type = StandingWord)]
    pub standing: String,
    /// Connection state. SUSPECT: the device has missed heartbeats. LOST: it has stopped sending heartbeats, or is UNCONTROLLED. STUCK: it
    /// responds but makes no progress.
    #[schema(value_type = LifeWord)]
    pub life: String,
    /// Whether the device is on hold, either individually or as part of its zone.
    pub held: bool,
    /// True for a robot on hold that has not confirmed that it stands still.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    #[schema(required = false)]
    pub stopping: bool,
    /// The people who have put this device on hold or into maintenance. Holds that apply to a whole zone are listed at `/v1/kitchen`.
    #[serde(default)]
    #[schema(required = true)]
    pub holds: Vec<HoldView>,
    /// The device's zone in the kitchen.
    pub zone: String,
    /// Model name from the manufacturer.
    pub model: String,
    /// Firmware version.
    pub firmware: String,
    /// Version of the device protocol.
    pub protocol: u32,
    /// Operating mode. The device gets new work only in AUTOMATIC mode.
    #[schema(value_type = ModeWord)]
    pub mode: String,
    /// Condition that the device reports, in PackML terms.
    #[schema(value_type = ConditionWord)]
    pub condition: String,
    /// Whether the emergency stop is active.
    pub estop: bool,
    /// Codes of the current errors.
    pub errors: Vec<String>,
    /// Temperature of an oven in degrees Celsius, to within ten degrees. Omitted if the oven reports none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub temperature_c: Option<i32>,
    /// Tasks that the device can perform.
    #[schema(value_type = Vec<ActionWord>)]
    pub actions: Vec<Keyword>,
    /// The device's lanes: a robot's grippers, an oven's slots or a camera's views. Each lane holds one pizza.
    pub lanes: Vec<LaneView>,
    /// Belt of a conveyor oven. Null for all other devices.
    pub conveyor: Option<ConveyorView>,
    /// The device's programs, reach and other facts about its place in the line. Omitted if it declares none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub layout: Option<Layout>,
    /// Selected program of an oven that has several. Omitted if it is unknown.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub program: Option<String>,
    /// Milliseconds until the oven has changed to `program`. Omitted unless it is changing.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub changeover_ends_in_ms: Option<u64>,
    /// Boot ID as 16 hex digits. The device chooses a new random ID each time it starts.
    pub boot: Option<String>,
    /// Highest epoch that the device has seen. It refuses instructions with a lower epoch.
    pub fence: u64,
    /// Number of failures within the period given by the setting `failure_window_ms`.
    pub failures_recent: usize,
    /// Total number of failures.
    pub failures_total: u64,
    /// Total number of steps that succeeded.
    pub successes_total: u64,
    /// Current quarantine. Null if there is none.
    pub quarantine: Option<QuarantineView>,
    /// Progress of the device's recovery after a failure or restart. READY means that the recovery is complete.
    #[schema(value_type = RecoveryWord)]
    pub recovery: Keyword,
    /// Milliseconds until the device must be cleaned, or 0 if that is due. Omitted while it is clean, or needs no cleaning.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cleaning_due_in_ms: Option<u64>,
}

/// The belt of a conveyor oven.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct ConveyorView {
    /// Travel time from entry to exit, in milliseconds. The oven bakes only recipes whose `bake_ms` is within 5% of this time.
    pub travel_ms: u64,
    /// Minimum interval between two pizzas, in milliseconds.
    pub spacing_ms: u64,
    /// How long a pizza stays within a robot's reach at the end of the belt, in milliseconds.
    pub exit_ms: u64,
}

/// A quarantine: a period during which a device is given no work because it has failed too often.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct QuarantineView {
    /// Milliseconds until the quarantine ends. Null if it lasts until an operator releases the device.
    pub ends_in_ms: Option<i64>,
    /// Number of times the device has been quarantined. Each quarantine lasts longer than the previous one.
    pub number: u32,
}

/// A place on a device that holds one pizza: a gripper, an oven slot or a camera view.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct LaneView {
    /// Lane number on the device.
    #[schema(value_type = u8)]
    pub lane: Lane,
    /// Pizza ID, or `unknown` if the device can't identify the object on this lane. Null if the lane is empty.
    pub content: Option<String>,
    /// IDs of the attempts that may still be using this lane.
    pub attempts: Vec<String>,
    /// ID of the incident that asks an operator to clear the lane, if any.
    pub incident: Option<u64>,
    /// Milliseconds until the watchdog aborts the task on this lane. If that happens, the pizza is remade. The timer keeps running while
    /// the device is on hold.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub times_out_in_ms: Option<i64>,
    /// Milliseconds until the pizza may fall off the belt (conveyors only). Absent if the pizza's position is unknown.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub falls_in_ms: Option<i64>,
    /// On a topping line, the number of pizzas ahead of this lane's pizza.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub position: Option<usize>,
}
