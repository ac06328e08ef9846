//! The audit log: a record of every command requested through the API, with its actor, reason and result.
//!
//! The log entry that executes a command also writes its audit record, so every change is recorded, and all replicas write the same
//! records. The kitchen never uses the audit log to make decisions. Device reports and decisions by the node in charge are not audited;
//! they are recorded in the histories of orders and pizzas instead.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::access::Role;
use crate::command::{Act, Command, Directive};
use crate::ids::{AllergenId, Millis};
use crate::message::{Denial, Detail, Message, OrderReason};
use crate::orders::guests::GuestChange;
use crate::state::rows::decode;
use crate::{Archive, Decision, Entry, Kitchen, Reply, render_text};

pub use super::audit_sections::{Section, SectionSize};

/// Maximum number of records in each of the audit log's large sections. At a thousand orders a day, this is enough for more than a year.
pub const RECORDS_MAX: u64 = 1_000_000;

/// Identifies the caller of a request and their reason, for the audit log.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AuditContext {
    /// Token name, optionally followed by a colon and a caller-supplied name.
    pub actor: String,
    /// Role of the token. None if the API requires no token. In that case, the actor is not verified.
    pub role: Option<Role>,
    /// Caller-supplied reason. Empty if none.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub reason: String,
    /// Description of the change, if it is not evident from the command.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub change: String,
    /// Names of the people whose holds the caller wants to override. The list must be empty if the rules version is below 4.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub overrides: Vec<String>,
}

impl AuditContext {
    /// Returns the token name, which is the verified part of `actor`. Returns None if the API requires no token.
    pub(crate) fn token_name(&self) -> Option<&str> {
        self.role.and(self.actor.split(':').next())
    }

    /// Returns the actor and the reason as one string, for events that have no field for the reason.
    pub fn signature(&self) -> String {
        let Self { actor, reason, .. } = self;
        if reason.is_empty() { actor.clone() } else { format!("{actor} ({reason})") }
    }
}

/// Result of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum AuditOutcome {
    /// The command was executed.
    Done,
    /// Nothing changed: the state was already as requested.
    Unchanged,
    /// An action with effects outside the kitchen's state is about to start. If it fails, another record follows.
    Begun,
    /// The kitchen or the cluster refused the command.
    Refused,
}

/// A record, as stored in the archive.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AuditRecord {
    /// Log index of the entry.
    pub index: u64,
    /// Kitchen time of the entry.
    pub at: Millis,
    /// Wall-clock time of the entry, in milliseconds since 1970.
    pub wall: u64,
    pub asked: AuditContext,
    /// Name of the operation in the API description, for example `hold_device`.
    pub action: String,
    /// API path of the object without the `/v1/` prefix, for example `devices/oven1`.
    pub object: String,
    /// Further details, for display.
    #[serde(default)]
    pub detail: String,
    pub outcome: AuditOutcome,
    /// Reason for the refusal. Empty if the command was not refused.
    #[serde(default)]
    pub refusal: String,
}

impl AuditRecord {
    /// Decodes a record from its row in the archive, and makes its texts readable.
    pub fn read(bytes: &[u8]) -> Result<Self, String> {
        let record: Self = decode(bytes)?;
        Ok(Self { detail: render_text(&record.detail), refusal: render_text(&record.refusal), ..record })
    }
}

/// Extracts the record number from an audit record's archive key, regardless of its section. Returns None for any other key.
pub fn number_of(key: &[u8]) -> Option<u64> {
    Section::ALL.into_iter().find_map(|section| section.number_of(key))
}

