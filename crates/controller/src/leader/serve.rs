//! The tasks that run during a tenure: intake, dispatch and monitor. Each task acts on the current state, so a missed wake-up only causes a
//! delay.

use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tracing::{debug, info, warn};

use brigade_host::clock::boottime_ms;
use brigade_host::task;
use brigade_kitchen::{Command, Device, DeviceId, DeviceKind, Life, Millis, NodeId, Reply};
use brigade_mqtt::{Publication, Qos};
use brigade_protocol::{AllCmd, Cmd, Heartbeat, Leader, Leaf, Lease, Payload, Receipt, Topic, encode};
use brigade_web::access::{Bucket, Limiter};

use super::brokers::link::Inbound;
use super::control::neglect;
use super::fitness::promptness::is_quorum_overdue;
use super::fitness::stages::Detectors;
use super::instructions::waiting_beats::Beat;
use super::instructions::{dispatch as deciding, lease, tickets};
use super::liveness::heartbeats::{ASK_LIMIT, HeartbeatReport, ask_others_within, locate_reports, merged};
use super::liveness::monitor::{MonitorInput, devices_to_judge, judge_liveness};
use super::reports::intake::{MessageAction, is_outdated_leader_message, read};
use super::reports::throttle::Throttle;
use super::status::BrokerStatus;
use super::tenure::{EndOfTenure, Shared};
use crate::headline::{Observer, build_headline, shorten_for_tablet};

/// Interval at which the dispatch and monitor tasks run if nothing wakes them.
const TICK: Duration = Duration::from_millis(200);

/// If a tablet's lease lists more instructions than this, the kitchen's headline is left out, because it would not fit in the message.
const TABLET_TASKS_MAX: usize = 16;

/// Maximum number of device reports that have been proposed but not yet committed. At the limit, the intake task stops reading, which
/// applies backpressure to the brokers.
const REPORTS_MAX: usize = 1_024;

/// Interval at which the intake task checks whether any deferred messages are due.
const RELEASE_TICK: Duration = Duration::from_millis(10);

/// Time to live for the messages that hold or resume a zone.
const ZONE_TTL: Duration = Duration::from_secs(5);

/// Interval at which this node asks the other replicas which heartbeats they have received, in milliseconds.
const ASK_OTHERS_MS: Millis = 1_000;

/// Limits warnings about invalid messages to a burst of 100, followed by one per second. A separate limit is needed because messages with
/// invalid topics bypass `Throttle`.
static WARNINGS: LazyLock<Limiter<()>> = LazyLock::new(|| Limiter::new(Bucket { per_s_milli: 1_000, burst: 100 }));

/// Processes messages from devices until the connections are closed, a report can't be recorded, or this node has been paused.
///
/// The tenure then ends, and the next node in charge asks every device for its state.
pub(super) async fn intake(shared: &Arc<Shared>, inbox: &mut mpsc::Receiver<Inbound>) {
    let mut records: JoinSet<bool> = JoinSet::new();
    let mut throttle = Throttle::new(shared.options.speed);
    let mut release = tokio::time::interval(RELEASE_TICK);
    release.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    while shared.attention.renew() {
        let has_waiting = throttle.has_waiting() || !shared.waiting_beats.lock().is_empty();
        tokio::select! {
            () = task::pause(TICK) => {}
            inbound = inbox.recv(), if records.len() < REPORTS_MAX => match inbound {
                Some(inbound) => receive_or_defer(shared, inbound, &mut throttle, &mut records),
                None => return,
            },
            _ = release.tick(), if has_waiting && records.len() < REPORTS_MAX => {
                answer_covered_beats(shared);
                for inbound in throttle.release_due(boottime_ms()) {
                    receive(shared, inbound, &mut records);
                }
            }
            Some(recorded) = records.join_next() => if !recorded.unwrap_or(false) { return },
        }
    }
}

fn receive_or_defer(
    shared: &Arc<Shared>,
    inbound: Inbound,
    throttle: &mut Throttle<Inbound>,
    records: &mut JoinSet<bool>,
) {
    // Retained messages bypass the throttle. They may be old, so they must not replace a deferred message. They also don't need throttling,
    // because brokers send them only once per connection.
    if !inbound.message.is_retained()
        && let Ok((_, topic @ Topic::Device(..))) = Topic::parse(inbound.message.topic())
        && !throttle.admit(&topic, boottime_ms())
    {
        let has_replaced = throttle.defer(topic, inbound);
        shared.refused.fetch_add(u64::from(has_replaced), Relaxed);
    } else {
        receive(shared, inbound, records);
    }
}

