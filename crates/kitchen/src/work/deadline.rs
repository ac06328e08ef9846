//! Handles deadlines, which are part of the replicated state. When a deadline passes, the leader proposes `DeadlinesDue`, and `apply`
//! determines which deadline has passed.

use crate::attempt::AttemptState;
use crate::command::{Life, Reply};
use crate::ids::{DeviceId, Millis, PizzaId};
use crate::pizza::{Custody, DiscardReason, Pizza, PizzaState, Place};
use crate::refusal::Refusal;
use crate::report::{AttemptId, Job};
use crate::{Attempt, Device, Kitchen};

/// Maximum time that a loaded oven may wait for the lease that it needs to start baking, in milliseconds. This is long enough for an
/// election and a broker failover.
const LEASE_WAIT_MS: Millis = 10_000;

/// An action that is due at a certain time.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Due {
    Attempt(AttemptId),
    Proof(AttemptId),
    BakeByClock(PizzaId),
    Burns(PizzaId),
    Stale(PizzaId),
    Transfer(PizzaId),
    Verdict(PizzaId),
    Device(DeviceId),
    Incident(u64),
    Instruction(crate::InstructionId),
    Return,
    Review,
    Replan,
}

impl Kitchen {
    /// Returns the earliest deadline, in kitchen time. The leader proposes `DeadlinesDue` at that time.
    pub fn next_deadline(&self) -> Option<Millis> {
        self.deadlines().into_iter().map(|(at, _)| at).min()
    }

    pub(crate) fn handle_deadlines(&mut self) -> Result<Reply, Refusal> {
        let now = self.now();
        let mut due = self.deadlines();
        due.retain(|(at, _)| *at <= now);
        due.sort();
        if due.is_empty() {
            return Ok(Reply::Unchanged);
        }
        for (_, due) in due {
            self.handle_due(due);
        }
        Ok(Reply::Done)
    }

    /// Returns all deadlines. Pizzas in the queue have none, so the number of deadlines depends on the number of devices and not
    /// on the number of orders.
    fn deadlines(&self) -> Vec<(Millis, Due)> {
        let mut all = Vec::new();
        self.attempts.values().for_each(|a| attempt_deadlines(a, &mut all));
        self.active_pizzas().for_each(|p| self.pizza_deadlines(p, &mut all));
        self.devices.values().for_each(|d| device_deadlines(d, &mut all));
        let open = self.incidents.open();
        all.extend(open.filter_map(|i| Some((i.decides_itself_at?, Due::Incident(i.id)))));
        all.extend(
            self.outbox
                .values()
                .filter(|i| self.is_dead_letter(i))
                .map(|i| (i.created_at + i.ttl_ms, Due::Instruction(i.id))),
        );
        all.extend(self.return_due_at().map(|at| (at, Due::Return)));
        all.extend(self.orders.review_at().map(|at| (at, Due::Review)));
        all.extend(self.replan.at().map(|at| (at, Due::Replan)));
        all
    }

    /// Returns true if no attempt needs this instruction any more. Such an instruction is removed from the outbox when its TTL expires.
    fn is_dead_letter(&self, instruction: &crate::Instruction) -> bool {
        match &instruction.op {
            crate::Op::Start(task) => !self.attempts.contains(&task.attempt),
            crate::Op::Cancel(attempt) => !self.attempts.contains(attempt),
            crate::Op::Acknowledge(_)
            | crate::Op::SelfTest
            | crate::Op::Hold
            | crate::Op::Resume
            | crate::Op::ClearLane(_)
            | crate::Op::HeatOff(_) => true,
        }
    }

    fn pizza_deadlines(&self, pizza: &Pizza, all: &mut Vec<(Millis, Due)>) {
        let id = pizza.id;
        match pizza.state {
            PizzaState::Prepped => all.extend(pizza.stale_at.map(|at| (at, Due::Stale(id)))),
            PizzaState::Loading => all.extend(self.transfer_deadline(pizza).map(|at| (at, Due::Transfer(id)))),
            PizzaState::Baking if self.is_bake_unmonitored(pizza) || self.has_safe_food_rules() => {
                all.extend(self.bake_deadline(pizza).map(|at| (at, Due::BakeByClock(id))));
            }
            PizzaState::Baked | PizzaState::Unloading => {
                all.extend(self.burn_deadline(pizza).map(|at| (at, Due::Burns(id))));
            }
            _ => {}
        }
        if let Some(gate) = pizza.gate.as_ref().filter(|g| g.incident.is_none()) {
            all.push((gate.since + self.settings().verdict_wait_ms, Due::Verdict(id)));
        }
    }

