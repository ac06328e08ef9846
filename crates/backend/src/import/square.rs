//! Square's Orders API: the response of RetrieveOrder, and the request of UpdateOrder. Square's webhooks contain no line items.

use serde::Deserialize;
use serde_json::{Value, json};

use super::mapping::{ForeignOrder, Line};
use super::{Import, ImportError, Intent, Mapping, StatusUpdate, check_key, refuse};
use crate::order::State;

/// Key of a line item without a name.
const UNNAMED: &str = "Custom Amount";

#[derive(Deserialize)]
struct Order {
    id: String,
    location_id: String,
    state: String,
    ticket_name: Option<String>,
    reference_id: Option<String>,
    #[serde(default)]
    line_items: Vec<LineItem>,
    #[serde(default)]
    fulfillments: Vec<Fulfillment>,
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
    quantity: Option<String>,
}

#[derive(Deserialize)]
struct Fulfillment {
    uid: String,
    state: String,
    pickup_details: Option<Details>,
    delivery_details: Option<Details>,
    in_store_details: Option<Details>,
}

#[derive(Default, Deserialize)]
struct Details {
    recipient: Option<Recipient>,
    schedule_type: Option<String>,
    pickup_at: Option<String>,
    courier_pickup_at: Option<String>,
    deliver_at: Option<String>,
    note: Option<String>,
}

#[derive(Deserialize)]
struct Recipient {
    display_name: Option<String>,
}

pub fn read_order(payload: &Value, mapping: &Mapping) -> Result<Import, ImportError> {
    let mut order = Order::deserialize(payload.get("order").unwrap_or(payload))?;
    remove_ignored(&mut order.line_items, mapping);
    let key = format!("square/{}", check_key(&order.id)?);
    let states: Vec<&str> = order.fulfillments.iter().map(|fulfillment| fulfillment.state.as_str()).collect();
    let intent = match (order.state.as_str(), &states[..]) {
        ("CANCELED", _) | (_, ["CANCELED" | "FAILED"]) => Intent::Cancel,
        ("DRAFT", _) | (_, ["PREPARED" | "COMPLETED"]) => Intent::Ignore,
        (_, [_]) => mapping.translate_order(convert_order(order, &key)?)?,
        _ => return Err(refuse("a Square order must have exactly one fulfillment")),
    };
    Ok(Import { key, intent })
}

/// Ignored products and modifiers may be sold by weight, so their quantities must not be checked.
fn remove_ignored(items: &mut Vec<LineItem>, mapping: &Mapping) {
    items.retain(|item| !mapping.ignore.contains(item.name.as_deref().unwrap_or(UNNAMED)));
    for item in items {
        item.modifiers.retain(|modifier| !mapping.ignore.contains(&modifier.name));
    }
}

fn convert_order(mut order: Order, key: &str) -> Result<ForeignOrder, ImportError> {
    let Fulfillment { uid, pickup_details, delivery_details, in_store_details, .. } = order.fulfillments.remove(0);
    let details = pickup_details.or(delivery_details).or(in_store_details).unwrap_or_default();
    let time = details.pickup_at.or(details.courier_pickup_at).or(details.deliver_at);
    Ok(ForeignOrder {
        reference: format!("{key}/{}/{}", check_key(&order.location_id)?, check_key(&uid)?),
        number: order.ticket_name.or(order.reference_id).unwrap_or_else(|| format!("{:.4}", order.id)),
        guest_name: details.recipient.and_then(|recipient| recipient.display_name),
        note: details.note,
        ready_at: time.filter(|_| details.schedule_type.as_deref() != Some("ASAP")),
        lines: order.line_items.into_iter().map(convert_line).collect::<Result<_, _>>()?,
    })
}

fn convert_line(item: LineItem) -> Result<Line, ImportError> {
    let convert = |m: Modifier| parse_quantity(m.quantity.as_deref().unwrap_or("1")).map(|quantity| (m.name, quantity));
    Ok(Line {
        product: item.name.unwrap_or_else(|| UNNAMED.to_owned()),
        count: parse_quantity(&item.quantity)? as usize,
        // Square names the only variation of an item "Regular".
        size: item.variation_name.filter(|name| !name.is_empty() && name != "Regular"),
        modifiers: item.modifiers.into_iter().map(convert).collect::<Result<_, _>>()?,
        note: item.note,
    })
}

fn parse_quantity(text: &str) -> Result<f64, ImportError> {
    let whole = text.parse().ok().filter(|number: &f64| *number >= 0.0 && number.fract() == 0.0);
    whole.ok_or_else(|| refuse("a quantity is invalid: use a whole number"))
}

pub fn write_status(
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
