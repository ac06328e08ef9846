//! Commands that are proposed to the Raft log, and their replies.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::ids::{DeviceId, Epoch, InstructionId, Millis, NodeId, OrderId, PizzaId, TokenId};
use super::recipe::Recipe;
use super::refusal::Refusal;
use super::report::Report;
use super::rules::Rules;
use super::settings::Settings;
use super::{ClusterId, Item, MenuChange, Rival};
use crate::backend::assignment::{AssignedOrder, BackendAnswer};
use crate::devices::device::Facts;
use crate::people::access::NewToken;
use crate::people::audit::AuditContext;
use crate::people::incident::Decision;

/// An entry in the Raft log: a command with the proposer's timestamp.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry {
    /// Replicated kitchen time. It is monotonic, so it is used for all timeouts and deadlines.
    pub at: Millis,
    /// Wall-clock time on which the replicas agree, in milliseconds since 1970. It affects decisions in only two cases: when handling times
    /// entered by users, and when recovering from an outage of all nodes.
    pub wall: u64,
    /// Epoch of the tenure in which the command was proposed. None for requests from clients and operators.
    pub epoch: Option<Epoch>,
    /// The API caller, and the reason that the caller gave for the request. Both are recorded in the audit log. The caller is
    /// also used to check who owns a hold or an order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub asked: Option<AuditContext>,
    pub command: Command,
}

impl Entry {
    /// Returns the API caller. If the entry did not come through the API, returns a default context with `actor` as the caller's name.
    pub(crate) fn caller_or(&self, actor: &str) -> AuditContext {
        self.asked.clone().unwrap_or_else(|| AuditContext { actor: actor.to_owned(), ..AuditContext::default() })
    }
}

/// Maximum time from placing an order to its promised completion: one day.
pub const PROMISE_MS_MAX: Millis = 24 * 3_600_000;

