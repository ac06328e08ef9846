//! Safety checks. They rely on physical events and on the messages sent to devices, not on the kitchen's own state.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash, Hasher};

use brigade_device::{Notice, Output};
use brigade_history::DeviceFact;
use brigade_kitchen::{
    Applied, CommandResult, DeviceId, Epoch, Event, InstructionId, Millis, OrderStatus, Question, Row, Rules,
};
use brigade_protocol::{Attempt, Cmd, Id, Leader, Leaf, Lease, Message, Op, TaskStart, decode};

use crate::proofs::Proofs;
use crate::run::Simulation;

/// The messages that a device has received, tracked independently of the device's own state.
#[derive(Default)]
struct Heard {
    epoch: Epoch,
    /// Send time of each heartbeat on the device's clock, keyed by sequence number.
    sent: BTreeMap<u64, Millis>,
    leases: Vec<(Lease, Millis)>,
    asked: BTreeMap<Attempt, Vec<InstructionId>>,
}

/// Everything that the safety checks have observed so far.
#[derive(Default)]
pub struct Checks {
    /// Digest of each entry's effects, as computed by the first replica to apply the entry.
    pub digests: Vec<u64>,
    /// Messages received by each device. The key is the device's index, because two devices may have the same ID.
    received: BTreeMap<usize, Heard>,
    twins: BTreeSet<String>,
    started: BTreeSet<(String, u32)>,
    running: BTreeMap<String, (String, u32)>,
    proofs: Proofs,
    packed: BTreeMap<String, u32>,
    /// Pizzas that must not be served, each with the reason that the devices recorded.
    pub spoiled: BTreeMap<String, String>,
    /// Earliest time at which each pizza may be unloaded, on the simulation's clock rather than a device's.
    pub baked_at: BTreeMap<Id, Millis>,
    asked_to_remove: BTreeSet<String>,
    accepted: BTreeSet<String>,
    epoch: Epoch,
    /// Log index at which rules version `SAFE_FOOD` took effect. Earlier orders may have been handled under an older version.
    safe_since: Option<u64>,
    /// The same for `DOUBTS`.
    doubts_since: Option<u64>,
    /// Pizzas that the log records as discarded, and that therefore won't be served.
    discarded: BTreeSet<String>,
    /// Number of pizzas that were remade.
    pub remade: u32,
    /// Number of pizzas that burnt before being logged as discarded.
    pub burnt: u32,
}

/// Returns a digest of an entry's effects. The digest also includes `first`, the first row of the kitchen's state, which changes with every
/// entry.
pub fn digest(applied: &Applied, first: &Row) -> u64 {
    let mut hasher = DefaultHasher::new();
    for row in [first].into_iter().chain(&applied.rows).chain(&applied.archive) {
        row.key.hash(&mut hasher);
        row.value.hash(&mut hasher);
    }
    applied.events.len().hash(&mut hasher);
    hasher.finish()
}

impl Checks {
    /// Records a message that a device sends.
    pub fn device_sends(&mut self, device: usize, shown: Millis, message: &Message) {
        if let Message::Heartbeat(beat) = message {
            let received = self.received.entry(device).or_default();
            received.sent.insert(beat.seq, shown);
            if received.sent.len() > 128 {
                received.sent.pop_first();
            }
        }
    }

    /// Records a message that a device receives.
    pub fn device_receives(&mut self, device: usize, shown: Millis, leaf: Leaf, retained: bool, bytes: &[u8]) {
        let received = self.received.entry(device).or_default();
        match leaf {
            Leaf::Leader => {
                let epoch = decode::<Leader>(bytes).map_or(Epoch(0), |l| l.epoch);
                received.epoch = received.epoch.max(epoch);
            }
            Leaf::Lease if !retained => {
                let Ok(lease) = decode::<Lease>(bytes) else { return };
                received.epoch = received.epoch.max(lease.epoch);
                received.leases.retain(|(l, at)| at + l.l_ms + 20_000 > shown);
                if let Some(at) = received.sent.get(&lease.seq) {
                    received.leases.push((lease, *at));
                }
            }
            Leaf::Cmd if !retained => {
                let Ok(cmd) = decode::<Cmd>(bytes) else { return };
                received.epoch = received.epoch.max(cmd.epoch);
                if let Op::TaskStart(task) = &cmd.op {
                    received.asked.entry(task.attempt.clone()).or_default().push(cmd.id);
                }
            }
            _ => {}
        }
    }

