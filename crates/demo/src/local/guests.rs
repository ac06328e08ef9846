//! The demo's simulated guests, each with a name and a display number. One guest schedules an order for later, and then adds a pizza to
//! that order.

use serde_json::{Value, json};

use brigade_api::rfc3339;
use brigade_host::clock::wall_ms;

const NAMES: [&str; 7] = ["Ada", "Bruno", "Chiara", "Deniz", "Emil", "Farah", "Gus"];
/// Number of the order that is scheduled for later.
const FOR_LATER: u32 = 5;

/// Returns the path and body of each PUT request for order number `n`.
pub(crate) fn list_requests(n: u32, id: &str, mut order: Value, speed: u64) -> Vec<(String, Value)> {
    let path = format!("/v1/orders/{id}");
    order["display_number"] = (n + 1).to_string().into();
    order["guest_name"] = NAMES[n as usize % NAMES.len()].into();
    order["reference"] = format!("Shop/{:04}", n + 1).into();
    match n % 3 {
        0 => order["destination"] = "pickup".into(),
        1 => order["destination"] = "delivery".into(),
        _ => order["table"] = (n % 12 + 1).to_string().into(),
    }
    // Schedule the order only if it has exactly two pizzas. A larger order could be refused, because it might not be ready in time.
    if n != FOR_LATER || order["items"].as_array().is_none_or(|items| items.len() != 2) {
        return vec![(path, order)];
    }
    order["ready_at"] = rfc3339(wall_ms() + (1_500_000 / speed).max(10_000)).into();
    let change = (format!("{path}/items"), json!({ "items": order["items"] }));
    order["items"] = json!([order["items"][0]]);
    vec![(path, order), change]
}
