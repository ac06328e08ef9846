//! The session between a device and its controller. It implements the rules of the device protocol, except for signature checks, which are
//! in `Verifier`.
//!
//! The caller passes in messages, the device's status and the time, and gets outputs back. The session reads no clock, uses no randomness,
//! does no I/O, and never panics on a message. It is used by `runtime` and by the simulation. Rule numbers refer to
//! docs/devices/protocol.md; each file names the rules that it implements.

mod cluster;
mod holding;
mod instructions;
mod lateness;
mod layout;
mod memory;
mod output;
mod overdue;
mod pulse;
mod receipts;
mod selftest;
mod shown;
mod task;
mod tasks;
#[cfg(test)]
mod tests;

pub use output::{Notice, Output};
pub use shown::OpenTask;

use std::collections::BTreeMap;

use self::holding::Holding;
use self::memory::Memory;
use self::overdue::Overdue;
use self::pulse::Pulse;
use self::tasks::Tasks;
use super::firmware::{DeviceEvent, End, Status};
use brigade_protocol::{
    self as protocol, AllCmd, CommandResult, Condition, Conn, ConnState, DeviceKind, Epoch, Facts, Fence, Leader,
    LeaderState, Leaf, Lease, Message, Millis, State,
};

/// Time that a robot has to confirm a pause.
const PAUSE_MS_MAX: Millis = 1_000;

/// The protocol state of a device, from power-up to power-down.
#[derive(Debug)]
pub struct Session {
    boot: u64,
    facts: Facts,
    up_since: Millis,
    /// The number of the connection in use, and the highest number so far.
    connection: u64,
    connections: u64,
    is_connected: bool,
    /// Rule 2: the highest epoch seen in any message.
    fence: Epoch,
    cluster: Option<protocol::ClusterId>,
    rev: u64,
    status: Status,
    pulse: Pulse,
    tasks: Tasks,
    /// For each lane, the incarnation and `idx` of the latest accepted task. A `lane.clear` instruction is rejected if it is older than
    /// that task.
    latest_starts: BTreeMap<protocol::Lane, (u32, u64)>,
    selection: Option<layout::Selection>,
    memory: Memory,
    holding: Holding,
    overdue: Overdue,
    /// The instruction whose self-test is running.
    selftest: Option<protocol::InstructionId>,
    reports_selftest: bool,
    has_watchdog: bool,
    pauses_on_hold: bool,
    /// When a robot's running tasks are stopped. Set only while it is on hold, and has not confirmed a pause.
    stop_at: Option<Millis>,
    malformed: u64,
    headline: Option<protocol::Headline>,
    is_changed: bool,
    out: Vec<Output>,
}

impl Session {
    /// Creates a session at power-up. `boot` must be a random number. If an oven slot is already occupied, the session reports it as
    /// overdue when it handles its first input (rule 9).
    pub fn new(now: Millis, boot: u64, facts: Facts, status: Status) -> Self {
        let is_oven = facts.kind == DeviceKind::Oven;
        let pulse = Pulse::new(facts.hb_ms);
        let tasks = Tasks::new(is_oven, &status.holds);
        let overdue = Overdue::at_power_up(is_oven, now, &status.holds);
        Self {
            boot,
            facts,
            up_since: now,
            connection: 0,
            connections: 0,
            is_connected: false,
            fence: Epoch(0),
            cluster: None,
            rev: 1,
            status,
            pulse,
            tasks,
            latest_starts: BTreeMap::new(),
            selection: None,
            memory: Memory::default(),
            holding: Holding::default(),
            overdue,
            selftest: None,
            reports_selftest: false,
            has_watchdog: true,
            pauses_on_hold: false,
            stop_at: None,
            malformed: 0,
            headline: None,
            is_changed: false,
            out: Vec::new(),
        }
    }

    /// Returns the MQTT last will for the next connection (rule 1). Call this method once before each connection attempt.
    pub fn next_will(&mut self) -> Conn {
        let will = self.next_standby_will();
        self.use_connection(will.n);
        will
    }

    /// Like `next_will`, for a connection that is not used until `use_connection` is called with its `n`.
    pub(crate) fn next_standby_will(&mut self) -> Conn {
        self.connections += 1;
        Conn { n: self.connections, ..self.conn(ConnState::Lost) }
    }

