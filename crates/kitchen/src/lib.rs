//! The kitchen's replicated state machine. `Kitchen::apply` takes a committed entry and returns its effects.
//!
//! `apply` is synchronous, total and deterministic: replicas that have applied the same entries have identical states. This crate
//! uses no clock, random numbers, logging, floats, hash maps or I/O, and knows nothing about nodes, brokers or disks. It is
//! called by `state_machine` in the `replica` crate, by tests and by simulations.
//!
//! Reading order: `pizza` (the state machine of one pizza), `command` and `event` (input and output), `schedule` (which step
//! starts next), `outcome` and `steps` (the effects of a report), `liveness` (lost, stuck and rebooted devices).

pub mod backend;
pub mod command;
pub mod devices;
pub mod event;
pub mod leadership;
pub mod menu;
pub mod orders;
pub mod people;
pub mod recipe;
pub mod refusal;
pub mod rules;
pub mod schedule;
pub mod state;
pub mod status;
pub mod webhooks;
pub mod work;

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

pub use backend::{assignment, feed};
pub use devices::{ceiling, device, learned};
pub use leadership::{cluster, in_charge};
pub use orders::{food_safety, order, pizza, placing};
pub use people::{access, audit, holds, incident};
pub use schedule::limit;
pub use state::{invariants, rows, table};
pub use work::{attempt, disputes, outbox};

pub use access::{NewToken, Role, Token, TokenHash};
pub use assignment::{AssignedOrder, Assignment, BackendAnswer, BackendStanding};
pub use attempt::{Attempt, AttemptState, Outcome};
pub use audit::{AuditContext, AuditOutcome, AuditRecord};
pub use brigade_types::{ClusterId, Conveyor, Item, dish, ids, item, report, text, vocabulary};
pub use brigade_types::{Ticket, booking, ticket};
pub use cluster::Rival;
pub use command::{Act, Command, Directive, Entry, Life, NewOrder, Reply, Source};
pub use device::{ActionFact, Device, Facts, Standing};
pub use devices::control::Uncontrolled;
pub use devices::escalations::Escalation;
pub use event::Event;
pub use holds::{Hold, HoldTarget};
pub use ids::{DeviceId, Epoch, InstructionId, Lane, Millis, NodeId, OrderId, PizzaId, RecipeId, TokenId};
pub use in_charge::InCharge;
pub use incident::{Decision, Incident, Question};
pub use menu::MenuChange;
pub use order::{ArchivedOrder, Order, OrderStatus};
pub use orders::changes::OrderChange;
pub use outbox::{After, Instruction, Op, Params, Task};
pub use pizza::{Custody, DiscardReason, Pizza, PizzaState, Place};
pub use recipe::{Gate, Recipe, Settings};
pub use refusal::Refusal;
pub use report::{
    Ages, AttemptId, CommandResult, Condition, Content, Job, Mode, Report, TaskId, TaskReport, TaskState,
};
pub use rows::{Archive, BadRow, Row};
pub use rules::Rules;
pub use status::KitchenStatus;
pub use vocabulary::{Action, DeviceKind, Verdict};

/// The effects of one entry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Applied {
    /// The reply to send to the proposer.
    pub reply: Reply,
    /// Events for observers.
    pub events: Vec<Event>,
    /// The state rows that changed. Excludes the first row, which changes with every entry (see `Kitchen::first_row`).
    pub rows: Vec<Row>,
    /// The archive rows that changed.
    pub archive: Vec<Row>,
}

