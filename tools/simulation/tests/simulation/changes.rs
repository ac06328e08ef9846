//! Simulates guests who schedule orders for later or change their minds, and staff who hand out the wrong order.

use brigade_kitchen::{Command, NewOrder, Order, OrderChange, OrderId};

use crate::raft::Purpose;
use crate::run::Simulation;

impl Simulation {
    /// Sometimes turns a new order into a scheduled one. The requested time is based on the leader's wall clock. That clock may jump before
    /// the order reaches the kitchen.
    pub fn maybe_postpone(&mut self, new: &mut NewOrder) {
        if let Some(node) = self.in_charge().filter(|_| self.chance.happens(2_500)) {
            new.ready_wall = Some(self.wall(node) + self.chance.between(500_000, 900_000) / self.speed);
        }
    }

    /// Occasionally changes an order. Each request is sent twice to simulate a retry.
    pub fn maybe_change_order(&mut self) {
        let Some(node) = self.in_charge().filter(|_| self.chance.happens(3_000)) else { return };
        let open: Vec<Order> = self.nodes[node].kitchen.orders().cloned().collect();
        let (order, change) = if !open.is_empty() && self.chance.happens(6_000) {
            let order = &open[self.chance.below(open.len())];
            (order.id.clone(), self.choose_change(order))
        } else {
            let Some(order) = self.hand_out_any_order(node) else { return };
            (order, OrderChange::UndoCollection)
        };
        for command in vec![Command::ChangeOrder { order, change }; 2] {
            self.propose(node, command, None, Purpose::Other);
        }
    }

    fn choose_change(&mut self, order: &Order) -> OrderChange {
        if self.chance.happens(5_000) {
            self.seen.count("pizzas cancelled");
            return OrderChange::CancelPizza { pizza: order.pizzas[self.chance.below(order.pizzas.len())] };
        }
        self.seen.count("changes of items");
        let mut items = order.items[..order.items.len() - self.chance.below(2)].to_vec();
        items.push(self.recipes[self.chance.below(self.recipes.len())].clone().into());
        OrderChange::Items { items, previous: Some(order.items.clone()) }
    }

    fn hand_out_any_order(&mut self, node: usize) -> Option<OrderId> {
        let order = self.orders.get(self.chance.below(self.orders.len().max(1)))?.new.id.clone();
        self.propose(node, Command::CollectOrder { order: order.clone() }, None, Purpose::Other);
        Some(order)
    }
}
