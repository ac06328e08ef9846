//! Runs a session over MQTT: connects to two brokers, switches between them if necessary, publishes messages, and passes the session's
//! outputs to the device.
//!
//! This module makes no decisions about tasks. Each device runs in its own Tokio task. Dropping the Tokio task has the same effect as a
//! power failure.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use tokio_util::sync::CancellationToken;
use tracing::{debug, info, warn};

use super::brokers::Brokers;
use super::connection::{Connection, wait_for_event};
use super::directory::Directory;
use super::firmware::Device;
use super::session::{Output, Session};
use super::standby::{DISPLACEMENT_MS, SETTLE_MS, Standby};
use super::verifier::Verifier;
use brigade_host::clock;
use brigade_mqtt::{self as mqtt, Event, Publication, Qos, Remedy, Silence};
use brigade_net::tls::Dialer;
use brigade_protocol::signature::{PublicKey, Rejection};
use brigade_protocol::{Conn, DeviceId, Facts, Id, Leaf, Message, Millis, Topic, device_filters};

/// Maximum interval between two polls of the device.
const POLL_MS: Millis = 20;
/// Time after a heartbeat without any packet from the broker, until the broker is probed (rule 8). A broker that responds is kept, even if no
/// controller answers, so an election makes no device reconnect.
const PROBE_AFTER_MS: Millis = 60;
/// Time that the broker has for the probe. The time that it took to connect is added, so that a distant broker gets more.
const PROBE_MS: Millis = 490;
/// Timeout for publishing the offline message and closing the connection.
const CLOSE_TIMEOUT: Duration = Duration::from_millis(500);
/// Minimum interval between warnings about rejected messages and brokers, so that an attacker can't flood the log.
const WARNING_INTERVAL_MS: Millis = 60_000;

/// Configuration of a `Runtime`.
pub struct Options {
    pub kitchen: Id,
    /// ID of the device, which is also its MQTT user name and part of its client ID.
    pub device: DeviceId,
    /// Broker URLs, in order of preference. If any of them uses TLS, the device never connects without TLS.
    pub brokers: Vec<String>,
    /// Password, for brokers that require one.
    pub password: Option<String>,
    /// Public keys of the kitchen's controllers. If empty, the device obeys unsigned messages.
    pub controller_keys: Vec<PublicKey>,
    /// TLS settings, for brokers that use TLS.
    pub dialer: Dialer,
    /// Boot ID, chosen at random at power-up.
    pub boot: u64,
    /// Injects network faults. If None, no messages are dropped or duplicated.
    pub wire: Option<Box<dyn LinkFaults>>,
}

impl Options {
    /// Returns options with a random boot ID, no password, no keys, no TLS and no simulated faults.
    pub fn new(kitchen: Id, device: DeviceId, brokers: Vec<String>) -> Self {
        Self {
            kitchen,
            device,
            brokers,
            password: None,
            controller_keys: Vec::new(),
            dialer: Dialer::plain(),
            boot: draw_random(),
            wire: None,
        }
    }

    fn log_unsafe_settings(&self) {
        let device = &self.device;
        if self.password.is_some() && self.controller_keys.is_empty() {
            warn!(device.id = %device, "UNSAFE: device {device} has no controller keys, so it obeys unsigned instructions");
        }
        if self.requires_tls() && !self.brokers.iter().all(|url| uses_tls(url)) {
            warn!(device.id = %device, "Device {device} has an mqtts:// broker, so it ignores its mqtt:// brokers");
        }
    }

    fn requires_tls(&self) -> bool {
        self.brokers.iter().any(|url| uses_tls(url))
    }
}

fn uses_tls(url: &str) -> bool {
    url.starts_with("mqtts://")
}

/// Fault injection for the link between a session and its broker.
pub trait LinkFaults: Send {
    /// Returns how many copies of this message to send: 0 drops the message, and 2 duplicates it.
    fn copies(&mut self, message: &Message) -> u8;

    /// Returns false while incoming messages are being dropped.
    fn can_receive(&self) -> bool;

    /// Returns false to simulate firmware with a broken watchdog.
    fn has_watchdog(&self) -> bool;
}

