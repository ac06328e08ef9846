//! A pizza and its state machine, `advance`.
//!
//! `advance` is a pure function from state and input to the next state. The inputs come from `outcome` (reports from devices) and
//! from `schedule` (steps that are being started). A golden file contains the expected result for each state and input.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::Item;
use crate::dish::{Allergens, Amounts};
use crate::ids::{DeviceId, Lane, Millis, OrderId, PizzaId, RecipeId};
use crate::report::Job;
use crate::vocabulary::Verdict;

/// State of a pizza.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum PizzaState {
    /// Not started.
    Queued,
    /// Being prepared by a before-oven robot.
    Prepping,
    /// Prepared, and still in the gripper of the before-oven robot.
    Prepped,
    /// An oven slot and an exit are reserved, and the load is pending or in progress.
    Loading,
    /// In the oven.
    Baking,
    /// Baked, but still in the oven and at risk of burning.
    Baked,
    /// Being taken out of the oven by an after-oven robot.
    Unloading,
    /// In the gripper of an after-oven robot.
    Unloaded,
    /// On a shelf.
    Shelved,
    /// Being sliced and packed by an after-oven robot.
    Finishing,
    /// Packed, and waiting for the final inspection verdict.
    Finished,
    /// Packed, accepted and ready for handover.
    Packed,
    /// Location unknown.
    Uncertain,
}

impl PizzaState {
    pub const ALL: [Self; 13] = [
        Self::Queued,
        Self::Prepping,
        Self::Prepped,
        Self::Loading,
        Self::Baking,
        Self::Baked,
        Self::Unloading,
        Self::Unloaded,
        Self::Shelved,
        Self::Finishing,
        Self::Finished,
        Self::Packed,
        Self::Uncertain,
    ];
}

/// An input to the state machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Input {
    /// A robot was instructed to prepare the pizza.
    PrepOpened,
    /// The preparation did not start.
    PrepAbandoned,
    /// The preparation is finished.
    PrepDone,
    /// An oven slot and an exit were reserved.
    SlotReserved,
    /// The load was abandoned, and the robot still holds the pizza.
    LoadAbandoned,
    /// The oven started baking the pizza.
    BakeStarted,
    /// The bake is finished.
    BakeEnded,
    /// A robot was instructed to take the pizza out of the oven.
    UnloadOpened,
    /// The unload was abandoned, and the pizza is still in the oven.
    UnloadAbandoned,
    /// A robot took the pizza out of the oven.
    UnloadDone,
    /// A robot put the pizza on a shelf.
    Shelved,
    /// A robot took the pizza from the shelf.
    Fetched,
    /// A robot was instructed to finish the pizza.
    FinishOpened,
    /// The finishing step did not start: the robot still holds the pizza.
    FinishAbandoned,
    /// The pizza was sliced and packed.
    FinishDone,
    /// No further verdict is needed.
    Released,
    /// The kitchen lost track of the pizza.
    CustodyLost,
}

impl Input {
    pub const ALL: [Self; 17] = [
        Self::PrepOpened,
        Self::PrepAbandoned,
        Self::PrepDone,
        Self::SlotReserved,
        Self::LoadAbandoned,
        Self::BakeStarted,
        Self::BakeEnded,
        Self::UnloadOpened,
        Self::UnloadAbandoned,
        Self::UnloadDone,
        Self::Shelved,
        Self::Fetched,
        Self::FinishOpened,
        Self::FinishAbandoned,
        Self::FinishDone,
        Self::Released,
        Self::CustodyLost,
    ];
}

/// Returns the next state. Returns None if the input is not valid in the current state, in which case the caller must change nothing.
///
/// A pizza that went missing during a transfer may later be found at either the source or the destination, so `Uncertain` can lead to
/// several states.
pub fn advance(state: PizzaState, input: Input) -> Option<PizzaState> {
    use PizzaState as S;
    let next = match (input, state) {
        (Input::PrepOpened, S::Queued) => S::Prepping,
        (Input::PrepAbandoned, S::Prepping) => S::Queued,
        (Input::PrepDone, S::Prepping) => S::Prepped,
        (Input::SlotReserved, S::Prepped) => S::Loading,
        (Input::LoadAbandoned, S::Loading | S::Uncertain) => S::Prepped,
        (Input::BakeStarted, S::Loading | S::Uncertain) => S::Baking,
        (Input::BakeEnded, S::Baking) => S::Baked,
        (Input::UnloadOpened, S::Baked) => S::Unloading,
        (Input::UnloadAbandoned, S::Unloading | S::Uncertain) => S::Baked,
        (Input::UnloadDone, S::Unloading | S::Uncertain) => S::Unloaded,
        (Input::Shelved, S::Unloaded) => S::Shelved,
        (Input::Fetched, S::Shelved) => S::Unloaded,
        (Input::FinishOpened, S::Unloaded) => S::Finishing,
        (Input::FinishAbandoned, S::Finishing) => S::Unloaded,
        (Input::FinishDone, S::Finishing) => S::Finished,
        (Input::Released, S::Finished) => S::Packed,
        (Input::CustodyLost, S::Loading | S::Baking | S::Unloading) => S::Uncertain,
        _ => return None,
    };
    Some(next)
}

