//! TastyIgniter's API: the response of `GET /api/orders/{id}`, and the request of `PATCH`. Status IDs are those of a default installation.

use std::collections::BTreeMap;

use jiff::civil::DateTime;
use serde::Deserialize;
use serde_json::{Value, json};

use super::mapping::{ForeignOrder, Line};
use super::{Import, ImportError, Intent, Mapping, StatusUpdate, check_key, refuse};
use crate::order::State;

const PENDING: u32 = 2;
const PREPARATION: u32 = 3;
const DELIVERY: u32 = 4;
const COMPLETED: u32 = 5;
const CANCELED: u32 = 9;

#[derive(Deserialize)]
struct Resource {
    id: String,
    attributes: Order,
}

#[derive(Deserialize)]
struct Order {
    first_name: String,
    last_name: String,
    comment: Option<String>,
    status_id: Option<u32>,
    /// True once the checkout is complete.
    processed: Option<bool>,
    order_time_is_asap: Option<bool>,
    order_date_time: Option<String>,
    order_date: String,
    order_time: String,
    order_menus: Vec<Menu>,
}

#[derive(Deserialize)]
struct Menu {
    name: String,
    quantity: usize,
    comment: Option<String>,
    menu_options: Options,
}

/// Newer releases group the options by category.
#[derive(Deserialize)]
#[serde(untagged)]
enum Options {
    List(Vec<MenuOption>),
    Groups(BTreeMap<String, Vec<MenuOption>>),
}

#[derive(Deserialize)]
struct MenuOption {
    order_option_name: String,
    quantity: u32,
}

pub fn read_order(payload: &Value, mapping: &Mapping) -> Result<Import, ImportError> {
    let data = match payload["data"].as_array().map(Vec::as_slice) {
        Some([only]) => only,
        Some(_) => return Err(refuse("data must contain exactly one order")),
        None => payload.get("data").unwrap_or(payload),
    };
    let Resource { id, attributes: order } = Resource::deserialize(data)?;
    let key = format!("tastyigniter/{}", check_key(&id)?);
    let intent = match (order.status_id, order.processed) {
        (Some(CANCELED), _) => Intent::Cancel,
        (Some(DELIVERY | COMPLETED), _) | (_, None | Some(false)) => Intent::Ignore,
        (_, Some(true)) => mapping.translate_order(ForeignOrder {
            reference: key.clone(),
            number: id,
            guest_name: Some(format!("{} {}", order.first_name, order.last_name)),
            ready_at: (order.order_time_is_asap != Some(true)).then(|| convert_time(&order, mapping)).transpose()?,
            note: order.comment,
            lines: order.order_menus.into_iter().map(convert_line).collect(),
        })?,
    };
    Ok(Import { key, intent })
}

/// Newer releases send a time in UTC. Older ones send the shop's local time.
fn convert_time(order: &Order, mapping: &Mapping) -> Result<String, ImportError> {
    if let Some(time) = order.order_date_time.as_ref().filter(|time| time.ends_with('Z')) {
        return Ok(time.clone());
    }
    let zone = mapping
        .time_zone
        .as_ref()
        .ok_or_else(|| refuse("the order has a local time: set imports.tastyigniter.time_zone"))?;
    let convert = || {
        let day = match order.order_date.parse::<jiff::Timestamp>() {
            Ok(midnight) => midnight.in_tz(zone)?.date(),
            Err(_) => order.order_date.parse::<DateTime>()?.date(),
        };
        day.to_datetime(order.order_time.parse()?).in_tz(zone)
    };
    convert()
        .map(|time| time.timestamp().to_string())
        .map_err(|error| refuse(format!("the order's time is invalid: {error}")))
}

fn convert_line(menu: Menu) -> Line {
    let options = match menu.menu_options {
        Options::List(options) => options,
        Options::Groups(groups) => groups.into_values().flatten().collect(),
    };
    let modifiers = options.into_iter().map(|option| (option.order_option_name, option.quantity.into())).collect();
    Line { product: menu.name, count: menu.quantity, size: None, modifiers, note: menu.comment }
}

pub fn write_status(id: &str, state: State, reason: &str) -> StatusUpdate {
    let status = match state {
        State::Waiting | State::Assigned | State::Accepted => PENDING,
        State::Starting | State::InProgress => PREPARATION,
        State::Ready => DELIVERY,
        State::Collected => COMPLETED,
        State::Cancelled | State::Failed => CANCELED,
    };
    let body = json!({ "status_id": status, "status_comment": reason });
    StatusUpdate { method: "PATCH".to_owned(), path: format!("/api/orders/{id}"), body }
}
