//! Deliverect's POS API: the "Order Notification" webhook, and "Update Order Status".

use serde::Deserialize;
use serde_json::{Value, json};

use super::mapping::{ForeignOrder, Line};
use super::{Import, ImportError, Intent, Mapping, StatusUpdate, check_key};
use crate::order::State;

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

#[derive(Deserialize)]
struct Customer {
    name: Option<String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Product {
    plu: String,
    quantity: usize,
    remark: Option<String>,
    #[serde(default)]
    is_combo: bool,
    #[serde(default)]
    sub_items: Vec<Product>,
}

pub fn read_order(payload: &Value, mapping: &Mapping) -> Result<Import, ImportError> {
    let order = Order::deserialize(payload)?;
    let key = format!("deliverect/{}", check_key(&order.id)?);
    let intent = match order.status {
        100 | 110 => Intent::Cancel,
        // Duplicate, denied, and "prepared" to "finalized".
        30 | 35 | 60..=95 => Intent::Ignore,
        _ => mapping.translate_order(ForeignOrder {
            reference: key.clone(),
            number: order.channel_order_display_id.unwrap_or_default(),
            guest_name: order.customer.and_then(|customer| customer.name),
            note: order.note,
            ready_at: order.pickup_time.filter(|_| order.delivery_is_asap != Some(true)),
            lines: list_lines(Vec::<Product>::deserialize(&payload["items"])?.as_slice(), 1, ""),
        })?,
    };
    Ok(Import { key, intent })
}

/// The sub-items of a combo are products, and inherit its quantity and remark. All other sub-items are modifiers.
fn list_lines(products: &[Product], factor: usize, remark: &str) -> Vec<Line> {
    let expand = |product: &Product| {
        let count = product.quantity.saturating_mul(factor);
        // Truncate the inherited remark, because copying it in full for each product could exhaust memory. A remark this long is
        // refused later anyway.
        let note = format!("{remark:.1000} {}", join_remark(product));
        // A combo without sub-items counts as a product, so it must be a recipe or be listed in `ignore`.
        if product.is_combo && !product.sub_items.is_empty() {
            return list_lines(&product.sub_items, count, &note);
        }
        vec![Line {
            product: product.plu.clone(),
            count,
            size: None,
            modifiers: list_modifiers(product),
            note: Some(note),
        }]
    };
    products.iter().flat_map(expand).collect()
}

/// Returns the remarks of a product and its modifiers.
fn join_remark(product: &Product) -> String {
    let nested = product.sub_items.iter().filter(|_| !product.is_combo).map(join_remark);
    product.remark.clone().into_iter().chain(nested).collect::<Vec<_>>().join(" ")
}

fn list_modifiers(product: &Product) -> Vec<(String, f64)> {
    let with_nested = |sub: &Product| [(sub.plu.clone(), sub.quantity as f64)].into_iter().chain(list_modifiers(sub));
    product.sub_items.iter().flat_map(with_nested).collect()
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