/// The action, object and detail of a record.
type Description = (&'static str, String, Option<Message>);

/// Appends a request to the audit log.
pub(crate) fn record_request(
    kitchen: &mut Kitchen,
    entry: &Entry,
    asked: &AuditContext,
    result: &Result<Reply, Denial>,
    archive: &dyn Archive,
) {
    let accepted = kitchen.scratch.allergies.accepted.take().map(|(order, conflicts)| {
        ("accept_allergen_conflicts", format!("orders/{order}"), Some(Detail::Conflicts { conflicts }.into()))
    });
    for description in describe(&entry.command).into_iter().chain(describe_withdrawals(&entry.command)).chain(accepted)
    {
        let record = build_record(kitchen, entry, asked, result, description);
        let record = crate::orders::guests::erase_late_record(kitchen, record, archive);
        kitchen.scratch.archive.extend(kitchen.audit.append(&record, archive));
    }
}

/// Records who has removed an allergen, and from which dishes.
pub(crate) fn record_removed_allergen(
    kitchen: &mut Kitchen,
    entry: &Entry,
    asked: &AuditContext,
    (allergen, dishes): (&AllergenId, String),
    archive: &dyn Archive,
) {
    let asked = AuditContext { change: dishes, ..asked.clone() };
    let description = ("remove_allergen", format!("menu/allergens/{allergen}"), None);
    let record = build_record(kitchen, entry, &asked, &Ok(Reply::Done), description);
    kitchen.scratch.archive.extend(kitchen.audit.append(&record, archive));
}

/// Returns an audit log description for each order that the main backend cancels or revokes.
fn describe_withdrawals(command: &Command) -> Vec<Description> {
    let Command::FollowBackend(answer) = command else { return Vec::new() };

    let revoked = answer.revoked.iter().map(|(order, _)| (order, Message::from(OrderReason::Revoked)));
    let cancelled = answer.cancelled.iter().map(|(order, _, reason)| (order, Message::Verbatim(reason.clone())));
    // Deduplicate, because a response can list the same order more than once.
    let orders: BTreeMap<_, _> = cancelled.chain(revoked).collect();
    orders.into_iter().map(|(order, why)| ("cancel_order", format!("orders/{order}"), Some(why))).collect()
}

fn build_record(
    kitchen: &Kitchen,
    entry: &Entry,
    asked: &AuditContext,
    result: &Result<Reply, Denial>,
    description: Description,
) -> AuditRecord {
    let (action, object, detail) = description;
    let (outcome, refusal) = outcome(&entry.command, result);
    let detail = if asked.change.is_empty() { detail } else { Some(Message::Verbatim(asked.change.clone())) };
    let [detail, refusal] = [detail, refusal].map(|text| text.map(|text| kitchen.store_text(text)).unwrap_or_default());
    AuditRecord {
        index: kitchen.index(),
        at: kitchen.now(),
        wall: kitchen.wall(),
        asked: asked.clone(),
        action: action.to_owned(),
        object,
        detail,
        outcome,
        refusal,
    }
}

fn outcome(command: &Command, result: &Result<Reply, Denial>) -> (AuditOutcome, Option<Message>) {
    match (command, result) {
        (_, Err(denial)) => (AuditOutcome::Refused, Some(Message::Refusal(denial.clone()))),
        (Command::NoteAct { refused: Some(why), .. }, _) => {
            (AuditOutcome::Refused, Some(Message::Verbatim(why.clone())))
        }
        (Command::NoteAct { refused: None, .. }, _) => (AuditOutcome::Begun, None),
        (_, Ok(Reply::Unchanged | Reply::Placed { created: false, .. })) => (AuditOutcome::Unchanged, None),
        (_, Ok(_)) => (AuditOutcome::Done, None),
    }
}

/// Returns the action, object and detail of a command, or None for a command that is not recorded.
fn describe(command: &Command) -> Option<Description> {
    let plain = |action, object: String| Some((action, object, None));
    match command {
        Command::PlaceOrder(new) => Some(("place_order", format!("orders/{}", new.id), items(&new.items))),
        Command::TakeAssignment(new) => Some(("place_order", format!("orders/{}", new.id), items(&new.items))),
        Command::CancelOrder { order, .. } => plain("cancel_order", format!("orders/{order}")),
        Command::CollectOrder { order } => plain("collect_order", format!("orders/{order}")),
        Command::ChangeOrder { order, change } => Some(describe_order_change(format!("orders/{order}"), change)),
        Command::PutRecipe { recipe } => plain("put_recipe", format!("recipes/{}", recipe.id)),
        Command::FollowRecipe(sent) if sent.occasion == crate::backend::following::Occasion::Baseline => None,
        Command::FollowRecipe(sent) => {
            plain(if sent.recipe.is_some() { "put_recipe" } else { "remove_recipe" }, format!("recipes/{}", sent.id))
        }
        Command::ChangeMenu(change) => {
            let (action, object, detail) = change.describe();
            Some((action, object, Some(detail.into())))
        }
        Command::EditMenu(edit) => edit.describe().and_then(|(action, object)| plain(action, object)),
        Command::WriteOffPizza { pizza, .. } => plain("write_off_pizza", format!("pizzas/{pizza}")),
        Command::ConfirmCleaning { device, .. } => plain("confirm_cleaning", format!("devices/{device}")),
        Command::Configure { .. } => plain("put_settings", "kitchen/settings".to_owned()),
        Command::PutHours { hours } => {
            plain(if hours.is_some() { "put_hours" } else { "remove_hours" }, "kitchen/hours".to_owned())
        }
        Command::ChangeOriginals(change) => change.describe().and_then(|(action, object)| plain(action, object)),
        Command::Drain { draining } => {
            plain(if *draining { "drain_kitchen" } else { "undrain_kitchen" }, "kitchen".to_owned())
        }
        Command::HoldZone { zone, held, .. } => {
            let action = if *held { "hold_kitchen" } else { "resume_kitchen" };
            let detail = (!zone.is_empty()).then(|| Detail::Zone { zone: zone.clone() }.into());
            Some((action, "kitchen".to_owned(), detail))
        }
        Command::DirectDevice { device, directive, .. } => plain(action_for(*directive), format!("devices/{device}")),
        Command::DecideIncident { incident, decision, .. } => {
            Some(("decide_incident", format!("incidents/{incident}"), Some(describe_decision(decision))))
        }
        Command::AnnouncePause { .. } => plain("announce_pause", "kitchen".to_owned()),
        Command::ClaimIncident { incident } => plain("claim_incident", format!("incidents/{incident}")),
        Command::ChangeGuests(GuestChange::Erase { order } | GuestChange::EraseForBackend { order }) => {
            plain("erase_guest", format!("orders/{order}"))
        }
        Command::RemakePizza { pizza, .. } => plain("remake_pizza", format!("pizzas/{pizza}")),
        Command::AddToken { new, .. } => {
            let detail = Detail::Token { name: new.name.clone(), role: new.role };
            Some(("add_token", format!("tokens/{}", new.id), Some(detail.into())))
        }
        Command::RevokeToken { token, .. } => plain("revoke_token", format!("tokens/{token}")),
        Command::ChangeWebhook(change) => change.describe(),
        Command::ChangeEnrolment(change) => change.describe(),
        Command::NoteAct { act, .. } => Some(describe_act(act)),
        Command::NoteTokenUse { .. }
        | Command::NoteAuditSent { .. }
        | Command::TakeCharge { .. }
        | Command::RaiseRules { .. }
        | Command::LimitBakes { .. }
        | Command::LocalizeHours { .. }
        | Command::SetBusinessDay(_)
        | Command::NoteSetup { .. }
        | Command::RecordObservation { .. }
        | Command::IdentifyCluster { .. }
        | Command::NoteRival(_)
        | Command::RecordForeignReport { .. }
        | Command::NoteDeafDevice { .. }
        | Command::RecordFacts { .. }
        | Command::RecordReport { .. }
        | Command::RecordClearReport { .. }
        | Command::RecordUnclearReport { .. }
        | Command::NoteStandstill { .. }
        | Command::ChangeGuests(
            GuestChange::Expire { .. } | GuestChange::FollowChain { .. } | GuestChange::EraseTraces { .. },
        )
        | Command::RecordPrinting(_)
        | Command::JudgeDevice { .. }
        | Command::DeadlinesDue
        | Command::FollowBackend(_) => None,
    }
}

fn describe_order_change(object: String, change: &crate::OrderChange) -> Description {
    use crate::OrderChange::{BackendEdit, BackendItems, CancelPizza, Confirm, Edit, Items, UndoCollection};
    match change {
        Items { items: list, .. } | BackendItems { items: list, .. } => ("change_order", object, items(list)),
        Edit(edit) | BackendEdit { edit, .. } => ("edit_order", object, edit.items.as_deref().and_then(items)),
        CancelPizza { pizza } => ("cancel_pizza", object, Some(Message::Verbatim(pizza.to_string()))),
        UndoCollection => ("undo_collection", object, None),
        Confirm(confirmation) if confirmation.has_asked => ("confirm_allergy_asked", object, None),
        Confirm(_) => ("confirm_notes", object, None),
    }
}

fn describe_act(act: &Act) -> Description {
    let (action, detail) = match act {
        Act::Transfer { to } => {
            ("transfer_leadership", to.map_or(Detail::TransferToAny, |node| Detail::TransferTo { node }))
        }
        Act::Join { node, peer } => ("join_cluster", Detail::Join { node: *node, peer: peer.clone() }),
        Act::Leave { node } => ("leave_cluster", Detail::Leave { node: *node }),
    };
    (action, "cluster".to_owned(), Some(detail.into()))
}

fn action_for(directive: Directive) -> &'static str {
    match directive {
        Directive::Adopt => "adopt_device",
        Directive::Drain => "drain_device",
        Directive::Hold => "hold_device",
        Directive::Resume => "resume_device",
        Directive::Maintain => "maintain_device",
        Directive::Release => "release_device",
        Directive::Retire => "retire_device",
        Directive::HeatOff => "switch_heat_off",
    }
}

