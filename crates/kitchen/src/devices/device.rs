//! The kitchen's view of a device, and the checks that decide whether it can take work.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

pub use super::contents::discards::DiscardTries;
use super::ovens::belt::Ride;
use crate::command::Life;
use crate::ids::{DeviceId, Epoch, InstructionId, Lane, Millis, PizzaId};
use crate::message::FactsFlaw;
use crate::recipe::SPAN_MS_MAX;
use crate::report::{AttemptId, Condition, Content, Mode};
use crate::vocabulary::{Action, DeviceKind};
use crate::{Conveyor, Layout};

/// Facts that a device declares about itself.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Facts {
    pub kind: DeviceKind,
    /// Manufacturer and model. For display only.
    pub model: String,
    pub firmware: String,
    /// Version of the device protocol.
    pub protocol: u32,
    /// Kitchen zone in which the device is located. Empty if none.
    pub zone: String,
    /// Lane numbers of the device's grippers, oven slots or camera views.
    pub lanes: Vec<Lane>,
    pub actions: Vec<ActionFact>,
    /// The steps that a camera can inspect. An empty list means all steps.
    pub stages: Vec<String>,
    /// Heartbeat interval.
    pub heartbeat_ms: Millis,
    /// Grace period that begins when the device's last lease expires. A task that is waiting for its `after` condition may still start
    /// during this period.
    #[serde(default)]
    pub orphan_ms: Millis,
    /// Belt of a conveyor oven.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub conveyor: Option<Conveyor>,
    #[serde(default, skip_serializing_if = "Layout::is_plain")]
    pub layout: Layout,
    /// Present if the robot can be sent home.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub home: Option<crate::HomeFact>,
    /// True if a cancellation stops a transfer that has started.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub aborts_transfers: bool,
}

/// Upper limit for `orphan_ms`, as defined by the device protocol.
const ORPHAN_MS_MAX: Millis = 600_000;

/// An action that a device can perform, and how long it takes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ActionFact {
    pub action: Action,
    /// Typical duration of the action. Used if a task's instruction does not specify a duration.
    pub typ_ms: Millis,
    /// Watchdog timeout for the action.
    pub max_ms: Millis,
}

impl Facts {
    /// Returns true if the device declares this action.
    pub fn can(&self, action: Action) -> bool {
        self.actions.iter().any(|a| a.action == action)
    }

    /// Validates the declared facts. Every replica does arithmetic on these durations, so an unbounded value could overflow and
    /// crash all replicas.
    pub fn check(&self) -> Result<(), String> {
        self.validate().map_err(|flaw| flaw.to_string())
    }

    pub(crate) fn validate(&self) -> Result<(), FactsFlaw> {
        if let Some(action) = self.foreign_action() {
            return Err(FactsFlaw::ForeignAction { kind: self.kind, action });
        }
        if self.conveyor.is_some() && self.kind != DeviceKind::Oven {
            return Err(FactsFlaw::ConveyorWithoutOven { kind: self.kind });
        }
        self.conveyor.as_ref().map_or(Ok(()), Conveyor::validate).map_err(FactsFlaw::Conveyor)?;
        if self.lanes.is_empty() || self.lanes.len() > 16 {
            return Err(FactsFlaw::Lanes { lanes: self.lanes.len() });
        }
        self.layout
            .validate(self.kind, &self.lanes, self.conveyor, |action| self.can(action))
            .map_err(FactsFlaw::Layout)?;
        if !(20..=60_000).contains(&self.heartbeat_ms) {
            return Err(FactsFlaw::Heartbeat { ms: self.heartbeat_ms });
        }
        if self.orphan_ms > ORPHAN_MS_MAX {
            return Err(FactsFlaw::OrphanTime { ms: self.orphan_ms, max: ORPHAN_MS_MAX });
        }
        if self.zone.len() > 48 || self.stages.len() > 8 || self.actions.len() > 32 {
            return Err(FactsFlaw::TooLarge);
        }
        if let Some(ms) = self.home.map(|home| home.typ_ms.max(home.max_ms)).filter(|ms| *ms > SPAN_MS_MAX) {
            return Err(FactsFlaw::HomeTime { ms, max: SPAN_MS_MAX });
        }
        match self.actions.iter().find(|a| a.typ_ms > SPAN_MS_MAX || a.max_ms > SPAN_MS_MAX) {
            Some(fact) => {
                Err(FactsFlaw::ActionTime { action: fact.action, ms: fact.typ_ms.max(fact.max_ms), max: SPAN_MS_MAX })
            }
            None => Ok(()),
        }
    }

