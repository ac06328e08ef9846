//! Types for Square's Orders API: the RetrieveOrder response and the UpdateOrder request. Square's webhooks contain no line items.

use serde::Deserialize;
use serde_json::{Value, json};

use brigade_types::handover::Destination;

use super::groups::is_question;
use super::line::{self, Line};
use super::mapping::ForeignOrder;
use super::{Import, ImportError, Intent, Mapping, StatusUpdate, read_id, read_part, read_time, refuse};
use crate::orders::order::State;

/// Mapping key used for a line item that has no name.
const UNNAMED: &str = "Custom Amount";

#[derive(Deserialize)]
struct Order {
    id: String,

    state: String,
    ticket_name: Option<String>,
    reference_id: Option<String>,
    net_amount_due_money: Option<Money>,
    #[serde(default)]
    line_items: Vec<LineItem>,
    #[serde(default)]
    fulfillments: Vec<Fulfillment>,
}

#[derive(Deserialize)]
struct Money {
    #[serde(default)]
    amount: i64,
}

#[derive(Deserialize)]
struct LineItem {
    name: Option<String>,
    quantity: String,
    variation_name: Option<String>,
    note: Option<String>,
    #[serde(default)]
    modifiers: Vec<Modifier>,
}

#[derive(Deserialize)]
struct Modifier {
    name: String,
    catalog_object_id: Option<String>,
    quantity: Option<String>,
}

#[derive(Deserialize)]
struct Fulfillment {
    r#type: Option<String>,
    state: String,
    pickup_details: Option<Details>,
    delivery_details: Option<Details>,
    in_store_details: Option<Details>,
    shipment_details: Option<Details>,
}

#[derive(Default, Deserialize)]
struct Details {
    recipient: Option<Recipient>,
    schedule_type: Option<String>,

    #[serde(alias = "shipping_note")]
    note: Option<String>,
}

#[derive(Default, Deserialize)]
struct Recipient {
    display_name: Option<String>,
    phone_number: Option<String>,
}

pub(crate) fn read_order(payload: &Value, mapping: &Mapping) -> Result<Import, ImportError> {
    if is_event(payload) {
        return Err(refuse(
            "this is an event of Square, which lists no items: fetch its order and send that, as examples/square does",
        ));
    }
    let mut order: Order = read_part(find_order(payload), if payload.get("order").is_some() { "order" } else { "" })?;
    remove_ignored(&mut order.line_items, mapping);
    let key = format!("square/{}", read_id(find_order(payload), "id")?);
    // A fulfillment can be cancelled and replaced by another one.
    let had_fulfillment = !order.fulfillments.is_empty();
    order.fulfillments.retain(|fulfillment| is_active(&fulfillment.state));
    let states: Vec<&str> = order.fulfillments.iter().map(|fulfillment| fulfillment.state.as_str()).collect();
    // Square shows an order to the seller only once it has been paid for. An unpaid order may be an abandoned checkout.
    let is_unpaid = order.net_amount_due_money.as_ref().is_some_and(|due| due.amount > 0) && !mapping.accept_unpaid;
    let intent = match (order.state.as_str(), &states[..]) {
        ("CANCELED", _) => Intent::Cancel,
        (_, []) if had_fulfillment => Intent::Cancel,
        ("DRAFT", _) | (_, []) => Intent::Ignore,
        _ if is_unpaid || states.iter().all(|state| matches!(*state, "PREPARED" | "COMPLETED")) => Intent::Ignore,
        (_, [_]) => mapping.translate_order(convert_order(order, payload, mapping)?)?,
        _ => return Err(refuse("the Square order has several fulfillments: send one order for each")),
    };
    Ok(Import { key, intent })
}

/// Returns true for the body of one of Square's webhooks.
pub(crate) fn is_event(payload: &Value) -> bool {
    payload["event_id"].is_string() && payload["type"].is_string()
}

pub(crate) fn find_order(payload: &Value) -> &Value {
    payload.get("order").unwrap_or(payload)
}

fn is_active(state: &str) -> bool {
    !matches!(state, "CANCELED" | "FAILED")
}

fn find_fulfillment(payload: &Value) -> &Value {
    let mut all = find_order(payload)["fulfillments"].as_array().into_iter().flatten();
    all.find(|fulfillment| fulfillment["state"].as_str().is_some_and(is_active)).unwrap_or(&Value::Null)
}

/// Returns the IDs that a status update needs.
pub(crate) fn read_reference(payload: &Value) -> Result<String, ImportError> {
    let (order, fulfillment) = (find_order(payload), find_fulfillment(payload));
    Ok(format!("square/{}/{}/{}", read_id(order, "id")?, read_id(order, "location_id")?, read_id(fulfillment, "uid")?))
}

/// Returns when the guest or the courier comes for the food. `deliver_at` is the start of the period in which it must arrive.
pub(crate) fn read_due_time(payload: &Value, mapping: &Mapping) -> Result<Option<u64>, ImportError> {
    let (pickup, delivery) =
        (&find_fulfillment(payload)["pickup_details"], &find_fulfillment(payload)["delivery_details"]);
    let leaving = read_time(delivery, "deliver_at")?.map(|wall| mapping.subtract_drive(wall));
    Ok(read_time(pickup, "pickup_at")?.or(read_time(delivery, "courier_pickup_at")?).or(leaving))
}