/// A device, its session and its connections to the brokers.
pub struct Runtime<D> {
    device: D,
    session: Session,
    options: Options,
    /// The connection in use.
    link: Option<Connection>,
    /// When to dial, if there is none.
    retry_at: Millis,
    /// Set once that connection is subscribed.
    silence: Option<Silence>,
    spare: Option<Connection>,
    standby: Standby,
    brokers: Brokers,
    requires_tls: bool,
    /// Topics that the device subscribes to.
    topics: Vec<String>,
    verifier: Option<Verifier>,
    next_warning_at: Millis,
    directory: Arc<Directory>,
    new_keys: watch::Receiver<Vec<PublicKey>>,
}

impl<D: Device> Runtime<D> {
    /// Creates the runtime for a device that has just powered up.
    pub fn new(mut device: D, mut options: Options) -> Self {
        let now = clock::boottime_ms();
        options.log_unsafe_settings();
        let requires_tls = options.requires_tls();
        options.brokers.retain(|url| uses_tls(url) || !requires_tls);
        let controller_keys = options.controller_keys.clone();
        let verifier = (!controller_keys.is_empty()).then(|| Verifier::new(controller_keys.clone()));
        let session = Session::new(now, options.boot, Facts { controller_keys, ..device.facts() }, device.status(now));
        let topics = device_filters(&options.kitchen, &options.device);
        let brokers = Brokers::new(options.brokers.clone());
        let directory = Directory::of(&options.kitchen);
        let mut new_keys = directory.controller_keys.subscribe();
        new_keys.mark_changed();
        Self {
            directory,
            new_keys,
            device,
            session,
            options,
            link: None,
            retry_at: now,
            silence: None,
            spare: None,
            standby: Standby::default(),
            brokers,
            requires_tls,
            topics,
            verifier,
            next_warning_at: 0,
        }
    }

    /// Runs until `stop` is cancelled, then publishes the offline message and closes the connection. Returns the device.
    pub async fn run(mut self, stop: CancellationToken) -> D {
        loop {
            self.adopt_new_keys();
            self.check_broker();
            self.connect_when_due();
            self.open_standby_when_due();
            self.step();
            let until = Duration::from_millis(self.next_at().saturating_sub(clock::boottime_ms()));
            tokio::select! {
                () = stop.cancelled() => break,
                event = wait_for_event(&mut self.link) => self.handle_event(event),
                event = wait_for_event(&mut self.spare) => self.handle_standby_event(event),
                () = tokio::time::sleep(until) => {}
            }
        }
        self.publish_goodbye().await;
        self.device
    }

    fn adopt_new_keys(&mut self) {
        let Some(verifier) = self.verifier.as_mut().filter(|_| self.new_keys.has_changed().unwrap_or(false)) else {
            return;
        };
        let keys = self.new_keys.borrow_and_update().clone();
        if !keys.is_empty() {
            verifier.replace_keys(keys.clone());
            self.session.set_controller_keys(keys);
        }
    }

    fn connect_when_due(&mut self) {
        let now = clock::boottime_ms();
        if self.link.is_some() || now < self.retry_at {
            return;
        }
        if let Some(spare) = self.spare.take() {
            self.brokers.select(&spare.url);
            self.link = Some(spare);
            return self.begin_on_link(now);
        }
        let will = self.session.next_will();
        let mut options = self.client_options(self.brokers.current(), &will);
        options.connect_timeout = self.brokers.connect_timeout();
        match Connection::dial(options, will.n, now) {
            Ok(connection) => self.link = Some(connection),
            Err(error) => {
                warn!(device.id = %self.options.device, %error, "Device {} can't connect to its broker", self.options.device);
                self.switch_broker(now);
            }
        }
    }

    fn open_standby_when_due(&mut self) {
        let now = clock::boottime_ms();
        let is_settled = |link: &&Connection| link.subscribed_at.is_some_and(|at| now >= at + SETTLE_MS);
        let Some(link) = self.link.as_ref().filter(is_settled).filter(|_| self.spare.is_none()) else { return };
        let Some(url) = self.standby.choose_broker(&link.url, self.brokers.list_others(), now) else { return };
        let will = self.session.next_standby_will();
        self.spare = Connection::dial(self.client_options(url.to_owned(), &will), will.n, now).ok();
        if self.spare.is_none() {
            self.standby.note_failure(now, now);
        }
    }