fn receive(shared: &Arc<Shared>, inbound: Inbound, records: &mut JoinSet<bool>) {
    let meaning = match interpret_inbound(shared, &inbound) {
        Ok(meaning) => meaning,
        Err(error) => {
            shared.refused.fetch_add(1, Relaxed);
            if WARNINGS.take((), boottime_ms()).is_ok() {
                warn!(topic = inbound.message.topic(), %error, "Rejected an invalid MQTT message");
            }
            return;
        }
    };
    match meaning {
        MessageAction::Beat(device, heartbeat) => {
            shared.recorder.record_heartbeat(&device, &heartbeat, inbound.link);
            let receipt = Receipt::read(inbound.message.payload());
            shared.recorder.record_receipt(&device, receipt);
            if shared.node.kitchen().device(&device).is_some() {
                shared.recorder.lock_receipts().note_support(&device, receipt);
            }
            shared.promptness.lock().count_heartbeat(is_quorum_overdue(&shared.node));
            shared.waiting_beats.lock().add(device, Beat { link: inbound.link, heartbeat, arrived_at: boottime_ms() });
            answer_covered_beats(shared);
        }
        MessageAction::Nothing => {}
        MessageAction::Leader(leader) => replace_leader_message(shared, &leader),
        MessageAction::Record(command) => {
            records.spawn(record(shared.clone(), command));
        }
    }
}

fn interpret_inbound(shared: &Shared, inbound: &Inbound) -> Result<MessageAction, brigade_protocol::Error> {
    let (kitchen_name, topic) = Topic::parse(inbound.message.topic())?;
    // Ignore state reports until this cluster has claimed the devices. Any report before then is meant for another cluster, even if its
    // epoch matches this tenure's.
    let is_premature = topic.leaf() == Leaf::State && !shared.links.presence.is_claiming();
    if kitchen_name != shared.options.kitchen || is_premature {
        return Ok(MessageAction::Nothing);
    }
    let kitchen = shared.node.kitchen();
    if !shared.links.signing.admits_message(&kitchen, &topic, &inbound.message) {
        return Ok(MessageAction::Nothing);
    }
    let mut memory = shared.memory();
    let (payload, retained) = (inbound.message.payload(), inbound.message.is_retained());
    read(&kitchen, &mut memory, inbound.link, &topic, payload, retained, boottime_ms())
}

/// Records a report. Returns false if the proposal's outcome is unknown.
async fn record(shared: Arc<Shared>, command: Command) -> bool {
    match shared.propose(command.clone()).await {
        Some(Reply::Refused(refusal)) => {
            warn!(%refusal, "Rejected a device's report");
            shared.refused.fetch_add(1, Relaxed);
            shared.memory().refuse(command);
        }
        Some(_) => {}
        None => return false,
    }
    true
}

fn answer_covered_beats(shared: &Shared) {
    let Some(covered_until) = shared.quorum.find_covered_until() else { return };
    let covered = shared.waiting_beats.lock().take_covered(covered_until);
    for (device, Beat { link, heartbeat, .. }) in covered {
        answer_beat(shared, link, &device, &heartbeat);
    }
}

/// Responds to a heartbeat with a start lease, if the device may have one.
fn answer_beat(shared: &Shared, link: usize, device: &DeviceId, heartbeat: &Heartbeat) {
    let (answer, is_tablet) = {
        let kitchen = shared.node.kitchen();
        let answer = lease::answer(&kitchen, &mut shared.memory(), shared.epoch, device, heartbeat, shared.node.now());
        (answer, kitchen.device(device).is_some_and(is_tablet))
    };
    let Some(mut answer) = answer else { return };
    if is_tablet && answer.open.len() <= TABLET_TASKS_MAX {
        answer.headline.clone_from(&shared.headline.lock());
        let part = tickets::choose_part(&shared.node.kitchen(), device, heartbeat.seq);
        answer.headline.iter_mut().zip(part).for_each(|(headline, part)| headline["ticket"] = part);
    }
    let topic = Topic::Device(device.clone(), Leaf::Lease).name(&shared.options.kitchen);
    let publication = Publication::new(topic, encode(&answer), Qos::from(Lease::LEAF.qos()));
    if shared.links.publish(Some(link), &publication) {
        shared.leases.fetch_add(1, Relaxed);
        note_answer(shared, device, heartbeat);
    }
}

