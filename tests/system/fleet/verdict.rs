//! Checks the outcome of every order, based on the backend's history, the kitchens and the devices' records.

use std::collections::BTreeMap;
use std::fmt;

use brigade::cli::local::{Backend, Placed, Record};

use crate::fleet::harness::Kitchen;

/// Statuses of closed orders.
const ENDS: [&str; 4] = ["READY", "COLLECTED", "CANCELLED", "FAILED"];

/// The result of a run.
#[derive(Debug, Default)]
pub struct Verdict {
    /// Number of orders by status.
    pub ends: BTreeMap<String, usize>,
    /// Number of orders by kitchen.
    pub by_kitchen: BTreeMap<String, usize>,
    /// Number of orders that were assigned more than once.
    pub moved: usize,
    /// Number of faults by kind.
    pub faults: BTreeMap<&'static str, usize>,
    /// All detected errors.
    pub errors: Vec<String>,
}

impl Verdict {
    /// Checks all orders and pizzas of a fleet.
    pub async fn of(
        backend: &Backend,
        kitchens: &[Kitchen],
        placed: &[Placed],
        faults: BTreeMap<&'static str, usize>,
    ) -> Self {
        let mut verdict = Self { faults, ..Self::default() };
        let mut packed: BTreeMap<(String, u16), Vec<String>> = BTreeMap::new();
        for kitchen in kitchens {
            let ids = kitchen.client.orders_by_number().await.expect("the kitchen lists its orders");
            let record = Record::read(&kitchen.site.record()).expect("the devices' record exists");
            if record.made_twice() > 0 {
                verdict.errors.push(format!("{}: {} pizzas were made twice", kitchen.name, record.made_twice()));
            }
            for ((number, item), times) in record.delivered() {
                let id = ids.get(&number).cloned().unwrap_or_else(|| format!("{} #{number}", kitchen.name));
                let makers = packed.entry((id, item)).or_default();
                makers.extend((0..times).map(|_| kitchen.name.clone()));
            }
        }
        for order in placed {
            verdict.judge(backend, order).await;
            for item in 0..order.items.len() as u16 {
                let makers = packed.remove(&(order.id.clone(), item)).unwrap_or_default();
                if makers.len() != 1 {
                    verdict
                        .errors
                        .push(format!("item {item} of {} must be packed once, but was packed by {makers:?}", order.id));
                }
            }
        }
        let unordered = packed.into_iter().filter(|((id, _), makers)| !makers.is_empty() && id != "local");
        verdict
            .errors
            .extend(unordered.map(|(what, makers)| format!("{makers:?} packed {what:?}, which was never ordered")));
        verdict
    }

    async fn judge(&mut self, backend: &Backend, order: &Placed) {
        let shown = backend.order(&order.id).await.expect("the backend has every accepted order");
        let state = shown["status"].as_str().unwrap_or("-").to_owned();
        if state != "READY" {
            self.errors.push(format!("{} is {state}", order.id));
        }
        *self.ends.entry(state).or_default() += 1;
        *self.by_kitchen.entry(shown["kitchen"].as_str().unwrap_or("-").to_owned()).or_default() += 1;
        self.moved += usize::from(shown["assignment"].as_u64() > Some(1));
        let history = backend.history(&order.id).await.expect("every order has a history");
        let steps = history["items"].as_array().expect("the history is a list");
        let ends = steps.iter().filter(|s| ENDS.contains(&s["status"].as_str().unwrap_or_default())).count();
        if ends != 1 {
            self.errors.push(format!("{} was closed {ends} times: {history}", order.id));
        }
    }

    /// Asserts that there were no errors: every order is READY and was closed once, and each pizza was packed in exactly one kitchen.
    #[track_caller]
    pub fn assert_sound(&self, orders: usize) {
        assert!(self.errors.is_empty(), "{:#?}\n{self}", self.errors);
        assert_eq!(self.ends.values().sum::<usize>(), orders);
    }

    /// Asserts that every kind of fault occurred at least once.
    #[track_caller]
    pub fn assert_every_fault_occurred(&self) {
        for what in ["leaders killed", "whole kitchens killed", "backends killed"] {
            assert!(self.faults.contains_key(what), "no {what} in this run: {:?}", self.faults);
        }
    }
}

impl fmt::Display for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "orders by status: {:?}; by kitchen: {:?}", self.ends, self.by_kitchen)?;
        write!(f, "orders moved to another kitchen: {}; faults: {:?}", self.moved, self.faults)
    }
}