    fn check_broker(&mut self) {
        let (Some(Connection { client, url, .. }), Some(silence)) = (&self.link, &mut self.silence) else { return };
        let now = clock::boottime_ms();
        match silence.check(now, client.publisher.count_received()).filter(|_| self.brokers.has_alternative()) {
            // If the queue is full, the next message makes the device switch.
            Some(Remedy::Probe) => {
                let leases = Topic::Device(self.options.device.clone(), Leaf::Lease).name(&self.options.kitchen);
                let _ = client.publisher.probe_broker(&leases);
            }
            Some(Remedy::Switch) => {
                info!(device.id = %self.options.device, "Device {} leaves {url}, which does not respond", self.options.device);
                self.switch_broker(now);
            }
            None if self.standby.find_switch_time().is_some_and(|at| now >= at) => {
                info!(device.id = %self.options.device, "Device {} leaves {url}, because its standby has heard the new leader first", self.options.device);
                self.switch_broker(now);
            }
            Some(_) | None => {}
        }
    }

    fn client_options(&self, broker: String, will: &Conn) -> mqtt::Options {
        let Options { kitchen, device, password, dialer, .. } = &self.options;
        let mut options = mqtt::Options::new(broker, format!("{kitchen}.{device}"));
        options.credentials = password.as_ref().map(|password| (device.to_string(), password.clone()));
        options.dialer = dialer.clone();
        options.will = Some(self.publication(&will.clone().into()));
        let quality = |filter: String| {
            let is_lease = filter.ends_with(Leaf::Lease.as_str());
            (filter, if is_lease { Qos::AtMostOnce } else { Qos::AtLeastOnce })
        };
        options.subscriptions = self.topics.iter().cloned().map(quality).collect();
        options
    }

    fn handle_event(&mut self, event: Option<Event>) {
        let now = clock::boottime_ms();
        match event {
            Some(Event::Connected { .. }) => {}
            Some(Event::Subscribed) => {
                self.link.iter_mut().for_each(|link| link.subscribed_at = Some(now));
                self.begin_on_link(now);
            }
            Some(Event::Message(message)) => {
                if self.receive_message(now, &message, |_| true) == Some(Leaf::Leader) {
                    self.link.iter_mut().for_each(|it| it.note_announcement(message.payload(), self.session.fence()));
                    self.compare_epochs(now);
                }
            }
            Some(Event::Ended(error @ mqtt::Error::Unfit { .. })) => {
                if self.take_warning(now) {
                    let (device, broker) = (&self.options.device, self.brokers.current());
                    warn!(device.id = %device, "Device {device} does not use {broker}: {error}");
                }
                self.switch_broker(now);
            }
            Some(Event::Ended(error)) => {
                info!(device.id = %self.options.device, %error, "Device {} lost the connection to its broker {}", self.options.device, self.brokers.current());
                if let (Some(link), Some(spare)) = (&self.link, &self.spare)
                    && (error.is_takeover() || spare.subscribed_at.is_none_or(|at| now < at + DISPLACEMENT_MS))
                {
                    let device = &self.options.device;
                    info!(device.id = %device, "Device {device} stops using {} and {} together, because they may be one broker", link.url, spare.url);
                    self.standby.note_displacement([&link.url, &spare.url], error.is_takeover(), now);
                }
                self.switch_broker(now);
            }
            None => self.switch_broker(now),
        }
    }

    fn handle_standby_event(&mut self, event: Option<Event>) {
        let now = clock::boottime_ms();
        match event {
            Some(Event::Connected { .. }) => {}
            Some(Event::Subscribed) => self.spare.iter_mut().for_each(|spare| spare.subscribed_at = Some(now)),
            // Any other message is a copy, or was meant for an earlier connection.
            Some(Event::Message(message)) => {
                if self.receive_message(now, &message, |leaf| leaf == Leaf::Leader).is_some() {
                    self.spare.iter_mut().for_each(|it| it.note_announcement(message.payload(), self.session.fence()));
                    self.compare_epochs(now);
                }
            }
            Some(Event::Ended(_)) | None => {
                let Some(Connection { url, dialled_at, .. }) = self.spare.take() else { return };
                debug!(device.id = %self.options.device, ?event, "Device {} has no standby on {url}", self.options.device);
                self.standby.note_failure(dialled_at, now);
            }
        }
    }

