//! Types for TastyIgniter's API: the `GET /api/orders/{id}` response, the body of its webhook extension, and the `PATCH` request.

use std::collections::BTreeMap;

use jiff::civil::DateTime;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use brigade_types::handover::Destination;

use super::line::{Line, Modifier};
use super::mapping::ForeignOrder;
use super::{Import, ImportError, Intent, Mapping, StatusUpdate, read_id, read_label, read_part, read_time, refuse};
use crate::orders::order::State;

/// An empty array in PHP's serialization format.
const NO_OPTION_VALUES: &str = "a:0:{}";

/// The IDs of an installation's order statuses. The defaults are those of a new installation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Statuses {
    pub pending: u32,
    pub preparing: u32,
    /// The default is called "Delivery", even for orders that are collected.
    pub ready: u32,
    pub completed: u32,
    pub cancelled: u32,
}

impl Default for Statuses {
    fn default() -> Self {
        Self { pending: 2, preparing: 3, ready: 4, completed: 5, cancelled: 9 }
    }
}

/// The parts of a payload, wherever its envelope has them.
pub(crate) struct Parts<'a> {
    pub id: String,
    pub order: &'a Value,
    menus: &'a Value,
    /// The paths of `order` and `menus`, for error messages.
    paths: [&'static str; 2],
}

#[derive(Deserialize)]
struct Order {
    #[serde(default)]
    first_name: String,
    #[serde(default)]
    last_name: String,
    comment: Option<String>,
    status_id: Option<u32>,
    /// True once the checkout is complete.
    processed: Option<bool>,
    order_time_is_asap: Option<bool>,
}

/// The requested time in the shop's time zone.
#[derive(Deserialize)]
struct LocalTime {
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
#[serde(untagged, expecting = "use a whole number")]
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
#[serde(untagged, expecting = "each option needs an order_option_name and a quantity")]
enum Options {
    List(Vec<MenuOption>),
    Groups(BTreeMap<String, Vec<MenuOption>>),
}

#[derive(Deserialize)]
struct MenuOption {
    order_option_name: String,
    order_option_category: Option<String>,
    quantity: Quantity,
}

pub(crate) fn find_parts(payload: &Value) -> Result<Parts<'_>, ImportError> {
    if let Some(order) = payload.get("order") {
        return Ok(Parts {
            id: read_id(order, "order_id")?,
            order,
            menus: &payload["order_menus"],
            paths: ["order", "order_menus"],
        });
    }
    let data = match payload["data"].as_array().map(Vec::as_slice) {
        Some([only]) => only,
        Some(_) => return Err(refuse("data must contain exactly one order")),
        None => payload.get("data").unwrap_or(payload),
    };
    let (order, paths) = (&data["attributes"], ["data.attributes", "data.attributes.order_menus"]);
    Ok(Parts { id: read_id(data, "id")?, order, menus: &order["order_menus"], paths })
}

pub(crate) fn read_order(payload: &Value, mapping: &Mapping) -> Result<Import, ImportError> {
    let Parts { id, order, menus, paths: [order_path, menus_path] } = find_parts(payload)?;
    let destination = match order["order_type"].as_str() {
        Some("collection") => Some(Destination::Pickup),
        Some("delivery") => Some(Destination::Delivery),
        _ => None,
    };
    let phone = read_label(&order["telephone"]);
    let (key, order, statuses) =
        (format!("tastyigniter/{id}"), read_part::<Order>(order, order_path)?, &mapping.statuses);
    let intent = match (order.status_id, order.processed) {
        (status, _) if status == Some(statuses.cancelled) || payload["action"] == "deleted" => Intent::Cancel,
        (Some(status), _) if [statuses.ready, statuses.completed].contains(&status) => Intent::Ignore,
        (_, None | Some(false)) => Intent::Ignore,
        (_, Some(true)) => mapping.translate_order(ForeignOrder {
            reference: key.clone(),
            number: id,
            guest_name: Some(format!("{} {}", order.first_name, order.last_name)),
            destination,
            table: None,
            phone,
            ready_wall: (order.order_time_is_asap != Some(true))
                .then(|| read_due_time(payload, mapping))
                .transpose()?,
            note: order.comment,
            lines: convert_lines(menus, menus_path)?,
        })?,
    };
    Ok(Import { key, intent })
}

/// Returns when the guest or the driver comes for the food. A delivery's time is that of its arrival.
pub(crate) fn read_due_time(payload: &Value, mapping: &Mapping) -> Result<u64, ImportError> {
    let Parts { order, paths: [path, _], .. } = find_parts(payload)?;
    let wall = convert_time(order, path, mapping)?;
    Ok(if order["order_type"] == "delivery" { mapping.subtract_drive(wall) } else { wall })
}

/// Converts the order's requested time. Newer TastyIgniter releases send it in UTC, and older ones in the shop's local time.
fn convert_time(order: &Value, path: &str, mapping: &Mapping) -> Result<u64, ImportError> {
    if let Ok(Some(wall)) = read_time(order, "order_date_time") {
        return Ok(wall);
    }
    let order: LocalTime = read_part(order, path)?;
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
        .map(|time| u64::try_from(time.timestamp().as_millisecond()).unwrap_or(0))
        .map_err(|error| refuse(format!("order_date or order_time is invalid: {:.200}", error.to_string())))
}

/// Converts the order's items. Called only for orders that will be placed, so that an unreadable item can't block a cancellation.
fn convert_lines(menus: &Value, path: &str) -> Result<Vec<Line>, ImportError> {
    read_part::<Vec<Menu>>(menus, path)?.into_iter().map(convert_line).collect()
}

fn convert_line(menu: Menu) -> Result<Line, ImportError> {
    let groups = match menu.menu_options {
        Some(Options::List(options)) => vec![(String::new(), options)],
        Some(Options::Groups(groups)) => groups.into_iter().collect(),
        None if menu.option_values.is_some_and(|values| values == NO_OPTION_VALUES) => Vec::new(),
        None => return Err(refuse("an item has no menu_options: update TastyIgniter's API extension")),
    };
    let modifiers =
        groups.iter().flat_map(|(group, options)| options.iter().map(|option| convert_option(group, option)));
    let modifiers = modifiers.collect::<Result<_, _>>()?;
    Ok(Line {
        product: menu.name,
        name: None,
        count: menu.quantity.parse()? as usize,
        size: None,
        modifiers,
        note: menu.comment,
    })
}

fn convert_option(group: &str, option: &MenuOption) -> Result<Modifier, ImportError> {
    let group = [group].into_iter().chain(option.order_option_category.as_deref()).find(|name| !name.is_empty());
    let groups = group.map(|name| format!("{name:.200}")).into_iter().collect();
    Ok(Modifier {
        groups,
        key: option.order_option_name.clone(),
        name: None,
        quantity: option.quantity.parse()?.into(),
    })
}

pub(crate) fn write_status(id: &str, state: State, reason: &str, statuses: &Statuses) -> StatusUpdate {
    let status = match state {
        State::Waiting | State::Assigned | State::Accepted => statuses.pending,
        State::Starting | State::InProgress => statuses.preparing,
        State::Ready => statuses.ready,
        State::Collected => statuses.completed,
        State::Cancelled | State::Failed => statuses.cancelled,
    };
    let body = json!({ "status_id": status, "status_comment": reason });
    StatusUpdate { method: "PATCH".to_owned(), path: format!("/api/orders/{id}"), body }
}
