//! Simulates the link between the backend and the node in charge, and runs the backend's periodic work. The node uses the real
//! decision code (`request::of` and `answer::plan`). Messages can be lost or delayed, the link can break, and the backend can
//! restart and lose everything except its database.

use brigade_backend::kitchens::watch::Watch;
use brigade_backend::orders::order::{Input, Standing, State};
use brigade_controller::leader::backend_sync::answer::plan;
use brigade_controller::leader::backend_sync::request::{RequestContent, of, report};
use brigade_kitchen::{Command, Epoch, Millis, OrderStatus};
use brigade_protocol::Id;
use brigade_protocol::exchange::{ExchangeAnswer, ExchangeRequest, Progress, Report};

use crate::agenda::Event;
use crate::backend::{LEASE_MS, MARGIN_MS, Row, here, there};
use crate::raft::Purpose;
use crate::run::Simulation;

/// Interval between requests to the backend while no outcomes are pending.
const ASK_MS: Millis = 2_000;

/// Interval between reports while the kitchen's status is unchanged. Reports are slow to build, because each one needs a quote for every
/// recipe.
const REPORT_MS: Millis = 30_000;

impl Simulation {
    /// Places a client's order with the backend.
    pub fn order_at_backend(&mut self, items: Vec<Id>) {
        let id = format!("f{}", self.backend.orders.len()).parse().expect("a valid ID");
        let kitchen = self.backend.choose(&items, None, self.now);
        self.seen.count(if kitchen == Some(here()) {
            "orders assigned to this kitchen"
        } else {
            "orders assigned to the other kitchen"
        });
        self.backend.orders.insert(id, Row { items, standing: Standing::new(kitchen) });
    }

    /// Asks the backend to cancel a random order.
    pub fn cancel_at_backend(&mut self) {
        let ids: Vec<Id> = self.backend.orders.keys().cloned().collect();
        if !ids.is_empty() {
            let id = &ids[self.chance.below(ids.len())];
            if self.backend.decide(id, &Input::Cancel) {
                self.seen.count("orders cancelled at the backend");
            }
        }
    }

    /// Sends a request from the node in charge to the backend, and schedules the next one.
    pub fn ask_backend(&mut self, node: usize, tenure: u64) {
        let Some(serving) = self.nodes[node].tenure.as_ref().filter(|t| t.number == tenure) else { return };
        let (epoch, process) = (serving.epoch, self.nodes[node].process);
        let pause_ms = if self.nodes[node].kitchen.feed().next().is_some() { 300 } else { ASK_MS };
        self.agenda.at(self.now + pause_ms, Event::AskBackend { node, process, tenure });
        let now = self.kitchen_now(node);
        let report = self.report_if_due(node);
        let request = ExchangeRequest { report, ..of(&self.nodes[node].kitchen, now, RequestContent::Outcomes) };
        if let Some(delay_ms) = self.link_delay() {
            self.agenda.at(self.now + delay_ms, Event::AtBackend { node, epoch, request: Box::new(request) });
        }
    }

    /// Returns the kitchen's report if its status has changed, or if the last report is `REPORT_MS` old.
    fn report_if_due(&mut self, node: usize) -> Option<Report> {
        let it = &mut self.nodes[node];
        let (tenure, status) = (it.tenure.as_mut()?, it.kitchen.status().text());
        if tenure.reported.as_ref().is_some_and(|(at, reported)| self.now < at + REPORT_MS && *reported == status) {
            return None;
        }
        tenure.reported = Some((self.now, status));
        Some(report(&it.kitchen))
    }

    /// Returns the transit time of a message, or None if it is lost. A few messages arrive minutes late.
    fn link_delay(&mut self) -> Option<Millis> {
        if self.is_healed {
            return Some(20);
        }
        if self.now < self.backend.cut_until {
            return None;
        }
        if self.fault_plan.every_ms > 0 && self.chance.happens(40) {
            let ms = self.chance.between(5_000, 200_000);
            self.backend.cut_until = self.now + ms;
            self.seen.count("connections to the backend cut");
        }
        match self.fault_plan.every_ms > 0 && self.chance.happens(300) {
            true => self.chance.happens(5_000).then(|| self.chance.between(1_000, 150_000)),
            false => Some(self.chance.between(1, 120)),
        }
    }

    /// Handles a request to the backend. The backend responds even if another node has taken charge in the meantime.
    pub fn at_backend(&mut self, node: usize, epoch: Epoch, request: &ExchangeRequest) {
        match self.backend.answer(request, self.now) {
            Ok(answer) => {
                if let Some(delay_ms) = self.link_delay() {
                    self.agenda
                        .at(self.now + delay_ms, Event::BackendAnswers { node, epoch, answer: Box::new(answer) });
                }
            }
            Err(why) => self.fail(why),
        }
    }

