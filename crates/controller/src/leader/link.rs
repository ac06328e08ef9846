//! Connections to the brokers. Each broker has its own connection and queue.
//!
//! Every replica keeps these connections open, so that it can publish immediately when it takes charge. A replica that is not in charge
//! only listens. When a tenure ends, its connections are closed. When a connection is lost, its MQTT client and queue are dropped. After
//! reconnecting, the node rebuilds the pending messages from the outbox. This ensures that no queued message from a former leader is sent
//! later.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tracing::{debug, info, warn};

use brigade_kitchen::{Epoch, Kitchen};
use brigade_mqtt::{Acks, Client, Event, Message, Options as MqttOptions, Publication, Publisher, Qos};
use brigade_net::clock::boottime_ms;
use brigade_protocol::{Leader, LeaderState, Payload, Topic, cluster, controller_filters, encode};
use brigade_replica::RaftNode;

use super::Options;
use super::backoff::Backoff;
use super::endpoints::Endpoints;
use super::presence::Presence;
use super::signing::Signing;

/// A received message, with the broker it came from and a handle for acknowledging it.
pub struct Inbound {
    /// Index of the broker, in configuration order.
    pub link: usize,
    pub message: Message,
    /// Handle for publishing on the connection that delivered the message.
    pub publisher: Publisher,
    is_acknowledged: bool,
}

impl Inbound {
    /// Acknowledges the message to the broker. Any log entry for the message must be committed first, because the
    /// broker does not redeliver acknowledged messages.
    pub fn acknowledge(&self) {
        if self.message.wants_ack()
            && !self.is_acknowledged
            && let Err(error) = self.publisher.ack(&self.message)
        {
            debug!(%error, "Could not acknowledge a message. The broker will deliver it again");
        }
    }

    /// Acknowledges a throttled message before it has been recorded. Otherwise, the broker would hold back other devices' messages. If the
    /// tenure ends before the message is recorded, the next node in charge asks the device for its state.
    pub fn acknowledge_early(self) -> Self {
        self.acknowledge();
        Self { is_acknowledged: true, ..self }
    }
}

/// The connection to one broker.
pub struct Link {
    pub url: String,
    publisher: Mutex<Option<Publisher>>,
    /// Time when the SUBACK arrived, in milliseconds (CLOCK_BOOTTIME). 0 while there is no connection.
    subscribed_at: AtomicU64,
}

impl Link {
    fn new(url: &str) -> Self {
        Self { url: url.to_owned(), publisher: Mutex::new(None), subscribed_at: AtomicU64::new(0) }
    }

    /// Returns the time at which the current connection received its SUBACK, or None if disconnected.
    pub fn subscribed_at(&self) -> Option<u64> {
        Some(self.subscribed_at.load(Ordering::Acquire)).filter(|at| *at > 0)
    }

    fn publisher(&self) -> Option<Publisher> {
        self.publisher.lock().clone()
    }

    fn set_connected(&self, publisher: Publisher) {
        *self.publisher.lock() = Some(publisher);
        self.subscribed_at.store(boottime_ms().max(1), Ordering::Release);
    }

    fn set_disconnected(&self) {
        self.subscribed_at.store(0, Ordering::Release);
        self.publisher.lock().take();
    }
}

/// The connections to all brokers.
pub struct Links {
    links: Vec<Link>,
    options: Arc<Options>,
    pub(super) signing: Signing,
    pub(super) presence: Presence,
    /// The leader message for this tenure. It is republished on each new connection.
    announcement: Mutex<Option<Publication>>,
}

impl Links {
    fn new(options: Arc<Options>) -> Self {
        let links = options.brokers.iter().map(|url| Link::new(url)).collect();
        Self {
            links,
            signing: Signing::new(options.clone()),
            presence: Presence::default(),
            options,
            announcement: Mutex::new(None),
        }
    }

    /// Returns the options with which these connections were opened.
    pub(super) fn options(&self) -> Arc<Options> {
        self.options.clone()
    }

    pub fn iter(&self) -> impl Iterator<Item = &Link> {
        self.links.iter()
    }

    /// Returns the time of the latest SUBACK across all connections, or None if no broker is connected.
    pub fn subscribed_at(&self) -> Option<u64> {
        self.links.iter().filter_map(Link::subscribed_at).max()
    }

    /// Publishes a message to the broker at index `link`. If `link` is None or that broker is not connected, publishes to all brokers
    /// instead. Returns false if the message could not be sent to any broker, or if this cluster is not currently claiming control of the
    /// devices.
    pub fn publish(&self, link: Option<usize>, publication: &Publication) -> bool {
        self.presence.is_claiming() && self.send(link, publication)
    }

    fn send(&self, link: Option<usize>, publication: &Publication) -> bool {
        let preferred = link.and_then(|n| self.links.get(n)).and_then(Link::publisher);
        let publishers = match preferred {
            Some(publisher) => vec![publisher],
            None => self.links.iter().filter_map(Link::publisher).collect(),
        };
        let publication = self.seal(publication.clone());
        let mut sent = false;
        for publisher in publishers {
            match publisher.publish(publication.clone()) {
                Ok(()) => sent = true,
                Err(error) => debug!(%error, "Could not send a message to a broker"),
            }
        }
        sent
    }

    /// Adds the cluster ID and the signature.
    fn seal(&self, publication: Publication) -> Publication {
        let payload = cluster::add_sender(&publication.payload, self.presence.cluster_id()).into();
        self.signing.sign_publication(Publication { payload, ..publication })
    }

