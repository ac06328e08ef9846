//! Device kinds, actions and verdicts, shared by the kitchen, the device protocol and the API.

use std::fmt;

use serde::{Deserialize, Serialize};

/// Kind of device. The text form is the name used on the wire.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum DeviceKind {
    /// Before-oven robot: prepares a pizza and loads it into an oven.
    #[serde(rename = "robot.before_oven")]
    BeforeOven,
    /// After-oven robot: unloads a pizza from an oven and finishes it.
    #[serde(rename = "robot.after_oven")]
    AfterOven,
    /// Oven: bakes pizzas, with one lane per slot.
    #[serde(rename = "oven")]
    Oven,
    /// Inspects pizzas after preparation, baking and finishing.
    #[serde(rename = "camera")]
    Camera,
    /// A person with a tablet, who can do a robot's work.
    #[serde(rename = "human")]
    Human,
    /// One arm that works on both sides of the ovens.
    #[serde(rename = "robot.both")]
    Both,
}

impl DeviceKind {
    /// All kinds, in the order in which they usually handle a pizza.
    pub const ALL: [Self; 6] = [Self::BeforeOven, Self::Both, Self::Oven, Self::AfterOven, Self::Camera, Self::Human];

    /// Returns the name used on the wire.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::BeforeOven => "robot.before_oven",
            Self::AfterOven => "robot.after_oven",
            Self::Oven => "oven",
            Self::Camera => "camera",
            Self::Human => "human",
            Self::Both => "robot.both",
        }
    }

    pub fn is_robot(self) -> bool {
        matches!(self, Self::BeforeOven | Self::AfterOven | Self::Both)
    }
}

impl fmt::Display for DeviceKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

/// An action that a device can perform. The text form is the name used on the wire.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, strum::IntoStaticStr)]
#[serde(rename_all = "lowercase")]
#[strum(serialize_all = "lowercase")]
pub enum Action {
    /// Before-oven robot: prepare a pizza, from the dough to the toppings. The pizza occupies the gripper.
    Prep,
    /// Before-oven robot: put the pizza into an oven slot.
    Load,
    /// Oven: bake the pizza in the slot.
    Bake,
    /// After-oven robot: take the pizza out of an oven slot.
    Unload,
    /// After-oven robot: slice and pack the pizza.
    Finish,
    /// Any robot: throw away the object in the gripper or in an oven slot.
    Discard,
    /// After-oven robot: put the pizza onto a shelf.
    Shelve,
    /// Camera: inspect the pizza after a step.
    Inspect,
}

impl Action {
    /// Returns the name used on the wire.
    pub fn as_str(self) -> &'static str {
        self.into()
    }
}

impl fmt::Display for Action {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

/// The result of a camera inspection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum Verdict {
    /// The pizza passed inspection.
    Pass,
    /// The pizza failed inspection and will be remade.
    Fail,
    /// The result is inconclusive. A second inspection follows.
    Unsure,
}
