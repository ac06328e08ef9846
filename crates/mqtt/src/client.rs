//! Manages a single connection to a broker. A background task drives the connection until it ends or its `Events` are dropped.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use rumqttc::{
    AckMode, AsyncClient, BrokerSessionResumePolicy, ClientError, LastWill, LastWillProperties, MqttOptions,
    PublishOptions, PublishProperties, QoS, SessionMode, TlsConfiguration, Transport,
};
use tokio::sync::mpsc;

use super::Error;
use super::events::{Contact, Events, Message, run};
use super::options::{Acks, Options, Publication, Qos, Session};

/// Maximum size of a received packet, in bytes. A broker must accept this size too. A `state` message can have a payload of up to 16 KiB,
/// plus its topic.
pub(super) const PACKET_BYTES_MAX: u32 = 64 * 1024;

/// Padding for `Options::tests_path`, in bytes. It is the size of the largest instruction.
const PADDING_BYTES: usize = 4_096;

/// Maximum number of unacknowledged messages in flight.
const INFLIGHT_MAX: u16 = 256;

/// One connection to one broker. Dropping the client or its `events` closes the connection and discards queued messages.
#[derive(Debug)]
pub struct Client {
    /// Publishes and acknowledges messages.
    pub publisher: Publisher,
    /// Connection events, in order. The last one is `Event::Ended`.
    pub events: Events,
}

impl Client {
    /// Starts connecting. Success and failure are reported as events. Messages that are published before the connection is established are
    /// queued, up to `Options::capacity`. Must be called within a Tokio runtime.
    pub fn connect(options: Options) -> Result<Self, Error> {
        let mqtt = mqtt_options(&options)?;
        let client = AsyncClient::builder(mqtt).capacity(options.capacity).try_build();
        let (client, eventloop) = client.map_err(|error| Error::Ended { why: error.to_string() })?;
        let contact = Arc::new(Contact::default());
        let (sender, receiver) = mpsc::channel(options.capacity);
        let subscriptions = options.subscriptions;
        #[cfg_attr(not(test), expect(clippy::disallowed_methods, reason = "its end closes `events`"))]
        let task = tokio::spawn(run(eventloop, client.clone(), subscriptions, contact.clone(), sender));
        Ok(Self { publisher: Publisher { client, contact }, events: Events::new(receiver, task) })
    }

    /// Sends the queued messages and disconnects cleanly, so that the broker does not publish the will message. Takes at most
    /// `2 * timeout`.
    pub async fn close(mut self, timeout: Duration) {
        if self.publisher.client.disconnect_with_timeout(timeout).await.is_ok() {
            let _ = tokio::time::timeout(timeout, async { while self.events.next().await.is_some() {} }).await;
        }
    }
}

/// Publishes messages on one connection. Clones share the same queue, and stop working when the connection ends.
#[derive(Clone, Debug)]
pub struct Publisher {
    client: AsyncClient,
    contact: Arc<Contact>,
}

impl Publisher {
    /// Queues a message without waiting. `Ok` means that the message is queued, not that the broker has received it.
    pub fn publish(&self, publication: Publication) -> Result<(), Error> {
        let options = publish_options(&publication);
        self.client.try_publish(publication.topic, publication.payload, options).map_err(refused)
    }

    /// Queues a message. Waits if the queue is full.
    pub async fn publish_when_room(&self, publication: Publication) -> Result<(), Error> {
        let options = publish_options(&publication);
        self.client.publish(publication.topic, publication.payload, options).await.map_err(refused)
    }

    /// Publishes a message, and waits until the broker has acknowledged it (QoS 1) or until it has been written to the connection
    /// (QoS 0).
    pub async fn publish_acknowledged(&self, publication: Publication) -> Result<(), Error> {
        let options = publish_options(&publication);
        let tracked = self.client.publish_tracked(publication.topic, publication.payload, options).await;
        let notice = tracked.map_err(refused)?;
        notice.wait_completion_async().await.map_err(|error| Error::PublishRefused { why: error.to_string() })
    }

    /// Acknowledges a message that was received with `Acks::Manual`. Does nothing for QoS 0.
    pub fn ack(&self, message: &Message) -> Result<(), Error> {
        self.client.try_ack(&message.packet).map_err(refused)
    }