    /// Publishes a leader message on every broker. The message says whether this node is in charge.
    pub fn announce(&self, epoch: Epoch, st: LeaderState) {
        if self.presence.is_claiming() {
            self.send_announcement(epoch, st, self.options.brokers.clone());
        }
    }

    /// Publishes a probe, which is a leader message with epoch 0. Devices ignore probes. If another leader is running, that leader replaces
    /// the probe with its own leader message, whichever software version it runs.
    pub(super) fn send_probe(&self) {
        self.send_announcement(Epoch(0), LeaderState::Down, Vec::new());
    }

    fn send_announcement(&self, epoch: Epoch, st: LeaderState, brokers: Vec<String>) {
        let leader = Leader { epoch, node: self.options.node, st, brokers };
        let topic = Topic::Leader.name(&self.options.kitchen);
        let publication = Publication::new(topic, encode(&leader), Qos::from(Leader::LEAF.qos())).retained(true);
        *self.announcement.lock() = Some(publication.clone());
        self.send(None, &publication);
    }

    fn announcement(&self) -> Option<Publication> {
        self.announcement.lock().clone()
    }

    fn mqtt_options(&self, link: usize) -> MqttOptions {
        let mut client_id = format!("brigade-{}-{}", self.options.kitchen, self.options.node);
        // Add a random suffix to the client ID, so that this node and a clone of it don't disconnect each other. Brokers with
        // authentication tie the client ID to the user, so no suffix can be added there. In that case, we rely on `Backoff` instead.
        if self.options.credentials.is_none() {
            client_id += &format!("-{:08x}", rand::random::<u32>());
        }
        let subscriptions = controller_filters(&self.options.kitchen).into_iter();
        MqttOptions {
            credentials: self.options.credentials.clone(),
            dialer: self.options.broker_dialer.clone(),
            subscriptions: subscriptions.map(|filter| (filter, Qos::AtLeastOnce)).collect(),
            keep_alive: Duration::from_secs(2),
            connect_timeout: Duration::from_secs(1),
            acks: Acks::Manual,
            ..MqttOptions::new(self.links[link].url.clone(), client_id)
        }
    }
}

/// Capacity of the inbound message queue. A full queue applies backpressure to the brokers.
const INBOX: usize = 1_024;

/// Open connections to the brokers. Dropping this value closes them and discards all unsent messages.
pub struct Connections {
    pub links: Arc<Links>,
    /// Received messages.
    pub inbox: mpsc::Receiver<Inbound>,
    pub(super) endpoints: Endpoints,
    /// Tasks that keep the links connected.
    _tasks: JoinSet<()>,
}

impl Connections {
    /// Connects to every broker, and reconnects whenever a connection is lost.
    pub fn open(options: &Arc<Options>, node: &RaftNode) -> Self {
        let endpoints = node.with_kitchen(Endpoints::of);
        let options = Arc::new(endpoints.extend(options));
        let links = Arc::new(Links::new(options.clone()));
        let (sender, inbox) = mpsc::channel(INBOX);
        let mut tasks = JoinSet::new();
        for number in 0..options.brokers.len() {
            tasks.spawn(run(links.clone(), node.clone(), number, sender.clone()));
        }
        Self { links, inbox, endpoints, _tasks: tasks }
    }
}

/// Keeps one link connected until this future is dropped. Received messages go to `inbox`. The queue is bounded, so
/// that a slow reader applies backpressure to the broker instead of exhausting memory.
async fn run(links: Arc<Links>, node: RaftNode, link: usize, inbox: mpsc::Sender<Inbound>) {
    let mut backoff = Backoff::default();
    let has_priority = || links.presence.is_claiming() || node.with_kitchen(Kitchen::is_established);
    loop {
        let began = Instant::now();
        let was_accepted = match Client::connect(links.mqtt_options(link)) {
            Ok(client) => serve_connection(&links, link, client, &inbox).await,
            Err(error) => {
                warn!(%error, "Can't connect to broker {}", links.links[link].url);
                false
            }
        };
        links.links[link].set_disconnected();
        backoff.wait(was_accepted.then(|| began.elapsed()), &has_priority).await;
    }
}

/// Serves one connection until it ends. Returns true if the broker accepted it.
async fn serve_connection(links: &Links, number: usize, mut client: Client, inbox: &mpsc::Sender<Inbound>) -> bool {
    let link = &links.links[number];
    let mut was_accepted = false;
    while let Some(event) = client.events.next().await {
        match event {
            Event::Connected { .. } => was_accepted = true,
            Event::Subscribed => {
                link.set_connected(client.publisher.clone());
                info!(broker = %link.url, "Connected to broker {}", link.url);
                if let Some(announcement) = links.announcement() {
                    let _ = client.publisher.publish(links.seal(announcement));
                }
            }
            Event::Message(message) => {
                let inbound =
                    Inbound { link: number, message, publisher: client.publisher.clone(), is_acknowledged: false };
                let is_trusted = !links.signing.is_foreign_announcement(&inbound.message);
                links.presence.record_announcement(number, &inbound.message, is_trusted);
                if !is_trusted {
                    inbound.acknowledge();
                } else if inbox.send(inbound).await.is_err() {
                    return was_accepted;
                }
            }
            Event::Ended(error) => {
                if was_accepted {
                    warn!(broker = %link.url, %error, "Lost the connection to broker {}", link.url);
                }
            }
        }
    }
    was_accepted
}
