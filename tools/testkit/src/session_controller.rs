//! A scripted controller for tests. It answers each heartbeat with a lease, and stores each device's latest messages. It sends nothing else
//! unless the test tells it to.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use brigade_host::clock;
use brigade_mqtt::{Client, Event, Options, Publication, Qos};
use brigade_protocol::*;

/// Maximum time to wait for a condition. It is much longer than the adapter's 10 s timeout for a hung program.
const TIMEOUT: Duration = Duration::from_secs(45);

/// Counter for unique client IDs. Two clients with the same ID would disconnect each other.
static NEXT: AtomicU32 = AtomicU32::new(0);

/// A connected controller, and the messages that it has received.
pub struct Controller {
    client: Client,
    kitchen: Id,
    /// Epoch for outgoing messages.
    pub epoch: Epoch,
    next: u64,
    /// Instructions that each device may start. They are listed in every lease sent to that device.
    pub open: BTreeMap<String, Vec<InstructionId>>,
    /// The latest state of each device.
    pub states: BTreeMap<String, State>,
    /// The latest `facts` message from each device.
    pub facts: BTreeMap<String, Facts>,
    /// The latest connection status of each device.
    pub conns: BTreeMap<String, Conn>,
    /// Whether the controller responds to heartbeats.
    pub answers: bool,
}

impl Controller {
    /// Connects to a broker, and subscribes to the same topics as a real controller.
    pub async fn connect(broker: &str, kitchen: &Id) -> Self {
        let mut options = Options::new(broker, format!("controller-{}", NEXT.fetch_add(1, Ordering::Relaxed)));
        options.subscriptions = controller_filters(kitchen).into_iter().map(|f| (f, Qos::AtLeastOnce)).collect();
        let client = Client::connect(options).unwrap();
        let (open, states, facts, conns) = Default::default();
        let epoch = Epoch::new(1, 10);
        let mut controller =
            Self { client, kitchen: kitchen.clone(), epoch, next: 10, open, states, facts, conns, answers: true };
        while !matches!(controller.event().await, Event::Subscribed) {}
        controller
    }

    async fn event(&mut self) -> Event {
        let event = tokio::time::timeout(TIMEOUT, self.client.events.next()).await;
        event.expect("an event arrives within the time limit").expect("the connection is open")
    }

    /// Processes messages until `find` returns a value. `what` completes the message "timed out waiting for …".
    pub async fn until<T>(&mut self, what: &str, find: impl Fn(&Self) -> Option<T>) -> T {
        let deadline = clock::boottime_ms() + TIMEOUT.as_secs() * 1_000;
        loop {
            if let Some(found) = find(self) {
                return found;
            }
            assert!(clock::boottime_ms() < deadline, "timed out waiting for {what}; device states: {:#?}", self.states);
            if let Event::Message(message) = self.event().await {
                let (_, topic) = Topic::parse(message.topic()).unwrap();
                self.receive(&topic, message.payload(), message.is_retained());
            }
        }
    }

    fn receive(&mut self, topic: &Topic, payload: &[u8], is_retained: bool) {
        let Topic::Device(device, leaf) = topic else { return };
        let name = device.to_string();
        match Message::decode(*leaf, payload).unwrap() {
            Message::State(state) => drop(self.states.insert(name, state)),
            Message::Facts(facts) => drop(self.facts.insert(name, facts)),
            Message::Conn(conn) => drop(self.conns.insert(name, conn)),
            Message::Heartbeat(beat) if !is_retained && self.answers => self.answer(device, &beat),
            _ => {}
        }
    }

    fn answer(&mut self, device: &DeviceId, beat: &Heartbeat) {
        let open = self.open.get(device.as_str()).cloned().unwrap_or_default();
        let lease = Lease {
            boot: beat.boot,
            seq: beat.seq,
            epoch: self.epoch,
            l_ms: LEASE_MS,
            held: false,
            open,
            headline: None,
        };
        self.say(&Topic::Device(device.clone(), Leaf::Lease), &lease.into());
    }

