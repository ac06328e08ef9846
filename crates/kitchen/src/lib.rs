//! The kitchen's replicated state machine. `Kitchen::apply` takes a committed entry and returns its effects.
//!
//! `apply` is synchronous, total and deterministic: replicas that have applied the same entries have identical states. This crate
//! uses no clock, random numbers, logging, floats, hash maps or I/O, and knows nothing about nodes, brokers or disks. It is
//! called by `state_machine` in the `replica` crate, by tests and by simulations.
//!
//! Reading order: `phases` (the order of work for each entry), `orders::pizza` (the state machine of one pizza), `command` and `event` (input
//! and output), `schedule` (which step starts next), `work::outcome` and `work::steps` (the effects of a report), `devices::health` (lost,
//! stuck and rebooted devices).

#![warn(unreachable_pub)]

pub mod backend;
pub mod command;
pub mod devices;
pub mod enrolment;
pub mod event;
pub mod journal;
pub mod leadership;
pub mod menu;
mod message;
mod migrate;
pub mod orders;
pub mod people;
mod phases;
pub mod recipe;
pub mod refusal;
pub mod rules;
pub mod schedule;
pub mod settings;
pub mod state;
pub mod status;
pub mod webhooks;
pub mod work;

pub use backend::assignment::{AssignedOrder, Assignment, BackendAnswer, BackendStanding};
pub use brigade_types::{
    ClusterId, Conveyor, Item, Layout, Photo, allergens, dish, ids, item, report, text, vocabulary,
};
pub use brigade_types::{Ticket, booking, day_starts, figures, formula, handover, hours, personal, prices, ticket};
pub use command::{Act, Command, Directive, Entry, Life, NewOrder, Reply, Source};
pub use devices::ceiling::Misfit;
pub use devices::control::Uncontrolled;
pub use devices::device::{ActionFact, Device, Facts, Standing};
pub use devices::escalations::Escalation;
pub use event::Event;
pub use ids::{DeviceId, Epoch, InstructionId, Lane, Millis, NodeId, OrderId, PizzaId, RecipeId, TokenId};
pub use leadership::cluster::Rival;
pub use leadership::in_charge::InCharge;
pub use menu::MenuChange;
pub use message::render_text;
pub use orders::changes::OrderChange;
pub use orders::correcting::{Contact, Previous};
pub use orders::editing::{Edit, Timing};
pub use orders::numbering::BusinessDay;
pub use orders::order::{ArchivedOrder, Order, OrderStatus};
pub use orders::outage::Delay;
pub use orders::pizza::{Custody, DiscardReason, Pizza, PizzaState, Place};
pub use orders::standstill::{Hindrance, LongWait, StandstillWatch};
pub use orders::stranded::Stranded;
pub use people::access::{NewToken, Role, Token, TokenHash};
pub use people::audit::{AuditContext, AuditOutcome, AuditRecord};
pub use people::holds::{Hold, HoldTarget};
pub use people::incident::{Decision, Incident, Question};
pub use people::{Clearance, Urgency};
pub use recipe::{Gate, Recipe};
pub use refusal::Refusal;
pub use report::{
    Ages, AttemptId, CommandResult, Condition, Content, Job, Mode, Report, TaskId, TaskReport, TaskState,
};
pub use rules::Rules;
pub use settings::Settings;
pub use state::meta::Meta;
pub use state::rows::{Archive, BadRow, Row};
pub use status::KitchenStatus;
pub use vocabulary::{Action, DeviceKind, Verdict};
pub use work::attempt::{Attempt, AttemptState, Outcome};
pub use work::observations::Observation;
pub use work::outbox::{After, Instruction, Op, Params, Task};
pub use work::{HomeFact, UnattendedOven};

use message::{Denial, Message, Violation};

/// The effects of one entry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Applied {
    /// The reply to send to the proposer.
    pub reply: Reply,
    /// Events for observers, in their stored form. Use `Event::render` to read their texts.
    pub events: Vec<Event>,
    /// The state rows that changed. Excludes the first row, which changes with every entry (see `Kitchen::first_row`).
    pub rows: Vec<Row>,
    /// The archive rows that changed.
    pub archive: Vec<Row>,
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
    /// None unless the entry has replaced a recipe.
    removed_allergens: Option<menu::Removals>,
    /// None unless the entry has replaced a recipe, or has settled a wish.
    wishes: Option<menu::NewWishes>,
    corrections: menu::Corrections,
    allergies: orders::allergies::Pending,
    journal: journal::Draft,
}

