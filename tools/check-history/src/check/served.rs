//! Invariant 10: a pizza that a device recorded as burnt, dropped or rejected is never handed out.

use std::collections::BTreeMap;

use super::Violation;
use super::ends::{Order, orders};
use crate::{DeviceFact, History};

/// Returns each unfit pizza, with the first fact that recorded the problem and its line number.
pub(super) fn unfit(history: &History) -> BTreeMap<&str, (usize, &DeviceFact)> {
    let mut unfit = BTreeMap::new();
    for (line, fact) in history.devices().filter(|(_, fact)| fact.is_unfit()) {
        let Some(pizza) = fact.pizza.as_deref() else { continue };
        unfit.entry(pizza).or_insert((line, fact));
    }
    unfit
}

/// Finds a READY order with an unfit pizza. The guest gets the latest remake of each item; earlier pizzas are spares.
pub(super) fn nothing_unfit_is_served(history: &History) -> Result<(), Violation> {
    let unfit = unfit(history);
    // `orders_end_once` reports orders that end twice.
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

    fn story(middle: &[(&str, &str, &str)], end: &str) -> History {
        let begin = call(1, 1, 2, place("quick"), placed(true));
        let facts =
            middle.iter().zip(5..).map(|((device, event, pizza), t)| Fact::Device(did(t, device, event, pizza)));
        history(begin.into_iter().chain(facts).chain(call(2, 98, 99, show(), shown(end))))
    }

    #[test]
    fn burnt_pizza_in_ready_order_is_detected() {
        let served = story(&[("oven1", "burnt", "5.0.0"), ("robot3", "packed", "5.0.0")], "READY");
        let found = nothing_unfit_is_served(&served).unwrap_err();
        assert_eq!(found.why, "order a is READY with pizza 5.0.0, which oven1 recorded as burnt");
        assert_eq!(found.lines, vec![3, 4, 6]);
    }

    #[test]
    fn unfit_pizza_is_allowed_if_never_served() {
        let thrown = story(&[("oven1", "burnt", "5.0.0"), ("robot3", "packed", "5.0.0")], "FAILED");
        assert_eq!(nothing_unfit_is_served(&thrown), Ok(()));
        let again = [("robot3", "packed", "5.0.0"), ("camera3", "rejected", "5.0.0"), ("robot3", "packed", "5.0.1")];
        assert_eq!(nothing_unfit_is_served(&story(&again, "READY")), Ok(()));
    }

    #[test]
    fn good_spare_does_not_hide_burnt_remake() {
        let facts = [("oven1", "burnt", "5.0.1"), ("robot4", "packed", "5.0.1"), ("robot3", "packed", "5.0.0")];
        assert!(nothing_unfit_is_served(&story(&facts, "READY")).is_err());
    }
}
