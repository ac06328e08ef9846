//! The rules version identifies the behaviour of `apply`, and is part of the replicated state. Each release supports the rules
//! versions of all earlier releases.
//!
//! During a rolling upgrade, replicas running different releases apply the same log. A release that adds a command or changes the
//! effect of an existing entry must therefore do so under a new rules version. The old version stays in force until a log entry
//! switches to the new one. The node in charge proposes that entry once every member is running a release that supports the new
//! version (`leader::rules`). From then on, a node running an older release must stop.
//!
//! `Command::since` returns the rules version that a command needs. To add a version, see docs/develop/rules-versions.md.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::access::Role;
use super::command::{Command, Directive};
use super::item::is_plain_order;

/// Version of the state machine's behaviour.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Rules(pub u32);

impl Rules {
    /// Rules version of the first release.
    pub const FIRST: Self = Self(1);
    /// Old orders and food-safety records can be deleted from the archive (`retention`).
    pub const RETENTION: Self = Self(2);
    /// Food is discarded if its safety is in doubt. This version also adds task times measured by devices, a limit on baking times,
    /// incidents for disputed oven slots, and the `shop` role.
    pub const SAFE_FOOD: Self = Self(3);
    /// A robot can be given its unload instruction in advance, to be carried out when the bake ends (`timed_unload`).
    pub const TIMED_UNLOADS: Self = Self(4);
    /// Each hold, maintenance period and local order has an owner. The audit log is divided into sections, and `.` and `..` are refused as
    /// IDs.
    pub const OWNED_HOLDS: Self = Self(4);
    /// A retired device returns to service only when an operator adopts it.
    pub const READOPTION: Self = Self(5);
    /// Each cluster has a random ID (`cluster`). Devices that ignore this cluster's messages are treated as down (`devices::control`).
    pub const CLUSTER_ID: Self = Self(5);
    /// Ovens can be conveyors (`devices::belt`).
    pub const CONVEYORS: Self = Self(5);
    /// Refusal messages are stored with their new wording instead of the wording of older releases (`refusal`).
    pub const PLAIN_REFUSALS: Self = Self(6);
    /// Items have options and notes, recipes have ingredients, and dishes can be sold out (`menu`).
    pub const MENU: Self = Self(6);
    /// A device is told when a person has emptied one of its lanes.
    pub const CLEARED_LANES: Self = Self(6);
    /// Orders can be scheduled for later, given a name, and changed (`orders::later`, `orders::identity`, `orders::changes`).
    pub const ORDER_CHANGES: Self = Self(6);
    /// Status changes are queued for webhooks (`webhooks`).
    pub const WEBHOOKS: Self = Self(6);
    /// Load and prep jobs are scheduled using a stored plan and randomly sampled scenarios (`schedule::outlook`).
    pub const FUTURES: Self = Self(6);
    /// If a task times out because of a hold, no failure is recorded against its device (`work::held`).
    pub const BLAMELESS_HOLDS: Self = Self(6);
    /// A pizza is remade if a camera's verdict was lost, because the verdict may have been a rejection (`work::steps`).
    pub const LOST_VERDICTS: Self = Self(7);
    /// The planner avoids finishing scheduled orders too early or too late (`schedule::outlook`).
    pub const TIMED_ORDERS: Self = Self(7);
    /// The state records whether a new kitchen's set-up is complete, so that any leader can finish it.
    pub const RESUMABLE_SETUP: Self = Self(8);
    /// A bake at the wrong temperature has failed, and an oven at the wrong temperature gets no pizza (`devices::temperature`).
    pub const BAKE_TEMPERATURES: Self = Self(8);
    /// A camera's observations count, as well as the results of its tasks (`work::observations`).
    pub const OBSERVATIONS: Self = Self(8);
    /// The time that passes during an outage of all nodes counts towards every open order (`orders::outage`).
    pub const OUTAGE_TIME: Self = Self(8);
    /// An order that is long overdue waits for a person's decision (`orders::overdue`).
    pub const OVERDUE_ORDERS: Self = Self(8);
    /// An incident reports the orders that no oven can bake (`orders::stranded`).
    pub const STRANDED_ORDERS: Self = Self(8);
    /// Sizes don't scale single pieces, and omitted toppings take no stock (`menu::portions`).
    pub const EXACT_PORTIONS: Self = Self(8);
    /// A hold excuses a timeout only if it lasted long enough to explain it (`work::held`).
    pub const TIMED_HOLDS: Self = Self(8);
    /// Newest rules version that this release supports.
    pub const NEWEST: Self = Self(8);
}