/// The state machine. Change it only through `apply`.
///
/// Each field except `scratch` is a part that owns its table and counters. Any code can read a part, but its fields are private to its
/// folder. Code in other folders must change the part through its methods. A step that involves several parts is a function in the folder
/// of its subject, and each folder's `mod.rs` lists the steps that other folders may call.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Kitchen {
    clock: state::clock::Clock,
    leadership: leadership::Leadership,
    settings: state::settings::StoredSettings,
    recipes: menu::Recipes,
    drafts: menu::Drafts,
    marks: menu::Marks,
    stock: menu::Inventory,
    refills: menu::Refills,
    hours: orders::StoredHours,
    orders: orders::Orders,
    early_cancellations: orders::EarlyCancellations,
    numbering: orders::Numbering,
    pizzas: orders::Pizzas,
    holding: orders::Holding,
    counter: orders::Counter,
    attempts: work::Attempts,
    outbox: work::Outbox,
    devices: devices::Devices,
    pauses: devices::Pauses,
    sensors: devices::Sensors,
    unproven: devices::Unproven,
    removals: work::Removals,
    obstructions: work::Obstructions,
    learned: devices::learned::Paces,
    escalations: devices::escalations::Escalations,
    outlook: schedule::outlook::StoredOutlook,
    replan: schedule::Replan,
    status: status::StoredStatus,
    incidents: people::Incidents,
    locks: people::Locks,
    escalated: people::Escalated,
    tokens: people::access::Tokens,
    holds: people::holds::Holds,
    audit: people::AuditLog,
    feed: backend::feed::Feed,
    originals: backend::originals::Originals,
    webhooks: webhooks::Webhooks,
    enrolment: enrolment::Enrolment,
    journal: journal::Journal,
    availability: journal::LastAvailability,
    waste: journal::Waste,
    ledger: journal::Ledger,
    index_backlog: orders::status_index::Backlog,
    guests: orders::guests::Guests,
    printing: orders::printing::Printing,
    waiting_orders: orders::doubts::WaitingOrders,
    last_restore: orders::doubts::LastRestore,
    wishes: menu::Wishes,
    dropped_toppings: menu::DroppedToppings,
    followed: backend::following::FollowedRecipes,
    scratch: Scratch,
}

impl Eq for Kitchen {}

impl Kitchen {
    /// Applies a committed entry. This never fails: the reply contains the reason for a refusal. A refused edit from the backend still stores
    /// its allergy. Rows from before `Rules::OLDEST` are migrated first, so a replica must check `can_replicate`.
    pub fn apply(&mut self, index: u64, entry: &Entry, archive: &dyn Archive) -> Applied {
        let applied = phases::run_phases(self, index, entry, archive, Self::execute);
        Applied { rows: self.drain_rows(), ..applied }
    }

    /// Like `apply`, but leaves `Applied::rows` empty. This is faster, and suits a simulation that never stores the state.
    pub fn apply_in_memory(&mut self, index: u64, entry: &Entry, archive: &dyn Archive) -> Applied {
        let applied = phases::run_phases(self, index, entry, archive, Self::execute);
        self.forget_touched_rows();
        applied
    }

