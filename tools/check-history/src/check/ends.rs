//! Invariant 3: every accepted order reaches exactly one final status. At most one pizza is delivered for each item, and exactly one if the
//! order is READY.
//!
//! Invariant 8: every accepted order eventually reaches a final status.
//!
//! Both checks assume that all faults have been repaired, and that each order has been queried at the end of the run.

use std::collections::BTreeMap;

use super::{Violation, served};
use crate::{Answer, Ask, Call, History, calls};

/// Everything that clients observed about one order.
#[derive(Default)]
pub(super) struct Order {
    pub(super) number: u64,
    items: usize,
    /// Numbers of the items that the order contained when it reached a final status. Empty if the item numbers were not recorded.
    pub(super) final_items: Vec<u32>,
    /// Line number of the response that accepted the order, or 0 if there is none.
    accepted: usize,
    /// Final status, and the line number of the response that reported it.
    pub(super) end: Option<(String, usize)>,
    /// Line number of the last response about the order.
    seen: usize,
}

/// Checks that the responses to clients are consistent with the pizzas that the devices packed.
pub(super) fn orders_end_once(history: &History) -> Result<(), Violation> {
    let orders = orders(history)?;
    let delivered = delivered(history)?;
    orders.iter().try_for_each(|(id, order)| judge_order(id, order, &delivered))
}

/// Finds an accepted order for which no final status was reported.
pub(super) fn all_orders_end(history: &History) -> Result<(), Violation> {
    // Orders with two final statuses are reported by `orders_end_once`.
    let orders = orders(history).unwrap_or_default();
    let open = orders.iter().find(|(_, order)| order.accepted > 0 && order.end.is_none());
    open.map_or(Ok(()), |(id, order)| {
        Err(Violation::new(
            format!("order {id} was accepted, but no final status was reported"),
            [order.accepted, order.seen],
        ))
    })
}

pub(super) fn orders(history: &History) -> Result<BTreeMap<String, Order>, Violation> {
    let mut orders: BTreeMap<String, Order> = BTreeMap::new();
    for call in calls(history) {
        record_answer(&mut orders, &call)?;
    }
    Ok(orders)
}

fn record_answer(orders: &mut BTreeMap<String, Order>, call: &Call<'_>) -> Result<(), Violation> {
    let (Some(answer), Some(line)) = (call.answer, call.answer_line) else { return Ok(()) };
    match (call.ask, answer) {
        (Ask::Place { order, items }, Answer::Placed { number, .. }) => {
            let known = orders.entry(order.clone()).or_default();
            (known.number, known.items, known.seen) = (*number, items.len(), line.max(known.seen));
            known.accepted = if known.accepted == 0 { line } else { known.accepted };
        }
        (Ask::Show { order, stale: false }, Answer::Shown { status, items, .. }) => {
            let known = orders.entry(order.clone()).or_default();
            known.seen = line;
            if let Some(end) = end_of(status) {
                known.final_items = items.iter().map(|(number, _)| *number).collect();
                let before = known.end.get_or_insert((end.to_owned(), line));
                if before.0 != end {
                    let why = format!("order {order} ended as {}, and later as {end}", before.0);
                    return Err(Violation::new(why, [before.1, line]));
                }
            }
        }
        _ => {}
    }
    Ok(())
}

/// Returns the status if it is final, otherwise None. COLLECTED is treated as READY, because it follows READY.
fn end_of(status: &str) -> Option<&str> {
    match status {
        "READY" | "COLLECTED" => Some("READY"),
        "CANCELLED" | "FAILED" | "RETURNED" => Some(status),
        _ => None,
    }
}

/// Returns the line number at which each item was recorded as packed. Ignores burnt, dropped and rejected pizzas.
fn delivered(history: &History) -> Result<BTreeMap<(u64, u32), usize>, Violation> {
    let unfit = served::unfit(history);
    let mut delivered = BTreeMap::new();
    for (line, fact) in history.devices().filter(|(_, fact)| fact.event == "packed") {
        let (Some(item), Some(pizza)) = (fact.item(), fact.pizza.as_deref()) else { continue };
        if unfit.contains_key(pizza) {
            continue;
        }
        if let Some(before) = delivered.insert(item, line) {
            let why = format!("item {} of order number {} was delivered twice", item.1, item.0);
            return Err(Violation::new(why, [before, line]));
        }
    }
    Ok(delivered)
}

fn judge_order(id: &str, order: &Order, delivered: &BTreeMap<(u64, u32), usize>) -> Result<(), Violation> {
    let Some((end, line)) = order.end.as_ref().filter(|_| order.accepted > 0) else { return Ok(()) };
    let items =
        if order.final_items.is_empty() { (0..order.items as u32).collect() } else { order.final_items.clone() };
    let missing = items.into_iter().find(|item| !delivered.contains_key(&(order.number, *item)));
    match missing.filter(|_| end == "READY") {
        Some(item) => Err(Violation::new(format!("order {id} is READY, but its item {item} was not packed"), [*line])),
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{call, did, history, place, placed, show, shown};
    use crate::{DeviceFact, Fact};

    fn packed(t_ms: u64, pizza: &str) -> Fact {
        Fact::Device(did(t_ms, "robot3", "packed", pizza))
    }

    fn build_history(middle: impl IntoIterator<Item = Fact>, end: &str) -> History {
        let begin = call(1, 1, 2, place("quick"), placed(true));
        history(begin.into_iter().chain(middle).chain(call(2, 98, 99, show(), shown(end))))
    }

    #[test]
    fn order_packed_once_is_allowed() {
        assert_eq!(orders_end_once(&build_history([packed(5, "5.0.0")], "READY")), Ok(()));
        assert_eq!(orders_end_once(&build_history([], "CANCELLED")), Ok(()));
        let rejected = Fact::Device(DeviceFact { ..did(6, "camera3", "rejected", "5.0.0") });
        assert_eq!(
            orders_end_once(&build_history([packed(5, "5.0.0"), rejected, packed(7, "5.0.1")], "READY")),
            Ok(())
        );
    }

    #[test]
    fn order_without_final_status_is_detected() {
        assert_eq!(all_orders_end(&build_history([], "IN_PROGRESS")).unwrap_err().lines, vec![2, 4]);
        assert_eq!(all_orders_end(&build_history([], "CANCELLED")), Ok(()));
    }

    #[test]
    fn order_with_two_final_statuses_is_detected() {
        let earlier = call(9, 50, 51, show(), shown("CANCELLED"));
        assert!(orders_end_once(&build_history(earlier.into_iter().chain([packed(5, "5.0.0")]), "READY")).is_err());
    }

    #[test]
    fn duplicate_or_missing_delivery_is_detected() {
        let twice = orders_end_once(&build_history([packed(5, "5.0.0"), packed(6, "5.0.1")], "READY")).unwrap_err();
        assert_eq!(twice.lines, vec![3, 4]);
        assert!(orders_end_once(&build_history([], "READY")).unwrap_err().why.contains("not packed"));
    }
}
