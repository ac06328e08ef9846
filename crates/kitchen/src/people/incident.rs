//! Defines incidents: problems that need human intervention. Other work continues while an incident is open.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::allergens::{Conflict, describe_conflicts};
use crate::ids::{DeviceId, Epoch, Millis, OrderId, PizzaId};
use crate::leadership::cluster;
use crate::orders::pizza::Place;
use crate::report::Job;
use crate::work::disputes::Claim;
use crate::{ClusterId, Rival, Uncontrolled};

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
        /// Inspection that failed to produce a verdict.
        job: Job,
    },
    /// An item has failed on multiple devices. An operator must retry or abandon it.
    ItemFails {
        order: OrderId,
        pizza: PizzaId,
        /// ID of the recipe, which may be at fault.
        recipe: String,
    },
    /// Two devices have the same ID, and one must be switched off. The remaining device must then be restarted so that it gets a new boot
    /// ID, because the kitchen may have marked the current boot ID as stale. The kitchen never accepts a stale boot ID again. Otherwise, a
    /// delayed message could make running attempts appear to have ended.
    TwinDevices { device: DeviceId },
    /// The device has seen a higher epoch than this kitchen's. Used only before rules version 5.
    ObeysAnotherController {
        device: DeviceId,
        /// Epoch reported by the device.
        seen: Epoch,
    },
    /// Devices are sending heartbeats but not following instructions.
    DevicesUncontrolled { devices: Vec<DeviceId>, cause: Uncontrolled },
    /// Another cluster with the same kitchen name is using the same brokers.
    AnotherCluster { own: Option<ClusterId>, rival: Rival, has_yielded: bool },
    /// An emergency stop was pressed. An operator must confirm that it is safe to resume.
    EmergencyStop {
        /// Device that reported the emergency stop.
        device: DeviceId,
        /// Zone put on hold by the emergency stop.
        zone: String,
    },
    /// A pizza must be removed from the counter. Either the pizza was rejected after it was packed, or it was packed even though the
    /// kitchen had already replaced it with a remake.
    RemoveFromCounter { pizza: PizzaId },
    /// A robot and an oven disagree about a slot. The slot is not used until a person has checked it.
    SlotDisputed {
        /// Pizza that the robot was working on.
        pizza: PizzaId,
        robot: DeviceId,
        place: Place,
        claim: Claim,
    },
    /// A discarded pizza is still in an oven, and no robot can take it out.
    RemoveFromOven { pizza: PizzaId, place: Place },
    /// A pizza has left a conveyor oven without being picked up by a robot.
    PizzaFell { device: DeviceId },
    /// An ingredient is running out.
    Refill(crate::menu::Refill),
    /// An oven has been too cold for longer than `preheat_ms`.
    ColdOven { device: DeviceId },
    /// An order is long overdue. It is not started until a person confirms it.
    OrderOverdue { order: OrderId },
    /// No oven can bake a recipe that open orders need.
    NoOven(crate::Stranded),
    /// Packed pizzas have waited for longer than their recipes allow.
    HoldingLimit { order: OrderId, pizzas: Vec<PizzaId> },
    /// A device is due for cleaning. Unless `is_drained` is true, it keeps working.
    Cleaning { device: DeviceId, is_drained: bool },
    /// Dishes no longer declare an allergen.
    AllergenRemoved(crate::menu::RemovedAllergen),
    /// The menu comes from a backup, so it lacks any allergen that was added later.
    MenuRestored {
        /// Wall-clock time of the backup's last entry.
        as_of_wall: u64,
    },
    /// A robot has stopped during a transfer, and may still be in its place.
    RobotInTheWay {
        robot: DeviceId,
        /// The robot's own gripper if it may be in any place that it reaches.
        place: Place,
        /// True if the kitchen still sends the robot home as soon as it can. Staff are then told to keep away from it.
        may_go_home: bool,
    },
    /// Dishes of an order conflict with its guest's allergy, so it can't be handed out.
    AllergyConflict { order: OrderId, conflicts: BTreeSet<Conflict> },
    /// Orders that have not been handed out have gained an allergen.
    AllergenAdded(crate::orders::allergies::AddedAllergens),
    /// A pizza with a good bake has left an oven that no robot could unload.
    PizzaTakenOut { pizza: PizzaId, place: Place },
    /// A guest's words may be about an allergy, so the order can't be handed out.
    AllergyUnread { order: OrderId, words: BTreeSet<String> },
    /// A guest has received a dish that has since gained an allergen which they avoid.
    AllergenServed { order: OrderId, conflicts: BTreeSet<Conflict> },
    /// Neither its oven nor a camera has confirmed the bake of a packed pizza. Since rules version 12.
    BakeUnconfirmed { order: OrderId, pizza: PizzaId },
    /// An oven that has reported a temperature reports none. Since rules version 12.
    NoTemperature { device: DeviceId },
    /// A change lacked a precaution, and did not name its removal. Since rules version 12.
    PrecautionKept(crate::menu::KeptPrecaution),
    /// Arms have been paired or have restarted, and don't move until a person allows it. Since rules version 12.
    AllClear { robots: Vec<DeviceId> },
}

