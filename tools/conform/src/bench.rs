//! The test bench. It acts as the controller of one device over a single connection, and records the device's messages.
//!
//! While waiting, the bench responds to heartbeats as configured in `answers`. Without these responses, the device would switch to another
//! broker.

use std::time::Duration;

use super::connections::{another_client, filters};
use super::hands::{Hand, Hands};
use super::lateness::Lateness;
use super::seen::Seen;
use super::watch::Watch;
use super::{Error, Options, Stop};
use brigade_host::clock;
use brigade_mqtt::{self as mqtt, Client, Event, Publication, Qos};
use brigade_protocol::{
    AllCmd, Attempt, Cmd, CommandResult, Epoch, Facts, Heartbeat, Id, InstructionId, LEASE_MS, Leader, LeaderState,
    Leaf, Lease, Message, Millis, Op, State, TaskLine, Topic, ZoneOp, signature,
};

/// Minimum timeout for responses that should be immediate. It allows for slow links and busy machines.
const TIMEOUT_MS: Millis = 3_000;
/// Maximum number of attempts to fetch the device's facts. Early requests may be lost while the device switches brokers.
const FACTS_REQUESTS_MAX: u32 = 4;
/// How long the bench listens for other controllers after it receives a heartbeat, in milliseconds. A controller in charge responds to
/// heartbeats immediately.
const LISTEN_MS: Millis = 150;
/// How long brokers keep an undelivered instruction, in milliseconds.
pub(super) const TTL_MS: Millis = 5_000;
/// Maximum number of trace lines shown for a failure.
const TRACE_LINES: usize = 14;
/// Maximum length of a trace line, in characters.
const TRACE_CHARS: usize = 360;

/// How the bench responds to heartbeats.
#[derive(Clone, Debug)]
pub(super) struct Answers {
    /// Whether to respond to heartbeats.
    pub(super) is_on: bool,
    /// Instructions that the leases allow the device to start.
    pub(super) open: Vec<InstructionId>,
    /// Value of the `held` flag in leases.
    pub(super) held: bool,
    /// Duration of a lease.
    pub(super) l_ms: Millis,
}

impl Default for Answers {
    fn default() -> Self {
        Self { is_on: true, open: Vec::new(), held: false, l_ms: LEASE_MS }
    }
}

/// A test bench for one device.
pub(super) struct Bench {
    client: Client,
    pub(super) options: Options,
    pub(super) hands: Hands,
    /// The slot that a robot may reach into.
    pub(super) transfer_slot: Option<super::Slot>,
    /// The boot ID of an oven while it is known to run its first program.
    pub(super) programmed_boot: Option<u64>,
    /// Epoch that the bench uses when it acts as the controller.
    pub(super) epoch: Epoch,
    /// Highest epoch seen before the bench took charge. Any leader message or lease with this epoch or a lower one comes from another
    /// controller.
    epoch_before: Epoch,
    /// True once the bench is the device's active controller.
    is_in_charge: bool,
    pub(super) idx: u64,
    /// Counter value used in the latest signature.
    pub(super) counter: u64,
    pub(super) answers: Answers,
    pub(super) seen: Seen,
    pub(super) watch: Watch,
    trace: Vec<String>,
    lateness: Lateness,
    /// The device's facts before the first check, including its original settings.
    pub(super) facts_before: Option<Facts>,
    pub(super) reboot: Option<super::interruptions::Reboot>,
    /// True if the bench has tried and failed to cut the device's connection. Each further try would take half a minute.
    pub(super) cannot_be_cut: bool,
    /// True once a task has gone through all its states. At that point, the bench has recorded enough messages to check the rules that
    /// apply to every message.
    pub(super) has_run_through_all_states: bool,
}