    fn compare_epochs(&mut self, now: Millis) {
        if let (Some(link), Some(spare)) = (&self.link, &self.spare) {
            self.standby.note_epochs(link.epoch, spare.epoch, now);
        }
    }

    /// Begins to use `link`, if it is subscribed.
    fn begin_on_link(&mut self, now: Millis) {
        let Some(Connection { client, number, dialled_at, subscribed_at: Some(at), .. }) = &mut self.link else {
            return;
        };
        debug!(device.id = %self.options.device, "Device {} is connected", self.options.device);
        self.brokers.note_connection(now);
        let mut silence = Silence::new(now, PROBE_AFTER_MS, PROBE_MS + *at - *dialled_at);
        // A standby may have died since its last packet, so that one must not count as a response.
        silence.check(now, client.publisher.count_received());
        self.silence = Some(silence);
        *at = now;
        self.session.use_connection(*number);
        let outputs = self.session.connected(now);
        self.apply(now, outputs);
    }

    /// Passes a message to the session, and then returns its kind.
    fn receive_message(&mut self, now: Millis, message: &mqtt::Message, wants: fn(Leaf) -> bool) -> Option<Leaf> {
        let (name, payload) = (message.topic(), message.payload());
        // A broker could deliver a correctly signed message that is intended for another device or kitchen.
        let is_ours = self.topics.iter().any(|topic| topic == name);
        let leaf = Topic::parse(name).ok()?.1.leaf();
        if !is_ours || !wants(leaf) || !self.can_receive() {
            return None;
        }
        if let Some(verifier) = &mut self.verifier
            && let Err(rejection) = verifier.check_message(self.session.fence(), name, leaf, payload)
        {
            self.log_rejection(now, name, rejection);
            return None;
        }
        let answered_before = self.session.answered_at();
        let mut outputs = self.session.receive_bytes(now, leaf, message.is_retained(), payload);
        outputs.extend(self.session.confirm_resumption(now, answered_before));
        self.apply(now, outputs);
        Some(leaf)
    }

    /// Returns true if a warning may be logged now, and counts it.
    fn take_warning(&mut self, now: Millis) -> bool {
        let is_due = now >= self.next_warning_at;
        if is_due {
            self.next_warning_at = now + WARNING_INTERVAL_MS;
        }
        is_due
    }

    fn log_rejection(&mut self, now: Millis, topic: &str, rejection: Rejection) {
        if self.take_warning(now) {
            let device = &self.options.device;
            warn!(device.id = %device, "Device {device} ignored a message on {topic}: {rejection}. This is logged at most once a minute");
        }
    }

    /// Polls the device, then advances the session's clock.
    fn step(&mut self) {
        let now = clock::boottime_ms();
        let is_intact = self.options.wire.as_ref().is_none_or(|wire| wire.has_watchdog());
        self.session.set_watchdog(is_intact && !self.device.has_watchdog());
        self.session.set_pausing(self.device.pauses_on_hold());
        let events = self.device.poll(now);
        let status = self.device.status(now);
        let outputs = self.session.observe(now, status, events);
        self.apply(now, outputs);
        self.session.set_testing(self.device.reports_selftest());
        if let Some(has_passed) = self.device.poll_selftest(now) {
            let outputs = self.session.end_selftest(now, has_passed);
            self.apply(now, outputs);
        }
        let outputs = self.session.tick(now);
        self.apply(now, outputs);
        self.device.on_step(now, &self.session);
    }

    fn apply(&mut self, now: Millis, outputs: Vec<Output>) {
        for output in outputs {
            match output {
                Output::Publish(message) => self.publish(now, &message),
                Output::Start(task) => self.device.start(now, &task),
                Output::Stop(attempt) => self.device.stop(now, &attempt),
                Output::StopForHold(attempt) => self.device.stop_for_hold(now, &attempt),
                Output::Hold(is_held) => self.device.hold(now, is_held),
                Output::Overdue(lane) => self.device.on_overdue(now, lane),
                Output::SetProgram(program) => self.device.set_program(now, &program),
                Output::HeatOff(lane) => self.device.heat_off(now, lane),
                Output::LaneCleared(lane) => self.device.on_lane_cleared(now, lane),
                Output::Selftest => self.device.selftest(now),
                Output::Brokers(brokers) => self.update_brokers(brokers),
                Output::NextBroker => self.switch_broker(now),
                Output::Notice(notice) => self.device.on_notice(now, &notice),
            }
        }
    }