/// Removes products and modifiers that the mapping ignores. They may be sold by weight, so their quantities must not be validated.
fn remove_ignored(items: &mut Vec<LineItem>, mapping: &Mapping) {
    items.retain(|item| !mapping.ignore.contains(item.name.as_deref().unwrap_or(UNNAMED)));
    for item in items {
        item.modifiers.retain(|modifier| !mapping.ignore.contains(&modifier.name));
    }
}

fn convert_order(mut order: Order, payload: &Value, mapping: &Mapping) -> Result<ForeignOrder, ImportError> {
    let Fulfillment { r#type, pickup_details, delivery_details, in_store_details, shipment_details, .. } =
        order.fulfillments.remove(0);
    if r#type.as_deref() == Some("DELIVERY") && delivery_details.is_none() && !mapping.accept_untimed_deliveries {
        return Err(refuse(
            "Square has withheld the delivery's time, so it may be a pre-order: to make such orders at once, set accept_untimed_deliveries",
        ));
    }
    let details = pickup_details.or(delivery_details).or(in_store_details).or(shipment_details).unwrap_or_default();
    let recipient = details.recipient.unwrap_or_default();
    // Ignore long references: some shops use a UUID, which staff can't call out as an order number.
    let short_reference = order.reference_id.filter(|reference| reference.len() <= 16);
    Ok(ForeignOrder {
        reference: read_reference(payload)?,
        number: order.ticket_name.or(short_reference).unwrap_or_else(|| format!("{:.4}", order.id)),
        guest_name: recipient.display_name,
        destination: match r#type.as_deref() {
            Some("PICKUP") => Some(Destination::Pickup),
            Some("DELIVERY" | "SHIPMENT") => Some(Destination::Delivery),
            _ => None,
        },
        table: None,
        phone: recipient.phone_number,
        note: details.note,
        ready_wall: if details.schedule_type.as_deref() == Some("ASAP") {
            None
        } else {
            read_due_time(payload, mapping)?
        },
        lines: order.line_items.into_iter().map(|item| convert_line(item, mapping)).collect::<Result<_, _>>()?,
    })
}

fn convert_line(item: LineItem, mapping: &Mapping) -> Result<Line, ImportError> {
    // If the shop asks the guest a free-text question, Square sends the answer as a modifier named "QUESTION: ANSWER". Any
    // other such name is a group and its value, because a note removes no topping.
    let is_answer = |m: &Modifier| {
        m.catalog_object_id.is_none()
            && m.name.split_once(": ").is_some_and(|(question, _)| {
                is_question(question) && mapping.find_group(question).is_none() && !mapping.asks_for_allergies(question)
            })
            && !mapping.lists_modifier(&m.name)
    };
    let (answers, modifiers): (Vec<_>, Vec<_>) = item.modifiers.into_iter().partition(is_answer);
    let notes: Vec<String> = item.note.into_iter().chain(answers.into_iter().map(|answer| answer.name)).collect();
    let convert = |m: Modifier| {
        parse_quantity(m.quantity.as_deref().unwrap_or("1")).map(|quantity| line::Modifier {
            groups: Vec::new(),
            key: m.name,
            name: None,
            quantity,
        })
    };
    // If an item has only one variation, Square names that variation "Regular".
    let is_size = |name: &String| mapping.sizes.contains_key(name) || !matches!(name.as_str(), "" | "Regular");
    Ok(Line {
        name: None,
        product: item.name.unwrap_or_else(|| UNNAMED.to_owned()),
        count: parse_quantity(&item.quantity)? as usize,
        size: item.variation_name.filter(is_size),
        modifiers: modifiers.into_iter().map(convert).collect::<Result<_, _>>()?,
        note: Some(notes.join("; ")),
    })
}

fn parse_quantity(text: &str) -> Result<f64, ImportError> {
    let whole = text.parse().ok().filter(|number: &f64| *number >= 0.0 && number.fract() == 0.0);
    whole.ok_or_else(|| refuse("a quantity is invalid: use a whole number"))
}

pub(crate) fn write_status(
    [id, location, uid]: [&str; 3],
    state: State,
    version: Option<u64>,
) -> Result<StatusUpdate, ImportError> {
    let version = version.ok_or_else(|| refuse("Square needs the order's current version: add ?version=NUMBER"))?;
    let state = match state {
        State::Waiting | State::Assigned | State::Accepted | State::Starting | State::InProgress => "RESERVED",
        State::Ready => "PREPARED",
        State::Collected => "COMPLETED",
        State::Cancelled => "CANCELED",
        State::Failed => "FAILED",
    };
    let order =
        json!({ "location_id": location, "version": version, "fulfillments": [{ "uid": uid, "state": state }] });
    let body = json!({ "order": order, "idempotency_key": format!("{id}-{version}-{state}") });
    Ok(StatusUpdate { method: "PUT".to_owned(), path: format!("/v2/orders/{id}"), body })
}