impl Bench {
    /// Connects, and waits for the device's first messages.
    pub(super) async fn connect(options: Options, hands: Hands) -> Result<Self, Error> {
        let client = another_client(&options, &filters(&options)).await?;
        let answers = Answers { is_on: false, ..Answers::default() };
        let mut bench = Self {
            client,
            options,
            hands,
            transfer_slot: None,
            programmed_boot: None,
            epoch: Epoch::new(1, 1),
            epoch_before: Epoch(0),
            is_in_charge: false,
            // Start from the current time, so that instruction IDs and `idx` are higher than in any earlier run.
            idx: clock::wall_ms(),
            counter: clock::wall_ms() * 1_000,
            answers,
            seen: Seen::default(),
            watch: Watch::default(),
            trace: Vec::new(),
            lateness: Lateness::watch(),
            facts_before: None,
            reboot: None,
            cannot_be_cut: false,
            has_run_through_all_states: false,
        };
        bench.take_charge_of_device().await.map_err(|stop| bench.absence_error(stop))?;
        Ok(bench)
    }

    /// Requests the device's facts, and takes charge of the device. The request may have to be repeated: the device's heartbeats have not
    /// been answered yet, so the device may be about to switch to another broker.
    async fn take_charge_of_device(&mut self) -> Result<(), Stop> {
        let patience_ms = self.options.patience_ms;
        let mut met = Ok(());
        for _ in 0..FACTS_REQUESTS_MAX {
            let before = self.seen.heartbeats.last().map(|beat| beat.at);
            let is_there = |seen: &Seen| (seen.heartbeats.last().map(|beat| beat.at) != before).then_some(());
            self.wait_for("a heartbeat", patience_ms, is_there).await?;
            // If another controller is active, it will answer this heartbeat now. Listen for a response before sending anything that could
            // interfere with that controller.
            self.run_for(LISTEN_MS).await?;
            let fence = self.seen.state.as_ref().map_or(Epoch(0), |state| state.fence.epoch);
            self.epoch = self.epoch.max(fence).max(self.epoch_before);
            self.instruct(Op::FactsGet);
            met = self
                .wait_for("conn, facts and state from the device", TIMEOUT_MS, |seen| {
                    (seen.facts_live > 0 && seen.states_live > 0 && seen.conn.is_some()).then_some(())
                })
                .await;
            if met.is_ok() {
                break;
            }
        }
        met?;
        self.facts_before = self.seen.facts.clone();
        self.epoch_before = self.epoch_before.max(self.state().fence.epoch);
        // The bench has already used `self.epoch` to request the facts, but the device's state may not show that epoch yet.
        self.epoch_before = self.epoch_before.max(self.epoch);
        // Skip ahead by several epochs, because some checks deliberately send a lower epoch than the current one. Those lower epochs must
        // still be higher than any other controller's, so that the bench can recognise its own messages.
        self.epoch = Epoch(self.epoch_before.0 + 10);
        (self.is_in_charge, self.answers.is_on) = (true, true);
        self.send_leader(LeaderState::Up, self.epoch);
        let epoch = self.epoch;
        self.wait_for("this test's epoch in fence.epoch", patience_ms, |seen| seen.has_fence(epoch)).await
    }

    /// Returns the error to report when the device can't be tested. The most likely cause is that the device sends malformed messages, so
    /// the error lists every rule violation found so far.
    fn absence_error(&self, stop: Stop) -> Error {
        let (expected, came) = match stop {
            Stop::Broken(error) => return error,
            Stop::Failed { expected, came } => (expected, came),
            Stop::Skipped(why) => (why, String::new()),
        };
        let came = [came].into_iter().chain(self.watch.all()).collect::<Vec<_>>().join("; ");
        Error::Absent { device: self.options.device.clone(), expected, came }
    }

    // Time

    /// Returns the device's heartbeat interval.
    pub(super) fn hb_ms(&self) -> Millis {
        self.facts().hb_ms
    }

    /// Returns the timeout for device responses that should be immediate.
    pub(super) fn limit_ms(&self) -> Millis {
        2 * self.hb_ms() + TIMEOUT_MS
    }

    /// Returns how long to wait before concluding that the device is not going to act. A faulty device would have acted by its next
    /// heartbeat.
    pub(super) fn quiet_ms(&self) -> Millis {
        self.hb_ms().clamp(100, 1_000)
    }

    // Receiving

    pub(super) fn facts(&self) -> &Facts {
        self.seen.facts.as_ref().expect("`connect` waits for the facts")
    }

