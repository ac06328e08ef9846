//! Checks that devices and clients are served in time, judging only by what they have recorded.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use anyhow::{Context, Result, ensure};
use brigade_check_history::{Answer, Ask, History, calls};

use super::clients::PROBE_PREFIX;
use super::effects::Injected;
use super::files::BOXES;
use crate::chaos::harness::measure_idle_ms;

/// An order that was sent to one box until that box accepted it.
struct Probe {
    machine: u64,
    span_ms: Range<u64>,
}

impl Probe {
    /// Returns true if the fault has hit the probe's own box by `at_ms`. The client may then have to wait for its own timeout.
    fn has_met(&self, fault: &Injected, at_ms: u64) -> bool {
        fault.touches(self.machine) && fault.span_ms.start <= at_ms && fault.span_ms.end > self.span_ms.start
    }
}

/// Checks each period between two changes of the faults, if at most one box is faulty in it. In such a period, no device may wait longer than
/// `limit_ms` for a lease, and no client of a healthy box for its order. Returns the longest wait.
pub fn check_service(history: &History, faults: &[Injected], end_ms: u64, limit_ms: u64) -> Result<u64> {
    let changes: BTreeSet<u64> = faults.iter().flat_map(|f| [f.span_ms.start, f.span_ms.end]).chain([end_ms]).collect();
    let (probes, mut longest_ms) = (list_probes(history), 0);
    for period in changes.iter().zip(changes.iter().skip(1)).map(|(start, end)| *start..*end) {
        let current: Vec<_> = faults.iter().filter(|fault| fault.span_ms.contains(&period.start)).collect();
        if current.iter().any(|fault| fault.machine != current[0].machine) {
            continue;
        }
        let devices = measure_idle_ms(history, &period).into_iter().map(|(device, ms)| (device.to_owned(), ms));
        let clients = probes.iter().filter(|probe| !faults.iter().any(|fault| probe.has_met(fault, period.start)));
        let clients = clients.map(|Probe { machine, span_ms }| {
            let waited_ms = span_ms.end.min(period.end).saturating_sub(span_ms.start.max(period.start));
            (format!("the order sent to box {machine} at {} ms", span_ms.start), waited_ms)
        });
        for (who, waited_ms) in devices.chain(clients) {
            ensure!(waited_ms <= limit_ms, "{who} waited {waited_ms} ms within {period:?}; the limit is {limit_ms} ms");
            longest_ms = longest_ms.max(waited_ms);
        }
    }
    Ok(longest_ms)
}

/// Returns the time from a fault of the leader until a new one has instructed every device, and each other box has accepted an order.
pub fn measure_failover_ms(history: &History, fault: &Injected) -> Result<u64> {
    let began_ms = fault.span_ms.start;
    let old_epoch =
        history.devices().filter(|(_, fact)| fact.t_ms <= began_ms).filter_map(|(_, fact)| fact.epoch).max();
    let mut ends_ms = Vec::new();
    // The history also has the actions of the cook, who gets no instructions.
    let devices = history.devices().map(|(_, fact)| fact.device.as_str()).filter(|device| *device != "cook");
    for device in devices.collect::<BTreeSet<_>>() {
        let mut facts = history.devices().map(|(_, fact)| fact).filter(|fact| fact.device == device);
        let served = facts.find(|fact| fact.epoch > old_epoch && ["instructed", "answered"].contains(&&*fact.event));
        ends_ms.push(served.with_context(|| format!("no new leader has instructed {device}"))?.t_ms);
    }
    let probes = list_probes(history);
    for machine in BOXES.into_iter().filter(|machine| *machine != fault.machine) {
        let first = probes.iter().filter(|probe| probe.machine == machine && probe.span_ms.start >= began_ms);
        ends_ms.push(first.min_by_key(|probe| probe.span_ms.start).context("a box got no order")?.span_ms.end);
    }
    Ok(ends_ms.into_iter().max().unwrap_or(began_ms) - began_ms)
}

fn list_probes(history: &History) -> Vec<Probe> {
    let mut probes = BTreeMap::new();
    for call in calls(history) {
        if matches!(call.ask, Ask::Place { order, .. } if order.starts_with(PROBE_PREFIX)) {
            let unanswered = Probe { machine: call.node, span_ms: call.from_ms..u64::MAX };
            let probe = probes.entry(call.ask.order()).or_insert(unanswered);
            if let (Some(Answer::Placed { .. }), Some(to_ms)) = (call.answer, call.to_ms) {
                probe.span_ms.end = to_ms;
            }
        }
    }
    probes.into_values().collect()
}