/// The facts by which staff know an order or a pizza. An incident keeps them, because it can outlast the order.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Subject {
    pub daily_number: u32,
    pub display_number: String,
    pub recipe: Option<crate::RecipeId>,
    /// The position on the pizza's label, from 1. None if the order has no other pizza.
    pub position: Option<usize>,
}

impl Subject {
    pub fn of(order: &crate::Order, pizza: Option<PizzaId>) -> Self {
        let position = pizza.and_then(|pizza| order.find_position(pizza)).filter(|_| order.pizzas.len() > 1);
        Self {
            daily_number: order.daily_number,
            display_number: order.ticket.display_number.clone(),
            recipe: pizza.and_then(|pizza| order.find_item(pizza)).map(|item| item.recipe.clone()),
            position: position.map(|n| n + 1),
        }
    }
}

impl Question {
    /// Returns the message shown to the operator, including the available decisions.
    pub fn text(&self) -> String {
        match self {
            Self::WhereIsPizza { pizza } => {
                format!("Where is pizza {pizza}? Choose `pizza_gone` to remake it, or `on_device` if you found it")
            }
            Self::ClearLane { place } => format!("There is an object in {place}. Remove it, then choose `lane_clear`"),
            Self::JudgePizza { pizza, job } => {
                format!("No camera judged {pizza} ({}). Choose `good`, or `bad` to remake it", job.as_str())
            }
            Self::ItemFails { order, pizza, recipe } => {
                format!("{pizza} of order {order} ({recipe}) fails on different devices. Choose `retry` or `give_up`")
            }
            Self::TwinDevices { device } => {
                format!(
                    "Two devices have the ID {device}. Switch one off, restart the other one, then choose `resolved`"
                )
            }
            Self::ObeysAnotherController { device, seen } => {
                let incarnation = seen.incarnation() + 1;
                format!(
                    "{device} obeys another controller (epoch {seen}). Raise ours: set incarnation = {incarnation} in every node's configuration and restart; then choose `resolved`"
                )
            }
            Self::DevicesUncontrolled { devices, cause } => cause.describe_incident(devices),
            Self::AnotherCluster { own, rival, has_yielded } => cluster::describe_rivalry(*own, *rival, *has_yielded),
            Self::EmergencyStop { device, zone } => {
                format!(
                    "{device} reported an emergency stop; zone {zone:?} is held. Reset it by hand, then choose `resolved`"
                )
            }
            Self::RemoveFromCounter { pizza } => {
                format!(
                    "Pizza {pizza} is not for the customer. If it is on the counter, throw it away; then choose `resolved`"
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
                format!("{said}. The slot is blocked. Check and empty it, then choose `lane_clear`")
            }
            Self::RobotInTheWay { robot, place, .. } if place.device == *robot => format!(
                "{robot} may be inside an oven, a shelf or a station. Look, and move it out if it is. Then choose `resolved`"
            ),
            Self::RobotInTheWay { robot, place, may_go_home: false } => {
                format!("{robot} has stopped, and may still be in {place}. Move it out, then choose `resolved`")
            }
            Self::RobotInTheWay { robot, place, may_go_home: true } => format!(
                "{robot} has stopped, and may still be in {place}. Keep away: it moves out by itself once it works, and no hold or other incident keeps it there. Or switch it to manual mode, move it out, then choose `resolved`"
            ),
            Self::AllergyConflict { order, conflicts } if conflicts.is_empty() => {
                format!("Order {order} must not be handed out. Ask its guest, then choose `remake`, `write_off` or `hand_out`")
            }
            Self::AllergenServed { order, conflicts } if conflicts.is_empty() => {
                format!("Order {order} has been handed out. Warn its guest now, then choose `resolved`")
            }
            Self::AllergyConflict { order, conflicts } => format!(
                "The guest of order {order} has an allergy, but {}. Ask them, then choose `remake`, `write_off` or `hand_out`",
                describe_conflicts(conflicts)
            ),
            Self::PizzaTakenOut { pizza, place } => format!(
                "Pizza {pizza} was taken out of {place} in time. Choose `good` if you have packed it, or `bad` if it is thrown away"
            ),
            // This text reaches logs and alerts, so it lacks the guest's words.
            Self::AllergyUnread { order, .. } => format!(
                "The guest of order {order} has written something that may be about an allergy. Read their words, check the dishes, then choose `resolved`"
            ),
            Self::AllergenServed { order, conflicts } => format!(
                "Order {order} has been handed out to a guest with an allergy, but {}. Warn them now, then choose `resolved`",
                describe_conflicts(conflicts)
            ),
            Self::BakeUnconfirmed { order, pizza } => format!(
                "Pizza {pizza} of order {order} may be raw, because its oven has not confirmed the bake. Open its box. Choose `good`, or throw it away and choose `bad`"
            ),
            Self::NoTemperature { device } => format!(
                "Oven {device} no longer reports its temperature, and gets no pizzas. Repair its thermometer. Or check that it is hot, and choose `good` to bake without one"
            ),
            Self::PrecautionKept(kept) => kept.describe(),
            Self::AllClear { robots } => format!(
                "These arms move as soon as you answer: {}. Check that everyone is clear, and that nothing is parked in an oven or a gripper. Then choose `resolved`",
                Vec::from_iter(robots.iter().map(DeviceId::as_str)).join(", ")
            ),
            Self::AllergenAdded(added) => added.describe(),
            Self::Refill(refill) => refill.describe(),
            Self::AllergenRemoved(removed) => removed.describe(),
            Self::MenuRestored { .. } => {
                "The menu and the orders are from a backup. Add any allergen that was declared since. Check that each ready order is on the \
                 counter, and remake any that is missing. Then choose `resolved`".to_owned()
            }
            Self::ColdOven { device } => {
                format!("Oven {device} stays too cold, and gets no pizzas. Check its heat, then choose `resolved`")
            }
            Self::OrderOverdue { order } => {
                format!(
                    "Order {order} is past its time. Choose `retry` to make it now, or `give_up` if it is no longer wanted"
                )
            }
            Self::NoOven(stranded) => stranded.describe(),
            Self::HoldingLimit { order, .. } => {
                format!(
                    "Pizzas of order {order} are past their holding limit. Choose `hand_out`, `remake` or `write_off`"
                )
            }
            Self::Cleaning { device, .. } => {
                format!("{device} is due for cleaning. Secure it, clean it, then choose `cleaned`")
            }
            Self::PizzaFell { device } => {
                format!(
                    "Pizzas may have fallen off conveyor {device}. Throw them away and clean up, then choose `resolved`"
                )
            }
            Self::RemoveFromOven { pizza, place } => {
                format!(
                    "Pizza {pizza} was discarded and is still in {place}. Take it out by hand, then choose `lane_clear`"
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
    /// Take over the devices from another cluster.
    TakeOver,
    /// The pizzas go to the guest as they are.
    HandOut,
    /// The pizzas are thrown away, and made again.
    Remake,
    /// The pizzas are thrown away, and leave their order.
    WriteOff,
    /// The device has been cleaned.
    Cleaned,
    /// The precaution stays. This decision and the next were added in rules version 12.
    Keep,
    /// The precaution goes.
    Remove,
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
    /// Present if the incident is about a pizza, and may outlast its order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub subject: Option<Subject>,
    /// The latest photo of a pizza that must be judged.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub photo: Option<crate::Photo>,
    /// True while no person has said that they will reach in. Only in a guarded cell.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub awaits_claim: bool,
}

impl Incident {
    /// Returns a copy without a guest's allergens and words, and without the reason for an answer about an order.
    pub fn without_guest(&self) -> Self {
        let mut erased = self.clone();
        match &mut erased.question {
            Question::AllergyConflict { conflicts, .. } | Question::AllergenServed { conflicts, .. } => {
                conflicts.clear()
            }
            Question::AllergyUnread { words, .. } => words.clear(),
            Question::AllergenAdded(_) => {}
            other if other.find_concern() == (None, None) => return erased,
            _ => {}
        }
        erased.answer.iter_mut().for_each(|answer| answer.reason.clear());
        erased
    }
}

/// Resolution of an incident.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Answer {
    /// The decision, or the reason why none was needed. Use `render_text` to read it.
    pub decision: String,
    /// Person who resolved the incident. Empty if it was closed automatically.
    pub actor: String,
    pub reason: String,
    /// Kitchen time at which the incident was closed.
    pub at: Millis,
}
