//! Turns the state from a backup into the initial state of a new incarnation. This is not part of `apply`: it runs once, while
//! all replicas are stopped.
//!
//! The backup does not contain the work done since it was made, but the devices still remember the IDs of that work. All
//! unfinished work therefore gets new IDs and starts again. Each open order gets a new number, and each of its unpacked pizzas is
//! made from the beginning. The pizzas left in grippers and ovens no longer belong to an order, and are thrown away (`clearing`).

use std::collections::BTreeMap;

use crate::order::{DiscardedPizza, Order, Waiting};
use crate::pizza::DiscardReason;
use crate::rows::BadRow;
use crate::{Epoch, InCharge, Kitchen, Pizza, PizzaId, PizzaState};

/// Amount by which a restore advances the discard counter. It is larger than the number of discards that could have occurred since the
/// backup, so no number is reused.
const DISCARDS_AHEAD: u32 = 1 << 20;
/// Amount by which a restore advances webhook delivery numbers. The numbers must never go backwards, because a receiver may ignore any
/// delivery whose number is lower than one it has already seen.
const DELIVERIES_AHEAD: u64 = 1 << 32;

impl Kitchen {
    /// Returns the initial state of a new incarnation whose log continues after `index`. The open orders are renumbered consecutively, and
    /// the last one gets the number `index`. The caller must choose `index` so that all the new numbers are higher than the last index of
    /// the old log.
    pub fn restored(mut self, incarnation: u32, index: u64) -> Result<Self, BadRow> {
        let node = self.meta.in_charge.map_or(0, |c| c.node);
        self.meta.in_charge = Some(InCharge { node, epoch: Epoch::new(incarnation, index), since: self.meta.now });
        self.meta.index = index;
        // The original cluster may still be running, so this one needs its own ID.
        self.meta.cluster = Default::default();
        self.meta.discards = self.meta.discards.saturating_add(DISCARDS_AHEAD);
        if !self.webhooks.is_empty() {
            self.meta.deliveries = self.meta.deliveries.saturating_add(DELIVERIES_AHEAD);
        }
        self.forget_work();
        let mut orders: Vec<Order> = self.orders.values().cloned().collect();
        orders.sort_by_key(|order| order.number);
        let mut old: BTreeMap<PizzaId, Pizza> = self.pizzas.iter().map(|(id, pizza)| (*id, pizza.clone())).collect();
        old.keys().for_each(|id| drop(self.pizzas.remove(*id)));
        let first = index - orders.len() as u64 + 1;
        for (order, number) in orders.into_iter().zip(first..) {
            self.restart_order(order, number, &mut old);
        }
        let open = self.pizzas.values().filter(|p| p.is_open()).count();
        self.meta.open_pizzas = open as u32;
        self.review_stock();
        // Round-trip the state through its rows to rebuild all derived data.
        Self::from_rows(self.rows())
    }

    /// Removes all attempts, instructions, incidents and lane states, because they have no meaning in the new incarnation.
    fn forget_work(&mut self) {
        self.attempts.clear();
        self.outbox.clear();
        self.outlook.clear();
        self.incidents.clear();
        self.refills.clear();
        self.devices.forget_work();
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
            let mut new = Pizza::new(id, &order, previous.item(), previous.work_ms, self.meta.now);
            (new.uses, new.allergens) = self.find_contents(&new);
            self.pizzas.insert(new, Waiting::ToBegin);
            if previous.state != PizzaState::Queued {
                self.meta.discarded += 1;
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
            at: self.meta.now,
            wall: self.meta.wall,
            recipe_version: pizza.recipe_version,
            history: pizza.history,
            judgements: pizza.judgements,
            word: None,
        }
    }
}
