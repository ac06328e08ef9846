//! Reasons why a device, an order or an incident changed.

use serde::{Deserialize, Serialize};

use crate::ids::IngredientId;
use crate::{AttemptId, Decision, Job, PizzaId, RecipeId, Uncontrolled};

/// The reason why the state of a device changed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[serde(rename_all = "snake_case")]
pub(crate) enum DeviceReason {
    #[error("it announced itself")]
    Announced,
    #[error("requested by {actor}")]
    Requested { actor: String },
    #[error("{actor} ended their hold, but others remain")]
    OtherHoldsRemain { actor: String },
    #[error("it left zone {zone} during a hold")]
    LeftHeldZone { zone: String },
    #[error("it missed heartbeats")]
    HeartbeatsMissed,
    #[error("its heartbeats have resumed")]
    HeartbeatsResumed,
    #[error("no heartbeats on any broker")]
    Silent,
    #[error("it rebooted")]
    Rebooted,
    #[error("it rebooted, and its machine may still move")]
    StartingUp,
    #[error("two devices have this ID")]
    Twin,
    #[error("{}", .cause.describe())]
    Uncontrolled { cause: Uncontrolled },
    #[error("this cluster has yielded to another")]
    ClusterYielded,
    #[error("its task is making no progress")]
    NoProgress,
    #[error("too many failures")]
    TooManyFailures,
    #[error("it failed its trial task")]
    TrialFailed,
    #[error("its self-test was refused or failed")]
    SelfTestFailed,
    #[error("its self-test timed out")]
    SelfTestTimedOut,
    #[error("it passed its self-test, and gets a trial task")]
    SelfTestPassed,
    #[error("the recipe caused its failures")]
    RecipeAtFault,
    #[error("its quarantine has ended")]
    QuarantineEnded,
    #[error("it had finished its task in time")]
    BlameWithdrawn,
    #[error("it is emptied, because a pizza may have fallen off it")]
    LineInDoubt,
    #[error("it no longer reports its temperature")]
    TemperatureMissing,
    #[error("it reports its temperature again")]
    TemperatureReported,
    #[error("staff let it bake without a thermometer")]
    TemperatureWaived,
    #[error("it waits until a person says that everyone is clear")]
    AwaitsAllClear,
    #[error("it no longer waits for a person's all-clear")]
    AllClearGiven,
    #[error("it is too cold")]
    TooCold,
    #[error("it is no longer preheating")]
    Preheated,
    #[error("it is due for cleaning")]
    CleaningDue,
    #[error("it no longer waits for cleaning")]
    CleaningOver,
}

/// A failure that is recorded against a device.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[serde(rename_all = "snake_case")]
pub(crate) enum DeviceFault {
    #[error("{attempt} {code}")]
    Task { attempt: AttemptId, code: String },
    #[error("{pizza} was judged bad after {}", .job.as_str())]
    JudgedBad { pizza: PizzaId, job: Job },
    #[error("refuses everything: {code}")]
    RefusesEverything { code: String },
    #[error("lost in the middle of a task")]
    LostDuringTask,
    #[error("rebooted in the middle of a task")]
    RebootedDuringTask,
    #[error("stuck")]
    Stuck,
}

/// The reason why the kitchen cancelled, returned or failed an order.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[serde(rename_all = "snake_case")]
pub(crate) enum OrderReason {
    #[error("the backend took it back")]
    Revoked,
    #[error("this kitchen has a local order of that id")]
    IdUsedLocally,
    #[error("the kitchen is {status}")]
    KitchenDown { status: String },
    #[error("ingredient {ingredient} is sold out")]
    SoldOut { ingredient: IngredientId },
    #[error("its last pizza was cancelled")]
    LastPizzaCancelled,
    #[error("it fails on different devices")]
    ItemFails,
    #[error("the kitchen is closed at that time")]
    Closed,
    #[error("it was overdue")]
    Overdue,
    #[error("no oven can bake {recipe}")]
    NoOven { recipe: RecipeId },
    #[error("its pizzas were written off")]
    WrittenOff,
}

/// The way in which an incident was closed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Ending {
    #[error("{0:?}")]
    Decided(Decision),
    #[error("nobody answered in time")]
    TimedOut,
    #[error("it was found")]
    PizzaFound,
    #[error("the oven has it")]
    PizzaInOven,
    #[error("the oven reports that it is out")]
    PizzaOutOfOven,
    #[error("the pizza was discarded")]
    PizzaDiscarded,
    #[error("a camera judged it after all")]
    PizzaJudged,
    #[error("the device says that the lane is empty")]
    LaneEmpty,
    #[error("the device is gone")]
    DeviceRetired,
    #[error("only one device uses the ID now")]
    TwinSilent,
    #[error("it no longer applies to any device")]
    DevicesControlled,
    #[error("one incident now covers all such devices")]
    Merged,
    #[error("a newer incident replaces it")]
    Replaced,
    #[error("the level has changed")]
    LevelChanged,
    #[error("the order was closed")]
    OrderClosed,
    #[error("it is no longer preheating")]
    Preheated,
    #[error("the order has a new time")]
    OrderMoved,
    #[error("no order is stranded any more")]
    NoOrderStranded,
    #[error("the device no longer needs cleaning")]
    NotDue,
    #[error("a robot was sent instead")]
    RobotSent,
    #[error("the allergen is declared again")]
    AllergenDeclared,
    #[error("the robot reports that it is out of the way")]
    RobotClear,
    #[error("the stopped robot was sent home")]
    RobotSentHome,
    #[error("no conflict is left without a decision")]
    NoConflict,
    #[error("the oven has confirmed the bake after all")]
    BakeConfirmed,
    #[error("the oven reports its temperature again, or is out of service")]
    TemperatureReported,
    #[error("no arm waits for it any more")]
    NoArmWaits,
    #[error("the hold has ended, so a robot may do it")]
    HoldEnded,
}
