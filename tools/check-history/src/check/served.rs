//! Invariant 10: a pizza is never served if a device recorded it as burnt, dropped or rejected.

use std::collections::BTreeMap;

use super::Violation;
use super::ends::{Order, orders};
use crate::{DeviceFact, History};

/// Returns the pizzas that are unfit to serve. For each pizza, the value is the first device record that shows the problem, together with
/// that record's line number.
pub(super) fn unfit(history: &History) -> BTreeMap<&str, (usize, &DeviceFact)> {
    let mut unfit = BTreeMap::new();
    for (line, fact) in history.devices().filter(|(_, fact)| fact.is_unfit()) {
        let Some(pizza) = fact.pizza.as_deref() else { continue };
        unfit.entry(pizza).or_insert((line, fact));
    }
    unfit
}

/// Finds a READY order that contains a burnt, dropped or rejected pizza. If an item was remade, only the pizza that was packed last is
/// checked, because that is the one the guest receives.
pub(super) fn nothing_unfit_is_served(history: &History) -> Result<(), Violation> {
    let unfit = unfit(history);
    // Orders with two final statuses are reported by `orders_end_once`.
    let orders = orders(history).unwrap_or_default();
    let ready: BTreeMap<u64, (&String, usize)> =
        orders.iter().filter_map(|(id, order)| Some((order.number, (id, ready_at(order)?)))).collect();
    let mut last = BTreeMap::new();
    for (line, fact) in history.devices().filter(|(_, fact)| fact.event == "packed") {
        let (Some(item), Some(pizza)) = (fact.item(), fact.pizza.as_deref()) else { continue };
        let verdict = unfit.get(pizza).map(|(at, bad)| (pizza, line, *at, *bad));
        let generation = pizza.rsplit('.').next().and_then(|number| number.parse::<u32>().ok());
        if last.get(&item).is_none_or(|(known, _)| generation >= *known) {
            last.insert(item, (generation, verdict));
        }
    }
    let was_cancelled =
        |id: &String, item| !orders[id].final_items.is_empty() && !orders[id].final_items.contains(&item);
    for ((number, item), (_, verdict)) in last {
        if let (Some((id, seen)), Some((pizza, packed, at, bad))) = (ready.get(&number), verdict)
            && !was_cancelled(id, item)
        {
            let why = format!("order {id} is READY with pizza {pizza}, which {} recorded as {}", bad.device, bad.event);
            return Err(Violation::new(why, [packed.min(at), packed.max(at), *seen]));
        }
    }
    Ok(())
}

fn ready_at(order: &Order) -> Option<usize> {
    order.end.as_ref().filter(|(end, _)| end == "READY").map(|(_, line)| *line)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Fact;
    use crate::testing::{call, did, history, place, placed, show, shown};

    fn build_history(middle: &[(&str, &str, &str)], end: &str) -> History {
        let begin = call(1, 1, 2, place("quick"), placed(true));
        let facts =
            middle.iter().zip(5..).map(|((device, event, pizza), t)| Fact::Device(did(t, device, event, pizza)));
        history(begin.into_iter().chain(facts).chain(call(2, 98, 99, show(), shown(end))))
    }

    #[test]
    fn burnt_pizza_in_ready_order_is_detected() {
        let served = build_history(&[("oven1", "burnt", "5.0.0"), ("robot3", "packed", "5.0.0")], "READY");
        let found = nothing_unfit_is_served(&served).unwrap_err();
        assert_eq!(found.why, "order a is READY with pizza 5.0.0, which oven1 recorded as burnt");
        assert_eq!(found.lines, vec![3, 4, 6]);
    }

    #[test]
    fn unfit_pizza_is_allowed_if_never_served() {
        let thrown = build_history(&[("oven1", "burnt", "5.0.0"), ("robot3", "packed", "5.0.0")], "FAILED");
        assert_eq!(nothing_unfit_is_served(&thrown), Ok(()));
        let again = [("robot3", "packed", "5.0.0"), ("camera3", "rejected", "5.0.0"), ("robot3", "packed", "5.0.1")];
        assert_eq!(nothing_unfit_is_served(&build_history(&again, "READY")), Ok(()));
    }

    #[test]
    fn burnt_remake_is_detected_even_if_good_spare_was_packed() {
        let facts = [("oven1", "burnt", "5.0.1"), ("robot4", "packed", "5.0.1"), ("robot3", "packed", "5.0.0")];
        assert!(nothing_unfit_is_served(&build_history(&facts, "READY")).is_err());
    }
}
