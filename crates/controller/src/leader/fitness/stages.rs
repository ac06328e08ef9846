//! Finds the stages at which work waits on the node in charge, and asks `succession` what to do. The tenure's monitor calls it.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering::Relaxed;
use std::time::Duration;

use brigade_kitchen::{Kitchen, Millis, NodeId};
use brigade_replica::{Diagnosis, Stage};

use super::impairment::{ImpairmentDetector, Suspicion, count_heard};
use super::succession::{Candidate, Trouble, choose_successor};
use crate::headline::Control;
use crate::leader::control::find_quickest_heartbeat_ms;
use crate::leader::liveness::heartbeats::HeartbeatReport;
use crate::leader::liveness::monitor::MonitorInput;
use crate::leader::tenure::Shared;

/// The stages that only the node in charge can measure.
pub(in crate::leader) const STAGES: [Stage; 5] =
    [Stage::Received, Stage::Acknowledged, Stage::Sent, Stage::Confirmed, Stage::Printed];

/// How long work may wait at a stage. Each limit exceeds the time in which the evidence is renewed.
const LIMITS: [(Trouble, Duration); 3] = [
    // A probe, and the greeting that reports it.
    (Trouble::Uncallable, Duration::from_secs(3)),
    // The timeout of a request, after which an outage of the backend is known.
    (Trouble::Unacknowledged, Duration::from_secs(12)),
    // This node's next question to the printer.
    (Trouble::NoPrinter, Duration::from_secs(5)),
];

/// How long this node's leases may go unconfirmed after its turn, in milliseconds.
const UNHEARD_MS: Millis = 600;

/// Time in charge before a full disk or a standstill without a cause counts, in milliseconds. The earlier leader's report arrives by then.
const SETTLE_MS: Millis = 2_000;

/// The detectors of one tenure.
#[derive(Default)]
pub(in crate::leader) struct Detectors {
    impairment: ImpairmentDetector,
    unheard: Suspicion,
    /// Since when this node has been able to answer devices that ask, in milliseconds (CLOCK_BOOTTIME).
    able_since: Option<Millis>,
}

impl Detectors {
    /// Returns the trouble for which this node must give way now, and its successor. `reports` are those of the other nodes.
    pub(in crate::leader) fn judge(
        &mut self,
        shared: &Shared,
        hearing: &MonitorInput,
        reports: &[HeartbeatReport],
    ) -> Option<(Trouble, NodeId)> {
        let in_charge_ms = hearing.mono.saturating_sub(shared.since_ms);
        let diagnoses = shared.node.list_diagnoses();
        note_waiting_work(shared, &diagnoses);
        // A sidelined node may receive heartbeats, but it can't take charge.
        let eligible: Vec<_> =
            reports.iter().filter(|it| shared.node.sideline_of(it.node).is_none()).cloned().collect();
        let impaired = self.impairment.judge(&shared.node.kitchen(), &shared.memory(), hearing, &eligible);
        let is_settled = in_charge_ms >= SETTLE_MS;
        let is_stuck = shared.status.borrow().is_cooking_stuck;
        let detected = [
            impaired,
            self.is_unheard(shared, hearing.mono).then_some(Trouble::Unheard),
            (is_settled && is_stuck).then_some(Trouble::NoProgress),
            (is_settled && has_odd_access(shared, shared.options.node)).then_some(Trouble::OddAccess),
            (is_settled && shared.node.space().is_low()).then_some(Trouble::LowDisk),
        ];
        let overdue = LIMITS.into_iter().filter(|(trouble, limit)| shared.node.measure_wait(trouble.stage()) >= *limit);
        let troubles: Vec<Trouble> =
            detected.into_iter().flatten().chain(overdue.map(|(trouble, _)| trouble)).collect();
        let verdict = troubles.iter().find_map(|trouble| {
            let own = describe_node(shared, &shared.recorder.report().with_node_state(&shared.node), &diagnoses);
            let others = list_candidates(shared, &eligible, &diagnoses);
            Some((*trouble, choose_successor(*trouble, &own, in_charge_ms, &others)?))
        });
        // The file, the disk and the printer have sentences of their own.
        let explained = [Trouble::OddAccess, Trouble::LowDisk, Trouble::NoPrinter];
        let stuck = troubles.iter().find(|it| verdict.is_none() && !explained.contains(it));
        shared.node.update_diagnosis(|own| own.stuck_stage = stuck.map(|trouble| trouble.stage().as_str().to_owned()));
        verdict
    }