    fn publish(&mut self, now: Millis, message: &Message) {
        let copies = self.options.wire.as_mut().map_or(1, |wire| wire.copies(message));
        let publication = self.publication(message);
        let Some(Connection { client, .. }) = &self.link else { return };
        if let (Message::Heartbeat(_), Some(silence)) = (message, &mut self.silence) {
            silence.expect_response();
        }
        let sent = (0..copies).try_for_each(|_| client.publisher.publish(publication.clone()));
        // The send queue is far larger than a device normally needs. If it is full, the broker has stopped accepting messages.
        if sent.is_err() {
            self.switch_broker(now);
        }
    }

    fn publication(&self, message: &Message) -> Publication {
        let leaf = message.leaf();
        let topic = Topic::Device(self.options.device.clone(), leaf).name(&self.options.kitchen);
        let payload = match message {
            Message::Heartbeat(heartbeat) => heartbeat.encode_with_receipt(self.session.find_leased_up_ms()),
            _ => message.encode(),
        };
        let publication = Publication::new(topic, payload, leaf.qos().into()).retained(leaf.retain());
        if leaf == Leaf::Obs { publication.expiring(Duration::from_secs(30)) } else { publication }
    }

    /// Closes the connection in use, so that the standby takes its place. Without one, the next broker is dialled after a random delay.
    fn switch_broker(&mut self, now: Millis) {
        self.session.disconnected();
        self.silence = None;
        self.standby.note_switch();
        self.link = None;
        let delay_ms = draw_random() % (self.brokers.switch(now) + 1);
        if let Some(unready) = self.spare.take_if(|spare| spare.subscribed_at.is_none()) {
            self.brokers.skip_if_hanging(&unready.url, now - unready.dialled_at);
        }
        self.retry_at = now + if self.spare.is_some() { 0 } else { delay_ms };
        let mut suggested = self.directory.brokers.borrow().clone();
        suggested.retain(|url| uses_tls(url) || !self.requires_tls);
        if self.brokers.try_suggestions(&suggested) {
            self.directory.request_search();
        }
    }

    fn update_brokers(&mut self, mut announced: Vec<String>) {
        announced.retain(|url| uses_tls(url) || !self.requires_tls);
        if self.brokers.learn(&announced) {
            self.device.on_brokers(&announced);
            self.directory.announced.send_replace(announced);
        }
    }

    fn can_receive(&self) -> bool {
        self.options.wire.as_ref().is_none_or(|wire| wire.can_receive())
    }

    fn next_at(&self) -> Millis {
        let now = clock::boottime_ms();
        let retry_at = self.link.is_none().then_some(self.retry_at);
        let poll_at = self.device.next_poll(now).unwrap_or(now + POLL_MS).min(now + POLL_MS);
        [self.session.next_deadline(now), retry_at, self.standby.find_switch_time(), Some(poll_at)]
            .into_iter()
            .flatten()
            .min()
            .unwrap_or(now)
            .max(now + 1)
    }

    async fn publish_goodbye(&mut self) {
        let goodbye = self.publication(&self.session.goodbye_message().into());
        let can_send = self.can_receive();
        let [link, spare] = [&mut self.link, &mut self.spare].map(|slot| slot.take().filter(|_| can_send));
        if let Some(link) = &link {
            let _ = link.client.publisher.publish(goodbye);
        }
        let close = |connection: Option<Connection>| async {
            if let Some(connection) = connection {
                connection.client.close(CLOSE_TIMEOUT).await;
            }
        };
        tokio::join!(close(link), close(spare.filter(|spare| spare.subscribed_at.is_some())));
    }
}

fn draw_random() -> u64 {
    getrandom::u64().expect("the operating system provides random numbers")
}