/// All state that is not in a table, stored as the first row. Every entry rewrites this row, so it must stay small.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Meta {
    /// Rules version that `apply` follows.
    #[serde(default)]
    pub rules: Rules,
    /// Replicated time of the last entry.
    pub now: Millis,
    /// Wall-clock time of the last entry.
    pub wall: u64,
    /// Log index of the last entry.
    pub index: u64,
    pub in_charge: Option<InCharge>,
    /// True while the kitchen accepts no new orders.
    pub draining: bool,
    /// Zones on hold. An empty name means the whole kitchen.
    pub held_zones: BTreeSet<String>,
    /// Status after the last entry.
    pub status: KitchenStatus,
    /// Start of the current outage. None while the kitchen can cook.
    #[serde(default)]
    pub out_of_order_since: Option<Millis>,
    /// Longest duration that has ever been configured for start leases. A device may still hold a lease of that length.
    #[serde(default)]
    pub lease_ms_max: Millis,
    /// Number of open pizzas, excluding those that are scheduled for later.
    pub open_pizzas: u32,
    /// Earliest time at which a postponed step can start.
    pub replan_at: Option<Millis>,
    /// Time at which scheduled orders are next reviewed. Since rules version 6.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub review_at: Option<Millis>,
    /// Kitchen time at which the kitchen last recovered from an outage of unknown length. Since rules version 6.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub outage_at: Option<Millis>,
    /// Sequence number of the latest attempt at a discard job. Attempts at other jobs are counted per pizza. That is not possible for
    /// discard jobs, because the pizza has already been removed from the state, so they all share this counter.
    pub discards: u32,
    /// ID of the most recent incident.
    pub incidents: u64,
    /// The kitchen's view of the main backend.
    #[serde(default)]
    pub backend: BackendStanding,
    /// Wall-clock time at which a node first took charge of this kitchen. The backend uses it to detect that outcome numbering
    /// has restarted from 1.
    #[serde(default)]
    pub born_wall: u64,
    /// Sequence number of the last outcome queued for the main backend.
    pub feed_last: u64,
    /// Number of closed orders, by result: ready, cancelled, failed, returned.
    pub ended: [u64; 4],
    /// Number of completed orders, as `[on time, late]`.
    #[serde(default)]
    pub promises: [u64; 2],
    /// Accuracy of past forecasts. Since rules version 6.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub calibration: schedule::outlook::Calibration,
    /// Failure statistics for the after-oven robots. Since rules version 6.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub reliability: devices::variation::Reliability,
    /// Times at which the most recent pizzas were packed, oldest first.
    #[serde(default)]
    pub packed_at: Vec<Millis>,
    /// Number of packed pizzas.
    pub packed: u64,
    /// Number of discarded pizzas.
    pub discarded: u64,
    /// Head of the chain of food-safety records.
    #[serde(default)]
    pub food: food_safety::Chain,
    /// Sequence number of the last record in the audit log.
    #[serde(default)]
    pub audited: u64,
    /// Sizes of the audit log's sections. Since rules version 4.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub audit_sections: [audit::SectionSize; audit::Section::ALL.len()],
    /// Number of the last audit record that was delivered to the syslog server. Since rules version 4.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub audit_sent: u64,
    /// Number of the last webhook delivery. Since rules version 6.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub deliveries: u64,
    /// Maximum duration of a bake in any oven. Since rules version 3.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bake_ms_max: Option<Millis>,
    /// Number of orders deleted from the archive.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub orders_let_go: u64,
    /// The `Order::number` of the last order that was deleted from the archive.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub orders_let_go_upto: u64,
    /// This cluster's identity and its claim to the devices. Since rules version 5.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub cluster: cluster::Cluster,
}

/// Returns true if the value is its type's default. Used to omit such fields when serializing, so that adding a field does not change the
/// rows written under older rules versions.
fn is_zero<T: Default + PartialEq>(number: &T) -> bool {
    *number == T::default()
}

/// The output that is collected while an entry is being applied. Empty between entries.
#[derive(Clone, Debug, Default, PartialEq)]
struct Scratch {
    events: Vec<Event>,
    archive: Vec<Row>,
    instructions: u32,
}

/// The state machine. Change it only through `apply`.
///
/// Each field between `meta` and `scratch` is a part that owns a table. Any code can read a table, but only the part's module can change it.
/// The methods of `Kitchen` are the steps that involve several parts.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Kitchen {
    meta: Meta,
    settings: state::settings::StoredSettings,
    recipes: menu::Recipes,
    marks: menu::Marks,
    stock: menu::Inventory,
    refills: menu::Refills,
    orders: orders::Orders,
    early_cancellations: orders::EarlyCancellations,
    pizzas: orders::Pizzas,
    attempts: work::Attempts,
    outbox: work::Outbox,
    devices: devices::Devices,
    learned: devices::learned::Paces,
    escalations: devices::escalations::Escalations,
    outlook: schedule::outlook::StoredOutlook,
    incidents: people::Incidents,
    tokens: people::access::Tokens,
    holds: people::holds::Holds,
    feed: backend::feed::Feed,
    webhooks: webhooks::Webhooks,
    scratch: Scratch,
}

impl Eq for Kitchen {}

impl Kitchen {
    /// Applies a committed entry. This never fails: a refused command changes nothing, and the reply contains the reason.
    pub fn apply(&mut self, index: u64, entry: &Entry, archive: &dyn Archive) -> Applied {
        self.meta.now = self.meta.now.max(entry.at);
        self.meta.wall = entry.wall;
        self.meta.index = index;
        self.scratch = Scratch::default();
        let reply = match self.check_epoch(entry) {
            Ok(()) => self.execute(entry, archive).unwrap_or_else(Reply::Refused),
            Err(refusal) => Reply::Refused(refusal),
        };
        if let Some(asked) = &entry.asked {
            self.audit(entry, asked, &reply, archive);
        }
        self.apply_retention_limits(archive);
        self.settle();
        let rows = self.drain_rows();
        let scratch = std::mem::take(&mut self.scratch);
        Applied { reply, events: scratch.events, rows, archive: scratch.archive }
    }