    /// Returns true if this node sends leases or instructions in vain, for example because a broker's access list discards them.
    fn is_unheard(&mut self, shared: &Shared, now: Millis) -> bool {
        let control = shared.status.borrow().control;
        // A new cluster sends no lease while it listens for rivals.
        let is_able = matches!(control, Control::Obeyed | Control::Unanswered)
            && shared.node.is_heard_within(2 * shared.node.measure_election_timeout())
            && shared.links.presence.is_claiming();
        self.able_since = is_able.then(|| self.able_since.unwrap_or(now));
        // A device confirms the answer to one heartbeat with the next.
        let turn_ms = shared.node.with_kitchen(find_quickest_heartbeat_ms).map(|heartbeat_ms| 2 * heartbeat_ms);
        let has_had_turn = self.able_since.zip(turn_ms).is_some_and(|(since, turn_ms)| now >= since + turn_ms);
        self.unheard.observe(has_had_turn && control == Control::Unanswered && shared.quorum.is_recent(), now)
            >= UNHEARD_MS
    }
}

/// Adds this tenure's stages to the node's measure of progress.
fn note_waiting_work(shared: &Shared, diagnoses: &BTreeMap<NodeId, Diagnosis>) {
    let node = &shared.node;
    let own = node.node_id();
    let others = || diagnoses.iter().filter(|(id, _)| **id != own).map(|(_, diagnosis)| diagnosis);
    let is_uncallable = others().next().is_some() && others().all(|other| other.unreached_peers.contains(&own));
    node.note_waiting(Stage::Received, is_uncallable.then_some(0));

    // In poll mode, the backend calls any node. In an outage, the other nodes' routes have failed too.
    let is_calling = shared.options.backend.as_ref().is_some_and(|backend| !backend.urls.is_empty());
    let is_in_outage = shared.status.borrow().backend.as_ref().is_some_and(|backend| backend.is_in_outage);
    let now = node.now();
    let find_oldest = |kitchen: &Kitchen| kitchen.find_order_awaiting_backend(now).map(|order| order.number);
    let is_able = is_calling && !is_in_outage && shared.links.presence.is_claiming();
    node.note_waiting(Stage::Acknowledged, is_able.then(|| node.with_kitchen(find_oldest)).flatten());

    let dispatched = shared.dispatched.load(Relaxed);
    // `impairment` is quicker to judge a node without a broker, and knows whether another one would do better.
    let is_unsent = dispatched < node.applied_index() && shared.may_send() && shared.links.presence.is_claiming();
    node.note_waiting(Stage::Sent, is_unsent.then_some(dispatched));
    node.note_waiting(Stage::Confirmed, shared.status.borrow().standstill_since);

    let is_unprinted = diagnoses[&own].reaches_printer == Some(false)
        && others().any(|other| other.reaches_printer == Some(true))
        && node.with_kitchen(|kitchen| kitchen.print_queue().is_some_and(|queue| !queue.labels.is_empty()));
    node.note_waiting(Stage::Printed, is_unprinted.then_some(0));
}

/// Returns the nodes that have a broker, and can call enough others to be elected.
fn list_candidates(
    shared: &Shared,
    reports: &[HeartbeatReport],
    diagnoses: &BTreeMap<NodeId, Diagnosis>,
) -> Vec<Candidate> {
    let eligible = shared.node.eligible_successors();
    let voters = shared.node.status().voters;
    let has_majority = |it: &Candidate| {
        2 * voters.keys().filter(|voter| !it.diagnosis.unreached_peers.contains(voter)).count() > voters.len()
    };
    let ready = reports.iter().filter(|report| report.listening && eligible.contains(&report.node));
    ready.map(|report| describe_node(shared, report, diagnoses)).filter(has_majority).collect()
}

fn describe_node(shared: &Shared, report: &HeartbeatReport, diagnoses: &BTreeMap<NodeId, Diagnosis>) -> Candidate {
    let heard = count_heard(&shared.node.kitchen(), |id| report.ages_ms.get(id).copied());
    let diagnosis =
        Diagnosis { is_disk_low: report.storage_low, ..diagnoses.get(&report.node).cloned().unwrap_or_default() };
    Candidate { node: report.node, heard, has_odd_access: has_odd_access(shared, report.node), diagnosis }
}

fn has_odd_access(shared: &Shared, node: NodeId) -> bool {
    shared.status.borrow().odd_access.contains(&node)
}
