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
use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;
use tracing::{debug, info, warn};

use brigade_host::clock::boottime_ms;
use brigade_host::task::Task;
use brigade_kitchen::{Epoch, Kitchen};
use brigade_mqtt::{Client, Error, Event, Message, Options as MqttOptions, Publication, Publisher, Qos};
use brigade_protocol::{Leader, LeaderState, Payload, Topic, cluster, controller_filters, encode};
use brigade_replica::RaftNode;

use super::backoff::Backoff;
use super::copies::Copies;
use super::endpoints::Endpoints;
use super::presence::Presence;
use super::probes::{Probes, is_silence};
use super::signing::Signing;
use crate::leader::{Options, Status};

/// A received message, with the broker it came from.
///
/// The client acknowledges each message on arrival, because MQTT requires acknowledgements in that order. Sessions are clean, so a broker
/// never redelivers a message. The node in charge learns of a lost report from the next heartbeat, and asks the device for its state.
pub struct Inbound {
    /// Index of the broker, in configuration order.
    pub link: usize,
    pub message: Message,
    /// Handle for publishing on the connection that delivered the message.
    pub publisher: Publisher,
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
    status: Arc<watch::Sender<Status>>,
    pub(in crate::leader) signing: Signing,
    pub(in crate::leader) presence: Presence,
    copies: Mutex<Copies>,
    /// The leader message for this tenure. It is republished on each new connection.
    announcement: Mutex<Option<Publication>>,
}

impl Links {
    fn new(options: Arc<Options>, status: Arc<watch::Sender<Status>>) -> Self {
        let links = options.brokers.iter().map(|url| Link::new(url)).collect();
        Self {
            links,
            signing: Signing::new(options.clone()),
            presence: Presence::default(),
            copies: Mutex::default(),
            options,
            status,
            announcement: Mutex::new(None),
        }
    }