    /// Acknowledges a message. Waits if the queue is full.
    pub async fn ack_when_room(&self, message: &Message) -> Result<(), Error> {
        self.client.ack(&message.packet).await.map_err(refused)
    }

    /// Returns true while the connection is established.
    pub fn is_connected(&self) -> bool {
        self.contact.is_connected.load(Ordering::Acquire)
    }

    /// Returns the number of packets that the broker has sent, including acknowledgements.
    pub fn count_received(&self) -> u64 {
        self.contact.received.load(Ordering::Relaxed)
    }

    /// Returns the number of acknowledgements from the broker. Unlike other packets, they show that both directions work.
    pub fn count_acknowledged(&self) -> u64 {
        self.contact.acknowledged.load(Ordering::Relaxed)
    }

    /// Makes the broker send a packet, by repeating a subscription with QoS 0. Its topics should have no retained messages, because they would
    /// arrive again. The library sends pings only on its own schedule.
    pub fn probe_broker(&self, filter: &str) -> Result<(), Error> {
        self.repeat_subscription(filter, Qos::AtMostOnce)
    }

    /// Like `probe_broker`, for a subscription with any QoS.
    pub fn repeat_subscription(&self, filter: &str, quality: Qos) -> Result<(), Error> {
        self.client.try_subscribe(filter, qos(quality)).map_err(refused)
    }
}

fn refused(error: ClientError) -> Error {
    match error {
        ClientError::RequestChannelFull(_) => Error::QueueFull,
        other => Error::Ended { why: other.to_string() },
    }
}

pub(super) fn qos(qos: Qos) -> QoS {
    match qos {
        Qos::AtMostOnce => QoS::AtMostOnce,
        Qos::AtLeastOnce => QoS::AtLeastOnce,
    }
}

fn publish_options(publication: &Publication) -> PublishOptions {
    let options = PublishOptions::new(qos(publication.qos)).retain(publication.retain);
    match publication.expiry_s() {
        Some(expiry_s) => options
            .properties(PublishProperties { message_expiry_interval: Some(expiry_s), ..PublishProperties::default() }),
        None => options,
    }
}

fn mqtt_options(options: &Options) -> Result<MqttOptions, Error> {
    let mut mqtt = MqttOptions::new(options.client_id.clone(), options.address()?);
    mqtt.set_keep_alive(u16::try_from(options.keep_alive.as_secs()).unwrap_or(u16::MAX).max(1));
    mqtt.set_connect_timeout(options.connect_timeout);
    mqtt.set_max_packet_size(Some(PACKET_BYTES_MAX));
    // The library reserves one slot per allowed in-flight message, and scans all the slots at every flush. Its default limit is 65,535, so
    // set a lower one.
    mqtt.set_outgoing_inflight_upper_limit(INFLIGHT_MAX);
    let mut network = mqtt.network_options();
    network.set_tcp_nodelay(true);
    mqtt.set_network_options(network);
    if options.is_secure() {
        mqtt.set_transport(Transport::tls_with_config(TlsConfiguration::Rustls(options.dialer.config())));
    }
    if let Some((user, password)) = &options.credentials {
        mqtt.set_credentials(user.clone(), password.clone());
    }
    if let Some(will) = &options.will {
        mqtt.set_last_will(last_will(will));
    }
    if options.tests_path {
        mqtt.set_user_properties(vec![("padding".to_owned(), "-".repeat(PADDING_BYTES))]);
    }
    if options.acks == Acks::Manual {
        mqtt.set_ack_mode(AckMode::Manual);
    }
    if let Session::Resume { expiry } = options.session {
        mqtt.set_session_mode(SessionMode::Persistent);
        mqtt.set_session_expiry_interval(Some(u32::try_from(expiry.as_secs()).unwrap_or(u32::MAX)));
        mqtt.set_broker_session_resume_policy(BrokerSessionResumePolicy::AllowBrokerOnly);
    }
    Ok(mqtt)
}

fn last_will(will: &Publication) -> LastWill {
    let properties = will.expiry_s().map(|expiry_s| LastWillProperties {
        delay_interval: None,
        payload_format_indicator: None,
        message_expiry_interval: Some(expiry_s),
        content_type: None,
        response_topic: None,
        correlation_data: None,
        user_properties: Vec::new(),
    });
    LastWill::new(will.topic.clone(), will.payload.to_vec(), qos(will.qos), will.retain, properties)
}
