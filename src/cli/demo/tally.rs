//! Counts lost, duplicate and burnt pizzas, for the demo's result and for its control API.
//!
//! The counts come from the devices' record. The kitchen supplies only the facts that devices can't see: the status and items of each
//! order, and the pizzas that people rejected.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;
use serde_json::Value;

use crate::cli::local::Record;
use crate::kitchen::PizzaId;

/// Faults in one kitchen so far.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Tally {
    /// Accepted orders that the kitchen no longer knows, and ready orders with a pizza that no device packed.
    pub lost: usize,
    /// Duplicate executions and deliveries.
    pub made_twice: usize,
    pub burnt: usize,
    /// Number of packed pizzas in each ready order, by order ID.
    #[serde(skip)]
    pub delivered: BTreeMap<String, usize>,
}

impl Tally {
    /// Compares the kitchen's orders with the record, which must have been read after them. `accepted` contains IDs that must be among
    /// the orders.
    pub fn count(orders: &[Value], record: &Record, accepted: &[String]) -> Self {
        let binned = list_binned(orders);
        let packed = record.delivered_except(&binned);
        let known: BTreeSet<&str> = orders.iter().filter_map(|order| order["id"].as_str()).collect();
        let mut lost = accepted.iter().filter(|id| !known.contains(id.as_str())).count();
        let mut delivered = BTreeMap::new();
        for order in orders.iter().filter(|order| is_ready(order)) {
            let number = order["number"].as_u64().unwrap_or(0);
            let count = packed.range((number, 0)..=(number, u16::MAX)).map(|(_, times)| times).sum();
            lost += usize::from(count < count_items(order));
            delivered.insert(order["id"].as_str().unwrap_or_default().to_owned(), count);
        }
        Self { lost, made_twice: record.made_twice_except(&binned), burnt: record.burnt(), delivered }
    }

    /// Counts the packed pizzas in the ready orders with these IDs.
    pub fn count_delivered(&self, ids: &[String]) -> usize {
        ids.iter().filter_map(|id| self.delivered.get(id)).sum()
    }
}

pub fn is_ready(order: &Value) -> bool {
    matches!(order["status"].as_str(), Some("READY" | "COLLECTED"))
}

pub fn count_items(order: &Value) -> usize {
    order["items"].as_array().map_or(0, Vec::len)
}

/// Returns the pizzas that were rejected or cancelled. A person removes them from the counter, which no device records.
fn list_binned(orders: &[Value]) -> BTreeSet<PizzaId> {
    let discarded = orders.iter().filter_map(|order| order["discarded"].as_array()).flatten();
    let binned = discarded.filter(|pizza| matches!(pizza["reason"].as_str(), Some("JUDGED_BAD" | "CANCELLED")));
    binned.filter_map(|pizza| pizza["id"].as_str()?.parse().ok()).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn pack(pizzas: &[&str]) -> Record {
        let fact = |pizza: &&str| json!({ "device": "robot3", "event": "packed", "pizza": pizza }).to_string();
        Record::of(&pizzas.iter().map(fact).collect::<Vec<_>>().join("\n"))
    }

    fn ready(id: &str, number: u64, discarded: Value) -> Value {
        json!({ "id": id, "number": number, "status": "READY", "items": ["funghi"], "discarded": discarded })
    }

    #[test]
    fn second_packed_pizza_counts_as_made_twice_unless_first_was_rejected() {
        for (reason, made_twice, delivered) in [("JUDGED_BAD", 0, 1), ("LOST", 1, 2)] {
            let orders = [ready("a", 1, json!([{ "id": "1.0.0", "reason": reason }]))];
            let tally = Tally::count(&orders, &pack(&["1.0.0", "1.0.1"]), &[]);
            assert_eq!((tally.lost, tally.made_twice, tally.delivered["a"]), (0, made_twice, delivered), "{reason}");
        }
    }

    #[test]
    fn pizza_of_another_order_does_not_hide_missing_pizza() {
        let orders = [ready("demo-0", 1, json!([])), ready("table-7", 2, json!([]))];
        let own = ["demo-0".to_owned()];
        let tally = Tally::count(&orders, &pack(&["2.0.0"]), &own);
        assert_eq!((tally.lost, tally.count_delivered(&own)), (1, 0));
    }

    #[test]
    fn forgotten_order_is_lost_but_open_order_is_not() {
        let orders = [json!({ "id": "open", "number": 1, "status": "IN_PROGRESS", "items": ["funghi"] })];
        assert_eq!(Tally::count(&orders, &pack(&[]), &["open".to_owned(), "forgotten".to_owned()]).lost, 1);
    }
}