    /// Records that a device has lost power: its memory is lost, and its tasks have stopped.
    pub fn device_died(&mut self, device: usize, id: &DeviceId) {
        self.received.remove(&device);
        self.running.retain(|_, (at, _)| at != id.as_str());
    }

    /// Invariant 5: a task may start only if it is listed in an unexpired lease. That lease must have the highest epoch that the device has
    /// seen.
    pub fn may_start(&self, device: usize, shown: Millis, task: &TaskStart, orphan_ms: Millis) -> Result<(), String> {
        let Some(received) = self.received.get(&device) else { return Err("the device received nothing".to_owned()) };
        let grace_ms = if task.after.is_some() { orphan_ms } else { 0 };
        let asked = received.asked.get(&task.attempt).ok_or("no instruction requested it")?;
        let lists = |(lease, sent_at): &&(Lease, Millis)| {
            lease.epoch == received.epoch
                && shown < sent_at + lease.l_ms + grace_ms
                && lease.open.iter().any(|id| asked.contains(id))
        };
        match received.leases.iter().find(lists) {
            Some(_) => Ok(()),
            None => Err(format!(
                "no valid lease from epoch {} lists {asked:?}: {:?}",
                received.epoch,
                received.leases.last()
            )),
        }
    }

    pub fn is_moving(&self, id: &DeviceId) -> bool {
        self.running.values().any(|(at, _)| at == id.as_str())
    }

    /// Records that two devices now share this ID. Until a person resolves the conflict, the kitchen can't tell them apart. It may wrongly
    /// conclude that an attempt has ended, or run two attempts at the same time. Some checks therefore skip both devices.
    pub fn add_twin(&mut self, id: &DeviceId) {
        self.twins.insert(id.to_string());
    }

    /// Checks the events emitted by a log entry. Epochs must increase, no order may be accepted twice, and no attempt may be recorded as
    /// ended while it is still running.
    pub fn note_events(&mut self, events: &[Event]) -> Result<(), String> {
        for event in events {
            let runs = |(task, att): &(String, u32)| {
                self.running
                    .get(&name_own_task(task, *att))
                    .is_some_and(|(at, runs)| runs == att && !self.twins.contains(at))
            };
            self.proofs.note(event, runs)?;
            match event {
                Event::IncidentRaised { question, .. } => {
                    let question = brigade_kitchen::render_text(question);
                    let pizza = question.split_whitespace().nth(1).unwrap_or_default();
                    if question.starts_with(&format!("Pizza {pizza} is not for the customer")) {
                        self.asked_to_remove.insert(pizza.to_owned());
                    }
                }
                Event::PizzaDiscarded { pizza, remade_as, .. } => {
                    self.discarded.insert(pizza.to_string());
                    self.remade += u32::from(remade_as.is_some());
                }
                Event::InCharge { epoch, .. } if *epoch <= self.epoch => {
                    return Err(format!("epoch {epoch} is not higher than the previous epoch {}", self.epoch));
                }
                Event::InCharge { epoch, .. } => self.epoch = *epoch,
                Event::RulesRaised { rules } => {
                    self.safe_since = Some(self.digests.len() as u64);
                    self.doubts_since = self.safe_since.filter(|_| *rules >= Rules::DOUBTS);
                }
                Event::OrderAccepted { order, .. } if !self.accepted.insert(order.to_string()) => {
                    return Err(format!("order {order} was accepted twice"));
                }
                _ => {}
            }
        }
        Ok(())
    }

