//! Events for streams and polls. All events from one log entry are sent in a single message, so a client can resume after any message
//! without missing events.

use std::sync::Arc;

use serde::Serialize;
use utoipa::openapi::{RefOr, Schema};
use utoipa::{PartialSchema, ToSchema};

use brigade_kitchen::Event;
use brigade_replica::Observed;

use super::time::rfc3339;
use super::word;
use super::words::EventWord;

/// All events produced by one log entry.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct EntryView {
    /// Log index of the entry.
    pub index: u64,
    /// Wall-clock time of the entry (RFC 3339, UTC).
    pub at: String,
    /// Kitchen time of the entry, in milliseconds. Use this value to compute the exact time between two entries.
    pub kitchen_ms: u64,
    /// Events that the entry produced.
    pub events: Vec<EventView>,
}

/// An event. It contains only the fields that apply to this kind of event.
#[derive(Clone, Debug, Default, Serialize, ToSchema)]
pub struct EventView {
    /// Kind of event.
    #[schema(value_type = EventWord)]
    pub event: &'static str,
    /// Order ID.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub order: Option<String>,
    /// Pizza ID.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pizza: Option<String>,
    /// Device ID.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub device: Option<String>,
    /// Attempt ID, such as `17.2.0-load#1`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub attempt: Option<String>,
    /// Instruction ID.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub instruction: Option<String>,
    /// Incident ID.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub incident: Option<u64>,
    /// Recipe ID.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub recipe: Option<String>,
    /// Token ID. This is not the secret.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub token: Option<String>,
    /// Node ID.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub node: Option<u64>,
    /// Epoch of the node in charge.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub epoch: Option<u64>,
    /// Previous state.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub from: Option<String>,
    /// New state or result.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub to: Option<String>,
    /// Human-readable details, such as a reason, or an incident's description or resolution.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub text: Option<String>,
    /// ID of the pizza that replaces a discarded one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub remade_as: Option<String>,
    /// Event-specific value: an order's pizza count, a device's failure count, a recipe version or a rules version.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub count: Option<u32>,
}

impl EntryView {
    pub fn of(observed: &Observed) -> Self {
        Self {
            index: observed.index,
            at: rfc3339(observed.wall),
            kitchen_ms: observed.at,
            events: observed.events.iter().map(EventView::of).collect(),
        }
    }
}

/// Builds an `EventView` with the given fields, each converted with `to_string`.
macro_rules! view {
    ($event:literal $(, $field:ident = $value:expr)* $(,)?) => {
        EventView { event: $event, $($field: Some($value.to_string()),)* ..EventView::default() }
    };
}

impl EventView {
    pub fn of(event: &Event) -> Self {
        match &event.render() {
            Event::InCharge { node, epoch } => Self { node: Some(*node), epoch: Some(epoch.0), ..view!("in_charge") },
            Event::RulesRaised { rules } => Self { count: Some(rules.0), ..view!("rules_raised") },
            Event::OrderAccepted { order, pizzas, source } => {
                Self { count: Some(*pizzas), ..view!("order_accepted", order = order, text = word(source)) }
            }
            Event::OrderChanged { order, status } => view!("order_changed", order = order, to = status.as_str()),
            Event::OrderAmended { order, pizzas } => {
                Self { count: Some(*pizzas), ..view!("order_amended", order = order) }
            }
            Event::OrderReleased { order } => view!("order_released", order = order),
            Event::PizzaChanged { pizza, order, from, to } => {
                view!("pizza_changed", pizza = pizza, order = order, from = word(from), to = word(to))
            }
            Event::PizzaDiscarded { pizza, order, reason, remade_as } => Self {
                remade_as: remade_as.map(|p| p.to_string()),
                ..view!("pizza_discarded", pizza = pizza, order = order, text = word(reason))
            },
            Event::AttemptOpened { attempt, device, instruction } => {
                view!("attempt_opened", attempt = attempt, device = device, instruction = instruction)
            }
            Event::AttemptStarted { attempt, device } => view!("attempt_started", attempt = attempt, device = device),
            Event::AttemptUnknown { attempt, device } => view!("attempt_unknown", attempt = attempt, device = device),
            Event::AttemptEnded { attempt, device, outcome } => {
                view!("attempt_ended", attempt = attempt, device = device, to = outcome)
            }
            Event::Unverified { pizza, step } => view!("unverified", pizza = pizza, text = step),
            Event::DeviceAnnounced { device } => view!("device_announced", device = device),
            Event::DeviceChanged { device, state, why } => {
                view!("device_changed", device = device, to = state, text = why)
            }
            Event::DeviceFailed { device, what } => view!("device_failed", device = device, text = what),
            Event::Escalated { device, failures } => {
                Self { count: Some(*failures), ..view!("escalated", device = device) }
            }
            Event::IncidentRaised { incident, question } => {
                Self { incident: Some(*incident), ..view!("incident_raised", text = question) }
            }
            Event::IncidentClosed { incident, answer } => {
                Self { incident: Some(*incident), ..view!("incident_closed", text = answer) }
            }
            Event::KitchenChanged { status } => view!("kitchen_changed", to = status),
            Event::RecipeChanged { recipe, version } => {
                Self { count: Some(*version), ..view!("recipe_changed", recipe = recipe) }
            }
            Event::MenuChanged { article, change } => view!("menu_changed", to = change, text = article),
            Event::TokenAdded { token, name, role, actor } => {
                view!("token_added", token = token, to = role, text = format!("for {name}, by {actor}"))
            }
            Event::TokenRevoked { token, name, actor } => {
                view!("token_revoked", token = token, text = format!("of {name}, by {actor}"))
            }
        }
    }
}

/// One message in the event stream, as delivered by a browser's `EventSource`. Used only in the OpenAPI description.
pub enum EventMessage {}

impl PartialSchema for EventMessage {
    fn schema() -> RefOr<Schema> {
        brigade_web::stream_message(
            EntryView::name(),
            "Log index. Send it as `Last-Event-ID` to resume after this message.",
        )
    }
}

impl ToSchema for EventMessage {
    fn schemas(schemas: &mut Vec<(String, RefOr<Schema>)>) {
        schemas.push((EntryView::name().into_owned(), EntryView::schema()));
        EntryView::schemas(schemas);
    }
}

/// Result of a long poll.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct EventPage {
    /// Log entries with events, oldest first.
    #[schema(value_type = Vec<EntryView>)]
    pub items: Vec<Arc<EntryView>>,
    /// Value of `after` for the next poll.
    pub next: u64,
}