    pub(crate) fn use_connection(&mut self, number: u64) {
        self.connection = number;
    }

    /// Returns the message to publish before a graceful disconnect.
    pub fn goodbye_message(&self) -> Conn {
        self.conn(ConnState::Offline)
    }

    /// Changes the keys in the device's facts. They are published with the next connection.
    pub(crate) fn set_controller_keys(&mut self, keys: Vec<brigade_protocol::signature::PublicKey>) {
        self.facts.controller_keys = keys;
    }

    /// Handles a new connection: publishes the connection status, the facts and the state, and requests a lease (rule 1). Call this method
    /// after subscribing.
    pub fn connected(&mut self, now: Millis) -> Vec<Output> {
        self.is_connected = true;
        self.pulse.connected(now);
        self.send(self.conn(ConnState::Online));
        self.send(self.facts.clone());
        self.is_changed = true;
        self.beat(now);
        self.finish(now)
    }

    /// Handles the loss of the connection. Running tasks continue (rule 8).
    pub fn disconnected(&mut self) {
        self.is_connected = false;
    }

    /// Handles a raw message. Malformed messages are counted. If a malformed instruction has a readable ID, it is also refused.
    pub fn receive_bytes(&mut self, now: Millis, leaf: Leaf, is_retained: bool, bytes: &[u8]) -> Vec<Output> {
        match Message::decode(leaf, bytes) {
            // Ignore retained messages, because they may be stale. The leader announcement is an exception: the device never goes back to a
            // lower epoch, so a stale announcement is harmless.
            Ok(message) if !is_retained || leaf == Leaf::Leader => {
                self.receive_from(now, protocol::cluster::read_sender(bytes), message)
            }
            Ok(_) => Vec::new(),
            Err(_) if self.cluster.is_some() && self.cluster != protocol::cluster::read_sender(bytes) => {
                self.malformed += 1;
                Vec::new()
            }
            Err(_) => {
                self.malformed += 1;
                if let Some(id) = protocol::instruction_id_of(bytes).filter(|_| leaf == Leaf::Cmd && !is_retained) {
                    self.record_result(now, id, None, CommandResult::RejectedInvalid);
                }
                self.finish(now)
            }
        }
    }

    /// Handles a decoded message. Messages that are not meant for devices are ignored. Unlike `receive_bytes`, this method does not check
    /// which cluster sent the message.
    pub fn receive(&mut self, now: Millis, message: Message) -> Vec<Output> {
        if message.epoch().is_some_and(|epoch| epoch > protocol::EPOCH_MAX) {
            self.malformed += 1;
            return Vec::new();
        }
        match message {
            Message::Cmd(cmd) => self.execute_instruction(now, cmd),
            Message::Lease(lease) => self.apply_lease(now, &lease),
            Message::AllCmd(cmd) => self.execute_zone_instruction(now, &cmd),
            Message::Leader(leader) => self.apply_leader_announcement(now, leader),
            Message::Conn(_)
            | Message::Facts(_)
            | Message::State(_)
            | Message::Heartbeat(_)
            | Message::Observation(_) => {}
        }
        self.finish(now)
    }

    /// Handles the device's current status, and any events that have occurred since the last call.
    pub fn observe(&mut self, now: Millis, status: Status, events: Vec<DeviceEvent>) -> Vec<Output> {
        for event in events {
            match event {
                DeviceEvent::Progress { attempt, pct } => self.is_changed |= self.tasks.progress(&attempt, pct),
                DeviceEvent::Ended { attempt, end } => self.end(now, &attempt, end),
                DeviceEvent::Seen(observation) => self.send(observation),
                DeviceEvent::Photographed { attempt, photo } => self.tasks.attach_photo(&attempt, photo),
            }
        }
        // The `begins` field is not part of the published state. Copy it before comparing the old and new status, so that a change to this
        // field alone does not trigger a state update.
        self.status.begins.clone_from(&status.begins);
        if status != self.status {
            self.tasks.lanes_changed(&status.holds);
            self.overdue.lanes_changed(&status.holds);
            self.status = status;
            // A person or a fault may change an oven's program.
            if !self.is_automatic() {
                self.selection = None;
            }
            self.is_changed = true;
        }
        self.finish(now)
    }

