//! Starts the open orders again after a restore (see `state::restored`).

use std::collections::BTreeMap;

use crate::order::{DiscardedPizza, Waiting};
use crate::{DiscardReason, Kitchen, Order, Pizza, PizzaId, PizzaState};

impl Kitchen {
    /// Renumbers the open orders consecutively, ending at the current log index, and queues their unpacked pizzas again.
    pub(crate) fn restart_orders(&mut self) {
        let mut orders: Vec<Order> = self.orders.values().cloned().collect();
        orders.sort_by_key(|order| order.number);
        let mut old: BTreeMap<PizzaId, Pizza> = self.pizzas.iter().map(|(id, pizza)| (*id, pizza.clone())).collect();
        old.keys().for_each(|id| drop(self.pizzas.remove(*id)));
        let first = self.index() - orders.len() as u64 + 1;
        for (order, number) in orders.into_iter().zip(first..) {
            self.restart_order(order, number, &mut old);
        }
        let open = self.pizzas.values().filter(|p| p.is_open()).count();
        self.pizzas.open = open as u32;
    }

    fn restart_order(&mut self, mut order: Order, number: u64, old: &mut BTreeMap<PizzaId, Pizza>) {
        order.number = number;
        order.status = crate::OrderStatus::Accepted;
        for item in 0..order.pizzas.len() {
            let Some(previous) = old.remove(&order.pizzas[item]) else { continue };
            let id = PizzaId { order: number, ..previous.id };
            order.pizzas[item] = id;
            if previous.state == PizzaState::Packed {
                self.pizzas.insert(Pizza { id, ..previous }, Waiting::ToBegin);
                continue;
            }
            let mut new = Pizza::new(id, &order, previous.item(), previous.work_ms, self.now());
            (new.uses, new.allergens) = self.find_contents(&new);
            self.pizzas.insert(new, Waiting::ToBegin);
            if previous.state != PizzaState::Queued {
                self.pizzas.discarded += 1;
                order.discarded.push(self.lost_pizza_record(previous));
            }
        }
        self.orders.insert(order);
    }

    /// Builds the discard record for a pizza that is abandoned because of the restore. The record is needed for food safety.
    fn lost_pizza_record(&self, pizza: Pizza) -> DiscardedPizza {
        DiscardedPizza {
            pizza: pizza.id,
            reason: DiscardReason::Lost,
            state: pizza.state,
            at: self.now(),
            wall: self.wall(),
            recipe_version: pizza.recipe_version,
            history: pizza.history,
            judgements: pizza.judgements,
            word: None,
        }
    }
}
