//! Deliverect's POS API: the "Order Notification" webhook, and "Update Order Status".

use serde::Deserialize;
use serde_json::{Value, json};

use super::mapping::{ForeignOrder, Line};
use super::{Import, ImportError, Intent, Mapping, StatusUpdate, check_key};
use crate::orders::order::State;

/// The `productType` of a product. Modifiers and groups of modifiers have other types.
const PRODUCT: u32 = 1;

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Order {
    #[serde(rename = "_id")]
    id: String,
    status: u32,
    channel_order_display_id: Option<String>,
    pickup_time: Option<String>,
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
    quantity: usize,
    remark: Option<String>,
    product_type: Option<u32>,
    #[serde(default)]
    is_combo: bool,
    #[serde(default)]
    sub_items: Vec<Product>,
}

pub fn read_order(payload: &Value, mapping: &Mapping) -> Result<Import, ImportError> {
    let order = Order::deserialize(payload)?;
    let key = format!("deliverect/{}", check_key(&order.id)?);
    let customer = order.customer.unwrap_or_default();
    let intent = match order.status {
        100 | 110 => Intent::Cancel,
        // Ignore duplicate, denied and failed orders, and orders in any status from "prepared" to "finalized".
        30 | 35 | 60..=95 | 115 | 120 => Intent::Ignore,
        _ => mapping.translate_order(ForeignOrder {
            reference: key.clone(),
            number: order.channel_order_display_id.unwrap_or_default(),
            guest_name: customer.name,
            note: Some(order.note.into_iter().chain(customer.note).collect::<Vec<_>>().join(" ")),
            ready_at: order.pickup_time.filter(|_| order.delivery_is_asap != Some(true)),
            lines: Vec::<Product>::deserialize(&payload["items"])?
                .iter()
                .flat_map(|item| list_lines(item, 1, "", mapping))
                .collect(),
        })?,
    };
    Ok(Import { key, intent })
}

/// Returns the order lines for a product and its sub-products. Sub-products inherit the parent's quantity and remark.
fn list_lines(product: &Product, factor: usize, remark: &str, mapping: &Mapping) -> Vec<Line> {
    let count = product.quantity.saturating_mul(factor);
    // Truncate the inherited remark, because copying it in full for each product could exhaust memory. This is harmless, because any remark
    // long enough to be truncated fails validation later anyway.
    let note = format!("{remark:.1000} {}", product.remark.as_deref().unwrap_or_default());
    // A combo without sub-items is treated as an ordinary product, so it must map to a recipe or be listed in `ignore`.
    if product.is_combo && !product.sub_items.is_empty() {
        return product.sub_items.iter().flat_map(|sub| list_lines(sub, count, &note, mapping)).collect();
    }
    let mut lines =
        vec![Line { product: product.plu.clone(), count, size: None, modifiers: Vec::new(), note: Some(note) }];
    add_sub_items(&mut lines, product, 1, true, mapping);
    lines
}

/// Adds the sub-items of `parent` to `lines[0]` as modifiers. A sub-item that is listed in `recipes` is an upsold pizza, and gets its own
/// order line instead. If a product is ignored, its modifiers are dropped too, so that a side dish's sauce does not end up on the pizza.
fn add_sub_items(lines: &mut Vec<Line>, parent: &Product, factor: usize, is_wanted: bool, mapping: &Mapping) {
    for sub in &parent.sub_items {
        if mapping.recipes.contains_key(&sub.plu) {
            let remark = parent.remark.as_deref().unwrap_or_default();
            let upsold = list_lines(sub, lines[0].count.saturating_mul(factor), remark, mapping);
            lines.extend(upsold);
            continue;
        }
        let (quantity, is_ignored) = (sub.quantity.saturating_mul(factor), mapping.ignore.contains(&sub.plu));
        let is_wanted = is_wanted && !(is_ignored && sub.product_type == Some(PRODUCT));
        if is_wanted {
            lines[0].modifiers.push((sub.plu.clone(), quantity as f64));
            lines[0].note.get_or_insert_default().extend([" ", sub.remark.as_deref().unwrap_or_default()]);
        }
        add_sub_items(lines, sub, quantity, is_wanted, mapping);
    }
}

pub fn write_status(id: &str, state: State, reason: &str) -> StatusUpdate {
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