    /// Advances the session to `now`: sends heartbeats, starts and expires tasks, and checks for overdue tasks and pizzas.
    pub fn tick(&mut self, now: Millis) -> Vec<Output> {
        if self.is_connected && self.pulse.is_due(now) {
            if self.pulse.decide_switch(now) {
                self.pulse.connected(now);
                self.out.push(Output::NextBroker);
            } else {
                self.beat(now);
            }
        }
        self.finish(now)
    }

    /// Returns the time by which `tick` must be called again.
    pub fn next_deadline(&self, now: Millis) -> Option<Millis> {
        let beat = self.is_connected.then(|| self.pulse.next_at());
        let watchdog = self.has_watchdog.then(|| self.tasks.next_watchdog()).flatten();
        [beat, watchdog, self.stop_at, self.tasks.next_due(now), self.overdue.next_at()].into_iter().flatten().min()
    }

    /// Returns the complete state, as it is published.
    pub fn state(&self) -> State {
        let errors = self.status.errors.iter().cloned().chain(self.overdue.errors()).collect();
        State {
            boot: self.boot,
            rev: self.rev,
            mode: self.status.mode,
            cond: self.condition(),
            estop: self.status.estop,
            fence: Fence { epoch: self.fence, cluster: self.cluster },
            holds: self.tasks.named(&self.status.holds),
            tasks: self.tasks.lines(self.up_since),
            cmds: self.memory.results(),
            errors,
            hoppers: self.status.hoppers.clone(),
            telem: self.status.telem.clone(),
        }
    }

    /// Returns the highest epoch seen.
    pub fn fence(&self) -> Epoch {
        self.fence
    }

    /// Returns the number of malformed messages received.
    pub fn malformed(&self) -> u64 {
        self.malformed
    }

    /// Enables or disables the watchdog (rule 9). Used to simulate broken firmware.
    #[doc(hidden)]
    pub fn set_watchdog(&mut self, is_on: bool) {
        self.has_watchdog = is_on;
    }

    /// Sets whether the machine pauses during a hold, so that its tasks are reported as PAUSED. Defaults to false.
    pub fn set_pausing(&mut self, pauses: bool) {
        if std::mem::replace(&mut self.pauses_on_hold, pauses) != pauses && self.holding.is_held() {
            self.tasks.pause(pauses);
            self.is_changed = true;
        }
    }

    fn conn(&self, st: ConnState) -> Conn {
        Conn { boot: self.boot, n: self.connection, st }
    }

    fn condition(&self) -> Condition {
        match self.status.condition {
            Some(condition) => condition,
            None if self.holding.is_held() => Condition::Held,
            None if self.tasks.is_moving() => Condition::Execute,
            None => Condition::Idle,
        }
    }

    fn apply_lease(&mut self, now: Millis, lease: &Lease) {
        self.handle_epoch(now, lease.epoch);
        if lease.boot != self.boot || lease.epoch < self.fence {
            return;
        }
        if let Some(sent_at) = self.pulse.answered(now, lease) {
            self.headline.clone_from(&lease.headline);
            let left_out = self.tasks.apply_lease(lease, sent_at);
            if left_out || !lease.open.is_empty() {
                let (until, open) = (sent_at.saturating_add(lease.l_ms), lease.open.clone());
                self.out.push(Output::Notice(Notice::Leased { epoch: lease.epoch, until, open }));
            }
            let change = self.holding.apply_lease_hold(lease.held, sent_at);
            self.hold_changed(change);
        }
    }

    fn execute_zone_instruction(&mut self, now: Millis, cmd: &AllCmd) {
        self.handle_epoch(now, cmd.epoch);
        let is_ours = cmd.zone.is_none() || cmd.zone == self.facts.zone;
        if cmd.epoch == self.fence && is_ours {
            let change = self.holding.apply_zone_instruction(cmd.op, cmd.idx, now);
            self.hold_changed(change);
        }
    }

    fn apply_leader_announcement(&mut self, now: Millis, leader: Leader) {
        self.handle_epoch(now, leader.epoch);
        if leader.st == LeaderState::Up && leader.epoch == self.fence && !leader.brokers.is_empty() {
            self.pulse.set_broker_count(leader.brokers.len());
            self.out.push(Output::Brokers(leader.brokers));
        }
    }