/// Reason for discarding a pizza.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum DiscardReason {
    /// The pizza stayed in the oven too long.
    Burnt,
    /// A robot failed while handling the pizza, or did not take it from a conveyor in time.
    Dropped,
    /// A camera or a person rejected the pizza.
    JudgedBad,
    /// The pizza waited too long, or its waiting time is unknown.
    Stale,
    /// The oven failed, or the bake was interrupted.
    BakeFailed,
    /// The pizza's location is unknown, or the device that held it was lost.
    Lost,
    /// The order was cancelled.
    Cancelled,
    /// A camera went offline while inspecting the pizza, and the missing verdict may have been a rejection.
    VerdictLost,
}

impl DiscardReason {
    /// Returns the name used on the wire and in food-safety records.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Burnt => "BURNT",
            Self::Dropped => "DROPPED",
            Self::JudgedBad => "JUDGED_BAD",
            Self::Stale => "STALE",
            Self::BakeFailed => "BAKE_FAILED",
            Self::Lost => "LOST",
            Self::Cancelled => "CANCELLED",
            Self::VerdictLost => "VERDICT_LOST",
        }
    }
}

/// Location of a pizza.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Custody {
    /// The pizza does not exist yet.
    None,
    /// In a lane of a device.
    On(Place),
    /// Being moved from one lane to another.
    Between(Place, Place),
    /// Packed, and on the counter.
    Counter,
    /// Unknown.
    Unknown,
}

/// A lane of a device.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Place {
    pub device: DeviceId,
    pub lane: Lane,
}

impl std::fmt::Display for Place {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}/{}", self.device, self.lane)
    }
}

/// Reservation of the after-oven robot that will take a pizza out of its oven.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Exit {
    /// Reserved robot.
    pub device: DeviceId,
    /// Time at which the reservation starts, in kitchen time.
    pub from: Millis,
    /// Time at which the reservation ends, in kitchen time.
    pub until: Millis,
}

/// A pending inspection that blocks a pizza's next step.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OpenGate {
    /// Inspection whose verdict the pizza is waiting for.
    pub job: Job,
    /// Number of inspections so far.
    pub looks: u8,
    /// Kitchen time at which the pizza began to wait.
    pub since: Millis,
    /// ID of the incident requesting a manual verdict, if any.
    pub incident: Option<u64>,
}

/// Result of a camera or manual inspection of a completed step.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Judgement {
    /// Inspection that produced the verdict.
    pub job: Job,
    /// The verdict, or None if no verdict was given.
    pub verdict: Option<Verdict>,
    /// Kitchen time of the verdict.
    pub at: Millis,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub photo: Option<crate::Photo>,
}

/// The outcome that is recorded if an attempt is still running when its pizza is discarded.
pub const OVERTAKEN: &str = "OVERTAKEN";

/// A record of an attempt that has ended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PastAttempt {
    pub job: Job,
    /// Attempt number within the job.
    pub number: u32,
    pub device: DeviceId,
    /// Kitchen time when the attempt was opened.
    pub opened_at: Millis,
    /// Start time reported by the device, in kitchen time.
    pub started_at: Option<Millis>,
    /// Kitchen time when the attempt ended.
    pub ended_at: Millis,
    /// SUCCEEDED or the reason for the failure. OVERTAKEN if the attempt was still running when its pizza was discarded.
    pub outcome: String,
    /// Wall-clock time when the attempt ended. 0 in records from earlier releases.
    #[serde(default)]
    pub ended_wall: u64,
    /// Temperature that the device reported, in tenths of a degree Celsius.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub temp_dc: Option<i32>,
    /// True if the attempt's start or end time is only an estimate, because the report was late and contained no time measured by the
    /// device.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub is_estimated: bool,
}

