//! JSON representations of orders and kitchens. Wall-clock times are in UTC, in RFC 3339 format. Fields whose names end in `_ms` are
//! durations in milliseconds.

use utoipa::openapi::{RefOr, Schema};
use utoipa::{PartialSchema, ToSchema};

use crate::Backend;
use crate::kitchens::directory::Listing;
use crate::store::{Escalation, HistoryRow, IMPORTS, OrderRow, StoredLine};
use brigade_api::allergy::AllergyView;
pub(crate) use brigade_api::backend::order::{OrderPage, OrderView, RevisionView};
use brigade_api::fields::Extensible::Known;
use brigade_api::hours::HoursView;
use brigade_api::rfc3339;
use brigade_protocol::Id;
use brigade_protocol::exchange::Report;

pub(crate) use brigade_api::backend::kitchen::KitchenView;
pub(crate) use brigade_api::backend::operation::{EscalationView, LogLineView};

pub(crate) fn describe_order(row: &OrderRow, backend: &Backend) -> OrderView {
    let (promised, wall, forecast) = (row.due_wall(), backend.core.now().wall, backend.routing.forecast(row));
    let total = backend.routing.price_order(row);
    OrderView {
        id: row.id.to_string(),
        status: Known(row.standing.state),
        classic_status: row.standing.state.classic().to_owned(),
        kitchen: row.find_kitchen().map(ToString::to_string),
        subtotal: total.is_none().then(|| row.sum_priced_items()).flatten().map(Known),
        total: total.map(Known),
        kitchen_name: row.find_kitchen().and_then(|kitchen| name_kitchen(kitchen, backend)),
        requested_kitchen: row.body.kitchen.as_ref().map(ToString::to_string),
        failure: row.failure.map(Known),
        assignment: row.standing.assignment,
        cancel_requested: row.standing.cancel_requested,
        reason: Some(row.reason.clone()).filter(|reason| !reason.is_empty()),
        items: row.body.items.iter().cloned().map(Known).collect(),
        note: Some(row.body.note.clone()).filter(|note| !note.is_empty()),
        priority: row.body.priority,
        promise_ms: promised.saturating_sub(row.placed_wall),
        ready_at: row.body.ready_wall().map(rfc3339),
        ready_at_p50: forecast.p50_wall.map(rfc3339),
        ready_at_p95: forecast.p95_wall.map(rfc3339),
        scheduled: row.is_scheduled(),
        requested_items: row.find_pending_change(wall).map(|change| change.items.into_iter().map(Known).collect()),
        change_refused: row.find_change_refusal(),
        daily_number: row.find_daily_number(),
        display_number: row.body.display_number.clone(),
        guest_name: row.body.guest_name.clone(),
        reference: row.body.reference.clone(),
        promised_in_ms: promised as i64 - wall as i64,
        promised_at: rfc3339(promised),
        place: row.body.place.map(Known),
        client: row.client.clone(),
        revision: row.revision,
        placed_at: rfc3339(row.placed_wall),
        changed_at: rfc3339(row.changed_wall),
        allergy: describe_allergy(row, backend).map(Known),
        destination: row.amendment.handover.destination.map(|to| to.as_str().to_owned()),
        table: row.amendment.handover.table.clone(),
        phone: row.amendment.handover.phone.reveal().to_owned(),
        staff_notes: row.amendment.allergy.staff_notes.iter().filter(|own| **own != row.body.note).cloned().collect(),
        requested_allergens: row.amendment.undelivered.iter().map(ToString::to_string).collect(),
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

pub(crate) fn describe_revision(row: &HistoryRow, placed_wall: u64) -> RevisionView {
    RevisionView {
        revision: row.revision,
        at: rfc3339(row.wall),
        after_ms: row.wall.saturating_sub(placed_wall),
        status: Known(row.state),
        kitchen: row.kitchen.as_ref().map(ToString::to_string),
        assignment: row.assignment,
        what: row.what.clone(),
        why_this_kitchen: row.why.as_ref().and_then(|why| serde_json::to_value(why).ok()),
    }
}

/// A message in an order's event stream. This type exists only for the OpenAPI description.
pub(crate) enum HistoryMessage {}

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

/// Builds the view without `area`.
pub(crate) fn describe_kitchen(kitchen: &Listing<'_>, wall: u64, wanted: u64, open_escalations: u64) -> KitchenView {
    let row = kitchen.row;
    let report = row.report.as_ref();
    let rates = report.and_then(|r| r.rate_milli_per_hour.zip(r.limit_milli_per_hour));
    // Omit the forecasts and the stock, because they would reveal other clients' order IDs. The hours have a field of their own.
    let public =
        report.map(|report| Report { forecasts: Default::default(), stock: None, hours: None, ..report.clone() });
    let refused = Some(row.configuration_refused.clone()).filter(|text| !text.is_empty());
    KitchenView {
        id: row.registration.id.to_string(),
        name: row.registration.name.clone(),
        place: row.registration.place.map(Known),
        mode: Known(row.registration.mode),
        urls: row.registration.urls.clone(),
        area: None,
        groups: kitchen.profile.groups.iter().map(ToString::to_string).collect(),
        hours: kitchen.report.hours.as_ref().map(|hours| HoursView::of(Some(hours), wall)),
        status: Known(kitchen.find_status(wall)),
        last_contact_at: (row.contact_wall > 0).then(|| rfc3339(row.contact_wall)),
        report: public.and_then(|report| serde_json::to_value(report).ok()),
        efficiency_pct: rates.and_then(|(rate, limit)| rate.min(limit).saturating_mul(100).checked_div(limit)),
        open_escalations,
        configuration: row.configuration,
        configuration_wanted: wanted,
        configuration_refused: refused,
    }
}

pub(crate) fn describe_log_line(stored: StoredLine) -> LogLineView {
    let line = stored.line;
    LogLineView {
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

pub(crate) fn describe_escalation(escalation: Escalation, backend: &Backend) -> EscalationView {
    EscalationView {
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
