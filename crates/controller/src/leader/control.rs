//! Answers one question on every node: are the devices obeying a current controller? `node.rs` starts this task.
//!
//! A device accepts leases only from the newest epoch, and confirms them in its heartbeats. A node that hears no confirmation itself, such
//! as a witness, asks the others. The answer must never affect votes or leases.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};
use tracing::info;

use brigade_kitchen::{Command, Device, Kitchen, Life, Millis, NodeId, Standing};
use brigade_net::clock::boottime_ms;
use brigade_net::tls::{Dialer, PeerHttp};
use brigade_replica::RaftNode;

use super::Status;
use super::heartbeats::{HeartbeatRecorder, HeartbeatReport, fetch_report, locate_reports};
use super::receipts::Leased;
use crate::headline::Control;

const CHECK_EVERY: Duration = Duration::from_millis(200);

/// A device confirms a lease with its next heartbeat, so the newest known lease is normally up to two intervals old. It counts for this
/// much longer, which covers a failover.
const SPARE_MS: Millis = 1_500;

/// Devices with quicker heartbeats get the times of this interval, because a failover is no quicker for them.
const HEARTBEAT_MS_MIN: Millis = 1_000;

/// Timeout for another node's report. It includes a TLS handshake with a distant witness.
const ASK_TIMEOUT: Duration = Duration::from_secs(1);

/// Age at which another node's report is dropped.
const REPORT_MS_MAX: Millis = 3_000;

/// Number of attempts to record a standstill, one a second. Reports count a repeated record once.
const RECORD_ATTEMPTS: usize = 5;

/// Keeps `Status::control` up to date until this future is dropped, and records each standstill that this node ends.
pub(crate) async fn follow(
    node: RaftNode,
    dialer: Dialer,
    recorder: Arc<HeartbeatRecorder>,
    status: Arc<watch::Sender<Status>>,
) {
    let mut peers = Peers::new(dialer);
    let mut evidence = Evidence::default();
    let mut records = JoinSet::new();
    loop {
        let now = boottime_ms();
        let (is_in_charge, tenure) = (status.borrow().in_charge, status.borrow().tenures);
        evidence.note_tenure(is_in_charge.then_some(tenure), now);
        evidence.note_devices(node.with_kitchen(find_quickest_heartbeat_ms), now);
        let mut receipts = recorder.lock_receipts().take();
        node.with_kitchen(|kitchen| receipts.retain(|leased| kitchen.device(&leased.device).is_some_and(is_own)));
        peers.collect(now).into_iter().for_each(|at| evidence.note_hearsay(at));
        for standstill in receipts.iter().filter_map(|leased| evidence.note_lease(leased)) {
            records.spawn(record_standstill(node.clone(), standstill));
        }
        while records.try_join_next().is_some() {}
        recorder.lock_receipts().obeyed_at = evidence.obeyed_at;
        if evidence.is_overdue(0, now) {
            peers.ask(&node, now);
        }
        let control = conclude(&node, &evidence, now).unwrap_or_else(|| peers.find_cause(&node, recorder.report()));
        status.send_if_modified(|status| std::mem::replace(&mut status.control, control) != control);
        sleep(CHECK_EVERY).await;
    }
}

fn is_own(device: &Device) -> bool {
    device.standing != Standing::Retired && device.uncontrolled.is_none()
}

/// Returns None if no device is expected to send heartbeats.
fn find_quickest_heartbeat_ms(kitchen: &Kitchen) -> Option<Millis> {
    let expected = kitchen.devices().filter(|device| is_own(device) && device.life != Life::Lost);
    expected.map(|device| device.facts.heartbeat_ms.max(HEARTBEAT_MS_MIN)).min()
}