/// A command to the kitchen. Commands marked "Tenure" are accepted only with the current epoch.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Command {
    /// Places an order at this kitchen.
    PlaceOrder(NewOrder),
    /// Cancels an order.
    CancelOrder {
        order: OrderId,
        /// Reason, recorded with the order.
        reason: String,
    },
    /// Marks an order as handed over to the customer.
    CollectOrder { order: OrderId },
    /// Changes an accepted order.
    ChangeOrder { order: OrderId, change: crate::OrderChange },
    /// Adds or changes a recipe.
    PutRecipe {
        /// The complete recipe.
        recipe: Recipe,
    },
    /// Marks something as sold out or available, updates the stock, or removes a recipe.
    ChangeMenu(MenuChange),
    /// Changes many recipes, or counts many ingredients, in one step.
    EditMenu(crate::menu::MenuEdit),
    /// Tenure: sets when the daily numbers start again, as configured on the node in charge.
    SetBusinessDay(crate::BusinessDay),
    /// Throws away a pizza, and removes its item from the order.
    WriteOffPizza { pizza: PizzaId, actor: String, reason: String },
    /// Records that a person has cleaned a device.
    ConfirmCleaning { device: DeviceId, actor: String, reason: String },
    /// Replaces the site's settings.
    Configure {
        /// The complete settings.
        settings: Settings,
    },
    /// Replaces the opening hours. None means always open.
    PutHours { hours: Option<crate::hours::Hours> },
    /// Tenure: renews the time zone of the opening hours, as configured on the node in charge.
    LocalizeHours { zone: crate::hours::Zone },
    /// Keeps, forgets or restores the values that the backend's configuration replaces.
    ChangeOriginals(crate::backend::originals::OriginalsChange),
    /// Sets whether the kitchen is draining. A draining kitchen accepts no new orders.
    Drain { draining: bool },
    /// Puts a zone on hold, or resumes it.
    HoldZone {
        /// Name of the zone. Empty for the whole kitchen.
        zone: String,
        held: bool,
        /// Person or program that sent the command.
        actor: String,
    },
    /// Applies an operator's directive to a device.
    DirectDevice {
        device: DeviceId,
        directive: Directive,
        /// Person or program that sent the command.
        actor: String,
    },
    /// Resolves an incident.
    DecideIncident {
        /// Incident ID.
        incident: u64,
        decision: Decision,
        /// Person who resolved the incident.
        actor: String,
        reason: String,
    },
    /// Discards a pizza that a person rejected, and remakes it.
    RemakePizza {
        /// Pizza ID, including the generation number that distinguishes a pizza from its remakes.
        pizza: PizzaId,
        /// Person who found the defect.
        actor: String,
        /// Description of the defect.
        reason: String,
    },
    /// Adds an API token.
    AddToken {
        /// The token's record, without its secret.
        new: NewToken,
        /// True if this is meant to be the kitchen's first token. In that case, the token is added only if there is no permanent admin
        /// token yet.
        first: bool,
        /// Person or program that adds the token.
        actor: String,
    },
    /// Revokes an API token.
    RevokeToken {
        token: TokenId,
        /// If true, even the last admin token can be revoked. This flag is set when the configuration provides another admin token.
        even_last: bool,
        /// Person or program that revokes the token.
        actor: String,
    },
    /// Records the hour in which a token was last used.
    NoteTokenUse {
        token: TokenId,
        /// Hours since 1970.
        hour: u64,
    },
    /// Changes a webhook or its deliveries.
    ChangeWebhook(crate::webhooks::WebhookChange),
    /// Changes the invitations, or the access that they have granted.
    ChangeEnrolment(crate::enrolment::EnrolmentChange),
    /// Records how much of the audit log the syslog server has received.
    NoteAuditSent {
        /// Number of the last record that was delivered.
        upto: u64,
    },
    /// Records an operator action that does not affect the kitchen's state, such as a change to the cluster. Only the audit log is updated.
    NoteAct {
        act: Act,
        /// Error message if the action failed. None if the action has not been attempted yet.
        refused: Option<String>,
    },

    /// Puts a node in charge. The index of this entry determines the new epoch.
    TakeCharge {
        node: NodeId,
        /// Incarnation of the cluster. It increases with each bootstrap or restore.
        incarnation: u32,
        /// False if the time elapsed since the last entry is unknown.
        gap_measured: bool,
        /// Name of the kitchen, used in its records. Empty in entries from earlier releases.
        #[serde(default)]
        kitchen: String,
    },
    /// Tenure: switches all replicas to a newer rules version. Proposed once every member is running a release that supports that version.
    RaiseRules { to: Rules },
    /// Tenure: sets the maximum duration of a bake, as configured on the node in charge.
    LimitBakes {
        /// Maximum bake time, in milliseconds.
        bake_ms_max: Millis,
    },
    /// Tenure: records that the set-up of a new kitchen has begun, or is complete.
    NoteSetup { is_complete: bool },
    /// Tenure: records what a camera has seen outside an inspection task.
    RecordObservation { device: DeviceId, observation: crate::Observation },
    /// Tenure: records the facts that a device declares about itself.
    RecordFacts {
        device: DeviceId,
        /// Boot ID of the device. The kitchen ignores it, but earlier releases require the field in log entries.
        boot: u64,
        facts: Facts,
    },
    /// Tenure: records a state report from a device.
    RecordReport { device: DeviceId, report: Report },
    /// Sets the cluster ID if there is none yet. Proposed by the node in charge.
    IdentifyCluster { id: ClusterId },
    /// Records that another cluster with the same kitchen name is using the brokers. Proposed by the node in charge.
    NoteRival(Rival),
    /// Records a state report from a device that obeys another cluster. Proposed by the node in charge.
    RecordForeignReport { device: DeviceId, report: Report, cluster: ClusterId },
    /// Records that a device is sending heartbeats but has not adopted the current epoch. Proposed by the node in charge.
    NoteDeafDevice { device: DeviceId },
    /// Tenure: records a change in the monitor's assessment of a device.
    JudgeDevice {
        device: DeviceId,
        life: Life,
        /// For each of the device's instructions, the kitchen time at which it was last listed in a start lease. Only leases from the
        /// current tenure are considered.
        named: BTreeMap<InstructionId, Millis>,
    },
    /// Tenure: signals that a deadline has passed. `apply` works out which deadlines are due.
    DeadlinesDue,
    /// Tenure: records the main backend's response.
    FollowBackend(BackendAnswer),
    /// Tenure: accepts or refuses an order that the main backend assigned to this kitchen.
    TakeAssignment(AssignedOrder),
    /// Tenure: records a state report in which a robot also says that it is outside all places.
    RecordClearReport { device: DeviceId, report: Report },
    /// Tenure: notes in the journal that no device has had a lease for a while.
    NoteStandstill { ended_ms_ago: Millis, duration_ms: Millis },
    /// Tenure: records a state report in which a robot that stands still also says that it is inside a place.
    RecordUnclearReport { device: DeviceId, report: Report },
    /// Records that a person will reach in to attend to an incident.
    ClaimIncident { incident: u64 },
    /// Says when the present hold will end.
    AnnouncePause { duration_ms: Millis },
    /// Erases guests from closed orders, or records the backend's retention.
    ChangeGuests(crate::orders::guests::GuestChange),
    /// Tenure: records a step in printing the labels.
    RecordPrinting(crate::orders::printing::PrintStep),
    /// Applies what the backend has changed in a recipe. Since rules version 12.
    FollowRecipe(crate::backend::following::SentRecipe),
}

