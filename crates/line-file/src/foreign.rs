//! The messages with which a device that is not simulated reports its motions to a simulated kitchen.

use std::ops::Deref;

use serde::{Deserialize, Serialize};

use brigade_protocol::{Id, Lane};

/// Action of a third-party robot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum ForeignAction {
    /// The robot started a task. If it is a `prep` task, the dough is now in the robot's gripper.
    Started,
    /// The robot completed a task successfully.
    Finished,
    /// A task failed.
    Failed,
    /// The robot put the pizza into a slot.
    Placed,
    /// The robot took the pizza out of a slot.
    Picked,
    /// The robot packed the pizza.
    Packed,
    /// The robot discarded the pizza from the given slot, or from its gripper if no slot is given.
    Discarded,
    /// A camera found a defect in the pizza.
    Rejected,
}

/// A message published to the `world` topic.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ForeignFact {
    pub ev: ForeignAction,
    /// Robot that performed the action.
    pub device: Id,
    /// The robot's lane (gripper).
    #[serde(default)]
    pub lane: Lane,
    #[serde(default)]
    pub oven: Option<Id>,
    #[serde(default)]
    pub slot: Option<Lane>,
    #[serde(default)]
    pub pizza: Option<Id>,
    #[serde(default)]
    pub task: Option<Id>,
    #[serde(default)]
    pub att: Option<u32>,
    /// Action being started. Only used with `started`.
    #[serde(default)]
    pub act: Option<Id>,
    /// Epoch of the instruction, included in the recorded event.
    #[serde(default)]
    pub epoch: Option<u64>,
}

impl ForeignFact {
    /// Applies this action to a simulated world, which records it.
    pub fn apply_to(&self, world: &impl Mirror) {
        world.mirror(self);
    }
}

/// A simulated world that repeats the motions of devices that are not simulated.
pub trait Mirror {
    fn mirror(&self, fact: &ForeignFact);
}

/// Callers may pass any pointer to a world, as they could when `apply_to` named its type.
impl<P: Deref<Target: Mirror>> Mirror for P {
    fn mirror(&self, fact: &ForeignFact) {
        P::Target::mirror(self, fact);
    }
}
