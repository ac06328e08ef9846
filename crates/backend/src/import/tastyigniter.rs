//! Types for TastyIgniter's API: the `GET /api/orders/{id}` response and the `PATCH` request. The status IDs assume a default installation.

use std::collections::BTreeMap;

use jiff::civil::DateTime;
use serde::Deserialize;
use serde_json::{Value, json};

use super::mapping::{ForeignOrder, Line};
use super::{Import, ImportError, Intent, Mapping, StatusUpdate, check_key, refuse};
use crate::orders::order::State;

const PENDING: u32 = 2;
const PREPARATION: u32 = 3;
const DELIVERY: u32 = 4;
const COMPLETED: u32 = 5;
const CANCELED: u32 = 9;

/// An empty array in PHP's serialization format.
const NO_OPTION_VALUES: &str = "a:0:{}";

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
}

#[derive(Deserialize)]
struct Menu {
    name: String,
    quantity: Quantity,
    comment: Option<String>,
    menu_options: Option<Options>,
    /// The options in PHP's serialization format. Some older releases send the options only in this field.
    option_values: Option<Value>,
}

/// A quantity, given as a number or a string. Older TastyIgniter releases send numbers as strings.
#[derive(Deserialize)]
#[serde(untagged)]
enum Quantity {
    Number(u32),
    Text(String),
}

impl Quantity {
    fn parse(&self) -> Result<u32, ImportError> {
        match self {
            Self::Number(number) => Ok(*number),
            Self::Text(text) => text.parse().map_err(|_| refuse("a quantity is invalid: use a whole number")),
        }
    }
}

/// An item's options. Newer TastyIgniter releases group them by category.
#[derive(Deserialize)]
#[serde(untagged)]
enum Options {
    List(Vec<MenuOption>),
    Groups(BTreeMap<String, Vec<MenuOption>>),
}

#[derive(Deserialize)]
struct MenuOption {
    order_option_name: String,
    quantity: Quantity,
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
            lines: convert_lines(&data["attributes"]["order_menus"])?,
        })?,
    };
    Ok(Import { key, intent })
}

/// Converts the order's requested time. Newer TastyIgniter releases send it in UTC, and older ones in the shop's local time.
fn convert_time(order: &Order, mapping: &Mapping) -> Result<String, ImportError> {
    if let Some(time) = order.order_date_time.as_ref().filter(|time| time.ends_with('Z')) {
        return Ok(time.clone());
    }
    let zone = mapping
        .time_zone
        .as_ref()
        .ok_or_else(|| refuse("the order's time has no time zone: set imports.tastyigniter.time_zone"))?;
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

/// Converts the order's items. Called only for orders that will be placed, so that an unreadable item can't block a cancellation.
fn convert_lines(menus: &Value) -> Result<Vec<Line>, ImportError> {
    Vec::<Menu>::deserialize(menus)?.into_iter().map(convert_line).collect()
}

fn convert_line(menu: Menu) -> Result<Line, ImportError> {
    let options = match menu.menu_options {
        Some(Options::List(options)) => options,
        Some(Options::Groups(groups)) => groups.into_values().flatten().collect(),
        None if menu.option_values.is_some_and(|values| values == NO_OPTION_VALUES) => Vec::new(),
        None => return Err(refuse("an item has no menu_options: update TastyIgniter's API extension")),
    };
    let convert =
        |option: MenuOption| option.quantity.parse().map(|quantity| (option.order_option_name, quantity.into()));
    let modifiers = options.into_iter().map(convert).collect::<Result<_, _>>()?;
    Ok(Line { product: menu.name, count: menu.quantity.parse()? as usize, size: None, modifiers, note: menu.comment })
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
