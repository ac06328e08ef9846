//! Defines incidents: problems that need human intervention. Other work continues while an incident is open.

use serde::{Deserialize, Serialize};

use crate::disputes::Claim;
use crate::ids::{DeviceId, Epoch, Millis, OrderId, PizzaId};
use crate::pizza::Place;
use crate::report::Job;
use crate::{ClusterId, Rival, Uncontrolled, cluster};

/// The problem that an incident reports.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Question {
    /// A pizza's location is unknown. The pizza is remade if the incident times out.
    WhereIsPizza { pizza: PizzaId },
    /// A lane or shelf slot may contain an unknown object, and must be cleared by hand.
    ClearLane { place: Place },
    /// A required verdict is missing, so the pizza must be inspected manually.
    JudgePizza {
        pizza: PizzaId,
        /// Inspection that gave no verdict.
        job: Job,
    },
    /// An item has failed on multiple devices. An operator must retry or abandon it.
    ItemFails {
        order: OrderId,
        pizza: PizzaId,
        /// ID of the recipe, which may be at fault.
        recipe: String,
    },
    /// Two devices have the same ID, and one must be switched off. The other must then be restarted, because the kitchen may have
    /// recorded its boot ID as stale. Stale boot IDs are never accepted again, because a late message with such an ID could
    /// otherwise end attempts that are still running.
    TwinDevices { device: DeviceId },
    /// The device has seen a higher epoch than this kitchen's. Before rules version 5.
    ObeysAnotherController {
        device: DeviceId,
        /// Epoch reported by the device.
        seen: Epoch,
    },
    /// Devices send heartbeats, but can't be instructed. Since rules version 5.
    DevicesUncontrolled { devices: Vec<DeviceId>, cause: Uncontrolled },
    /// Another cluster with the same kitchen name uses the brokers. Since rules version 5.
    AnotherCluster { own: Option<ClusterId>, rival: Rival, has_yielded: bool },
    /// An emergency stop was pressed. An operator must confirm that it is safe to resume.
    EmergencyStop {
        /// Device that reported the emergency stop.
        device: DeviceId,
        /// Zone put on hold by the emergency stop.
        zone: String,
    },
    /// A pizza must be removed from the counter. It was either rejected after packing, or packed after it had been replaced.
    RemoveFromCounter { pizza: PizzaId },
    /// A robot and an oven disagree about a slot. The slot is not used until a person has checked it. Since rules version 3.
    SlotDisputed {
        /// Pizza that the robot was working on.
        pizza: PizzaId,
        robot: DeviceId,
        place: Place,
        claim: Claim,
    },
    /// A discarded pizza is still in an oven. A person must take it out if no robot can. Since rules version 3.
    RemoveFromOven { pizza: PizzaId, place: Place },
    /// A pizza has left a conveyor oven although no robot took it. Since rules version 5.
    PizzaFell { device: DeviceId },
    /// An ingredient is running out. Since rules version 6.
    Refill(crate::menu::Refill),
}

impl Question {
    /// Returns the text for events and audit records. Replicas must store identical bytes, so older rules keep their wording.
    pub(crate) fn recorded_text(&self, rules: crate::Rules) -> String {
        match self {
            _ if rules >= crate::Rules::SAFE_FOOD => self.text(),
            Self::ClearLane { place } => format!("Something lies on {place}. Take it away, then decide: lane_clear"),
            Self::TwinDevices { device } => format!(
                "Two devices answer to the id {device}. Switch one off, restart the other one, then decide: resolved"
            ),
            Self::RemoveFromCounter { pizza } => format!(
                "Pizza {pizza} is not for the customer. If it lies on the counter, bin it; then decide: resolved"
            ),
            _ => self.text(),
        }
    }