fn note_answer(shared: &Shared, id: &DeviceId, heartbeat: &Heartbeat) {
    let kitchen = shared.node.kitchen();
    let connection = shared.memory().connections.get(id).copied();
    let mut receipts = shared.recorder.lock_receipts();
    if let Some(device) = kitchen.device(id).filter(|device| device.fence == shared.epoch) {
        receipts.infer(device, connection, heartbeat.up_ms, boottime_ms());
    }
}

fn is_tablet(device: &Device) -> bool {
    device.facts.kind == DeviceKind::Human
}

/// Computes the headline if the kitchen has any tablets. The heartbeat handler only copies the result. If that handler computed the
/// headline's forecasts itself, it would delay the leases for other devices.
pub(super) fn refresh_headline(shared: &Shared, observer: &mut Observer) {
    let backend_problem = shared.status.borrow().backend_problem;
    observer.note_evidence(shared.status.borrow().read_evidence());
    let replica = observer.observe(&shared.node, backend_problem, false);
    shared.replica_facts.lock().clone_from(&replica);
    if !shared.node.kitchen().devices().any(is_tablet) {
        return;
    }
    let now = shared.node.now();
    let headline = build_headline(&shared.node.kitchen(), now, replica, &shared.forecasts, &shared.options.site);
    *shared.headline.lock() = Some(shorten_for_tablet(headline));
}

/// Replaces an outdated leader message on the brokers with this node's own.
fn replace_leader_message(shared: &Shared, leader: &Leader) {
    if is_outdated_leader_message(leader, shared.epoch) && shared.quorum.is_recent() {
        shared.links.announce(shared.epoch, brigade_protocol::LeaderState::Up);
    }
}

/// Sends the messages that are due. Runs after every state change, and at least once per `TICK`.
pub(super) async fn dispatch(shared: Arc<Shared>) {
    let mut applied = shared.node.applied_watch();
    loop {
        // Nothing announces that the quorum lease is back.
        let pause = if shared.quorum.is_recent() { TICK } else { RELEASE_TICK };
        let index = shared.node.applied_index();
        if shared.may_send() && send_due(&shared) {
            shared.dispatched.store(index, Relaxed);
        }
        tokio::select! {
            () = task::pause(pause) => {}
            changed = applied.changed() => if changed.is_err() { return },
        }
    }
}

/// Returns true if nothing that is due remains unsent.
fn send_due(shared: &Shared) -> bool {
    publish_zones(shared);
    let (outgoing, mono) = {
        let kitchen = shared.node.kitchen();
        let mut memory = shared.memory();
        let mono = boottime_ms();
        let outgoing = deciding::due(&kitchen, &mut memory, shared.epoch, shared.node.now(), mono);
        memory.forget_except(|id| kitchen.is_open(id));
        (outgoing, mono)
    };
    let mut is_complete = true;
    for deciding::Outgoing { device, cmd } in outgoing {
        let link = link_of(shared, &device, mono);
        if !shared.quorum.is_recent() || !publish(shared, link, &device, &cmd) {
            let mut memory = shared.memory();
            memory.sent.remove(&cmd.id);
            memory.asked.remove(&device);
            is_complete = false;
        }
    }
    is_complete
}

/// Publishes any new messages that hold or resume a zone. They are sent to all devices, through every broker. If a message is lost, the
/// device learns of the change from its next lease.
fn publish_zones(shared: &Shared) {
    let changed = deciding::zones_due(&shared.node.kitchen(), &mut shared.memory(), shared.epoch);
    for cmd in changed.iter().filter(|_| shared.quorum.is_recent()) {
        let topic = Topic::All.name(&shared.options.kitchen);
        let publication = Publication::new(topic, encode(cmd), Qos::from(AllCmd::LEAF.qos()));
        shared.links.publish(None, &publication.expiring(ZONE_TTL));
    }
}

/// Returns the index of the broker that delivered the device's last heartbeat. None if the heartbeat is more than 3
/// seconds old, or if the device's will message has arrived since then.
fn link_of(shared: &Shared, device: &DeviceId, mono: Millis) -> Option<usize> {
    let memory = shared.memory();
    memory.pulses.get(device).filter(|p| p.heard_ms + 3_000 > mono && !p.will_arrived).map(|p| p.link)
}