/// Returns None if devices should have confirmed a lease, and none has.
fn conclude(node: &RaftNode, evidence: &Evidence, now: Millis) -> Option<Control> {
    let kitchen = node.kitchen();
    // Under older rules, the node in charge may be of a release that shares no evidence.
    if !kitchen.rules().records_standstills() || kitchen.devices().all(|device| device.standing == Standing::Retired) {
        Some(Control::Unobserved)
    } else if evidence.heartbeat_ms.is_none() {
        Some(Control::DevicesOff)
    } else {
        (!evidence.is_overdue(SPARE_MS, now)).then_some(Control::Obeyed)
    }
}

async fn record_standstill(node: RaftNode, span: Range<Millis>) {
    let duration_ms = span.end - span.start;
    info!(duration_ms, "The devices had no lease for {duration_ms} ms");
    for _ in 0..RECORD_ATTEMPTS {
        let (epoch, rules) = node.with_kitchen(|kitchen| (kitchen.epoch(), kitchen.rules()));
        let command = Command::NoteStandstill { ended_ms_ago: boottime_ms().saturating_sub(span.end), duration_ms };
        if !rules.records_standstills() || node.propose(command, Some(epoch)).await.is_ok() {
            return;
        }
        sleep(Duration::from_secs(1)).await;
    }
}

/// The leases that are known to have arrived. All times are in milliseconds (CLOCK_BOOTTIME).
#[derive(Default)]
struct Evidence {
    obeyed_at: Option<Millis>,
    /// The shortest heartbeat interval of the devices that are switched on.
    heartbeat_ms: Option<Millis>,
    /// The latest check at which no device was switched on. The first one needs time for its first lease.
    idle_at: Option<Millis>,
    /// The number of this node's current tenure, and the check before its start.
    tenure: Option<(u64, Millis)>,
    checked_at: Millis,
}

impl Evidence {
    fn note_tenure(&mut self, tenure: Option<u64>, now: Millis) {
        if self.tenure.map(|(number, _)| number) != tenure {
            self.tenure = tenure.map(|number| (number, self.checked_at));
        }
        self.checked_at = now;
    }

    fn note_devices(&mut self, heartbeat_ms: Option<Millis>, now: Millis) {
        self.heartbeat_ms = heartbeat_ms;
        if heartbeat_ms.is_none() {
            self.idle_at = Some(now);
        }
    }

    /// Records another node's evidence. The node in charge must hear of its own leases itself, or it would miss the end of a standstill.
    fn note_hearsay(&mut self, obeyed_at: Millis) {
        if self.tenure.is_none_or(|(_, since)| obeyed_at < since) {
            self.obeyed_at = self.obeyed_at.max(Some(obeyed_at));
        }
    }

    /// Returns the standstill that this lease has ended, if this node has granted it.
    fn note_lease(&mut self, leased: &Leased) -> Option<Range<Millis>> {
        let before = self.obeyed_at;
        self.obeyed_at = before.max(Some(leased.at));
        // A device that has just been switched on has not been waiting.
        let before = before.filter(|before| leased.booted_at <= *before)?;
        let (_, since) = self.tenure.filter(|(_, since)| *since <= leased.at)?;
        let heartbeat_ms = self.heartbeat_ms.unwrap_or(HEARTBEAT_MS_MIN);
        // One lost heartbeat is no standstill, unless the leader has changed. Hearsay can be two intervals behind.
        let normal_ms = match (leased.is_inferred, before < since) {
            (true, _) => 2 * heartbeat_ms + SPARE_MS,
            (false, true) => 5 * heartbeat_ms / 4,
            (false, false) => 5 * heartbeat_ms / 2,
        };
        (leased.at > before + normal_ms).then_some(before..leased.at)
    }

    /// Returns true if a device should have confirmed a lease more than `spare_ms` ago.
    fn is_overdue(&self, spare_ms: Millis, now: Millis) -> bool {
        let latest = self.obeyed_at.max(self.idle_at);
        self.heartbeat_ms.is_some_and(|heartbeat_ms| latest.is_none_or(|at| now > at + 2 * heartbeat_ms + spare_ms))
    }
}