/// A pizza in an open order. A discarded pizza is removed from the state, but its history stays in the order's record.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pizza {
    pub id: PizzaId,
    pub order: OrderId,
    pub recipe: RecipeId,
    /// The ordered item, if it has a size, options or a note.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub custom: Option<Box<Item>>,
    /// Allergens in the recipe and in the selected options.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub allergens: Allergens,
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub allergen_remarks: Option<Box<super::allergies::AllergenRemarks>>,
    /// Ingredients used by the recipe and by the selected options.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub uses: Amounts,
    /// Recipe version in effect when the pizza was started, or 0 if it has not been started.
    #[serde(default)]
    pub recipe_version: u32,
    pub state: PizzaState,
    /// Kitchen time of the last state change.
    pub since: Millis,
    pub custody: Custody,
    /// Promised completion time, in kitchen time.
    pub promised_at: Millis,
    /// True while the pizza's order is scheduled for later and not yet queued.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub is_scheduled: bool,
    /// Priority, inherited from the order.
    pub priority: i8,
    /// Time by which the pizza moves ahead in the queue. Only pizzas from before rules version 6 have one.
    pub work_ms: Millis,
    /// Kitchen time when the dough goes stale.
    pub stale_at: Option<Millis>,
    /// Reserved or occupied oven slot.
    pub oven: Option<Place>,
    /// Robot reservation for unloading the pizza.
    pub exit: Option<Exit>,
    /// Planned or reported end of the bake, in kitchen time.
    pub bake_end: Option<Millis>,
    /// Kitchen time when the pizza will burn if left in the oven.
    pub burn_at: Option<Millis>,
    /// Kitchen time when the oven reported the slot empty.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub left_oven_at: Option<Millis>,
    /// True once the oven has reported holding the pizza after a successful bake.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub was_seen_baked: bool,
    /// True if the oven reported a good bake while its thermometer was silent or showed a cold chamber. Since rules version 12.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub is_heat_unknown: bool,
    /// Deadline for the robot and the oven to agree on the pizza's location, in kitchen time.
    pub transfer_by: Option<Millis>,
    /// Pending inspection, if any.
    pub gate: Option<OpenGate>,
    /// Verdicts so far.
    pub judgements: Vec<Judgement>,
    /// Number of attempts so far, by job.
    pub tries: BTreeMap<Job, u32>,
    /// Devices that failed while handling this pizza or an earlier pizza for the same item.
    pub failed_on: BTreeSet<DeviceId>,
    /// ID of the incident that must be resolved before the pizza can start. None unless the pizza is parked.
    pub parked: Option<u64>,
    /// ID of the incident raised to locate the pizza, if any.
    pub incident: Option<u64>,
    /// True if the time spent in this state is unknown, for example after a cold start of all replicas.
    pub unmeasured: bool,
    /// Attempts that have ended.
    pub history: Vec<PastAttempt>,
}

impl Pizza {
    /// Creates a queued pizza.
    pub fn new(id: PizzaId, order: &super::order::Order, item: Item, now: Millis) -> Self {
        Self {
            id,
            order: order.id.clone(),
            recipe: item.recipe.clone(),
            custom: (!item.is_plain()).then(|| Box::new(item)),
            allergens: Allergens::new(),
            allergen_remarks: None,
            uses: Amounts::new(),
            recipe_version: 0,
            state: PizzaState::Queued,
            since: now,
            custody: Custody::None,
            promised_at: order.promised_at,
            is_scheduled: order.is_scheduled,
            priority: order.priority,
            work_ms: 0,
            stale_at: None,
            oven: None,
            exit: None,
            bake_end: None,
            burn_at: None,
            left_oven_at: None,
            was_seen_baked: false,
            is_heat_unknown: false,
            transfer_by: None,
            gate: None,
            judgements: Vec::new(),
            tries: BTreeMap::new(),
            failed_on: BTreeSet::new(),
            parked: None,
            incident: None,
            unmeasured: false,
            history: Vec::new(),
        }
    }

    /// Returns the item as it was ordered.
    pub fn item(&self) -> Item {
        self.custom.as_deref().cloned().unwrap_or_else(|| self.recipe.clone().into())
    }

    pub fn size(&self) -> Option<&crate::ids::OptionId> {
        self.custom.as_ref()?.size.as_ref()
    }

    /// Returns true if the pizza has not been started, and is not scheduled for later.
    pub fn is_in_queue(&self) -> bool {
        self.state == PizzaState::Queued && !self.is_scheduled
    }

    /// Returns true if the pizza counts towards `Pizzas::count_open`.
    pub(crate) fn is_open(&self) -> bool {
        self.state != PizzaState::Packed && !self.is_scheduled
    }

    /// Returns the lane that holds the pizza, if any.
    pub fn place(&self) -> Option<&Place> {
        match &self.custody {
            Custody::On(place) => Some(place),
            Custody::None | Custody::Between(..) | Custody::Counter | Custody::Unknown => None,
        }
    }
}