    /// Rules 2 and 4: a higher epoch invalidates all leases from earlier epochs, and the device immediately requests a new lease.
    fn handle_epoch(&mut self, now: Millis, epoch: Epoch) {
        if epoch > self.fence {
            self.fence = epoch;
            self.out.push(Output::Notice(Notice::Fenced { epoch }));
            self.tasks.forget_leases();
            self.is_changed = true;
            self.beat(now);
        }
    }

    fn beat(&mut self, now: Millis) {
        if self.is_connected {
            let heartbeat = self.pulse.beat(now, self.boot, self.rev, now.saturating_sub(self.up_since));
            self.send(heartbeat);
        }
    }

    fn end(&mut self, now: Millis, attempt: &protocol::Attempt, end: End) {
        let Some(ended) = self.tasks.end(now, attempt, end) else { return };
        self.is_changed = true;
        // A conveyor oven moves pizzas out of the heat by itself, so they never become overdue.
        if self.facts.conveyor.is_none() && self.status.holds.iter().any(|hold| hold.lane == ended.lane) {
            self.overdue.baked(now, &ended);
        }
    }

    fn hold_changed(&mut self, change: Option<bool>) {
        if let Some(is_held) = change {
            self.tasks.pause(is_held && self.pauses_on_hold);
            self.out.push(Output::Hold(is_held));
            self.is_changed = true;
        }
    }

    fn send(&mut self, message: impl Into<Message>) {
        self.out.push(Output::Publish(message.into()));
    }

    /// Called after each input. Handles timeouts, starts tasks, and publishes a single state update if anything changed.
    fn finish(&mut self, now: Millis) -> Vec<Output> {
        self.expire(now);
        self.watch(now);
        self.enforce_hold(now);
        for lane in self.overdue.due(now) {
            self.is_changed = true;
            self.out.push(Output::Overdue(lane));
        }
        self.start_ready_tasks(now);
        // After a lane is cleared, don't publish the state until the device has reported its new status. Otherwise, the controller would
        // see the lane's old contents and again ask a person to clear the lane.
        let awaits_status = self.out.iter().any(|output| matches!(output, Output::LaneCleared(_)));
        if !awaits_status && std::mem::take(&mut self.is_changed) {
            self.rev += 1;
            // The MQTT client queues messages while it connects, so this state would overtake the birth message (R1.2).
            if self.is_connected {
                self.send(self.state());
            }
        }
        std::mem::take(&mut self.out)
    }

    fn expire(&mut self, now: Millis) {
        for attempt in self.tasks.expire(now) {
            self.is_changed = true;
            self.out.push(Output::Notice(Notice::Expired { attempt }));
        }
    }

    fn watch(&mut self, now: Millis) {
        if self.has_watchdog {
            for attempt in self.tasks.watch(now) {
                self.is_changed = true;
                self.out.push(Output::Stop(attempt));
            }
        }
    }

    /// Rule H6. A task that takes long to stop is stopped again each second, which is harmless.
    fn enforce_hold(&mut self, now: Millis) {
        let is_moving = self.facts.kind.is_robot() && self.holding.is_held() && self.tasks.is_moving();
        self.stop_at = match self.stop_at {
            _ if !is_moving => None,
            Some(at) if now < at => Some(at),
            Some(_) => {
                self.out.extend(self.tasks.list_running().map(Output::StopForHold));
                Some(now + PAUSE_MS_MAX)
            }
            None => Some(now + PAUSE_MS_MAX),
        };
    }

    fn start_ready_tasks(&mut self, now: Millis) {
        let is_ready = self.is_automatic() && !self.holding.is_held();
        while let Some(task) = is_ready.then(|| self.tasks.start_next(now, &self.facts, &self.status)).flatten() {
            self.is_changed = true;
            self.out.push(Output::Start(task));
        }
    }

    fn is_automatic(&self) -> bool {
        let is_stopped = matches!(self.status.condition, Some(Condition::Stopped | Condition::Aborted));
        self.status.mode == protocol::Mode::Automatic && !self.status.estop && !is_stopped
    }
}
