//! Counts lost, duplicate and burnt pizzas, for the demo's final report and for its control API.
//!
//! The counts are based on what the devices recorded. The kitchen supplies only the facts that devices can't observe: each order's status
//! and items, and which pizzas were rejected manually.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;
use serde_json::Value;

use brigade_kitchen::PizzaId;
use brigade_simulate::words::list_some;

use crate::local::Record;

/// Running totals of lost orders, duplicate pizzas and burnt pizzas in one kitchen.
#[derive(Clone, Debug, Default, Serialize)]
pub(crate) struct Tally {
    /// Number of lost orders. An accepted order is lost if the kitchen has no record of it. A ready order is lost if one of its pizzas was
    /// never packed by a device.
    pub lost: usize,
    pub lost_orders: Vec<LostOrder>,
    /// Number of pizzas in ready orders that a device recorded as burnt, dropped or rejected.
    pub unfit_handed_out: usize,
    /// Number of times an attempt was executed twice or a pizza was delivered twice.
    pub made_twice: usize,
    pub burnt: usize,
    /// Number of packed pizzas in each ready order, by order ID.
    #[serde(skip)]
    pub delivered: BTreeMap<String, usize>,
}

#[derive(Clone, Debug, Serialize)]
pub(crate) struct LostOrder {
    pub id: String,
    pub reason: String,
}

impl LostOrder {
    /// Describes an order whose status is wrong. `but` says why, or is empty.
    pub(crate) fn in_status(id: &str, order: &Value, but: &str) -> Self {
        Self { id: id.to_owned(), reason: format!("it is {}{but}", order["status"].as_str().unwrap_or("unknown")) }
    }
}

impl Tally {
    /// Compares the kitchen's orders with the devices' record. The caller must fetch `orders` before it reads `record`. An order is counted
    /// as lost if its ID is in `accepted` but not in `orders`.
    pub(crate) fn count(orders: &[Value], record: &Record, accepted: &[String]) -> Self {
        let binned = list_removed_by_staff(orders);
        let packed = record.delivered_except(&binned);
        let known: BTreeSet<&str> = orders.iter().filter_map(|order| order["id"].as_str()).collect();
        let forget = |id: &String| LostOrder { id: id.clone(), reason: "the kitchen does not list it".to_owned() };
        let mut lost_orders: Vec<_> = accepted.iter().filter(|id| !known.contains(id.as_str())).map(forget).collect();
        let (unfit, mut unfit_handed_out, mut delivered) = (record.unfit(), 0, BTreeMap::new());
        for order in orders.iter().filter(|order| is_ready(order)) {
            let (id, number) = (order["id"].as_str().unwrap_or_default(), order["number"].as_u64().unwrap_or(0));
            let count = packed.range((number, 0)..=(number, u16::MAX)).map(|(_, times)| times).sum();
            if count < count_items(order) {
                lost_orders.push(LostOrder::in_status(id, order, &explain_shortfall(order, record, &packed)));
            }
            unfit_handed_out += list_pizzas(order).filter(|pizza| unfit.contains(pizza)).count();
            delivered.insert(id.to_owned(), count);
        }
        let (made_twice, burnt) = (record.made_twice_except(&binned), record.burnt());
        Self { lost: lost_orders.len(), lost_orders, unfit_handed_out, made_twice, burnt, delivered }
    }

    /// Returns the number of pizzas packed for the orders in `ids`. Only ready orders are included.
    pub(crate) fn count_delivered(&self, ids: &[String]) -> usize {
        ids.iter().filter_map(|id| self.delivered.get(id)).sum()
    }
}

/// Names a pizza of a ready order that the devices did not deliver, with their most telling fact about it.
fn explain_shortfall(order: &Value, record: &Record, packed: &BTreeMap<(u64, u16), usize>) -> String {
    let is_missing = |pizza: &PizzaId| packed.get(&(pizza.order, pizza.item)).is_none_or(|times| *times == 0);
    let Some(pizza) = list_pizzas(order).find(is_missing) else { return ", but a pizza was not packed".to_owned() };
    let (mut facts, name) = (record.list_facts(pizza.order), pizza.to_string());
    facts.retain(|fact| fact.pizza.as_ref() == Some(&name));
    let last_move = facts.iter().rfind(|fact| ["placed", "picked", "shelved"].contains(&fact.event.as_str()));
    match (facts.iter().find(|fact| fact.is_unfit()), last_move) {
        (Some(fact), _) => format!(", but pizza {pizza} was {} at {}", fact.event, fact.device),
        (None, Some(fact)) => {
            // Only simulated devices record their boot ID. Other robots report through a broker, which may fail before it forwards that.
            let doubt =
                if fact.boot.is_none() { "; that robot is not simulated, so its message may be missing" } else { "" };
            format!(", but no device recorded packing pizza {pizza}, which {} {} last{doubt}", fact.device, fact.event)
        }
        (None, None) => format!(", but no device recorded packing pizza {pizza}"),
    }
}