    /// Returns the first declared action that is invalid for this kind of device, if any.
    pub(crate) fn foreign_action(&self) -> Option<Action> {
        self.actions.iter().map(|a| a.action).find(|a| !actions_of(self.kind).contains(a))
    }
}

/// Returns the actions that this kind of device can perform.
pub fn actions_of(kind: DeviceKind) -> &'static [Action] {
    match kind {
        DeviceKind::BeforeOven => &[Action::Prep, Action::Load, Action::Discard],
        DeviceKind::AfterOven => &[Action::Unload, Action::Finish, Action::Discard, Action::Shelve],
        DeviceKind::Both => {
            &[Action::Prep, Action::Load, Action::Unload, Action::Finish, Action::Discard, Action::Shelve]
        }
        DeviceKind::Oven => &[Action::Bake],
        DeviceKind::Camera => &[Action::Inspect],
        DeviceKind::Human => &[
            Action::Prep,
            Action::Load,
            Action::Unload,
            Action::Finish,
            Action::Discard,
            Action::Shelve,
            Action::Inspect,
        ],
    }
}

/// Administrative status of a device. Set by an operator, or automatically if `adopt_at_once` is enabled.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum Standing {
    /// Announced, but not adopted yet.
    Pending,
    /// Accepted as part of the kitchen.
    Adopted,
    /// Finishing current work. No new work is assigned.
    Draining,
    /// Out of service for maintenance.
    Maintenance,
    /// Removed, until an operator adopts it again.
    Retired,
}

/// Recovery phase of a device after a failure.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum Recovery {
    /// Ready for work.
    Ready,
    /// The device's lanes must be cleared first, for example after a reboot.
    Clearing,
    /// Waiting for the result of this self-test instruction.
    SelfTest(InstructionId),
    /// Limited to a single trial task.
    Trial,
}

/// A suspension imposed on a device after repeated failures.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Quarantine {
    /// Expiry time. None if the device must be released manually.
    pub until: Option<Millis>,
}

/// A recorded failure.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Failure {
    pub at: Millis,
    /// The item that failed: its order number, and its position in the order. Used to determine whether the recipe or the robot is at
    /// fault.
    pub item: Option<(u64, u16)>,
}

/// Contents of a lane, and the attempts that may still be using it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LaneState {
    /// Content, as reported by the device.
    pub content: Option<Content>,
    /// The open attempts that are using the lane.
    pub busy: BTreeSet<AttemptId>,
    /// ID of the incident that is blocking the lane. The lane stays blocked until it is cleared by hand.
    pub blocked: Option<u64>,
    /// Progress of this lane's pizza, if the device is a conveyor.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ride: Option<Ride>,
    /// On a topping line, the kitchen time at which this lane's latest pizza was started.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub entered_at: Millis,
    /// The pizza that an object without a name in this lane is taken for.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub recalled: Option<PizzaId>,
    /// The tries to discard the lane's latest discarded pizza.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub discards: Option<DiscardTries>,
}

/// A robot's own word about its position, while it stands still.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Position {
    /// The robot does not say that it is inside a place.
    #[default]
    Unstated,
    /// It says so. Before the kitchen time `counts_from`, its sensor may only be late.
    NotClear { counts_from: Millis },
    /// A person has said twice that it is out. Its sensor counts as broken until it shows the arm clear again.
    Overruled,
}