    pub(super) fn state(&self) -> &State {
        self.seen.state.as_ref().expect("`connect` waits for a state")
    }

    /// Returns a task's entry in the latest state.
    pub(super) fn line(&self, attempt: &Attempt) -> Option<&TaskLine> {
        self.state().tasks.iter().find(|line| line.attempt == *attempt)
    }

    /// Handles messages until `condition` returns a value. Fails after `limit_ms`.
    pub(super) async fn wait_for<T>(
        &mut self,
        expected: &str,
        limit_ms: Millis,
        condition: impl Fn(&Seen) -> Option<T>,
    ) -> Result<T, Stop> {
        let deadline = clock::boottime_ms() + limit_ms;
        loop {
            if let Some(found) = condition(&self.seen) {
                return Ok(found);
            }
            if !self.receive_until(deadline).await? {
                let expected = format!("{expected} within {limit_ms} ms");
                return Err(Stop::Failed { expected, came: self.seen.summary() });
            }
        }
    }

    /// Handles messages for the given time.
    pub(super) async fn run_for(&mut self, ms: Millis) -> Result<(), Stop> {
        let deadline = clock::boottime_ms() + ms;
        while self.receive_until(deadline).await? {}
        Ok(())
    }

    /// Returns the device's state once the device has processed every message sent so far. To achieve this, the bench sends a no-op
    /// instruction and waits for the result. `state.get` would not work, because its response can't be distinguished from a state message
    /// that was already in flight.
    pub(super) async fn fresh_state(&mut self) -> Result<State, Stop> {
        let nothing = Attempt { id: "conform-nothing".parse().expect("letters and a dash are a valid ID"), att: 1 };
        let id = self.instruct(Op::Ack(nothing));
        self.result(id).await?;
        Ok(self.state().clone())
    }

    /// Handles the next event. Returns false if there is none before the deadline.
    async fn receive_until(&mut self, deadline: Millis) -> Result<bool, Stop> {
        let left = Duration::from_millis(deadline.saturating_sub(clock::boottime_ms()));
        match tokio::time::timeout(left, self.client.events.next()).await {
            Err(_) => Ok(false),
            Ok(Some(Event::Message(message))) => self.receive(&message).map(|()| true),
            Ok(Some(Event::Connected { .. } | Event::Subscribed)) => Ok(true),
            Ok(Some(Event::Ended(error))) => Err(Stop::Broken(Error::Broker(error))),
            Ok(None) => Err(Stop::Broken(Error::Broker(mqtt::Error::Ended { why: "closed".to_owned() }))),
        }
    }

    fn receive(&mut self, message: &mqtt::Message) -> Result<(), Stop> {
        let Ok((_, topic)) = Topic::parse(message.topic()) else { return Ok(()) };
        let (leaf, is_retained, bytes) = (topic.leaf(), message.is_retained(), message.payload());
        if matches!(leaf, Leaf::Leader | Leaf::Lease) {
            return self.check_other_controller(leaf, is_retained, bytes);
        }
        let text = String::from_utf8_lossy(bytes).into_owned();
        if leaf != Leaf::Hb {
            self.note("<", leaf, &text);
        }
        let decoded = Message::decode(leaf, bytes);
        self.watch.check_message(leaf, message, &decoded);
        let Ok(decoded) = decoded else { return Ok(()) };
        let beat = match &decoded {
            Message::Heartbeat(beat) if !is_retained => Some(beat.clone()),
            _ => None,
        };
        self.seen.record(decoded, is_retained);
        if let Some(beat) = beat.filter(|_| self.answers.is_on) {
            self.answer(&beat);
        }
        Ok(())
    }

    /// Stops the run if another controller is active in the kitchen, because the findings would be unreliable.
    fn check_other_controller(&mut self, leaf: Leaf, is_retained: bool, bytes: &[u8]) -> Result<(), Stop> {
        let epoch = match Message::decode(leaf, bytes) {
            Ok(Message::Leader(leader)) => leader.epoch,
            Ok(Message::Lease(lease)) => lease.epoch,
            _ => return Ok(()),
        };
        if !is_retained && (!self.is_in_charge || epoch <= self.epoch_before) {
            return Err(Stop::Broken(Error::Busy { kitchen: self.options.kitchen.clone(), epoch }));
        }
        if !self.is_in_charge {
            self.epoch_before = self.epoch_before.max(epoch);
        }
        Ok(())
    }