/// Returns the current pizza for each item.
fn list_pizzas(order: &Value) -> impl Iterator<Item = PizzaId> {
    order["pizzas"].as_array().into_iter().flatten().filter_map(|pizza| pizza["id"].as_str()?.parse().ok())
}

/// Returns the IDs in brackets after a space, or an empty string.
pub(crate) fn name_lost(lost: &[LostOrder]) -> String {
    if lost.is_empty() { String::new() } else { format!(" ({})", list_some(lost.iter().map(|order| order.id.clone()))) }
}

pub(crate) fn is_ready(order: &Value) -> bool {
    matches!(order["status"].as_str(), Some("READY" | "COLLECTED"))
}

/// Returns the number of items that devices make, which excludes sides.
pub(crate) fn count_items(order: &Value) -> usize {
    let sides = order["lines"].as_array().into_iter().flatten().filter(|line| line["side"] == true).count();
    order["items"].as_array().map_or(0, Vec::len).saturating_sub(sides)
}

/// Returns the pizzas that were cancelled, rejected or kept for too long, or that may have been rejected. Staff remove these pizzas from the
/// counter by hand, so no device records their removal.
pub(super) fn list_removed_by_staff(orders: &[Value]) -> BTreeSet<PizzaId> {
    let discarded = orders.iter().filter_map(|order| order["discarded"].as_array()).flatten();
    let binned = discarded.filter(|pizza| match pizza["reason"].as_str() {
        Some("STALE") => pizza["state"] == "PACKED",
        reason => matches!(reason, Some("JUDGED_BAD" | "VERDICT_LOST" | "CANCELLED")),
    });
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
    fn second_packed_pizza_is_duplicate_unless_first_was_rejected() {
        for (reason, made_twice, delivered) in [("JUDGED_BAD", 0, 1), ("LOST", 1, 2)] {
            let orders = [ready("a", 1, json!([{ "id": "1.0.0", "reason": reason }]))];
            let tally = Tally::count(&orders, &pack(&["1.0.0", "1.0.1"]), &[]);
            assert_eq!((tally.lost, tally.made_twice, tally.delivered["a"]), (0, made_twice, delivered), "{reason}");
        }
    }

    #[test]
    fn side_is_not_lost_and_remake_after_holding_limit_is_no_duplicate() {
        let mut order = ready("a", 1, json!([{ "id": "1.0.0", "reason": "STALE", "state": "PACKED" }]));
        (order["items"], order["lines"]) = (json!(["funghi", "cola"]), json!([{ "side": false }, { "side": true }]));
        let tally = Tally::count(&[order], &pack(&["1.0.0", "1.0.1"]), &[]);
        assert_eq!((tally.lost, tally.made_twice), (0, 0));
    }

    #[test]
    fn missing_pizza_is_detected_despite_packed_pizza_in_another_order() {
        let orders = [ready("demo-0", 1, json!([])), ready("table-7", 2, json!([]))];
        let own = ["demo-0".to_owned()];
        let tally = Tally::count(&orders, &pack(&["2.0.0"]), &own);
        assert_eq!((tally.lost, tally.count_delivered(&own)), (1, 0));
    }

    #[test]
    fn lost_order_is_named_with_pizza_and_cause() {
        let mut order = ready("a", 1, json!([]));
        order["pizzas"] = json!([{ "id": "1.0.0" }]);
        let judge = |events: &[&str]| {
            let fact = |event: &&str| json!({ "device": "x", "event": event, "pizza": "1.0.0" }).to_string() + "\n";
            let record = Record::of(&events.iter().map(fact).collect::<String>());
            let tally = Tally::count(std::slice::from_ref(&order), &record, &[]);
            (format!("{}: {}", tally.lost_orders[0].id, tally.lost_orders[0].reason), tally.unfit_handed_out)
        };
        assert_eq!(judge(&["burnt", "packed"]), ("a: it is READY, but pizza 1.0.0 was burnt at x".to_owned(), 1));
        let unseen = "a: it is READY, but no device recorded packing pizza 1.0.0, which x picked last; \
                      that robot is not simulated, so its message may be missing";
        assert_eq!(judge(&["picked"]), (unseen.to_owned(), 0));
    }

    #[test]
    fn missing_order_is_counted_as_lost_but_open_order_is_not() {
        let orders = [json!({ "id": "open", "number": 1, "status": "IN_PROGRESS", "items": ["funghi"] })];
        assert_eq!(Tally::count(&orders, &pack(&[]), &["open".to_owned(), "forgotten".to_owned()]).lost, 1);
    }
}