    fn execute(&mut self, entry: &Entry, archive: &dyn Archive) -> Result<Reply, Refusal> {
        self.check_shop(entry, archive)?;
        match &entry.command {
            Command::PlaceOrder(new) => self.place_order(new, self.find_order_owner(entry), archive),
            Command::CancelOrder { order, reason } => self.cancel_or_remember(entry, order, reason, archive),
            Command::ChangeOrder { order, change } => self.change_order(order, change, archive),
            Command::CollectOrder { order } => self.collect_order(order, archive),
            Command::PutRecipe { recipe } => self.put_recipe(recipe),
            Command::ChangeMenu(change) => self.change_menu(change),
            Command::Configure { settings } => self.configure(settings),
            Command::Drain { draining } => self.drain(*draining),
            Command::HoldZone { zone, held, actor } => self.hold_zone(zone, *held, &entry.caller_or(actor)),
            Command::DirectDevice { device, directive, actor } => {
                self.direct_device(device, *directive, actor, &entry.caller_or(actor))
            }
            Command::DecideIncident { incident, decision, actor, reason } => {
                self.decide_incident(*incident, decision, actor, reason)
            }
            Command::RemakePizza { pizza, actor, reason } => self.remake_pizza(*pizza, actor, reason, archive),
            Command::AddToken { new, first, actor } => {
                self.tokens.add(new, *first, actor, entry.wall).map(|event| self.report_change(event))
            }
            Command::RevokeToken { token, even_last, actor } => {
                self.tokens.revoke(token, *even_last, actor).map(|event| self.report_change(Some(event)))
            }
            Command::NoteTokenUse { token, hour } => self.tokens.note_use(token, *hour),
            Command::NoteAuditSent { upto } => Ok(self.note_audit_sent(*upto)),
            Command::ChangeWebhook(change) => self.webhooks.change(change, &self.meta),
            Command::NoteAct { .. } => Ok(Reply::Done),
            Command::TakeCharge { node, incarnation, gap_measured, kitchen } => {
                self.name_kitchen(kitchen);
                self.take_charge(*node, *incarnation, *gap_measured)
            }
            Command::RaiseRules { to } => Ok(self.raise_rules(*to)),
            Command::LimitBakes { bake_ms_max } => Ok(self.limit_bakes(*bake_ms_max)),
            Command::RecordFacts { device, boot: _, facts } => self.record_facts(device, facts),
            Command::RecordReport { device, report } => self.record_report(device, report, None),
            Command::RecordForeignReport { device, report, cluster } => {
                self.record_report(device, report, Some(*cluster))
            }
            Command::NoteDeafDevice { device } => Ok(self.note_deaf_device(device)),
            Command::IdentifyCluster { id } => Ok(self.identify_cluster(*id)),
            Command::NoteRival(rival) => Ok(self.note_rival(*rival)),
            Command::JudgeDevice { device, life, named } => self.judge_device(device, *life, named),
            Command::DeadlinesDue => self.handle_deadlines(),
            Command::FollowBackend(answer) => self.follow_backend(answer, archive),
            Command::TakeAssignment(assigned) => Ok(self.take_assignment(assigned, archive)),
        }
    }

    fn configure(&mut self, settings: &Settings) -> Result<Reply, Refusal> {
        settings.check()?;
        settings.shelves.keys().try_for_each(|shelf| self.check_new_id(shelf.as_str()))?;
        if self.settings() == settings {
            return Ok(Reply::Unchanged);
        }
        self.meta.lease_ms_max = self.meta.lease_ms_max.max(self.settings().lease_ms);
        self.settings.replace(settings.clone());
        Ok(Reply::Done)
    }

    /// Rejects `.` and `..` as new IDs. They can't be used in a URL path, but a client could still submit them in a JSON document. Since
    /// rules version 4.
    fn check_new_id(&self, id: &str) -> Result<(), Refusal> {
        if ids::is_dot_segment(id) && self.rules() >= Rules::OWNED_HOLDS {
            return Err(Refusal::Invalid { what: format!("\"{id}\" is not a valid ID: choose another") });
        }
        Ok(())
    }

    fn drain(&mut self, draining: bool) -> Result<Reply, Refusal> {
        if self.meta.draining == draining && self.rules() >= Rules::OWNED_HOLDS {
            return Ok(Reply::Unchanged);
        }
        self.meta.draining = draining;
        Ok(Reply::Done)
    }

    /// Returns the replicated time of the last entry.
    pub fn now(&self) -> Millis {
        self.meta.now
    }

    /// Returns the site's settings.
    pub fn settings(&self) -> &Settings {
        self.settings.current()
    }

    fn event(&mut self, event: Event) {
        self.scratch.events.push(event);
    }

    /// Emits the event with which a part reports a change, and returns the matching reply.
    fn report_change(&mut self, event: Option<Event>) -> Reply {
        let Some(event) = event else { return Reply::Unchanged };
        self.event(event);
        Reply::Done
    }

    /// Returns a new instruction ID: the index of this entry and a sequence number.
    fn next_instruction(&mut self) -> InstructionId {
        let id = InstructionId { index: self.meta.index, n: self.scratch.instructions };
        self.scratch.instructions += 1;
        id
    }

    fn zone_held(&self, zone: &str) -> bool {
        self.meta.held_zones.contains("") || self.meta.held_zones.contains(zone)
    }
}
