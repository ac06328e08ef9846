//! `facts`: a device's identity and capabilities (the counterpart of the factsheet in VDA 5050).

use serde::{Deserialize, Serialize};

use super::id::{Act, Id};
use brigade_types::{Action, Conveyor, DeviceKind, Lane, Layout, Millis};

/// `facts`: a device's identity and capabilities.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Facts {
    pub kind: DeviceKind,
    /// Manufacturer and model, for display.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub model: Option<String>,
    /// Firmware version.
    pub fw: String,
    /// Protocol version that the device speaks: 1.
    pub proto: u8,
    /// Kitchen zone in which the device is located. A HOLD can apply to a single zone.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub zone: Option<Id>,
    /// Lane numbers of the device's grippers, slots or camera views.
    pub lanes: Vec<Lane>,
    /// Actions that the device supports.
    pub actions: Vec<ActionFacts>,
    /// Heartbeat interval, in milliseconds.
    #[serde(default = "hb_ms_default")]
    pub hb_ms: Millis,
    /// Grace period after the last lease expires, in milliseconds. A task with an `after` condition may still start during this period.
    #[serde(default = "orphan_ms_default")]
    pub orphan_ms: Millis,
    /// Stages that a camera can inspect (`prep`, `bake`, `finish`). Applies only to cameras.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub stages: Vec<Id>,
    /// The belt, if the device is a conveyor oven.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub conveyor: Option<Conveyor>,
    /// Programs, reach and the other facts that place the device in its line.
    #[serde(flatten)]
    pub layout: Layout,
    /// Public keys that the device uses to verify signatures. Empty if the device accepts unsigned messages.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub controller_keys: Vec<super::signature::PublicKey>,
}

fn hb_ms_default() -> Millis {
    super::HEARTBEAT_MS
}

fn orphan_ms_default() -> Millis {
    super::ORPHAN_MS
}

impl Facts {
    /// Returns the facts of a device with one lane, no actions, and the default times.
    pub fn new(kind: DeviceKind, firmware_version: &str) -> Self {
        Self {
            kind,
            model: None,
            fw: firmware_version.to_owned(),
            proto: 1,
            zone: None,
            lanes: vec![0],
            actions: Vec::new(),
            hb_ms: hb_ms_default(),
            orphan_ms: orphan_ms_default(),
            stages: Vec::new(),
            conveyor: None,
            layout: Layout::default(),
            controller_keys: Vec::new(),
        }
    }

    /// Adds an action, with its typical duration and its time limit.
    pub fn with_action(mut self, action: Action, cancel: CancelClass, typ_ms: Millis, max_ms: Millis) -> Self {
        self.actions.push(ActionFacts { name: action.into(), idem: false, cancel, typ_ms, max_ms });
        self
    }

    /// Returns the facts about this action, if the device supports it.
    pub fn action(&self, action: Action) -> Option<&ActionFacts> {
        self.actions.iter().find(|a| a.name.known() == Some(action))
    }
}

/// Facts about one action.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ActionFacts {
    pub name: Act,
    /// True if the action is idempotent: doing it twice has the same effect as doing it once.
    #[serde(default)]
    pub idem: bool,
    /// When the action can be cancelled.
    pub cancel: CancelClass,
    /// Typical duration, in milliseconds.
    pub typ_ms: Millis,
    /// Default time limit, in milliseconds, after which the device stops the action itself. An instruction can set a different limit.
    pub max_ms: Millis,
}

/// When an action can be cancelled.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum CancelClass {
    /// At any time; the device stops safely.
    Always,
    /// Only before it starts.
    UntilStart,
    /// Like UNTIL_START, but the device also guarantees that a started action runs to completion.
    Never,
}