fn describe_decision(decision: &Decision) -> Message {
    let name = match decision {
        Decision::PizzaGone => "pizza_gone",
        Decision::OnDevice { place } => {
            return Detail::FoundOn { device: place.device.clone(), lane: place.lane }.into();
        }
        Decision::LaneClear => "lane_clear",
        Decision::Good => "good",
        Decision::Bad => "bad",
        Decision::Retry => "retry",
        Decision::TakeOver => "take_over",
        Decision::GiveUp => "give_up",
        Decision::Resolved => "resolved",
        Decision::HandOut => "hand_out",
        Decision::Remake => "remake",
        Decision::WriteOff => "write_off",
        Decision::Cleaned => "cleaned",
        Decision::Keep => "keep",
        Decision::Remove => "remove",
    };
    Message::Verbatim(name.to_owned())
}

/// Summarizes an order by listing its first few recipes, followed by the number of remaining items.
fn items(items: &[crate::Item]) -> Option<Message> {
    const SHOWN_MAX: usize = 8;
    let recipes = items.iter().take(SHOWN_MAX).map(|item| item.recipe.clone()).collect();
    match items.len().saturating_sub(SHOWN_MAX) {
        0 => Some(Detail::Items { recipes }.into()),
        more => Some(Detail::ManyItems { recipes, more }.into()),
    }
}
