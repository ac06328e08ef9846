//! Events that `apply` returns for logs, metrics, event streams and tests. They only describe what happened: devices get their
//! instructions from the outbox.

use serde::{Deserialize, Serialize};

use super::command::Source;
use super::ids::{DeviceId, Epoch, InstructionId, NodeId, OrderId, PizzaId, TokenId};
use super::report::AttemptId;
use super::rules::Rules;
use crate::orders::order::OrderStatus;
use crate::orders::pizza::{DiscardReason, PizzaState};
use crate::people::access::Role;

/// Something that happened in the kitchen.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "event", rename_all = "snake_case")]
pub enum Event {
    /// A node took charge.
    InCharge { node: NodeId, epoch: Epoch },
    /// The replicas switched to a newer rules version.
    RulesRaised { rules: Rules },
    /// An order was accepted.
    OrderAccepted {
        order: OrderId,
        /// Number of pizzas.
        pizzas: u32,
        source: Source,
    },
    /// The status of an order changed.
    OrderChanged { order: OrderId, status: OrderStatus },
    /// The items of an order changed. `pizzas` is the new number of pizzas.
    OrderAmended { order: OrderId, pizzas: u32 },
    /// A scheduled order entered the queue.
    OrderReleased { order: OrderId },
    /// The state of a pizza changed.
    PizzaChanged { pizza: PizzaId, order: OrderId, from: PizzaState, to: PizzaState },
    /// A pizza was discarded.
    PizzaDiscarded {
        pizza: PizzaId,
        order: OrderId,
        reason: DiscardReason,
        /// ID of the remake, if any.
        remade_as: Option<PizzaId>,
    },
    /// An attempt was opened, and its instruction was added to the outbox.
    AttemptOpened { attempt: AttemptId, device: DeviceId, instruction: InstructionId },
    /// A device reported the start of an attempt.
    AttemptStarted { attempt: AttemptId, device: DeviceId },
    /// The result of an attempt is unknown, for example because its device was lost.
    AttemptUnknown { attempt: AttemptId, device: DeviceId },
    /// An attempt is confirmed to have ended.
    AttemptEnded {
        attempt: AttemptId,
        device: DeviceId,
        /// SUCCEEDED, or the reason for the failure.
        outcome: String,
    },
    /// A pizza moved on to its next step without an inspection verdict.
    Unverified { pizza: PizzaId, step: String },
    /// A device announced itself.
    DeviceAnnounced { device: DeviceId },
    /// The state of a device changed.
    DeviceChanged { device: DeviceId, state: String, why: String },
    /// A failure was recorded for a device.
    DeviceFailed {
        device: DeviceId,
        /// Description of the failure.
        what: String,
    },
    /// A device failed too often. The backend is notified.
    Escalated {
        device: DeviceId,
        /// Number of failures within the failure window.
        failures: u32,
    },
    /// An incident was raised and needs an operator's decision.
    IncidentRaised {
        /// Incident ID.
        incident: u64,
        question: String,
    },
    /// An incident was closed, by a person or automatically.
    IncidentClosed {
        /// Incident ID.
        incident: u64,
        answer: String,
    },
    /// The status of the kitchen changed.
    KitchenChanged {
        /// NORMAL, DEGRADED, DRAINING or OUT_OF_ORDER. The text also lists any stages that lack devices.
        status: String,
    },
    /// A recipe was added or changed.
    RecipeChanged { recipe: String, version: u32 },
    /// The menu changed: something was marked as sold out or available, the counted stock changed, or a recipe was removed.
    MenuChanged { article: String, change: String },
    /// An API token was added.
    TokenAdded {
        token: TokenId,
        /// Owner of the token.
        name: String,
        role: Role,
        /// Person or program that added the token.
        actor: String,
    },
    /// An API token was revoked.
    TokenRevoked {
        token: TokenId,
        /// Owner of the token.
        name: String,
        /// Person or program that revoked the token.
        actor: String,
    },
}

impl Event {
    /// Returns a copy of a stored event without a guest's allergens and words.
    pub fn without_guest(&self) -> Self {
        let mut event = self.clone();
        if let Self::IncidentRaised { question, .. } = &mut event
            && let Some(erased) = crate::message::erase_text(question)
        {
            *question = erased;
        }
        event
    }

    /// Returns a copy of a stored event whose text is readable. Every role and every log may see it.
    pub fn render(&self) -> Self {
        let mut event = self.without_guest();
        if let Self::DeviceChanged { why: text, .. }
        | Self::DeviceFailed { what: text, .. }
        | Self::IncidentRaised { question: text, .. }
        | Self::IncidentClosed { answer: text, .. }
        | Self::MenuChanged { change: text, .. } = &mut event
        {
            *text = crate::render_text(text);
        }
        event
    }
}