    /// Handles the backend's response. Any resulting commands carry the epoch that was current when the request was sent.
    pub fn backend_answers(&mut self, node: usize, epoch: Epoch, answer: &ExchangeAnswer) {
        if !self.nodes[node].is_up || answer.as_of > self.kitchen_now(node) {
            return;
        }
        let plan = plan(&self.nodes[node].kitchen, answer, MARGIN_MS);
        if let Some(follow) = plan.follow {
            self.propose(node, Command::FollowBackend(follow), Some(epoch), Purpose::Other);
        }
        for order in plan.orders {
            self.propose(node, Command::TakeAssignment(order), Some(epoch), Purpose::Other);
        }
    }

    /// Performs the backend's periodic work: reassigns orders whose lease has expired, and assigns waiting orders. Occasionally restarts
    /// the backend first.
    pub fn tick_backend(&mut self) {
        self.agenda.at(self.now + 1_000, Event::BackendTick);
        if self.fault_plan.every_ms > 0 && !self.is_healed && self.chance.happens(50) {
            self.seen.count("backends restarted");
            self.backend.watch = Watch::default();
        }
        let clock_ms = self.backend.clock.at(self.now);
        let beat = self.backend.beat;
        self.backend.watch.record_beat(&here(), beat, LEASE_MS, clock_ms);
        let over = self.backend.watch.lease_over(&here(), MARGIN_MS, clock_ms) == Some(beat);
        let ids: Vec<Id> = self.backend.orders.keys().cloned().collect();
        for id in ids {
            self.look_at_order(&id, over);
        }
    }

    fn look_at_order(&mut self, id: &Id, over: bool) {
        let row = &self.backend.orders[id];
        let (state, owner, number) = (row.standing.state, row.standing.owner().cloned(), row.standing.assignment);
        if owner == Some(here()) && over && matches!(state, State::Assigned | State::Accepted) {
            if self.backend.decide(id, &Input::Move { from: here(), to: there() }) {
                self.seen.count("orders moved after their lease expired");
            }
        } else if state == State::Waiting {
            let items = row.items.clone();
            let returned_by = (number > 0).then(here);
            if let Some(kitchen) = self.backend.choose(&items, returned_by.as_ref(), self.now) {
                self.backend.decide(id, &Input::Assign(kitchen));
            }
        } else if owner == Some(there()) {
            self.other_kitchen_works(id, number);
        }
    }

    /// Simulates the other kitchen. It hands some orders back to the backend, and completes the rest immediately.
    fn other_kitchen_works(&mut self, id: &Id, number: u64) {
        if !self.chance.happens(2_000) {
            return;
        }
        if !self.is_healed && self.chance.happens(3_000) {
            self.seen.count("orders returned by the other kitchen");
            self.backend.decide(id, &Input::News(there(), number, Progress::Returned));
            return;
        }
        if self.backend.decide(id, &Input::News(there(), number, Progress::Starting)) {
            self.backend.started_elsewhere.insert(id.clone());
        }
        self.backend.decide(id, &Input::News(there(), number, Progress::Ready));
    }

    /// Checks that no order was started in both kitchens, including starts that were never reported.
    pub fn check_backend(&mut self) {
        let Some(node) = self.in_charge() else { return };
        let (kitchen, archive) = (&self.nodes[node].kitchen, &self.nodes[node].archive);
        let mut wrong = None;
        for id in &self.backend.started_elsewhere {
            let id = id.as_str().parse().expect("a valid order ID");
            // Staff can give up an overdue or stranded order before any of its pizzas has been started.
            let ended = || {
                brigade_kitchen::orders::order::archived_order(archive, &id).filter(was_started).map(|a| a.order.status)
            };
            let here = kitchen.order(&id).map(|o| o.status).or_else(ended);
            if matches!(here, Some(OrderStatus::InProgress | OrderStatus::Ready | OrderStatus::Failed)) {
                wrong = Some(format!("{id} was started in the other kitchen, but is {here:?} here"));
            }
        }
        wrong.into_iter().for_each(|why| self.fail(why));
    }

    /// True if the backend has no open orders.
    pub fn backend_is_done(&self) -> bool {
        self.backend.orders.values().all(|row| !row.standing.state.is_open())
    }
}

fn was_started(ended: &brigade_kitchen::ArchivedOrder) -> bool {
    let discarded = ended.order.discarded.iter().map(|pizza| pizza.state);
    ended
        .pizzas
        .iter()
        .map(|pizza| pizza.state)
        .chain(discarded)
        .any(|state| state != brigade_kitchen::PizzaState::Queued)
}