impl Default for Rules {
    fn default() -> Self {
        Self::FIRST
    }
}

impl fmt::Display for Rules {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl Command {
    /// Returns the oldest rules version that supports this command and the fields that it uses. Under an older version, the
    /// command must not enter the log.
    pub fn since(&self) -> Rules {
        match self {
            Self::NoteSetup { .. } => Rules::RESUMABLE_SETUP,
            Self::RecordObservation { .. } => Rules::OBSERVATIONS,
            Self::RecordReport { report, .. } if report.chamber_c.is_some() => Rules::BAKE_TEMPERATURES,
            Self::TakeAssignment(assigned) if assigned.late_ms > 0 => Rules::OVERDUE_ORDERS,
            Self::ChangeOrder { .. } => Rules::ORDER_CHANGES,
            Self::PlaceOrder(crate::NewOrder { ticket, ready_wall, .. })
            | Self::TakeAssignment(crate::AssignedOrder { ticket, ready_wall, .. })
                if ready_wall.is_some() || !ticket.is_empty() =>
            {
                Rules::ORDER_CHANGES
            }
            Self::Configure { settings } => settings.since(),
            Self::PutRecipe { recipe } => recipe.since(),
            Self::ChangeMenu(_) => Rules::MENU,
            Self::PlaceOrder(new) if !is_plain_order(&new.items, &new.note) => Rules::MENU,
            Self::TakeAssignment(new) if !is_plain_order(&new.items, &new.note) => Rules::MENU,
            Self::RecordReport { report, .. } if !report.hoppers.is_empty() => Rules::MENU,
            Self::LimitBakes { .. } | Self::DirectDevice { directive: Directive::HeatOff, .. } => Rules::SAFE_FOOD,
            Self::AddToken { new, .. } if new.role == Role::Shop => Rules::SAFE_FOOD,
            Self::NoteAuditSent { .. } => Rules::OWNED_HOLDS,
            Self::ChangeWebhook(_) => Rules::WEBHOOKS,
            Self::IdentifyCluster { .. }
            | Self::NoteRival(_)
            | Self::RecordForeignReport { .. }
            | Self::NoteDeafDevice { .. }
            | Self::DecideIncident { decision: crate::Decision::TakeOver, .. } => Rules::CLUSTER_ID,
            Self::RecordFacts { facts, .. } if facts.conveyor.is_some() => Rules::CONVEYORS,
            Self::PlaceOrder(_)
            | Self::CancelOrder { .. }
            | Self::CollectOrder { .. }
            | Self::Drain { .. }
            | Self::HoldZone { .. }
            | Self::DirectDevice { .. }
            | Self::DecideIncident { .. }
            | Self::RemakePizza { .. }
            | Self::AddToken { .. }
            | Self::RevokeToken { .. }
            | Self::NoteTokenUse { .. }
            | Self::NoteAct { .. }
            | Self::TakeCharge { .. }
            | Self::RaiseRules { .. }
            | Self::RecordFacts { .. }
            | Self::RecordReport { .. }
            | Self::JudgeDevice { .. }
            | Self::DeadlinesDue
            | Self::FollowBackend(_)
            | Self::TakeAssignment(_) => Rules::FIRST,
        }
    }
}
