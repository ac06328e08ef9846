//! The background task that drives a connection and emits its events. It exits on the first error and never reconnects.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use bytes::Bytes;
use rumqttc::{
    AsyncClient, ConnAck, ConnectionError, EventLoop, Incoming, Publish, SubAck, SubscribeFilter, SubscribeReasonCode,
};
use tokio::sync::mpsc;
use tokio::task::JoinHandle;

use super::Error;
use super::client::{PACKET_BYTES_MAX, qos};
use super::options::Qos;

/// A connection event.
#[derive(Debug)]
#[expect(clippy::large_enum_variant, reason = "nearly all events are messages")]
pub enum Event {
    /// The broker accepted the connection.
    Connected {
        /// True if the broker still has a session for this client.
        session_present: bool,
    },
    /// The broker has granted all subscriptions. Messages published before this event may have been missed.
    Subscribed,
    /// A message was received.
    Message(Message),
    /// The connection has ended, and the client can no longer be used. This is the last event.
    Ended(Error),
}

/// A received message.
#[derive(Clone, Debug)]
pub struct Message {
    pub(super) packet: Publish,
    topic: String,
}

impl Message {
    /// Returns the topic, or an empty string if the topic is not valid UTF-8.
    pub fn topic(&self) -> &str {
        &self.topic
    }

    pub fn payload(&self) -> &Bytes {
        &self.packet.payload
    }

    /// Returns true if this is a retained message, which can be arbitrarily old.
    pub fn is_retained(&self) -> bool {
        self.packet.retain
    }

    /// Returns true if the message may have been delivered before.
    pub fn is_repeated(&self) -> bool {
        self.packet.dup
    }

    /// Returns true if the message needs an acknowledgement.
    pub fn wants_ack(&self) -> bool {
        self.packet.pkid != 0
    }
}

impl From<Publish> for Message {
    fn from(packet: Publish) -> Self {
        let topic = String::from_utf8(packet.topic.to_vec()).unwrap_or_default();
        Self { packet, topic }
    }
}

/// An ordered stream of connection events. Dropping it closes the connection.
#[derive(Debug)]
pub struct Events {
    receiver: mpsc::Receiver<Event>,
    task: JoinHandle<()>,
}

impl Events {
    pub(super) fn new(receiver: mpsc::Receiver<Event>, task: JoinHandle<()>) -> Self {
        Self { receiver, task }
    }

    /// Returns the next event, or None after `Event::Ended`. Cancel safe: dropping the future loses no events.
    pub async fn next(&mut self) -> Option<Event> {
        self.receiver.recv().await
    }

    /// Returns an event if one has already arrived.
    pub fn try_next(&mut self) -> Option<Event> {
        self.receiver.try_recv().ok()
    }
}

impl Drop for Events {
    fn drop(&mut self) {
        self.task.abort();
    }
}

/// State that the background task shares with the `Publisher`.
#[derive(Debug, Default)]
pub(super) struct Contact {
    pub is_connected: AtomicBool,
    /// Number of packets from the broker.
    pub received: AtomicU64,
    /// Number of those packets that acknowledge a packet from this client.
    pub acknowledged: AtomicU64,
}

/// Drives the connection until it ends, and then drops the event loop with all queued messages.
pub(super) async fn run(
    mut eventloop: EventLoop,
    client: AsyncClient,
    subscriptions: Vec<(String, Qos)>,
    contact: Arc<Contact>,
    events: mpsc::Sender<Event>,
) {
    let mut is_subscribed = subscriptions.is_empty();
    let why = loop {
        let event = match eventloop.poll().await {
            Ok(rumqttc::Event::Incoming(incoming)) => incoming,
            Ok(_) => continue,
            Err(ConnectionError::ConnectionRefused(code)) => break Error::Refused { why: format!("{code:?}") },
            Err(ConnectionError::MqttState(rumqttc::StateError::ServerDisconnect {
                reason_code: rumqttc::DisconnectReasonCode::SessionTakenOver,
                ..
            })) => break Error::Ended { why: super::TAKEOVER.to_owned() },
            Err(error) => break Error::Ended { why: error.to_string() },
        };
        contact.received.fetch_add(1, Ordering::Relaxed);
        if matches!(event, Incoming::SubAck(_) | Incoming::PubAck(_)) {
            contact.acknowledged.fetch_add(1, Ordering::Relaxed);
        }
        let step = match event {
            Incoming::ConnAck(connack) => {
                contact.is_connected.store(true, Ordering::Release);
                let event = Event::Connected { session_present: connack.session_present };
                check_capabilities(&connack, &subscriptions)
                    .and_then(|()| subscribe(&client, &subscriptions))
                    .map(|()| Some(event))
            }
            // Later acknowledgements belong to probes.
            Incoming::SubAck(suback) if !std::mem::replace(&mut is_subscribed, true) => {
                granted(&suback, &subscriptions).map(|()| Some(Event::Subscribed))
            }
            Incoming::Publish(publish) => Ok(Some(Event::Message(publish.into()))),
            Incoming::Disconnect(disconnect) => {
                Err(Error::Ended { why: format!("closed by the broker with reason {:?}", disconnect.reason_code) })
            }
            _ => Ok(None),
        };
        match step {
            Ok(Some(event)) => match events.send(event).await {
                Ok(()) => {}
                Err(_) => return,
            },
            Ok(None) => {}
            Err(error) => break error,
        }
    };
    contact.is_connected.store(false, Ordering::Release);
    drop(eventloop);
    let _ = events.send(Event::Ended(why)).await;
}

/// Fails if the broker says that it lacks a feature. It would otherwise close the connection at the first use of that feature.
///
/// The library obeys the announced keep-alive and number of messages in flight. This client uses nothing else that a broker may limit.
fn check_capabilities(connack: &ConnAck, subscriptions: &[(String, Qos)]) -> Result<(), Error> {
    let Some(offered) = &connack.properties else { return Ok(()) };
    if let Some(bytes_max) = offered.max_packet_size.filter(|bytes_max| *bytes_max < PACKET_BYTES_MAX) {
        return Err(Error::Unfit { need: format!("packets of {PACKET_BYTES_MAX} bytes instead of {bytes_max}") });
    }
    let has_wildcard = subscriptions.iter().any(|(filter, _)| filter.contains(['+', '#']));
    let features = [
        ("QoS 1", offered.max_qos),
        ("retained messages", offered.retain_available),
        ("wildcard subscriptions", offered.wildcard_subscription_available.filter(|_| has_wildcard)),
    ];
    match features.into_iter().find(|(_, level)| *level == Some(0)) {
        Some((feature, _)) => Err(Error::Unfit { need: feature.to_owned() }),
        None => Ok(()),
    }
}

fn subscribe(client: &AsyncClient, subscriptions: &[(String, Qos)]) -> Result<(), Error> {
    if subscriptions.is_empty() {
        return Ok(());
    }
    let filters = subscriptions.iter().map(|(filter, quality)| SubscribeFilter::new(filter.clone(), qos(*quality)));
    client.try_subscribe_many(filters.collect::<Vec<_>>()).map_err(|error| Error::Ended { why: error.to_string() })
}

fn granted(suback: &SubAck, subscriptions: &[(String, Qos)]) -> Result<(), Error> {
    let mut answers = suback.return_codes.iter().zip(subscriptions);
    match answers.find(|(code, _)| !matches!(code, SubscribeReasonCode::Success(_))) {
        Some((_, (filter, _))) => Err(Error::SubscriptionRefused { filter: filter.clone() }),
        None => Ok(()),
    }
}