    /// Invariant 5: instructions from a deposed controller are refused. `outputs` contains everything that the device did in response to
    /// one message.
    pub fn check_refusals(&self, device: usize, name: &DeviceId, outputs: &[Output]) -> Result<(), String> {
        let highest = self.received.get(&device).map_or(Epoch(0), |h| h.epoch);
        let refused: BTreeSet<InstructionId> = outputs.iter().filter_map(refusal_of).collect();
        let obeyed = outputs.iter().find_map(|output| match output {
            Output::Notice(Notice::Instructed { id, epoch, op, .. }) if *epoch < highest => (!refused.contains(id))
                .then(|| format!("{name} obeyed {op} {id} from epoch {epoch}, although it had seen epoch {highest}")),
            _ => None,
        });
        obeyed.map_or(Ok(()), Err)
    }

    fn record(&mut self, entry: &DeviceFact) -> Result<(), String> {
        let task = entry.task.clone().unwrap_or_default();
        let (device, att) = (&entry.device, entry.att.unwrap_or(0));
        let own_task = name_own_task(&task, att);
        match entry.event.as_str() {
            "started" => {
                let has_twin = self.twins.contains(device);
                if !has_twin {
                    self.proofs.may_start(&(task.clone(), att))?;
                }
                if !self.started.insert((task.clone(), att)) {
                    return Err(format!("{task}#{att} was started twice, now on {device}"));
                }
                let before = self.running.insert(own_task, (device.clone(), att));
                if let Some((other, before)) = before.filter(|(other, _)| !has_twin && !self.twins.contains(other)) {
                    return Err(format!("{device} started {task}#{att} while {other} was running #{before}"));
                }
            }
            "finished" | "failed" | "cancelled" => {
                if self.running.get(&own_task).is_some_and(|(_, running)| *running == att) {
                    self.running.remove(&own_task);
                }
                if entry.code.as_deref() == Some("BLOCKED") {
                    return Err(format!("{device} found its target occupied during {task}#{att}"));
                }
            }
            "booted" => self.running.retain(|_, (at, _)| at != device),
            "packed" => {
                let pizza = entry.pizza.clone().unwrap_or_default();
                *self.packed.entry(pizza.clone()).or_default() += 1;
                if self.packed[&pizza] > 1 {
                    return Err(format!("{pizza} was packed twice"));
                }
            }
            "burnt" | "dropped" | "rejected" | "raw" => {
                let pizza = entry.pizza.clone().unwrap_or_default();
                if entry.event == "burnt" && !self.discarded.contains(&pizza) {
                    self.burnt += 1;
                }
                self.spoiled.insert(pizza, entry.event.clone());
            }
            _ => {}
        }
        Ok(())
    }
}

/// All robots go home under one task ID, and may do so at the same time.
fn name_own_task(task: &str, att: u32) -> String {
    if task == "home" { format!("home#{att}") } else { task.to_owned() }
}

fn refusal_of(output: &Output) -> Option<InstructionId> {
    match output {
        Output::Notice(Notice::Refused {
            id, result: CommandResult::StaleEpoch | CommandResult::StaleBoot, ..
        }) => Some(*id),
        _ => None,
    }
}

impl Simulation {
    /// Checks the physical events that have occurred since the last call.
    pub fn check_record(&mut self) {
        for entry in self.world.record().take() {
            self.trace.note(|| {
                let (task, code) = (entry.task.as_deref().unwrap_or(""), entry.code.as_deref().unwrap_or(""));
                let pizza = entry.pizza.as_deref().unwrap_or("");
                format!("  {} {} {pizza} {task}#{} {code}", entry.device, entry.event, entry.att.unwrap_or(0))
            });
            self.seen.physical(&entry.event, entry.code.as_deref());
            if let Err(why) = self.checks.record(&entry) {
                self.fail(why);
            }
            self.motions.note_fact(&entry);
            if let Some(facts) = &mut self.facts {
                facts.push(entry);
            }
        }
    }