/// A local order, as sent by the client.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewOrder {
    /// Client-supplied ID, which also serves as the idempotency key.
    pub id: OrderId,
    /// One item for each pizza.
    pub items: Vec<Item>,
    /// The guest's note for the whole order.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub note: String,
    /// Orders with a higher priority go first. 0 is normal.
    pub priority: i8,
    /// Promised completion time, in milliseconds from now. If None, the site's default applies.
    pub promise_ms: Option<Millis>,
    /// Display number, guest name and reference.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub ticket: crate::Ticket,
    /// Requested ready time of a scheduled order, in milliseconds since 1970.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub ready_wall: Option<u64>,
    /// The guest's allergy.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub allergy: crate::allergens::Allergy,
    /// The caller's decision to accept all conflicts with the allergy.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub consent: Option<crate::orders::order::RemakeRequest>,
    /// If not empty, `consent` covers only these conflicts.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub shown_conflicts: std::collections::BTreeSet<crate::allergens::Conflict>,
    /// The destination, and the guest's phone number.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub handover: crate::handover::Handover,
    /// True if the leader has written another entry together with this one. The kitchen then plans once, after that entry.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    pub is_followed: bool,
}

impl NewOrder {
    /// Creates an order that is to be made as soon as possible. The order has normal priority and the site's default promised time.
    pub fn new(id: OrderId, items: Vec<crate::Item>) -> Self {
        let (note, ticket) = Default::default();
        Self {
            id,
            items,
            note,
            priority: 0,
            promise_ms: None,
            ticket,
            ready_wall: None,
            allergy: Default::default(),
            consent: None,
            shown_conflicts: Default::default(),
            handover: Default::default(),
            is_followed: false,
        }
    }
}

/// Origin of an order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Source {
    /// Placed at this kitchen.
    Local,
    /// Assigned to this kitchen by the main backend.
    Backend,
}

/// An operator's directive for a device.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Directive {
    /// Accept the device as part of this kitchen.
    Adopt,
    /// Let the device finish its current work, but assign it no new work.
    Drain,
    /// Pause the device in its current position.
    Hold,
    /// Return the device to service after a hold, a drain or maintenance.
    Resume,
    /// Take the device out of service for maintenance.
    Maintain,
    /// Release the device from quarantine. It must then pass a self-test and one trial task.
    Release,
    /// Remove the device, until it is adopted again.
    Retire,
    /// Switch off an oven's heat. Pizzas that are still baking are remade.
    HeatOff,
}

/// An operator's action on the cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Act {
    /// Transfer leadership.
    Transfer {
        /// New leader. If None, the replica with the most complete log is chosen.
        to: Option<NodeId>,
    },
    /// Add a replica.
    Join {
        node: NodeId,
        /// Peer address of the new replica.
        peer: String,
    },
    /// Remove a replica.
    Leave { node: NodeId },
}

/// The monitor's assessment of a device.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum Life {
    /// The device is sending heartbeats.
    Live,
    /// The device has missed three heartbeats, or its MQTT will message has arrived. It gets no new work.
    Suspect,
    /// The device has been silent on every broker for at least five seconds.
    Lost,
    /// The device is sending heartbeats but making no progress.
    Stuck,
}

/// Reply to a command.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Reply {
    /// The command was carried out.
    Done,
    /// Nothing changed: the state was already as requested.
    Unchanged,
    /// The order was accepted.
    Placed {
        /// Order number: the index of the log entry that accepted it.
        number: u64,
        /// False if the same order had already been accepted.
        created: bool,
    },
    /// The node is in charge.
    InCharge { epoch: Epoch },
    /// The command was refused.
    Refused(Refusal),
}
