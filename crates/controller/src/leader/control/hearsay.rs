//! Asks the other nodes what the devices have told them. `control` combines that with this node's own evidence.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use tokio::task::JoinSet;
use tokio::time::timeout;

use brigade_kitchen::{Millis, NodeId};
use brigade_net::tls::{Dialer, PeerHttp};
use brigade_replica::RaftNode;

use super::contact::is_deposed;
use crate::headline::Control;
use crate::leader::liveness::heartbeats::{HeartbeatReport, fetch_report, locate_reports};

/// Interval at which the leader is asked while nothing seems wrong.
const ASK_LEADER_MS: Millis = 800;

/// Timeout for another node's report. It includes a TLS handshake with a distant witness.
const ASK_TIMEOUT: Duration = Duration::from_secs(1);

/// Age at which another node's report is dropped.
const REPORT_MS_MAX: Millis = 3_000;

/// The other nodes' reports. Each node is asked on its own, so that a silent one delays nothing.
pub(super) struct Peers {
    http: PeerHttp,
    dialer: Dialer,
    requests: JoinSet<(NodeId, Millis, Option<HeartbeatReport>)>,
    asked: BTreeSet<NodeId>,
    asked_at: Millis,
    /// The latest known leader. Its report still counts during an election. A deposed leader knows none: the devices may have left it for
    /// its successor, so their silence proves nothing.
    leader: Option<NodeId>,
    /// Each node's latest report, with the time of the request.
    reports: BTreeMap<NodeId, (Millis, HeartbeatReport)>,
}

impl Peers {
    pub(crate) fn new(dialer: Dialer) -> Self {
        let http = PeerHttp::new(&dialer);
        Self {
            http,
            dialer,
            requests: JoinSet::new(),
            asked: BTreeSet::new(),
            asked_at: 0,
            leader: None,
            reports: BTreeMap::new(),
        }
    }

    /// Asks all nodes at once if `is_urgent`, and otherwise only the leader from time to time.
    pub(crate) fn ask(&mut self, node: &RaftNode, is_urgent: bool, now: Millis) {
        self.leader = node.leader().map(|leader| leader.node).or(self.leader).filter(|_| !is_deposed(node));
        if !is_urgent && now < self.asked_at + ASK_LEADER_MS {
            return;
        }
        self.asked_at = now;
        for (peer, url) in locate_reports(node, &self.dialer) {
            if (is_urgent || Some(peer) == self.leader) && self.asked.insert(peer) {
                let request = timeout(node.stretch(ASK_TIMEOUT), fetch_report(self.http.clone(), url));
                self.requests.spawn(async move { (peer, now, request.await.ok().flatten()) });
            }
        }
    }

    /// Returns the times of the leases that the other nodes know of. An age counts from the request, so evidence never grows younger.
    pub(crate) fn collect(&mut self, now: Millis) -> Vec<Millis> {
        while let Some(Ok((peer, asked_at, report))) = self.requests.try_join_next() {
            self.asked.remove(&peer);
            self.reports.extend(report.map(|report| (peer, (asked_at, report))));
        }
        self.reports.retain(|_, (asked_at, _)| now < *asked_at + REPORT_MS_MAX);
        self.reports.values().filter_map(|(asked_at, report)| asked_at.checked_sub(report.obeyed_ms?)).collect()
    }

    /// Returns the time since which the leader has seen a standstill behind confirmed leases.
    pub(crate) fn find_neglect(&self) -> Option<Millis> {
        let (asked_at, report) = self.reports.get(&self.leader?)?;
        Some(asked_at.saturating_sub(report.neglected_ms?))
    }

    /// Returns the reason why no device has confirmed a lease.
    pub(crate) fn find_cause(&self, node: &RaftNode, own: HeartbeatReport) -> Control {
        let own = own.with_node_state(node);
        let all = || self.reports.values().map(|(_, report)| report).chain([&own]);
        let leader = all().find(|report| Some(report.node) == self.leader);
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
