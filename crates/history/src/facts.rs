//! History record types. Each fact is one line, with a timestamp and the participant that recorded it.

use serde::{Deserialize, Serialize};

use super::DeviceFact;

/// One line of a history. Each variant has its own key: `device`, `client`, `replica`, `broker`, `backend` or `fault`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(untagged)]
#[expect(clippy::large_enum_variant, reason = "nearly all facts come from devices")]
pub enum Fact {
    /// Recorded by a device when it performs a physical action or receives a message.
    Device(DeviceFact),
    /// Recorded by a client of the API.
    Client(ClientFact),
    /// Recorded by a controller.
    Replica(ReplicaFact),
    /// Recorded by the process that runs a broker.
    Broker(BrokerFact),
    /// Recorded by the main backend.
    Backend(BackendFact),
    /// Recorded by the fault injector.
    Fault(FaultFact),
}

impl Fact {
    /// Returns the time of the fact in milliseconds (CLOCK_BOOTTIME).
    pub fn t_ms(&self) -> u64 {
        match self {
            Self::Device(fact) => fact.t_ms,
            Self::Client(fact) => fact.t_ms,
            Self::Replica(fact) => fact.t_ms,
            Self::Broker(fact) => fact.t_ms,
            Self::Backend(fact) => fact.t_ms,
            Self::Fault(fact) => fact.t_ms,
        }
    }
}

/// The start or the end of a call to the order API.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClientFact {
    /// Time in milliseconds (CLOCK_BOOTTIME).
    pub t_ms: u64,
    /// Name of the client.
    pub client: String,
    /// Call number, unique within a history.
    pub call: u64,
    #[serde(flatten)]
    pub step: Step,
}

/// Phase of a call: invocation or return.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "step", rename_all = "snake_case")]
pub enum Step {
    /// The client sent the request.
    Invoke {
        /// ID of the target node.
        node: u64,
        ask: Ask,
    },
    /// The client received a response, or gave up.
    Return { answer: Answer },
}

/// A request to the order API.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "op", rename_all = "snake_case")]
pub enum Ask {
    /// Changes or reads the availability of a recipe.
    Menu { recipe: String, ask: crate::MenuAsk },
    /// Places an order (PUT).
    Place {
        /// ID chosen by the client.
        order: String,
        /// Recipe IDs, one for each pizza.
        items: Vec<String>,
    },
    /// Reads an order (GET).
    Show {
        /// ID chosen by the client.
        order: String,
        /// True for `?consistency=stale`, which may return stale data.
        stale: bool,
    },
    /// Cancels an order.
    Cancel {
        /// ID chosen by the client.
        order: String,
    },
    /// Replaces the items of an order.
    Change { order: String, items: Vec<String> },
    /// Cancels one pizza. A `Change` request must not also remove the same pizza, because that would make the history ambiguous.
    CancelPizza { order: String, pizza: String, recipe: String },
    /// Changes a collected order back to READY.
    UndoCollection { order: String },
    /// Marks an order as collected.
    Collect {
        /// ID chosen by the client.
        order: String,
    },
}

impl Ask {
    /// Returns the order ID, or the recipe ID for a menu request.
    pub fn order(&self) -> &str {
        match self {
            Self::Menu { recipe, .. } => recipe,
            Self::Place { order, .. }
            | Self::Show { order, .. }
            | Self::Cancel { order }
            | Self::Collect { order }
            | Self::Change { order, .. }
            | Self::CancelPizza { order, .. }
            | Self::UndoCollection { order } => order,
        }
    }
}

/// The result of a request, as seen by the client.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "said", rename_all = "snake_case")]
pub enum Answer {
    /// The order exists: 201 (created) or 200 (already existed).
    Placed {
        /// Order number assigned by the kitchen.
        number: u64,
        /// True if the status was 201.
        created: bool,
    },
    /// The response contained the order.
    Shown {
        /// Order number assigned by the kitchen.
        number: u64,
        /// Status of the order: ACCEPTED, IN_PROGRESS, …
        status: String,
        /// Number and recipe of each item. Empty if they were not recorded.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        items: Vec<(u32, String)>,
    },
    /// The order was cancelled, collected or changed.
    Done,
    /// The request was refused for a business reason and had no effect.
    Refused {
        /// Problem type.
        problem: String,
        /// Order status, if the error response includes it.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        status: Option<String>,
    },
    /// The request failed and provably had no effect.
    NotApplied {
        /// Problem type, or a description of the failure.
        why: String,
    },
    /// The result is unknown: the request may have taken effect, may do so later, or may never do so.
    Unknown {
        /// Problem type, or a description of the failure.
        why: String,
    },
}