fn publish(shared: &Shared, link: Option<usize>, device: &DeviceId, cmd: &Cmd) -> bool {
    let topic = Topic::Device(device.clone(), Leaf::Cmd).name(&shared.options.kitchen);
    let publication = Publication::new(topic, encode(cmd), Qos::from(Cmd::LEAF.qos()));
    let publication = publication.expiring(Duration::from_millis(cmd.ttl_ms));
    let sent = shared.links.publish(link, &publication);
    if sent {
        shared.published.fetch_add(1, Relaxed);
        debug!(device = %device, instruction = %cmd.id, op = cmd.op.name(), "Instructed {device}");
    }
    sent
}

/// Monitors the devices' heartbeats and this node's own connections. Runs until another node should take charge, and then returns the
/// reason.
pub(super) async fn monitor(shared: Arc<Shared>) -> EndOfTenure {
    let http = brigade_net::tls::PeerHttp::new(&shared.options.peer_dialer);
    let mut reports: (Millis, Vec<HeartbeatReport>) = (0, Vec::new());
    let mut detectors = Detectors::default();
    let mut refreshed_at = 0;
    let mut observer = Observer::default();
    loop {
        task::pause(TICK).await;
        if shared.node.sideline().is_some() {
            return EndOfTenure::Maintenance;
        }
        if shared.node.is_too_slow() {
            return EndOfTenure::Broken;
        }
        let mono = boottime_ms();
        // A handover must not rest on old reports.
        let is_troubled = shared.links.subscribed_at().is_none()
            || shared.node.kitchen().devices().any(|device| device.life == Life::Suspect);
        if is_troubled || reports.0 + ASK_OTHERS_MS <= mono {
            let urls: Vec<String> = locate_reports(&shared.node, &shared.options.peer_dialer).into_values().collect();
            reports = (mono, ask_others_within(shared.node.stretch(ASK_LIMIT), &http, &urls).await);
            shared.promptness.lock().note_reports(&reports.1);
        }
        if refreshed_at + ASK_OTHERS_MS <= mono {
            refreshed_at = mono;
            refresh_headline(&shared, &mut observer);
        }
        let hearing = MonitorInput {
            mono: boottime_ms(),
            in_charge_since: shared.since_ms,
            subscribed_at: shared.links.subscribed_at(),
            others: merged(&reports.1, reports.0),
        };
        report_status(&shared, &reports.1);
        judge_devices(&shared, &hearing).await;
        if hearing.mono >= shared.since_ms + neglect::CONFIRM_MS {
            check_instructions(&shared);
        }
        if let Some((trouble, successor)) = detectors.judge(&shared, &hearing, &reports.1) {
            return EndOfTenure::GaveWay(trouble, successor);
        }
    }
}

fn check_instructions(shared: &Shared) {
    let now = shared.node.now();
    let mono = boottime_ms();
    let lost_ms = neglect::measure_lost_instructions(&shared.node.kitchen(), &shared.memory(), now, mono);
    shared.recorder.lock_receipts().unconfirmed_since = lost_ms.map(|ms| mono.saturating_sub(ms));
}

async fn judge_devices(shared: &Shared, hearing: &MonitorInput) {
    let devices = devices_to_judge(&shared.node.kitchen(), &mut shared.memory(), hearing);
    for device in devices {
        // Each proposal takes time, so read the clock and the latest heartbeats again for each device.
        let now = MonitorInput { mono: boottime_ms(), ..hearing.clone() };
        let verdict = judge_liveness(&shared.node.kitchen(), &mut shared.memory(), &now, &device);
        let Some((life, named)) = verdict else { continue };
        info!(device = %device, "Device {device} is {life:?}");
        let known = shared.propose(Command::JudgeDevice { device: device.clone(), life, named }).await.is_some();
        if known {
            shared.memory().unsettled.remove(&device);
        }
    }
}

fn report_status(shared: &Shared, others: &[HeartbeatReport]) {
    let mut low: Vec<NodeId> = others.iter().filter(|other| other.storage_low).map(|other| other.node).collect();
    low.extend(shared.node.space().is_low().then_some(shared.options.node));
    low.sort_unstable();
    let brokers: Vec<BrokerStatus> = shared
        .links
        .iter()
        .map(|l| BrokerStatus { url: l.url.clone(), connected: l.subscribed_at().is_some() })
        .collect();
    let published = shared.published.swap(0, Relaxed);
    let leases = shared.leases.swap(0, Relaxed);
    let refused = shared.refused.swap(0, Relaxed);
    shared.status.send_if_modified(|s| {
        s.instructions_published += published;
        s.leases_answered += leases;
        s.payloads_refused += refused;
        let changed = s.brokers != brokers || s.storage_low != low;
        s.brokers = brokers;
        s.storage_low = low;
        changed
    });
}