    // Sending

    /// Sends an instruction with the next index, and returns its ID.
    pub(super) fn instruct(&mut self, op: Op) -> InstructionId {
        let cmd = self.cmd(op);
        self.send_cmd(&cmd);
        cmd.id
    }

    /// Creates an instruction with the next index, without sending it.
    pub(super) fn cmd(&mut self, op: Op) -> Cmd {
        let idx = self.next_idx();
        let id = InstructionId { index: idx, n: 0 };
        Cmd { id, boot: self.seen.boot(), epoch: self.epoch, idx, ttl_ms: TTL_MS, op }
    }

    pub(super) fn next_idx(&mut self) -> u64 {
        self.idx += 1;
        self.idx
    }

    pub(super) fn send_cmd(&mut self, cmd: &Cmd) {
        if let Op::Ack(attempt) = &cmd.op {
            self.watch.acknowledged(attempt);
        }
        self.send_json(Leaf::Cmd, &String::from_utf8_lossy(&Message::from(cmd.clone()).encode()));
    }

    /// Publishes `text` on one of the device's topics without validating it.
    pub(super) fn send_json(&mut self, leaf: Leaf, text: &str) {
        self.publish(&Topic::Device(self.options.device.clone(), leaf), text.as_bytes().to_vec());
    }

    /// Responds to a heartbeat as configured in `answers`.
    fn answer(&mut self, beat: &Heartbeat) {
        let Answers { open, held, l_ms, .. } = self.answers.clone();
        self.lease(Lease { boot: beat.boot, seq: beat.seq, epoch: self.epoch, l_ms, held, open, headline: None });
    }

    /// Responds to the latest heartbeat with a lease that lists the given instructions.
    pub(super) fn lease_now(&mut self, open: &[InstructionId]) {
        let lease = self.lease_of_latest(open);
        self.lease(lease);
    }

    /// Builds a lease for the latest heartbeat.
    pub(super) fn lease_of_latest(&self, open: &[InstructionId]) -> Lease {
        let seq = self.seen.heartbeats.last().map_or(0, |beat| beat.heartbeat.seq);
        Lease {
            boot: self.seen.boot(),
            seq,
            epoch: self.epoch,
            l_ms: LEASE_MS,
            held: false,
            open: open.to_vec(),
            headline: None,
        }
    }

    pub(super) fn lease(&mut self, lease: Lease) {
        self.publish(&Topic::Device(self.options.device.clone(), Leaf::Lease), Message::from(lease).encode());
    }

    /// Lists an instruction in all future leases. Also sends a new lease immediately, in response to the latest heartbeat.
    pub(super) fn allow_start(&mut self, id: InstructionId) {
        self.answers.open.push(id);
        self.lease_now(&self.answers.open.clone());
    }

    pub(super) fn send_leader(&mut self, st: LeaderState, epoch: Epoch) {
        let leader = Leader { epoch, node: 1, st, brokers: Vec::new() };
        self.publish(&Topic::Leader, Message::from(leader).encode());
    }

    /// Switches to a higher epoch, as if a new controller had taken charge.
    pub(super) fn next_epoch(&mut self) -> Epoch {
        self.epoch = Epoch(self.epoch.0 + 10);
        self.epoch
    }

    /// Publishes a hold or resume for a zone, or for the whole kitchen.
    pub(super) fn send_all_cmd(&mut self, op: ZoneOp, idx: u64, zone: Option<Id>) {
        let cmd = AllCmd { id: InstructionId { index: idx, n: 1 }, epoch: self.epoch, idx, op, zone };
        self.publish(&Topic::All, Message::from(cmd).encode());
    }

