//! Deliverect's POS API: the "Order Notification" webhook, and "Update Order Status".

use serde::Deserialize;
use serde_json::{Value, json};

use brigade_types::handover::Destination;
use brigade_types::item::NOTE_CHARS_MAX;

use super::line::{Line, Modifier, refuse_group};
use super::mapping::{ForeignOrder, clean_text};
use super::{
    Group, Import, ImportError, Intent, Mapping, StatusUpdate, read_id, read_label, read_part, read_time, refuse,
};
use crate::orders::order::State;

/// The `productType` of a product. Modifiers and groups of modifiers have other types.
const PRODUCT: u32 = 1;
const MODIFIER_GROUP: u32 = 3;
/// Maximum number of groups around a modifier. Each modifier keeps a copy of their names.
const DEPTH_MAX: usize = 8;

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Order {
    status: u32,
    channel_order_display_id: Option<String>,
    test_order: Option<bool>,
    delivery_is_asap: Option<bool>,
    customer: Option<Customer>,
    note: Option<String>,
}

#[derive(Default, Deserialize)]
struct Customer {
    name: Option<String>,
    note: Option<String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Product {
    plu: String,
    name: Option<String>,
    quantity: usize,
    remark: Option<String>,
    product_type: Option<u32>,
    #[serde(default)]
    is_combo: bool,
    #[serde(default)]
    sub_items: Vec<Product>,
}

pub(crate) fn read_order(payload: &Value, mapping: &Mapping) -> Result<Import, ImportError> {
    let order = read_part::<Order>(payload, "")?;
    let key = format!("deliverect/{}", read_id(payload, "_id")?);
    let customer = order.customer.unwrap_or_default();
    let intent = match order.status {
        100 | 110 => Intent::Cancel,
        // Ignore duplicate, denied and failed orders, and orders in any status from "prepared" to "finalized".
        30 | 35 | 60..=95 | 115 | 120 => Intent::Ignore,
        _ if order.test_order == Some(true) && !mapping.accept_test_orders => Intent::Ignore,
        _ => mapping.translate_order(ForeignOrder {
            reference: key.clone(),
            number: order.channel_order_display_id.unwrap_or_default(),
            guest_name: customer.name,
            destination: match payload["orderType"].as_u64() {
                // 4 is a pickup at the kerb.
                Some(1 | 4) => Some(Destination::Pickup),
                Some(2) => Some(Destination::Delivery),
                Some(3) => Some(Destination::Table),
                _ => None,
            },
            table: read_label(&payload["table"]),
            phone: read_phone(&payload["customer"]),
            note: Some(order.note.into_iter().chain(customer.note).collect::<Vec<_>>().join(" ")),
            ready_wall: if order.delivery_is_asap == Some(true) { None } else { read_due_time(payload, mapping)? },
            lines: list_all_lines(&read_part::<Vec<Product>>(&payload["items"], "items")?, 1, "", mapping)?,
        })?,
    };
    Ok(Import { key, intent })
}

/// A platform that hides the guest's number connects the call only with the access code.
fn read_phone(customer: &Value) -> Option<String> {
    let phone = read_label(&customer["phoneNumber"])?;
    let code = read_label(&customer["phoneAccessCode"]).filter(|code| !code.is_empty());
    Some(code.map_or_else(|| phone.clone(), |code| format!("{phone}, code {code}")))
}

/// Returns when the guest or the courier comes for the food.
pub(crate) fn read_due_time(order: &Value, mapping: &Mapping) -> Result<Option<u64>, ImportError> {
    match read_time(order, "pickupTime")? {
        Some(wall) => Ok(Some(wall)),
        None => Ok(read_time(order, "deliveryTime")?.map(|wall| mapping.subtract_drive(wall))),
    }
}

fn list_all_lines(
    products: &[Product],
    factor: usize,
    remark: &str,
    mapping: &Mapping,
) -> Result<Vec<Line>, ImportError> {
    let lists = products.iter().map(|product| list_lines(product, factor, remark, mapping));
    Ok(lists.collect::<Result<Vec<_>, _>>()?.into_iter().flatten().collect())
}

/// Returns the order lines for a product and its sub-products. Sub-products inherit the parent's quantity and remark.
fn list_lines(product: &Product, factor: usize, remark: &str, mapping: &Mapping) -> Result<Vec<Line>, ImportError> {
    let count = product.quantity.saturating_mul(factor);
    let note = format!("{remark} {}", product.remark.as_deref().unwrap_or_default());
    // A combo without sub-items is treated as an ordinary product, so it must map to a recipe or be listed in `ignore`.
    if product.is_combo && !product.sub_items.is_empty() {
        return list_all_lines(&product.sub_items, count, &bound_remark(Some(&note)), mapping);
    }
    let mut lines = vec![Line {
        product: product.plu.clone(),
        name: Some(product.name.clone().unwrap_or_default()),
        count,
        size: None,
        modifiers: Vec::new(),
        note: Some(note),
    }];
    add_sub_items(&mut lines, product, &Nesting { factor: 1, is_wanted: true, groups: Vec::new() }, mapping)?;
    Ok(lines)
}

/// The values that a sub-item inherits from the items around it.
struct Nesting {
    factor: usize,
    is_wanted: bool,
    groups: Vec<String>,
}

/// Adds the sub-items of `parent` to `lines[0]` as modifiers. A sub-item that is listed in `recipes` is an upsold pizza, and gets its own
/// order line instead. If a product is ignored, its modifiers are dropped too, so that a side dish's sauce does not end up on the pizza.
fn add_sub_items(
    lines: &mut Vec<Line>,
    parent: &Product,
    outer: &Nesting,
    mapping: &Mapping,
) -> Result<(), ImportError> {
    let remark = bound_remark(parent.remark.as_deref());
    for sub in &parent.sub_items {
        if mapping.recipes.contains_key(&sub.plu) {
            check_upsold(sub, &outer.groups, mapping)?;
            let upsold = list_lines(sub, lines[0].count.saturating_mul(outer.factor), &remark, mapping)?;
            lines.extend(upsold);
            continue;
        }
        let (quantity, is_ignored) = (sub.quantity.saturating_mul(outer.factor), mapping.ignore.contains(&sub.plu));
        let is_wanted = outer.is_wanted && !(is_ignored && sub.product_type == Some(PRODUCT));
        if is_wanted {
            if !is_group(sub, mapping) {
                let (groups, key, name) = (outer.groups.clone(), sub.plu.clone(), sub.name.clone());
                lines[0].modifiers.push(Modifier { groups, key, name, quantity: quantity as f64 });
            }
            lines[0].note.get_or_insert_default().extend([" ", sub.remark.as_deref().unwrap_or_default()]);
        }
        if !sub.sub_items.is_empty() {
            let groups = outer.groups.iter().cloned().chain(name_group(sub, mapping)).collect();
            if outer.groups.len() >= DEPTH_MAX {
                return Err(refuse(format!(
                    "option groups are nested more than {DEPTH_MAX} deep: place the order by hand"
                )));
            }
            add_sub_items(lines, sub, &Nesting { factor: quantity, is_wanted, groups }, mapping)?;
        }
    }
    Ok(())
}

/// A product may be offered under any name, such as "Fancy a drink?". A modifier is added only by a group that is known to add.
fn check_upsold(sub: &Product, groups: &[String], mapping: &Mapping) -> Result<(), ImportError> {
    if groups.iter().any(|name| mapping.find_group(name).is_some_and(Group::removes)) {
        return Err(refuse(format!("\"{:.100}\" is a dish, but its group removes: place the order by hand", sub.plu)));
    }
    match mapping.combine_groups(groups.iter().map(String::as_str)) {
        Err(unknown) if sub.product_type.is_some_and(|kind| kind != PRODUCT) => Err(refuse_group(unknown)),
        Ok(_) | Err(_) => Ok(()),
    }
}

/// Truncates a remark that sub-products inherit, because its copies could exhaust memory. A truncated remark is still too long to be valid.
fn bound_remark(remark: Option<&str>) -> String {
    clean_text(remark).chars().take(NOTE_CHARS_MAX + 2).collect()
}

fn is_group(product: &Product, mapping: &Mapping) -> bool {
    let is_choice = mapping.options.contains_key(&product.plu) || mapping.sizes.contains_key(&product.plu);
    let is_container = mapping.ignore.contains(&product.plu) && product.product_type != Some(PRODUCT);
    mapping.groups.contains_key(&product.plu)
        || is_container
        || (product.product_type == Some(MODIFIER_GROUP) && !is_choice)
}

/// Returns the key of a group, or None for a modifier. Listing a group in `ignore` does not say what it means.
fn name_group(product: &Product, mapping: &Mapping) -> Option<String> {
    let name = product.name.as_ref().filter(|_| !mapping.groups.contains_key(&product.plu)).unwrap_or(&product.plu);
    is_group(product, mapping).then(|| format!("{name:.200}"))
}

pub(crate) fn write_status(id: &str, state: State, reason: &str) -> StatusUpdate {
    let status = match state {
        State::Waiting | State::Assigned | State::Accepted => 20,
        State::Starting | State::InProgress => 50,
        State::Ready => 70,
        State::Collected => 90,
        State::Cancelled => 110,
        State::Failed => 120,
    };
    let body = json!({ "orderId": id, "receiptId": id, "status": status, "reason": reason });
    StatusUpdate { method: "POST".to_owned(), path: format!("/orderStatus/{id}"), body }
}