    /// Checks the final state of a run.
    pub fn judge(&mut self) {
        let Some(node) = self.in_charge() else { return self.fail("no node is in charge at the end".to_owned()) };
        for order in 0..self.orders.len() {
            if let Err(why) = self.judge_order(node, order) {
                self.fail(why);
            }
        }
        let rows = self.nodes[node].kitchen.rows();
        for other in 0..self.nodes.len() {
            self.apply_all(other);
            let it = &self.nodes[other];
            if it.kitchen.rows() != rows || it.archive != self.nodes[node].archive {
                self.fail(format!("replica {} differs from replica {} at the end", other + 1, node + 1));
            }
        }
        if let Err(why) =
            brigade_kitchen::state::invariants::check_archive(&self.nodes[node].kitchen, &self.nodes[node].archive)
        {
            self.fail(why);
        }
        if self.fault_plan.every_ms == 0 && self.checks.burnt > 0 {
            self.fail(format!("{} pizzas burnt although no faults were injected", self.checks.burnt));
        }
    }

    fn judge_order(&self, node: usize, order: usize) -> Result<(), String> {
        let placed = &self.orders[order];
        let id = &placed.new.id;
        let it = &self.nodes[node];
        let archived = brigade_kitchen::orders::order::archived_order(&it.archive, id);
        let Some(archived) = archived else {
            return match (placed.acknowledged, it.kitchen.order(id)) {
                (_, Some(open)) => Err(format!("order {id} never ended: {:?}", open.status)),
                (true, None) => Err(format!("order {id} was acknowledged, but is lost")),
                (false, None) => Ok(()),
            };
        };
        let is_ready = matches!(archived.order.status, OrderStatus::Ready | OrderStatus::Collected);
        let times = |pizza: &String| self.checks.packed.get(pizza).copied().unwrap_or(0);
        let is_judged = self.checks.safe_since.is_some_and(|since| archived.order.number > since);
        if is_ready && is_judged {
            // Older rules don't wait for a silent oven. Staff must then be asked to remove a pizza that it reports as cold.
            let is_older = self.checks.doubts_since.is_none_or(|since| archived.order.number < since);
            let is_excused =
                |p: &String, why: &String| is_older && why == "raw" && self.checks.asked_to_remove.contains(p);
            let spoiled = |p: &String| Some((p.clone(), self.checks.spoiled.get(p).filter(|why| !is_excused(p, why))?));
            if let Some((pizza, why)) = archived.order.pizzas.iter().map(ToString::to_string).find_map(|p| spoiled(&p))
            {
                return Err(format!("order {id} is ready with {pizza}, which the devices recorded as {why}"));
            }
        }
        if is_ready {
            let missing = archived.order.pizzas.iter().map(ToString::to_string).find(|p| times(p) != 1);
            if let Some(pizza) = missing {
                return Err(format!("order {id} is ready, but {pizza} was packed {} times", times(&pizza)));
            }
        }
        // The kitchen must have asked a person to remove every surplus pizza. A pizza is surplus if it was packed for this order but is not
        // one of the order's final pizzas. This can happen, for example, if the pizza was rejected.
        let number = format!("{}.", archived.order.number);
        let due: BTreeSet<String> = match archived.order.status {
            OrderStatus::Ready | OrderStatus::Collected => {
                archived.order.pizzas.iter().map(ToString::to_string).collect()
            }
            _ => BTreeSet::new(),
        };
        let cancelled = !is_ready;
        let surplus = self.checks.packed.keys().find(|p| {
            p.starts_with(&number) && !due.contains(*p) && !self.checks.asked_to_remove.contains(*p) && !cancelled
        });
        surplus.map_or(Ok(()), |surplus| {
            Err(format!("order {id} has a surplus pizza, and no person was asked to remove it: {surplus}"))
        })
    }
}

/// Returns the text of the incident that asks staff to remove a pizza. `note_events` recognises this incident by the prefix of its text, so
/// a test checks that the prefix has not changed.
pub fn removal_question(pizza: brigade_kitchen::PizzaId) -> String {
    Question::RemoveFromCounter { pizza }.text()
}
