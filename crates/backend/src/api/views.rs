//! JSON representations of orders and kitchens. Wall-clock times are in UTC, in RFC 3339 format. Fields whose names end in `_ms` are
//! durations in milliseconds.

use serde::Serialize;
use serde_json::Value;
use utoipa::openapi::{RefOr, Schema};
use utoipa::{PartialSchema, ToSchema};

use crate::Backend;
use crate::orders::new_order::Place;
use crate::orders::order::State;
use crate::orders::routing::KitchenState;
use crate::store::{Escalation, HistoryRow, KitchenRow, Mode, OrderRow, StoredLine};
use brigade_net::clock::wall_ms;
use brigade_protocol::exchange::Report;
use brigade_web::rfc3339;

/// An order.
#[derive(Debug, Serialize, ToSchema)]
pub struct OrderView {
    /// ID chosen by the client.
    pub id: String,
    /// Short number that staff call out, such as `7`. It need not be unique.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[schema(max_length = 16)]
    pub display_number: String,
    /// Name of the guest.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[schema(max_length = 100)]
    pub guest_name: String,
    /// The shop's own identifier for the order, in any format, such as `Shop/0042`.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[schema(max_length = 255)]
    pub reference: String,
    /// Status of the order.
    pub status: State,
    /// Simplified status: new, in_progress, completed or failed.
    pub classic_status: &'static str,
    /// Kitchen that is handling the order, or that completed it.
    pub kitchen: Option<String>,
    /// Number of times that the order has been assigned to a kitchen.
    pub assignment: u64,
    /// True if the client has asked to cancel the order. The order is not necessarily cancelled, because the kitchen may already have
    /// started it.
    pub cancel_requested: bool,
    /// Reason for the order's cancellation or failure, or the reason why a kitchen returned it.
    pub reason: Option<String>,
    /// One item for each pizza.
    pub items: Vec<brigade_protocol::Item>,
    /// The guest's note for the whole order. It is untrusted text.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub note: Option<String>,
    /// Priority: higher values go first.
    pub priority: i8,
    /// Promised time from order placement to delivery, in milliseconds.
    pub promise_ms: u64,
    /// Deprecated alias for `promised_in_ms`.
    #[schema(deprecated)]
    pub promise_in_ms: i64,
    /// Time remaining until the promised delivery time, in milliseconds; negative if overdue.
    pub promised_in_ms: i64,
    /// Promised delivery time.
    pub promised_at: String,
    /// Requested completion time, if this is a scheduled order.
    pub ready_at: Option<String>,
    /// Expected completion time in the kitchen (median). Present only while the kitchen is reachable and able to work on the order.
    /// Forecast updates do not change `revision`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ready_at_p50: Option<String>,
    /// 95th percentile of the completion time. Present whenever `ready_at_p50` is.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ready_at_p95: Option<String>,
    /// True if the order is scheduled for later and is not yet due to start.
    pub scheduled: bool,
    /// Replacement items that the client has requested. Present only until the kitchen answers.
    pub requested_items: Option<Vec<brigade_protocol::Item>>,
    /// Reason why the last request to change the items was refused.
    pub change_refused: Option<String>,
    /// Location of the customer.
    pub place: Option<Place>,
    /// Name of the client that placed the order, or `operator:NAME` for an operator.
    pub client: String,
    /// Increases with every change. Use `?after_revision=` to wait for the next one.
    pub revision: u64,
    /// Time when the order was placed.
    pub placed_at: String,
    /// Time of the last change.
    pub changed_at: String,
}