impl LaneState {
    /// Returns true if a pizza can be put into the lane.
    pub fn is_free(&self) -> bool {
        self.content.is_none() && self.busy.is_empty() && self.blocked.is_none()
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Device {
    pub id: DeviceId,
    pub facts: Facts,
    pub standing: Standing,
    /// True if an operator has put the device on hold.
    pub held: bool,
    pub life: Life,
    /// Boot ID, chosen at random when the device powers up.
    pub boot: Option<u64>,
    /// Revision of the latest report.
    pub rev: u64,
    /// Earlier boot IDs, oldest first.
    pub former_boots: Vec<u64>,
    /// Times at which recent messages with a stale boot ID arrived. They are used to detect that two devices share a device ID.
    pub flips: Vec<Millis>,
    pub mode: Mode,
    pub condition: Condition,
    /// True while the device reports an emergency stop.
    pub estop: bool,
    /// Highest epoch that the device has seen.
    pub fence: Epoch,
    /// Active error codes.
    pub errors: Vec<String>,
    pub lanes: BTreeMap<Lane, LaneState>,
    /// Failures within `failure_window_ms`.
    pub failures: Vec<Failure>,
    pub failures_total: u64,
    /// Number of times the device has been quarantined. Each quarantine lasts longer than the previous one.
    pub quarantines: u32,
    pub quarantine: Option<Quarantine>,
    pub recovery: Recovery,
    /// Number of steps that succeeded.
    pub successes_total: u64,
    /// Time at which the backoff period ends. Set when the device refuses a task or lets one expire.
    pub rest_until: Option<Millis>,
    /// Number of refusals since the last success.
    #[serde(default)]
    pub refusals: u32,
    /// True if the device has rebooted but its hardware may still be executing instructions from before the reboot.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub starts_up: bool,
    /// Reason why the device is considered lost even though it sends heartbeats.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub uncontrolled: Option<crate::Uncontrolled>,
    /// Earliest kitchen time at which the next pizza may enter a topping line, or the first row of a conveyor.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub entry_free_at: Millis,
    /// Hopper levels reported by the device.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub hoppers: crate::dish::Amounts,
    /// Temperature that an oven has reported for its chamber, in degrees Celsius.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub chamber_c: Option<i32>,
    /// Kitchen time since which an oven has been too cold for every recipe.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub preheating_since: Option<Millis>,
    /// Kitchen time since which an oven that had a temperature has reported none. Since rules version 12.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unmeasured_since: Option<Millis>,
    /// The device's own words about its last failed task, until it completes a step of a pizza.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub complaint: String,
    /// None while the device is clean, or needs no cleaning.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cleaning: Option<super::cleaning::Cleaning>,
    /// Like `entry_free_at`, for the other rows of a conveyor.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub rows_free_at: BTreeMap<u8, Millis>,
    /// True until the device has answered the instruction that ends its hold.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub awaits_resume: bool,
    /// Selected program of an oven that has several, if it is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub program: Option<super::ovens::programs::Program>,
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub position: Position,
    /// Kitchen time at which a pizza last fell off a conveyor.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub last_fall_at: Millis,
    /// True for an arm that waits for a person's all-clear, and for an oven that is switched off until then. Since rules version 12.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub awaits_all_clear: bool,
    /// True while a robot is on hold because its task is in a locked station. Since rules version 12.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub is_held_by_lock: bool,
}

impl Device {
    /// Creates the record of a device that has just announced itself.
    pub fn new(id: DeviceId, facts: Facts, standing: Standing) -> Self {
        let lanes = facts.lanes.iter().map(|lane| (*lane, LaneState::default())).collect();
        Self {
            id,
            facts,
            standing,
            held: false,
            life: Life::Live,
            boot: None,
            rev: 0,
            former_boots: Vec::new(),
            flips: Vec::new(),
            mode: Mode::Startup,
            condition: Condition::Idle,
            estop: false,
            fence: Epoch(0),
            errors: Vec::new(),
            lanes,
            failures: Vec::new(),
            failures_total: 0,
            quarantines: 0,
            quarantine: None,
            recovery: Recovery::Ready,
            successes_total: 0,
            rest_until: None,
            refusals: 0,
            starts_up: false,
            uncontrolled: None,
            entry_free_at: 0,
            hoppers: BTreeMap::new(),
            chamber_c: None,
            preheating_since: None,
            unmeasured_since: None,
            complaint: String::new(),
            cleaning: None,
            rows_free_at: BTreeMap::new(),
            awaits_resume: false,
            program: None,
            position: Position::Unstated,
            last_fall_at: 0,
            awaits_all_clear: false,
            is_held_by_lock: false,
        }
    }

    /// Returns true if the device counts towards the kitchen's capacity: it is adopted and alive, and can work now or soon.
    pub fn is_up(&self) -> bool {
        self.standing == Standing::Adopted
            && matches!(self.life, Life::Live | Life::Suspect)
            && self.boot.is_some()
            && self.quarantine.is_none()
            && self.preheating_since.is_none()
            && self.unmeasured_since.is_none()
            && !self.awaits_all_clear
            && self.cleaning_phase() != super::cleaning::Phase::Drained
            && !self.held
            && !self.estop
            && self.mode == Mode::Automatic
            && !matches!(self.condition, Condition::Aborted | Condition::Stopped)
            && matches!(self.recovery, Recovery::Ready | Recovery::Trial | Recovery::SelfTest(_))
    }

    /// Returns true if a robot is carrying out a task, and needs no person before it can take new work.
    pub fn is_clearing_up(&self) -> bool {
        let is_busy = self.lanes.values().any(|lane| !lane.busy.is_empty());
        is_busy && !self.facts.can(crate::Action::Bake) && Self { recovery: Recovery::Ready, ..self.clone() }.is_up()
    }

    /// Returns true if the device can be given new work under this epoch.
    pub(crate) fn may_work(&self, epoch: Epoch) -> bool {
        let trial_running = || self.lanes.values().any(|lane| !lane.busy.is_empty());
        self.is_up()
            && self.life == Life::Live
            && self.fence == epoch
            && self.rest_until.is_none()
            && match self.recovery {
                Recovery::Ready => true,
                Recovery::Trial => !trial_running(),
                Recovery::Clearing | Recovery::SelfTest(_) => false,
            }
    }

    /// Returns true if the device can keep working on the pizzas it already holds. Draining and quarantine do not prevent this.
    pub(crate) fn may_continue(&self, epoch: Epoch) -> bool {
        matches!(self.standing, Standing::Adopted | Standing::Draining)
            && self.life == Life::Live
            && self.fence == epoch
            && self.rest_until.is_none()
            && !self.awaits_all_clear
            && !self.held
            && !self.estop
            && self.mode == Mode::Automatic
            && matches!(self.condition, Condition::Idle | Condition::Execute)
            && !matches!(self.recovery, Recovery::SelfTest(_))
    }

    /// Returns true while the device is in backoff after consecutive refusals. No urgent steps are planned for it during that
    /// time. A single refusal does not count, because the cause is often transient.
    pub(crate) fn keeps_refusing(&self) -> bool {
        self.rest_until.is_some() && self.refusals > 1
    }

    /// Returns the first free lane.
    pub fn free_lane(&self) -> Option<Lane> {
        self.lanes.iter().find(|(_, l)| l.is_free()).map(|(lane, _)| *lane)
    }

    /// Returns a one-word summary of what the device is doing or why it is unavailable.
    pub fn state_word(&self) -> &'static str {
        match self.standing {
            Standing::Pending => return "PENDING",
            Standing::Maintenance => return "MAINTENANCE",
            Standing::Retired => return "RETIRED",
            Standing::Adopted | Standing::Draining => {}
        }
        match self.life {
            Life::Lost if self.uncontrolled.is_some() => return "UNCONTROLLED",
            Life::Lost => return "LOST",
            Life::Stuck => return "STUCK",
            Life::Suspect => return "SUSPECT",
            Life::Live => {}
        }
        if self.quarantine.is_some() || (self.recovery == Recovery::Clearing && !self.awaits_all_clear) {
            "QUARANTINED"
        } else if self.boot.is_none() {
            "SUSPECT"
        } else if self.held || self.estop || self.condition == Condition::Held {
            "HELD"
        } else if self.mode != Mode::Automatic || !matches!(self.condition, Condition::Idle | Condition::Execute) {
            "SUSPENDED"
        } else if self.standing == Standing::Draining || self.cleaning_phase() == super::cleaning::Phase::Drained {
            "DRAINING"
        } else if self.unmeasured_since.is_some() || self.awaits_all_clear {
            "SUSPENDED"
        } else if self.preheating_since.is_some() {
            "PREHEATING"
        } else if self.lanes.values().any(|l| !l.is_free()) {
            "BUSY"
        } else {
            "IDLE"
        }
    }
}
