//! Listens on every broker, and records when each message to or from a device arrives. The timestamps have microsecond precision, whereas
//! the devices' own record has only millisecond precision.
//!
//! The listener subscribes to the devices' topics with the same QoS as the devices, so a broker forwards each message to the listener and
//! the device at the same time. The listener never publishes, and reconnects when a broker restarts.

use std::time::{Duration, Instant};

use anyhow::Result;
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout_at};

use brigade_mqtt::{Client, Event, Message, Options, Qos};
use brigade_protocol::{Cmd, DeviceId, Id, Leaf, State, Topic, decode};

/// Maximum number of queued messages, enough for several seconds in a busy kitchen. If the queue fills up, the connection blocks and
/// messages are timestamped too late.
const QUEUE_MAX: usize = 16_384;
/// Delay between reconnection attempts. It is short relative to the measured latencies.
const RETRY_INTERVAL: Duration = Duration::from_millis(20);

/// A received message.
#[derive(Debug)]
pub(super) struct ReceivedMessage {
    /// Time of arrival.
    pub(super) at: Instant,
    /// Index of the broker, from 0.
    pub(super) broker: usize,
    /// Device that sends or receives the message.
    pub(super) device: DeviceId,
    pub(super) content: MessageContent,
}

/// Content of a message.
#[derive(Debug)]
pub(super) enum MessageContent {
    /// An instruction to the device.
    Instruction(Box<Cmd>),
    /// The device's state.
    State(Box<State>),
    Heartbeat,
}

/// Listens on brokers until it is dropped.
pub(super) struct BrokerListener {
    received: mpsc::Receiver<ReceivedMessage>,
    _tasks: JoinSet<()>,
}

impl BrokerListener {
    /// Subscribes to a kitchen's device topics on each of the given brokers, and waits until every broker has confirmed the subscription.
    pub(super) async fn at(brokers: &[String], kitchen: &str) -> Result<Self> {
        let kitchen: Id = kitchen.parse()?;
        let (sender, received) = mpsc::channel(QUEUE_MAX);
        let (granted, mut grants) = mpsc::channel(brokers.len().max(1));
        let mut tasks = JoinSet::new();
        for (broker, url) in brokers.iter().enumerate() {
            let (kitchen, url, sender, granted) = (kitchen.clone(), url.clone(), sender.clone(), granted.clone());
            tasks.spawn(async move {
                while !sender.is_closed() {
                    listen(broker, &url, &kitchen, &sender, &granted).await;
                    sleep(RETRY_INTERVAL).await;
                }
            });
        }
        for _ in brokers {
            grants.recv().await;
        }
        Ok(Self { received, _tasks: tasks })
    }

    /// Returns the next message, or None if there is none before the deadline.
    pub(super) async fn next(&mut self, until: Instant) -> Option<ReceivedMessage> {
        timeout_at(until.into(), self.received.recv()).await.ok().flatten()
    }

    /// Returns the next message if it has already arrived.
    pub(super) fn try_next(&mut self) -> Option<ReceivedMessage> {
        self.received.try_recv().ok()
    }
}

/// Listens on one connection until it is closed.
async fn listen(
    broker: usize,
    url: &str,
    kitchen: &Id,
    sender: &mpsc::Sender<ReceivedMessage>,
    granted: &mpsc::Sender<()>,
) {
    let mut options = Options::new(url, format!("bench-ear-{broker}"));
    let filter = |leaf| (format!("brigade/v1/{kitchen}/+/{leaf}"), Qos::AtLeastOnce);
    options.subscriptions = [Leaf::Cmd, Leaf::State, Leaf::Hb].map(filter).to_vec();
    let Ok(mut client) = Client::connect(options) else { return };
    while let Some(event) = client.events.next().await {
        match event {
            Event::Message(message) => {
                let Some(received) = decode_message(broker, &message) else { continue };
                if sender.send(received).await.is_err() {
                    return;
                }
            }
            // `BrokerListener::at` waits only for the first subscription to be confirmed, so later confirmations can be dropped.
            Event::Subscribed => drop(granted.try_send(())),
            Event::Connected { .. } => {}
            Event::Ended(_) => return,
        }
    }
}

/// Decodes a message to or from a device. Skips retained messages, because they are old. Also skips `all/cmd`, because it is not addressed
/// to a single device.
fn decode_message(broker: usize, message: &Message) -> Option<ReceivedMessage> {
    let at = Instant::now();
    if message.is_retained() {
        return None;
    }
    let (_, topic) = Topic::parse(message.topic()).ok()?;
    let Topic::Device(device, leaf) = topic else { return None };
    let content = match leaf {
        Leaf::Cmd => MessageContent::Instruction(Box::new(decode(message.payload()).ok()?)),
        Leaf::State => MessageContent::State(Box::new(decode(message.payload()).ok()?)),
        Leaf::Hb => MessageContent::Heartbeat,
        Leaf::Conn | Leaf::Facts | Leaf::Obs | Leaf::Lease | Leaf::AllCmd | Leaf::Leader => return None,
    };
    Some(ReceivedMessage { at, broker, device, content })
}