/// An event recorded by a controller.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReplicaFact {
    /// Time in milliseconds (CLOCK_BOOTTIME).
    pub t_ms: u64,
    /// ID of the node.
    pub replica: u64,
    #[serde(flatten)]
    pub deed: ReplicaEvent,
}

/// Kinds of events recorded by a controller.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "did", rename_all = "snake_case")]
pub enum ReplicaEvent {
    /// The controller's process started.
    Began,
    /// The controller took charge of the kitchen.
    TookCharge {
        /// Epoch of the controller's tenure.
        epoch: u64,
    },
    /// The controller is no longer in charge.
    TenureEnded {
        /// Epoch of the controller's tenure.
        epoch: u64,
    },
    /// The controller applied an entry from the kitchen's log and stored the result.
    Applied {
        /// Log index of the entry.
        index: u64,
        /// CRC-32 of the entry's effects: the changed rows and the emitted events.
        digest: u32,
        /// CRC-32 of the complete state after the entry; recorded only for some entries.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        state: Option<u32>,
        /// Description of an invariant that the state violates after this entry.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        broken: Option<String>,
    },
    /// The controller replaced its state with a snapshot from another replica.
    Installed {
        /// Last log index that the snapshot includes.
        index: u64,
        /// CRC-32 of the complete state.
        state: u32,
    },
}

/// An event that affects a broker.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BrokerFact {
    /// Time in milliseconds (CLOCK_BOOTTIME).
    pub t_ms: u64,
    /// Name of the broker.
    pub broker: String,
    pub did: BrokerEvent,
}

/// Kinds of events that affect a broker.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum BrokerEvent {
    /// The broker started accepting connections.
    Started,
    /// The broker was killed with SIGKILL.
    Killed,
    /// The broker's stored data was deleted.
    Wiped,
}

/// A request from a kitchen and its result, as recorded by the main backend.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackendFact {
    /// Time in milliseconds (CLOCK_BOOTTIME).
    pub t_ms: u64,
    /// Name of the backend.
    pub backend: String,
    /// ID of the outcome series. Sequence numbers are scoped to a series.
    pub series: String,
    /// Sequence number of the first outcome in the request. If the request contains no outcomes, this is the number that the next outcome
    /// will have.
    pub first: u64,
    /// Outcomes that the kitchen reported.
    pub outcomes: Vec<Outcome>,
    /// True if the backend stored the outcomes. The kitchen may not have received the backend's response.
    pub kept: bool,
}

/// An event that the kitchen reports to the backend.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Outcome {
    /// Sequence number within the series, starting at 1.
    pub number: u64,
    /// Order ID, if the outcome is about an order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub order: Option<String>,
    /// New status of the order, the kitchen or the device.
    pub status: String,
}

/// A fault that was injected or repaired.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FaultFact {
    /// Time in milliseconds (CLOCK_BOOTTIME).
    pub t_ms: u64,
    pub fault: Fault,
    /// IDs of the affected nodes, if any.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub nodes: Vec<u64>,
    /// True if one of the affected nodes was in charge.
    #[serde(default)]
    pub in_charge: bool,
    /// Human-readable description.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub note: String,
}

/// Kinds of faults, and their repairs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Fault {
    /// Controllers were killed with SIGKILL.
    Kill,
    /// Controllers were restarted.
    Restart,
    /// Processes were stopped with SIGSTOP.
    Pause,
    /// Processes were resumed with SIGCONT.
    Resume,
    /// A network link was cut.
    Cut,
    /// All network links were restored.
    Heal,
    /// Delayed messages from earlier tenures were delivered.
    Late,
    /// All devices lost power, and the pizzas in them were lost.
    PowerCut,
    /// One device was disconnected or reconnected.
    Device,
}