    /// Returns the time by which the robot and the oven must agree on where a pizza is. Returns None if the oven has not yet reported to
    /// the node that is currently in charge.
    fn transfer_deadline(&self, pizza: &Pizza) -> Option<Millis> {
        let is_silent = pizza.oven.as_ref().is_some_and(|slot| self.has_yet_to_report(&slot.device));
        pizza.transfer_by.filter(|_| !is_silent).map(|at| at + self.lease_wait_ms(pizza).unwrap_or(0))
    }

    /// Returns the extra time allowed for a transfer if the oven has been loaded but still needs a lease before it can start baking.
    /// Applies since rules version 3.
    fn lease_wait_ms(&self, pizza: &Pizza) -> Option<Millis> {
        let bake = self.attempts.latest(pizza.id, Job::Bake).filter(|bake| bake.state == AttemptState::Accepted)?;
        let is_loaded = self.devices.lane(bake.lane())?.content.is_some();
        // The slot may already be hot, so limit the wait to half of the pizza's window.
        is_loaded.then_some(LEASE_WAIT_MS.min(bake.window_ms? / 2))
    }

    /// Gives devices more time to report when a new node takes charge, by extending their report deadlines. Otherwise, an outage would make
    /// healthy devices look stuck.
    pub(crate) fn extend_report_deadlines(&mut self) {
        let earliest = self.now() + self.settings().stuck_grace_ms;
        let due_soon = self.attempts.values().filter(|a| a.due_at.is_some_and(|at| at < earliest));
        for id in due_soon.map(|a| a.id).collect::<Vec<_>>() {
            self.attempts.get_mut(&id).expect("it was just listed").due_at = Some(earliest);
        }
    }

    /// Cancels unload attempts whose instructions expired during an outage. Expired instructions are not resent, so the robots would
    /// otherwise stand idle until the report deadline. Applies since rules version 4.
    pub(crate) fn cancel_expired_unloads(&mut self) {
        let has_expired = |a: &&Attempt| {
            let instruction = self.outbox.get(&a.instruction).filter(|_| a.state == AttemptState::Planned);
            instruction.is_some_and(|i| i.created_at + i.ttl_ms < self.now())
        };
        let unloads = self.attempts.values().filter(|a| a.id.task.job == Job::Unload);
        for id in unloads.filter(has_expired).map(|a| a.id).collect::<Vec<_>>() {
            self.request_cancel(id);
        }
    }

    /// Returns true if the kitchen does not expect the oven to report the end of this pizza's bake, for example because the oven is lost.
    pub(crate) fn is_bake_unmonitored(&self, pizza: &Pizza) -> bool {
        self.attempts.latest(pizza.id, Job::Bake).is_none_or(|a| a.state == AttemptState::Unknown)
    }

    fn handle_due(&mut self, due: Due) {
        match due {
            Due::Attempt(id) => self.attempt_due(id),
            Due::Proof(id) => self.proven_by_time(id),
            Due::BakeByClock(id) => self.bake_ended(id, None),
            Due::Burns(id) => self.burns(id),
            Due::Stale(id) => self.discard(id, DiscardReason::Stale, true),
            Due::Transfer(id) => self.transfer_due(id),
            Due::Verdict(id) => self.handle_missing_verdict(id),
            Due::Device(id) => self.device_due(&id),
            Due::Incident(id) => self.close_unanswered(id),
            Due::Instruction(id) => {
                self.expire_instruction(id);
            }
            Due::Return => self.return_orders(),
            Due::Review => self.review_scheduled_orders(),
            Due::Replan => {}
        }
    }

