//! Checks that the kitchen is never silently wrong: it starts on the newest rules, keeps true time, starts no forgotten order, and lets no
//! order stand still without a reason that a person can see.

use std::collections::{BTreeMap, BTreeSet};

use brigade_kitchen::{Event, Kitchen, Millis, OrderId, PizzaState, Question, Rules, Standing, StandstillWatch};

use crate::run::Simulation;

/// Longest time without progress or a visible reason. It exceeds the longest bake, and the backend's lease.
const STANDSTILL_MS_MAX: Millis = 8 * 60_000;
/// An order of this age is certainly overdue: the limit is two hours, and a wrong clock can hide up to three more.
const FORGOTTEN_MS: u64 = 6 * 3_600_000;

#[derive(Default)]
pub struct Honesty {
    /// True if the nodes that founded the kitchen support the newest rules.
    pub has_new_founders: bool,
    /// True wall-clock time at which each order was accepted under the newest rules.
    accepted_wall: BTreeMap<OrderId, u64>,
    /// Orders about which a person was asked.
    asked: BTreeSet<OrderId>,
    /// Time at which each order last moved, or had a visible reason to wait.
    moved_at: BTreeMap<OrderId, Millis>,
    last_resort: StandstillWatch,
}

impl Honesty {
    /// `founders` is the newest rules version that the first nodes support.
    pub fn new(founders: Rules) -> Self {
        Self { has_new_founders: founders == Rules::NEWEST, ..Self::default() }
    }

    /// Checks the events of an entry that was proposed at the true time `wall`. `kitchen` is the state after the entry.
    pub fn note_events(&mut self, events: &[Event], kitchen: &Kitchen, now: Millis, wall: u64) -> Result<(), String> {
        for event in events {
            match event {
                Event::OrderAccepted { order, .. } if kitchen.rules() == Rules::NEWEST => {
                    self.accepted_wall.insert(order.clone(), wall);
                }
                Event::OrderAccepted { order, .. } if self.has_new_founders && kitchen.devices().next().is_some() => {
                    return Err(format!("a new kitchen accepted {order} under rules version {}", kitchen.rules()));
                }
                Event::IncidentRaised { incident, .. } => {
                    let question = kitchen.incidents().find(|known| known.id == *incident).map(|known| &known.question);
                    if let Some(Question::OrderOverdue { order }) = question {
                        self.asked.insert(order.clone());
                    }
                }
                Event::PizzaChanged { order, to: PizzaState::Prepping, .. } => {
                    self.note_start(order, kitchen, now, wall)?
                }
                Event::PizzaChanged { order, .. } => drop(self.moved_at.insert(order.clone(), now)),
                _ => {}
            }
        }
        Ok(())
    }

    fn note_start(&mut self, id: &OrderId, kitchen: &Kitchen, now: Millis, wall: u64) -> Result<(), String> {
        let is_forgotten = self.accepted_wall.get(id).is_some_and(|accepted| wall > accepted + FORGOTTEN_MS);
        let is_undecided = kitchen.order(id).is_some_and(|order| order.delay.incident.is_some());
        if is_undecided || (is_forgotten && !self.asked.contains(id)) {
            return Err(format!("order {id} was started long after its time, without a person's decision"));
        }
        // The queue has moved for every order that waits in it.
        let queued = kitchen.pizzas().filter(|pizza| pizza.is_in_queue()).map(|pizza| &pizza.order);
        self.moved_at.extend(queued.chain([id]).map(|order| (order.clone(), now)));
        Ok(())
    }
}

/// Returns true if the headline gives staff a reason why orders may wait.
fn has_visible_reason(kitchen: &Kitchen) -> bool {
    let mut devices = kitchen.devices().filter(|d| !matches!(d.standing, Standing::Pending | Standing::Retired));
    kitchen.incidents().any(|incident| incident.answer.is_none())
        || devices.any(|device| !kitchen.is_available(device) || kitchen.is_held(&device.id))
        || (kitchen.lease_is_over() && kitchen.orders().any(|order| order.is_returnable()))
}

impl Simulation {
    /// Invariant: every open order is moving, or a person knows why.
    pub fn check_progress(&mut self) {
        let kitchen = self.in_charge().map(|node| &self.nodes[node].kitchen);
        let Some(kitchen) = kitchen.filter(|k| k.rules() == Rules::NEWEST && !has_visible_reason(k)) else {
            self.honesty.last_resort = StandstillWatch::default();
            return self.honesty.moved_at.clear();
        };
        if !self.is_healed {
            self.honesty.last_resort = StandstillWatch::default();
        }
        let false_alarm = self.honesty.last_resort.observe(kitchen, kitchen.now());
        let mut is_stuck =
            |id: &OrderId| *self.honesty.moved_at.entry(id.clone()).or_insert(self.now) + STANDSTILL_MS_MAX < self.now;
        let stuck = kitchen.active_orders().map(|order| &order.id).find(|id| is_stuck(id)).cloned();
        if let Some(id) = stuck {
            self.fail(format!("order {id} stands still, and the kitchen gives no reason"));
        }
        if let Some(waited_ms) = false_alarm {
            self.fail(format!("a healthy kitchen raised the alarm that no pizza has advanced for {waited_ms} ms"));
        }
    }

    /// Invariant: a wrong clock never puts the log ahead of the true time, because that would move orders.
    pub fn check_timestamp(&mut self, node: usize, wall: u64) {
        if wall > self.true_wall() + 60_000 {
            self.fail(format!("node {} stamped an entry {} ms ahead", node + 1, wall - self.true_wall()));
        } else if wall.abs_diff(self.own_wall(node)) > 60_000 {
            self.seen.count("wrong clocks outvoted");
        }
    }
}