impl OrderView {
    pub fn of(row: &OrderRow, backend: &Backend) -> Self {
        let (promised, wall, forecast) = (row.due_wall(), wall_ms(), backend.forecast(row));
        Self {
            id: row.id.to_string(),
            status: row.standing.state,
            classic_status: row.standing.state.classic(),
            kitchen: row.standing.kitchen.as_ref().map(ToString::to_string),
            assignment: row.standing.assignment,
            cancel_requested: row.standing.cancel_requested,
            reason: Some(row.reason.clone()).filter(|reason| !reason.is_empty()),
            items: row.body.items.clone(),
            note: Some(row.body.note.clone()).filter(|note| !note.is_empty()),
            priority: row.body.priority,
            promise_ms: promised.saturating_sub(row.placed_wall),
            ready_at: row.body.ready_wall().map(rfc3339),
            ready_at_p50: forecast.p50_wall.map(rfc3339),
            ready_at_p95: forecast.p95_wall.map(rfc3339),
            scheduled: row.is_scheduled(),
            requested_items: row.find_pending_change().map(|change| change.items),
            change_refused: row.find_change_refusal(),
            display_number: row.body.display_number.clone(),
            guest_name: row.body.guest_name.clone(),
            reference: row.body.reference.clone(),
            promise_in_ms: promised as i64 - wall as i64,
            promised_in_ms: promised as i64 - wall as i64,
            promised_at: rfc3339(promised),
            place: row.body.place,
            client: row.client.clone(),
            revision: row.revision,
            placed_at: rfc3339(row.placed_wall),
            changed_at: rfc3339(row.changed_wall),
        }
    }
}

/// A page of orders, newest first.
#[derive(Debug, Serialize, ToSchema)]
pub struct OrderPage {
    /// Orders on this page.
    pub items: Vec<OrderView>,
    /// Cursor of the next page, if there is one.
    pub next: Option<String>,
}

/// One change in the history of an order.
#[derive(Debug, Serialize, ToSchema)]
pub struct RevisionView {
    /// Revision of the order after the change.
    pub revision: u64,
    /// Time of the change, according to the backend's wall clock.
    pub at: String,
    /// Time elapsed between order placement and this change, in milliseconds.
    pub after_ms: u64,
    /// Status after the change.
    pub status: State,
    /// Kitchen that was responsible for the order after this change.
    pub kitchen: Option<String>,
    /// Assignment number after the change.
    pub assignment: u64,
    /// Description of the change.
    pub what: String,
    /// Why the kitchen was chosen. Includes the estimates for that kitchen. Also lists up to five other kitchens, and why each was not
    /// chosen.
    #[schema(value_type = Option<Object>)]
    pub why_this_kitchen: Option<Value>,
}

impl RevisionView {
    pub fn of(row: &HistoryRow, placed_wall: u64) -> Self {
        Self {
            revision: row.revision,
            at: rfc3339(row.wall),
            after_ms: row.wall.saturating_sub(placed_wall),
            status: row.state,
            kitchen: row.kitchen.as_ref().map(ToString::to_string),
            assignment: row.assignment,
            what: row.what.clone(),
            why_this_kitchen: row.why.as_ref().and_then(|why| serde_json::to_value(why).ok()),
        }
    }
}

/// A message in an order's event stream. This type exists only for the OpenAPI description.
pub enum HistoryMessage {}

impl PartialSchema for HistoryMessage {
    fn schema() -> RefOr<Schema> {
        brigade_web::stream_message(
            RevisionView::name(),
            "Revision of the order. Send it as `Last-Event-ID` to resume after this message.",
        )
    }
}

impl ToSchema for HistoryMessage {
    fn schemas(schemas: &mut Vec<(String, RefOr<Schema>)>) {
        schemas.push((RevisionView::name().into_owned(), RevisionView::schema()));
        RevisionView::schemas(schemas);
    }
}