    fn execute(&mut self, entry: &Entry, archive: &dyn Archive) -> Result<Reply, Denial> {
        orders::check_shop(self, entry, archive)?;
        match &entry.command {
            Command::PlaceOrder(new) => orders::place_order(self, new, orders::find_order_owner(entry), archive),
            Command::CancelOrder { order, reason } => orders::cancel_or_remember(self, entry, order, reason, archive),
            Command::ChangeOrder { order, change } => orders::change_order(self, order, change, archive),
            Command::CollectOrder { order } => orders::collect_order(self, order, archive),
            Command::PutRecipe { recipe } => menu::put_recipe(self, recipe),
            Command::ChangeMenu(change) => menu::change_menu(self, change),
            Command::EditMenu(edit) => menu::edit_menu(self, edit),
            Command::SetBusinessDay(day) => orders::set_business_day(self, day),
            Command::WriteOffPizza { pizza, actor, reason } => {
                orders::write_off_pizza(self, *pizza, actor, reason, archive)
            }
            Command::ConfirmCleaning { device, actor, reason } => {
                devices::confirm_cleaning(self, device, &orders::order::RemakeRequest::new(actor, reason))
            }
            Command::Configure { settings } => self.configure(settings),
            Command::PutHours { hours } => orders::put_hours(self, hours.as_ref()),
            Command::LocalizeHours { zone } => orders::localize_hours(self, zone),
            Command::ChangeOriginals(change) => backend::change_originals(self, change),
            Command::FollowRecipe(sent) => backend::follow_recipe(self, sent),
            Command::Drain { draining } => orders::drain(self, *draining),
            Command::HoldZone { zone, held, actor } => {
                if self.held_zones().is_empty() {
                    self.feed.set_pause_end(None);
                }
                people::hold_zone(self, zone, *held, &entry.caller_or(actor))
            }
            Command::DirectDevice { device, directive, actor } => {
                devices::direct_device(self, device, *directive, actor, &entry.caller_or(actor))
            }
            Command::DecideIncident { incident, decision, actor, reason } => {
                people::decide_incident(self, *incident, decision, actor, reason, archive)
            }
            Command::RemakePizza { pizza, actor, reason } => orders::remake_pizza(self, *pizza, actor, reason, archive),
            Command::AddToken { new, first, actor } => {
                self.tokens.add(new, *first, actor, entry.wall).map(|event| self.report_change(event))
            }
            Command::RevokeToken { token, even_last, actor } => enrolment::end_access(self, token, *even_last, actor),
            Command::NoteTokenUse { token, hour } => self.tokens.note_use(token, *hour),
            Command::NoteAuditSent { upto } => Ok(self.audit.note_sent(*upto)),
            Command::ChangeWebhook(change) => self.webhooks.change(change, &self.clock),
            Command::ChangeEnrolment(change) => {
                enrolment::change_enrolment(self, change, &entry.caller_or("enrolment").actor, entry.wall)
            }
            Command::NoteAct { .. } => Ok(Reply::Done),
            Command::TakeCharge { node, incarnation, gap_measured, kitchen } => {
                self.orders.name_kitchen(kitchen);
                leadership::take_charge(self, *node, *incarnation, *gap_measured)
            }
            Command::RaiseRules { to } => Ok(leadership::raise_rules(self, *to)),
            Command::LimitBakes { bake_ms_max } => Ok(self.settings.limit_bakes(*bake_ms_max)),
            Command::NoteSetup { is_complete } => Ok(self.leadership.note_setup(*is_complete)),
            Command::RecordObservation { device, observation } => {
                work::record_observation(self, device, observation, archive)
            }
            Command::RecordFacts { device, boot: _, facts } => devices::record_facts(self, device, facts),
            Command::RecordReport { device, report } => devices::record_report(self, device, report, None),
            Command::RecordClearReport { device, report } => work::record_clear_report(self, device, report),
            Command::RecordUnclearReport { device, report } => work::record_unclear_report(self, device, report),
            Command::ClaimIncident { incident } => people::claim_incident(self, *incident),
            Command::AnnouncePause { duration_ms } => Ok(orders::announce_pause(self, *duration_ms)),
            Command::ChangeGuests(change) => orders::guests::change_guests(self, change, archive),
            Command::RecordPrinting(step) => Ok(self.printing.record_step(step)),
            Command::NoteStandstill { ended_ms_ago, duration_ms } => {
                Ok(journal::note_standstill(self, *ended_ms_ago, *duration_ms))
            }
            Command::RecordForeignReport { device, report, cluster } => {
                devices::record_report(self, device, report, Some(*cluster))
            }
            Command::NoteDeafDevice { device } => Ok(devices::note_deaf_device(self, device)),
            Command::IdentifyCluster { id } => Ok(leadership::identify_cluster(self, *id)),
            Command::NoteRival(rival) => Ok(leadership::note_rival(self, *rival)),
            Command::JudgeDevice { device, life, named } => devices::judge_device(self, device, *life, named),
            Command::DeadlinesDue => work::handle_deadlines(self),
            Command::FollowBackend(answer) => backend::follow_backend(self, answer, archive),
            Command::TakeAssignment(assigned) => {
                orders::guests::erase_late_assignment(self, &assigned.id, archive);
                backend::take_assignment(self, assigned, archive)
            }
        }
    }

    fn configure(&mut self, settings: &Settings) -> Result<Reply, Denial> {
        settings.validate()?;
        settings.shelves.keys().try_for_each(|shelf| self.check_new_id(shelf.as_str()))?;
        if self.settings() == settings {
            return Ok(Reply::Unchanged);
        }
        self.settings.replace(settings.clone());
        orders::ask_about_overdue_orders(self);
        Ok(Reply::Done)
    }

    /// Rejects `.` and `..` as new IDs. They can't be used in a URL path, but a client could still submit them in a JSON document.
    fn check_new_id(&self, id: &str) -> Result<(), Denial> {
        if ids::is_dot_segment(id) {
            return Err(Violation::DotId { id: id.to_owned() }.into());
        }
        Ok(())
    }

    /// Returns the replicated time of the last entry.
    pub fn now(&self) -> Millis {
        self.clock.now()
    }

    /// Returns the site's settings.
    pub fn settings(&self) -> &Settings {
        self.settings.current()
    }

    /// Returns the text that a row or an event stores for this message.
    fn store_text(&self, message: impl Into<Message>) -> String {
        message.into().store()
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
        let id = InstructionId { index: self.index(), n: self.scratch.instructions };
        self.scratch.instructions += 1;
        id
    }
}
