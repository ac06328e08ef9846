//! JSON representations of orders and kitchens. Wall-clock times are in UTC, in RFC 3339 format. Fields whose names end in `_ms` are
//! durations in milliseconds.

use serde::Serialize;
use serde_json::Value;
use utoipa::openapi::{RefOr, Schema};
use utoipa::{PartialSchema, ToSchema};

use crate::Backend;
use crate::kitchens::directory::Listing;
use crate::orders::new_order::Place;
use crate::orders::order::State;
use crate::orders::routing::KitchenState;
use crate::store::{Escalation, HistoryRow, IMPORTS, Mode, OrderRow, StoredLine};
use brigade_api::allergy::AllergyView;
use brigade_api::backend::order::Failure;
use brigade_api::hours::HoursView;
use brigade_protocol::exchange::Report;
use brigade_protocol::{Id, Item};
use brigade_types::handover::Destination;
use brigade_web::rfc3339;

brigade_api::define_backend_order_views! {
    /// The guest's allergy, compared with the present menu of the order's kitchen. Omitted if there is none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub allergy: Option<AllergyView>,
    /// Allergens that were added to the order, but that its kitchen has not confirmed. They are not part of `allergy`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub requested_allergens: Vec<String>,
    /// Notes by staff, oldest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub staff_notes: Vec<String>,
    /// How the order reaches its guest. Omitted if it does not say.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub destination: Option<Destination>,
    /// Name or number of the table.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub table: String,
    /// The guest's phone number.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub phone: String,
}

impl OrderView {
    pub fn of(row: &OrderRow, backend: &Backend) -> Self {
        let (promised, wall, forecast) = (row.due_wall(), backend.core.now().wall, backend.routing.forecast(row));
        Self {
            id: row.id.to_string(),
            status: row.standing.state,
            classic_status: row.standing.state.classic(),
            kitchen: row.standing.kitchen.as_ref().map(ToString::to_string),
            kitchen_name: row.standing.kitchen.as_ref().and_then(|kitchen| name_kitchen(kitchen, backend)),
            requested_kitchen: row.body.kitchen.as_ref().map(ToString::to_string),
            failure: row.failure,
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
            requested_items: row.find_pending_change(wall).map(|change| change.items),
            change_refused: row.find_change_refusal(),
            daily_number: row.find_daily_number(),
            display_number: row.body.display_number.clone(),
            guest_name: row.body.guest_name.clone(),
            reference: row.body.reference.clone(),
            promised_in_ms: promised as i64 - wall as i64,
            promised_at: rfc3339(promised),
            place: row.body.place,
            client: row.client.clone(),
            revision: row.revision,
            placed_at: rfc3339(row.placed_wall),
            changed_at: rfc3339(row.changed_wall),
            allergy: describe_allergy(row, backend),
            destination: row.amendment.handover.destination,
            table: row.amendment.handover.table.clone(),
            phone: row.amendment.handover.phone.clone(),
            staff_notes: row
                .amendment
                .allergy
                .staff_notes
                .iter()
                .filter(|own| **own != row.body.note)
                .cloned()
                .collect(),
            requested_allergens: row.amendment.undelivered.iter().map(ToString::to_string).collect(),
        }
    }
}

fn describe_allergy(row: &OrderRow, backend: &Backend) -> Option<AllergyView> {
    let mut allergy = row.to_confirmed_allergy();
    if row.standing.awaits_hand_out() {
        // The kitchen reports unread words only with an edit.
        let avoid = allergy.avoid.clone();
        allergy.read_notes(&row.body.note, &row.body.items);
        allergy.avoid = avoid;
    }
    if allergy.is_empty() {
        return None;
    }
    let directory = backend.kitchens.directory();
    let kitchen = row.standing.kitchen.as_ref().filter(|_| row.standing.awaits_hand_out());
    let kitchen = kitchen.and_then(|id| directory.find(id, backend.options(), backend.core.now()));
    AllergyView::of(
        &allergy,
        kitchen.map(|kitchen| kitchen.list_open_conflicts(&row.body.items, &allergy)).unwrap_or_default(),
    )
    .map(|view| view.with_items(&allergy, &row.body.items))
}

fn name_kitchen(kitchen: &Id, backend: &Backend) -> Option<String> {
    backend.kitchens.directory().row(kitchen).map(|row| row.registration.name.clone())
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

brigade_api::define_backend_kitchen_view!();

impl KitchenView {
    /// Builds the view without `area`.
    pub(crate) fn of(kitchen: &Listing<'_>, wall: u64, wanted: u64, open_escalations: u64) -> Self {
        let row = kitchen.row;
        let report = row.report.as_ref();
        let rates = report.and_then(|r| r.rate_milli_per_hour.zip(r.limit_milli_per_hour));
        // Omit the forecasts and the stock, because they would reveal other clients' order IDs. The hours have a field of their own.
        let public =
            report.map(|report| Report { forecasts: Default::default(), stock: None, hours: None, ..report.clone() });
        let refused = Some(row.configuration_refused.clone()).filter(|text| !text.is_empty());
        Self {
            id: row.registration.id.to_string(),
            name: row.registration.name.clone(),
            place: row.registration.place,
            mode: row.registration.mode,
            urls: row.registration.urls.clone(),
            area: None,
            groups: kitchen.profile.groups.iter().map(ToString::to_string).collect(),
            hours: kitchen.report.hours.as_ref().map(|hours| HoursView::of(Some(hours), wall)),
            status: kitchen.find_status(wall),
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

brigade_api::define_backend_report_views!();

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

impl EscalationView {
    pub fn of(escalation: Escalation, backend: &Backend) -> Self {
        Self {
            id: escalation.seq,
            kitchen: Some(escalation.kitchen.to_string()).filter(|kitchen| kitchen != IMPORTS).unwrap_or_default(),
            kitchen_name: name_kitchen(&escalation.kitchen, backend),
            detail: Some(escalation.detail).filter(|detail| !detail.is_empty()),
            device: escalation.device,
            failures: escalation.failures,
            within_ms: escalation.within_ms,
            at: rfc3339(escalation.wall),
            acknowledged_by: Some(escalation.acknowledged_by).filter(|who| !who.is_empty()),
        }
    }
}