    /// Returns the options with which these connections were opened.
    pub(in crate::leader) fn options(&self) -> Arc<Options> {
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

    fn note_fitness(&self, url: &str, is_fit: bool) {
        self.status.send_if_modified(|status| match is_fit {
            true => status.unfit_brokers.remove(url),
            false => status.unfit_brokers.insert(url.to_owned()),
        });
    }

    fn is_copy(&self, link: usize, message: &Message) -> bool {
        !message.is_retained() && self.copies.lock().is_copy(link, message.topic(), message.payload(), boottime_ms())
    }

    /// The nodes of a broker cluster share their client IDs, so a link to one of them `needs_own_id`.
    fn mqtt_options(&self, link: usize, needs_own_id: bool) -> MqttOptions {
        let mut client_id = format!("brigade-{}-{}", self.options.kitchen, self.options.node);
        // Add a random suffix to the client ID, so that this node and a clone of it don't disconnect each other. Brokers with
        // authentication tie the client ID to the user, so no suffix can be added there. In that case, we rely on `Backoff` instead.
        match &self.options.credentials {
            None => client_id += &format!("-{:08x}", rand::random::<u32>()),
            Some(_) if needs_own_id => client_id += &format!("-link{link}"),
            Some(_) => {}
        }
        let subscriptions = controller_filters(&self.options.kitchen).into_iter();
        MqttOptions {
            credentials: self.options.credentials.clone(),
            dialer: self.options.broker_dialer.clone(),
            subscriptions: subscriptions.map(|filter| (filter, Qos::AtLeastOnce)).collect(),
            keep_alive: Duration::from_secs(2),
            connect_timeout: Duration::from_secs(1),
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
    pub(in crate::leader) endpoints: Endpoints,
    /// Tasks that keep the links connected.
    _tasks: JoinSet<()>,
}

impl Connections {
    /// Connects to every broker, and reconnects whenever a connection is lost.
    pub fn open(options: &Arc<Options>, node: &RaftNode, status: &Arc<watch::Sender<Status>>) -> Self {
        status.send_modify(|status| status.unfit_brokers.clear());
        let endpoints = Endpoints::of(node);
        let options = Arc::new(endpoints.extend(options));
        let links = Arc::new(Links::new(options.clone(), status.clone()));
        let (sender, inbox) = mpsc::channel(INBOX);
        let mut tasks = JoinSet::new();
        for number in 0..options.brokers.len() {
            tasks.spawn(Task::essential("broker-link", run(links.clone(), node.clone(), number, sender.clone())));
        }
        Self { links, inbox, endpoints, _tasks: tasks }
    }
}

/// Keeps one link connected until this future is dropped. Received messages go to `inbox`. The queue is bounded, so
/// that a slow reader applies backpressure to the broker instead of exhausting memory.
async fn run(links: Arc<Links>, node: RaftNode, link: usize, inbox: mpsc::Sender<Inbound>) {
    let mut backoff = Backoff::default();
    let has_priority = || links.presence.is_claiming() || node.with_kitchen(Kitchen::is_established);
    let (url, mut needs_own_id, mut reported) = (&links.links[link].url, false, None);
    let mut has_hung = false;
    loop {
        let began = Instant::now();
        // A path with a wrong MTU hangs at each large instruction, but passes enough leases in between to keep its devices. They leave
        // once this node stays away. The last broker is better than none.
        let tests_path = has_hung && links.subscribed_at().is_some();
        let options = MqttOptions { tests_path, ..links.mqtt_options(link, needs_own_id) };
        let (was_accepted, error) = match Client::connect(options) {
            Ok(client) => serve_connection(&links, link, client, &inbox).await,
            Err(error) => (false, Some(error)),
        };
        match &error {
            Some(why) if was_accepted => warn!(broker = %url, error = %why, "Lost the connection to broker {url}"),
            Some(why @ Error::Unfit { .. }) if error != reported => {
                links.note_fitness(url, false);
                warn!(broker = %url, "Broker {url} is not used: {why}");
            }
            Some(why) if error != reported && tests_path => {
                warn!(broker = %url, error = %why, "Can't connect to broker {url}. If its node is running and reachable, check the network's MTU")
            }
            Some(why) if error != reported => {
                warn!(broker = %url, error = %why, "Can't connect to broker {url}. If it is running, see docs/operate/networks.md#brokers")
            }
            Some(_) | None => {}
        }
        // A broker that ties the client ID to the user refuses the link's own ID. The takeover then came from a clone of this node.
        needs_own_id |= links.links.len() > 1 && error.as_ref().is_some_and(Error::is_takeover);
        needs_own_id &= !matches!(error, Some(Error::Refused { .. }));
        if was_accepted {
            has_hung = error.as_ref().is_some_and(is_silence);
        }
        reported = error;
        links.links[link].set_disconnected();
        backoff.wait(was_accepted.then(|| began.elapsed()), &has_priority).await;
    }
}

/// Serves one connection until it ends. Returns whether the broker accepted it, and why it ended.
async fn serve_connection(
    links: &Links,
    number: usize,
    mut client: Client,
    inbox: &mpsc::Sender<Inbound>,
) -> (bool, Option<Error>) {
    let link = &links.links[number];
    let mut was_accepted = false;
    let mut probes = Probes::new(&links.options.kitchen);
    while let Some(event) = probes.wait_for_event(&mut client).await {
        match event {
            Event::Connected { .. } => was_accepted = true,
            Event::Subscribed => {
                link.set_connected(client.publisher.clone());
                links.note_fitness(&link.url, true);
                info!(broker = %link.url, "Connected to broker {}", link.url);
                if let Some(announcement) = links.announcement() {
                    let _ = client.publisher.publish(links.seal(announcement));
                }
            }
            Event::Message(message) => {
                let inbound = Inbound { link: number, message, publisher: client.publisher.clone() };
                let is_trusted = !links.signing.is_foreign_announcement(&inbound.message);
                links.presence.record_announcement(number, &inbound.message, is_trusted);
                if is_trusted && !links.is_copy(number, &inbound.message) && inbox.send(inbound).await.is_err() {
                    break;
                }
            }
            Event::Ended(error) => return (was_accepted, Some(error)),
        }
    }
    (was_accepted, None)
}