    pub fn say(&self, topic: &Topic, message: &Message) {
        let leaf = message.leaf();
        let publication = Publication::new(topic.name(&self.kitchen), message.encode(), leaf.qos().into());
        self.client.publisher.publish(publication.retained(leaf.retain())).unwrap();
    }

    /// Sends an instruction to a device, with the boot ID from the device's latest state. Returns the instruction's ID.
    pub fn instruct(&mut self, device: &str, op: Op) -> InstructionId {
        self.next += 1;
        let id = InstructionId { index: self.next, n: 0 };
        let boot = self.states[device].boot;
        let cmd = Cmd { id, boot, epoch: self.epoch, idx: self.next, ttl_ms: 5_000, op };
        self.say(&Topic::Device(device.parse().unwrap(), Leaf::Cmd), &cmd.into());
        id
    }

    /// Sends a task, and lists it in all subsequent leases so that the device may start it.
    pub fn start(&mut self, device: &str, task: TaskStart) -> InstructionId {
        let id = self.instruct(device, Op::TaskStart(task));
        self.open.entry(device.to_owned()).or_default().push(id);
        id
    }

    /// Waits until a task is in the given state.
    pub async fn until_task(&mut self, device: &str, task: &str, state: TaskState) {
        let what = format!("{task} on {device} to be {state:?}");
        self.until(&what, |c| {
            let line = c.states.get(device)?.tasks.iter().find(|line| line.attempt.id.as_str() == task)?;
            (line.st == state).then_some(())
        })
        .await;
    }

    /// Waits until a device is online, and the controller has received its facts and state.
    pub async fn until_known(&mut self, device: &str) {
        self.until(&format!("{device} to connect"), |c| {
            let is_online = c.conns.get(device)?.st == ConnState::Online;
            (is_online && c.facts.contains_key(device) && c.states.contains_key(device)).then_some(())
        })
        .await;
    }
}

/// Returns a task for pizza 1.0.0 that takes `ms` milliseconds. It uses slot 0 of `oven1`.
pub fn task(name: &str, act: Action, ms: u64) -> TaskStart {
    let params = Params {
        ms: Some(ms),
        oven: Some("oven1".parse().unwrap()),
        slot: Some(0),
        window_ms: Some(5_000),
        station: Some("robot1".parse().unwrap()),
        stage: Some("prep".parse().unwrap()),
        ..Params::default()
    };
    TaskStart {
        attempt: Attempt { id: format!("1.0.0-{name}").parse().unwrap(), att: 1 },
        pizza: "1.0.0".parse().unwrap(),
        act: act.into(),
        lane: 0,
        params,
        start_within_ms: Some(20_000),
        max_ms: Some(20_000),
        after: None,
    }
}

impl Controller {
    pub async fn wait_for_state(&mut self, device: &str, matches: impl Fn(&State) -> bool) -> State {
        self.until("a matching state", |c| c.states.get(device).filter(|state| matches(state)).cloned()).await
    }

    /// Waits until the device is ready and has a lease. A device without a lease may be reconnecting, and could miss an instruction. This
    /// controller never resends instructions, so the device would never receive it.
    pub async fn wait_until_ready(&mut self, device: &str) -> State {
        self.wait_for_state(device, |state| {
            state.fence.epoch.0 > 0 && state.mode == Mode::Automatic && state.errors.is_empty()
        })
        .await
    }

    /// Runs a task to completion, and acknowledges it.
    pub async fn run_task(&mut self, device: &str, task: TaskStart) -> TaskLine {
        self.wait_until_ready(device).await;
        self.start(device, task.clone());
        let has_ended = |line: &&TaskLine| line.attempt == task.attempt && line.st.is_over();
        let line = self.until("the task to end", |c| c.states[device].tasks.iter().find(has_ended).cloned()).await;
        self.instruct(device, Op::Ack(task.attempt));
        line
    }

    pub async fn run_action(&mut self, device: &str, action: Action) -> TaskLine {
        self.run_task(device, task(&action.to_string(), action, 1_500)).await
    }
}