    fn publish(&mut self, topic: &Topic, payload: Vec<u8>) {
        let leaf = topic.leaf();
        let is_noise = leaf == Leaf::Lease && String::from_utf8_lossy(&payload).contains("\"held\":false,\"open\":[]");
        if !is_noise {
            self.note(">", leaf, &String::from_utf8_lossy(&payload));
        }
        let name = topic.name(&self.options.kitchen);
        let payload = self.sign_payload(&name, payload);
        let publication = Publication::new(name, payload, leaf.qos().into());
        self.publish_as(publication.retained(leaf == Leaf::Leader));
    }

    /// If the device has a cluster ID, adds that ID to the payload. Signs the payload if the bench has a key.
    pub(super) fn sign_payload(&mut self, topic: &str, payload: Vec<u8>) -> Vec<u8> {
        let cluster = self.seen.state.as_ref().and_then(|state| state.fence.cluster);
        let payload = brigade_protocol::cluster::add_sender(&payload, cluster);
        let Some(key) = &self.options.signing_key else { return payload };
        self.counter += 1;
        signature::sign(key, topic, &payload, self.counter)
    }

    /// Publishes a message. If the connection is broken, this is detected only later, while the bench is waiting for a response.
    pub(super) fn publish_as(&mut self, publication: Publication) {
        let _ = self.client.publisher.publish(publication);
    }

    // Results

    /// Waits for the result of an instruction.
    pub(super) async fn result(&mut self, id: InstructionId) -> Result<CommandResult, Stop> {
        let expected = format!("a result for instruction {id} in cmds");
        self.wait_for(&expected, self.limit_ms(), |seen| seen.result(id)).await
    }

    /// Waits for the result of an instruction, and fails if it differs from `expected`.
    pub(super) async fn expect_result(&mut self, id: InstructionId, expected: CommandResult) -> Result<(), Stop> {
        let came = self.result(id).await?;
        super::expect(came == expected, || (format!("{expected:?} for instruction {id}"), format!("{came:?}")))
    }

    /// Performs a manual step. Heartbeats are still answered in the meantime.
    pub(super) async fn perform_manual_step(
        &mut self,
        hand: impl Fn(&mut Hands) -> &mut Hand,
        word: &str,
    ) -> Result<(), Stop> {
        let lane = self.lane();
        let mut taken = std::mem::take(hand(&mut self.hands));
        let done = {
            let mut work = std::pin::pin!(taken.work(word, lane));
            loop {
                let soon = clock::boottime_ms() + 10;
                tokio::select! {
                    biased;
                    done = &mut work => break done,
                    heard = self.receive_until(soon) => drop(heard?),
                }
            }
        };
        *hand(&mut self.hands) = taken;
        done.map_err(Stop::Skipped)
    }

    // Tracing

    fn note(&mut self, way: &str, leaf: Leaf, text: &str) {
        let cut: String = text.chars().take(TRACE_CHARS).collect();
        self.trace.push(format!("{:>7} {way} {leaf} {cut}", clock::boottime_ms() % 1_000_000));
    }

    /// Clears the trace for a new check.
    pub(super) fn clear_trace(&mut self) {
        self.trace.clear();
        self.lateness.reset();
    }

    /// Returns the tail of the trace, followed by a warning if local timers lagged.
    pub(super) fn trace(&self) -> Vec<String> {
        let late = self
            .is_late()
            .then(|| format!("Timers on the machine that runs this test were up to {} ms late.", self.lateness.ms()));
        self.trace[self.trace.len().saturating_sub(TRACE_LINES)..].iter().cloned().chain(late).collect()
    }

    /// Returns true if local timers lagged enough during this check to distort the heartbeat timing.
    pub(super) fn is_late(&self) -> bool {
        self.lateness.ms() > (self.hb_ms() / 10).clamp(15, 100)
    }

    /// Removes the bench's retained message from the broker, and disconnects.
    pub(super) async fn close(mut self) {
        let leader = Topic::Leader.name(&self.options.kitchen);
        self.publish_as(Publication::new(leader, Vec::new(), Qos::AtLeastOnce).retained(true));
        self.client.close(Duration::from_millis(500)).await;
    }
}