    /// Handles an attempt whose report is overdue. If the attempt has not started, it is cancelled. The device is considered stuck if the
    /// attempt has already started, or if the device does not respond to the cancellation.
    fn attempt_due(&mut self, id: AttemptId) {
        let Some(attempt) = self.attempts.get_mut(&id) else { return };
        attempt.due_at = None;
        let device = attempt.device.clone();
        let later = self.now() + self.settings().stuck_grace_ms;
        let life = self.devices.get(&device).map_or(Life::Lost, |d| d.life);
        let held = self.is_held(&device) || self.devices.get(&device).is_some_and(|d| d.estop);
        let Some(attempt) = self.attempts.get_mut(&id) else { return };
        if life == Life::Suspect || (held && life == Life::Live) {
            // Extend the deadline. A suspect device will soon either recover or be marked as lost, and a device on hold is not expected to
            // make progress.
            attempt.due_at = Some(later);
            return;
        }
        if life != Life::Live {
            return;
        }
        match attempt.state {
            AttemptState::Planned | AttemptState::Accepted if attempt.cancel.is_none() => self.request_cancel(id),
            AttemptState::Planned | AttemptState::Accepted | AttemptState::Running => {
                self.device_stuck(&device, None);
            }
            AttemptState::Unknown => {}
        }
    }

    /// Discards a pizza that has stayed in the oven longer than its window allows. Before rules version 3, the pizza was kept if a robot
    /// had already started to unload it.
    fn burns(&mut self, id: PizzaId) {
        if self.has_safe_food_rules() {
            return self.discard(id, DiscardReason::Burnt, true);
        }
        let unloads = |a: &Attempt| a.started_at.is_some() && a.state != AttemptState::Unknown;
        let being_unloaded = self.attempts.latest(id, Job::Unload).is_some_and(unloads);
        if being_unloaded {
            self.pizzas.set_burn_time(id, None);
        } else {
            self.discard(id, DiscardReason::Burnt, true);
        }
    }

    /// Settles a disagreement between a robot and an oven about which of them has a pizza.
    fn transfer_due(&mut self, id: PizzaId) {
        let Some(pizza) = self.pizzas.get(&id) else { return };
        let (slot, custody) = (pizza.oven.clone(), pizza.custody.clone());
        let oven_has_it = slot.as_ref().is_some_and(|s| self.devices.lane(s).is_some_and(|l| l.content.is_some()));
        if let Some(bake) = self.attempts.latest(id, Job::Bake).map(|a| a.id) {
            self.request_cancel(bake);
        }
        if oven_has_it {
            // The pizza is in the oven, but the oven has not started to bake it.
            return self.discard(id, DiscardReason::BakeFailed, true);
        }
        let oven_speaks = |slot: &Place| self.devices.get(&slot.device).is_some_and(|d| d.life == Life::Live);
        match custody {
            Custody::Between(gripper, slot) if self.has_safe_food_rules() && oven_speaks(&slot) => {
                self.remake_undetected_pizza(id, &gripper.device, &slot);
            }
            _ => self.mark_location_unknown(id),
        }
    }

    fn expire_instruction(&mut self, id: crate::InstructionId) {
        use crate::device::Recovery;
        let Some(instruction) = self.outbox.remove(&id) else { return };
        let device = instruction.device;
        if self.devices.get(&device).is_some_and(|d| d.recovery == Recovery::SelfTest(id)) {
            self.quarantine(&device, "its self-test timed out");
        }
    }
}

fn attempt_deadlines(attempt: &Attempt, all: &mut Vec<(Millis, Due)>) {
    all.extend(attempt.due_at.map(|at| (at, Due::Attempt(attempt.id))));
    if attempt.state == AttemptState::Unknown {
        all.extend(attempt.proof_at.map(|at| (at, Due::Proof(attempt.id))));
    }
}

fn device_deadlines(device: &Device, all: &mut Vec<(Millis, Due)>) {
    all.extend(device.rest_until.map(|at| (at, Due::Device(device.id.clone()))));
    all.extend(device.quarantine.and_then(|q| q.until).map(|at| (at, Due::Device(device.id.clone()))));
}