/// A kitchen.
#[derive(Debug, Serialize, ToSchema)]
pub struct KitchenView {
    /// ID of the kitchen.
    pub id: String,
    /// Display name.
    pub name: String,
    /// Location of the kitchen.
    pub place: Option<Place>,
    /// Which side opens the connection.
    pub mode: Mode,
    /// Addresses of the kitchen's replicas, for mode `poll`.
    pub urls: Vec<String>,
    /// Status of the kitchen, as seen by the backend.
    pub status: KitchenState,
    /// Time of the last contact, according to the backend's wall clock; null before the first contact.
    pub last_contact_at: Option<String>,
    /// The kitchen's latest report: capacity, queue, throughput, quotes and statistics.
    #[schema(value_type = Option<Object>)]
    pub report: Option<Value>,
    /// Current throughput, as a percentage of the kitchen's maximum.
    pub efficiency_pct: Option<u64>,
    /// Number of escalations that have not been acknowledged.
    pub open_escalations: u64,
    /// Configuration version that the kitchen is using.
    pub configuration: u64,
    /// Configuration version that the kitchen should use.
    pub configuration_wanted: u64,
    /// Why the kitchen rejected part of the configuration.
    pub configuration_refused: Option<String>,
}

impl KitchenView {
    pub fn of(row: &KitchenRow, status: KitchenState, wanted: u64, open_escalations: u64) -> Self {
        let report = row.report.as_ref();
        let rates = report.and_then(|r| r.rate_milli_per_hour.zip(r.limit_milli_per_hour));
        // Omit the forecasts, because they would reveal other clients' order IDs.
        let public = report.map(|report| Report { forecasts: Default::default(), ..report.clone() });
        let refused = Some(row.configuration_refused.clone()).filter(|text| !text.is_empty());
        Self {
            id: row.registration.id.to_string(),
            name: row.registration.name.clone(),
            place: row.registration.place,
            mode: row.registration.mode,
            urls: row.registration.urls.clone(),
            status,
            last_contact_at: (row.contact_wall > 0).then(|| rfc3339(row.contact_wall)),
            report: public.and_then(|report| serde_json::to_value(report).ok()),
            efficiency_pct: rates.and_then(|(rate, limit)| rate.saturating_mul(100).checked_div(limit)),
            open_escalations,
            configuration: row.configuration,
            configuration_wanted: wanted,
            configuration_refused: refused,
        }
    }
}

/// A line from a kitchen's log.
#[derive(Debug, Serialize, ToSchema)]
pub struct LogLineView {
    /// Sequence number assigned by the backend. Pass it as `?after=` to get later lines.
    pub seq: u64,
    /// ID of the kitchen.
    pub kitchen: String,
    /// Index in the kitchen's Raft log.
    pub index: u64,
    /// Time of the event, according to the kitchen's wall clock.
    pub at: String,
    /// Event name.
    pub event: String,
    /// Order ID, if the line is about an order.
    pub order: Option<String>,
    /// Device ID, if the line is about a device.
    pub device: Option<String>,
    /// Description of the event.
    pub text: String,
}

impl LogLineView {
    pub fn of(stored: StoredLine) -> Self {
        let line = stored.line;
        Self {
            seq: stored.seq,
            kitchen: stored.kitchen.to_string(),
            index: line.index,
            at: rfc3339(line.wall),
            event: line.event,
            order: line.order,
            device: line.device,
            text: line.text,
        }
    }
}

/// A report of repeated device failures.
#[derive(Debug, Serialize, ToSchema)]
pub struct EscalationView {
    /// Escalation ID.
    pub id: u64,
    /// ID of the kitchen.
    pub kitchen: String,
    /// ID of the device.
    pub device: String,
    /// Number of failures.
    pub failures: u64,
    /// Time window in which the failures occurred, in milliseconds.
    pub within_ms: u64,
    /// Time when the backend received the escalation, according to the backend's wall clock.
    pub at: String,
    /// Name of the person who acknowledged the escalation.
    pub acknowledged_by: Option<String>,
}

impl EscalationView {
    pub fn of(escalation: Escalation) -> Self {
        Self {
            id: escalation.seq,
            kitchen: escalation.kitchen.to_string(),
            device: escalation.device,
            failures: escalation.failures,
            within_ms: escalation.within_ms,
            at: rfc3339(escalation.wall),
            acknowledged_by: Some(escalation.acknowledged_by).filter(|who| !who.is_empty()),
        }
    }
}
