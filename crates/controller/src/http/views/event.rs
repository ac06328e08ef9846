//! Events for streams and polls. All events from one log entry are sent in a single message, so a client can resume after any message
//! without missing events.

use utoipa::openapi::{RefOr, Schema};
use utoipa::{PartialSchema, ToSchema};

use brigade_kitchen::Event;
use brigade_replica::Observed;

use super::time::rfc3339;
use super::word;

pub use brigade_api::kitchen::event::{EntryView, EventPage, EventView};

pub(crate) fn describe_entry(observed: &Observed) -> EntryView {
    EntryView {
        index: observed.index,
        at: rfc3339(observed.wall),
        kitchen_ms: observed.at,
        events: observed.events.iter().map(describe_event).collect(),
    }
}

/// Builds an `EventView` with the given fields, each converted with `to_string`.
macro_rules! view {
    ($event:literal $(, $field:ident = $value:expr)* $(,)?) => {
        EventView { event: $event.to_owned(), $($field: Some($value.to_string()),)* ..EventView::default() }
    };
}

pub(crate) fn describe_event(event: &Event) -> EventView {
    match &event.render() {
        Event::InCharge { node, epoch } => EventView { node: Some(*node), epoch: Some(epoch.0), ..view!("in_charge") },
        Event::RulesRaised { rules } => EventView { count: Some(rules.0), ..view!("rules_raised") },
        Event::OrderAccepted { order, pizzas, source } => {
            EventView { count: Some(*pizzas), ..view!("order_accepted", order = order, text = word(source)) }
        }
        Event::OrderChanged { order, status } => view!("order_changed", order = order, to = status.as_str()),
        Event::OrderAmended { order, pizzas } => {
            EventView { count: Some(*pizzas), ..view!("order_amended", order = order) }
        }
        Event::OrderReleased { order } => view!("order_released", order = order),
        Event::PizzaChanged { pizza, order, from, to } => {
            view!("pizza_changed", pizza = pizza, order = order, from = word(from), to = word(to))
        }
        Event::PizzaDiscarded { pizza, order, reason, remade_as } => EventView {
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
            EventView { count: Some(*failures), ..view!("escalated", device = device) }
        }
        Event::IncidentRaised { incident, question } => {
            EventView { incident: Some(*incident), ..view!("incident_raised", text = question) }
        }
        Event::IncidentClosed { incident, answer } => {
            EventView { incident: Some(*incident), ..view!("incident_closed", text = answer) }
        }
        Event::KitchenChanged { status } => view!("kitchen_changed", to = status),
        Event::RecipeChanged { recipe, version } => {
            EventView { count: Some(*version), ..view!("recipe_changed", recipe = recipe) }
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

/// One message in the event stream, as delivered by a browser's `EventSource`. Used only in the OpenAPI description.
pub(crate) enum EventMessage {}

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