    /// Returns the message shown to the operator, including the available decisions.
    pub fn text(&self) -> String {
        match self {
            Self::WhereIsPizza { pizza } => {
                format!("Where is pizza {pizza}? Decide: pizza_gone (it is remade), on_device (name the place)")
            }
            Self::ClearLane { place } => format!("There is an object in {place}. Remove it, then decide: lane_clear"),
            Self::JudgePizza { pizza, job } => {
                format!("No camera judged {pizza} ({}). Decide: good, or bad (it is remade)", job.as_str())
            }
            Self::ItemFails { order, pizza, recipe } => {
                format!("{pizza} of order {order} ({recipe}) fails on different devices. Decide: retry, or give_up")
            }
            Self::TwinDevices { device } => {
                format!(
                    "Two devices have the ID {device}. Switch one off, restart the other one, then decide: resolved"
                )
            }
            Self::ObeysAnotherController { device, seen } => {
                let incarnation = seen.incarnation() + 1;
                format!(
                    "{device} obeys another controller (epoch {seen}). Raise ours: set incarnation = {incarnation} in every node's configuration and restart; then decide: resolved"
                )
            }
            Self::DevicesUncontrolled { devices, cause } => cause.describe_incident(devices),
            Self::AnotherCluster { own, rival, has_yielded } => cluster::describe_rivalry(*own, *rival, *has_yielded),
            Self::EmergencyStop { device, zone } => {
                format!(
                    "{device} reported an emergency stop; zone {zone:?} is held. Reset it by hand, then decide: resolved"
                )
            }
            Self::RemoveFromCounter { pizza } => {
                format!(
                    "Pizza {pizza} is not for the customer. If it is on the counter, throw it away; then decide: resolved"
                )
            }
            Self::SlotDisputed { pizza, robot, place, claim } => {
                let said = match claim {
                    Claim::PutIn => {
                        format!("{robot} put pizza {pizza} into {place}, but the oven detects nothing there")
                    }
                    Claim::Blocked => {
                        format!("{robot} ran into something in {place}, but the oven detects nothing there")
                    }
                    Claim::FoundNothing => {
                        format!("{robot} found nothing in {place}, but the oven detects pizza {pizza} there")
                    }
                };
                format!("{said}. The slot is blocked. Check and empty it, then decide: lane_clear")
            }
            Self::Refill(refill) => refill.describe(),
            Self::PizzaFell { device } => {
                format!(
                    "Pizzas may have fallen off conveyor {device}. Throw them away and clean up, then decide: resolved"
                )
            }
            Self::RemoveFromOven { pizza, place } => {
                format!(
                    "Pizza {pizza} was discarded and is still in {place}. If no robot takes it out, take it out by hand; then decide: lane_clear"
                )
            }
        }
    }
}

/// An operator's decision that resolves an incident.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "decision", rename_all = "snake_case")]
pub enum Decision {
    /// The pizza is gone and must be remade.
    PizzaGone,
    /// The pizza was found at `place` and is still usable.
    OnDevice { place: Place },
    /// The lane is empty.
    LaneClear,
    /// The pizza is good.
    Good,
    /// The pizza is bad.
    Bad,
    /// Try the item again.
    Retry,
    /// Give up: the order fails.
    GiveUp,
    /// The requested work is done.
    Resolved,
    /// This cluster takes the devices from another one. Since rules version 5.
    TakeOver,
}

/// A problem that needs human intervention, and its resolution, if any.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Incident {
    /// Sequential ID.
    pub id: u64,
    pub question: Question,
    /// Kitchen time when the incident was raised.
    pub raised_at: Millis,
    /// Wall-clock time when the incident was raised, for display.
    pub raised_wall: u64,
    /// Kitchen time when the incident times out. None if it stays open until resolved.
    pub decides_itself_at: Option<Millis>,
    pub answer: Option<Answer>,
}

/// Resolution of an incident.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Answer {
    /// The decision, or the reason why none was needed.
    pub decision: String,
    /// Person who resolved the incident. Empty if it was closed automatically.
    pub actor: String,
    pub reason: String,
    /// Kitchen time of the resolution.
    pub at: Millis,
}