/// The other nodes' reports. Each node is asked on its own, so that a silent one delays nothing.
struct Peers {
    http: PeerHttp,
    dialer: Dialer,
    requests: JoinSet<(NodeId, Millis, Option<HeartbeatReport>)>,
    asked: BTreeSet<NodeId>,
    /// Each node's latest report, with the time of the request.
    reports: BTreeMap<NodeId, (Millis, HeartbeatReport)>,
}

impl Peers {
    fn new(dialer: Dialer) -> Self {
        let http = PeerHttp::new(&dialer);
        Self { http, dialer, requests: JoinSet::new(), asked: BTreeSet::new(), reports: BTreeMap::new() }
    }

    fn ask(&mut self, node: &RaftNode, now: Millis) {
        for (peer, url) in locate_reports(node, &self.dialer) {
            if self.asked.insert(peer) {
                let request = timeout(ASK_TIMEOUT, fetch_report(self.http.clone(), url));
                self.requests.spawn(async move { (peer, now, request.await.ok().flatten()) });
            }
        }
    }

    /// Returns the times of the leases that the other nodes know of. An age counts from the request, so evidence never grows younger.
    fn collect(&mut self, now: Millis) -> Vec<Millis> {
        while let Some(Ok((peer, asked_at, report))) = self.requests.try_join_next() {
            self.asked.remove(&peer);
            self.reports.extend(report.map(|report| (peer, (asked_at, report))));
        }
        self.reports.retain(|_, (asked_at, _)| now < *asked_at + REPORT_MS_MAX);
        self.reports.values().filter_map(|(asked_at, report)| asked_at.checked_sub(report.obeyed_ms?)).collect()
    }

    /// Returns the reason why no device has confirmed a lease.
    fn find_cause(&self, node: &RaftNode, own: HeartbeatReport) -> Control {
        let own = own.with_node_state(node);
        let all = || self.reports.values().map(|(_, report)| report).chain([&own]);
        let leader = node.leader().and_then(|leader| all().find(|report| report.node == leader.node));
        // The age of a lease tells a device that keeps asking from one that fell silent just after its last lease.
        let is_asking = |report: &HeartbeatReport| {
            let limit_ms = report.obeyed_ms.map_or(Millis::MAX, |ms| ms / 2).min(2 * REPORT_MS_MAX);
            report.ages_ms.values().any(|age| *age < limit_ms)
        };
        match leader {
            None => Control::Unknown,
            Some(leader) if !leader.listening && all().any(|report| report.listening) => Control::NoBroker,
            Some(_) if all().any(is_asking) => Control::Unanswered,
            Some(_) => Control::Silent,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lease(at: Millis) -> Leased {
        Leased { device: "oven1".parse().unwrap(), at, booted_at: 0, is_inferred: false }
    }

    fn take_charge_at(now: Millis) -> Evidence {
        let mut evidence = Evidence { heartbeat_ms: Some(1_000), checked_at: now, ..Evidence::default() };
        evidence.note_tenure(Some(1), now);
        evidence
    }

    #[test]
    fn standstill_runs_from_last_lease_to_next() {
        let mut evidence = take_charge_at(16_900);
        let leases = [9_000, 10_000, 17_000, 9_500, 18_000, 20_000, 25_000].map(lease);
        let standstills: Vec<_> = leases.iter().filter_map(|leased| evidence.note_lease(leased)).collect();
        assert_eq!(standstills, [10_000..17_000, 20_000..25_000]);
        assert_eq!(evidence.note_lease(&Leased { booted_at: 89_000, ..lease(90_000) }), None, "it was switched off");
    }

    #[test]
    fn evidence_is_missing_at_start_and_expires() {
        let mut evidence = take_charge_at(10_000);
        assert!(evidence.is_overdue(SPARE_MS, 10_000));
        evidence.note_lease(&lease(10_000));
        assert_eq!([13_500, 13_501].map(|now| evidence.is_overdue(SPARE_MS, now)), [false, true]);
    }
}
