//! Detects that another node is better connected to the devices than the node in charge. The tenure's monitor and the simulation call it.

use brigade_kitchen::{DeviceId, Kitchen, Millis};

use super::succession::Trouble;
use crate::leader::liveness::heartbeats::HeartbeatReport;
use crate::leader::liveness::monitor::MonitorInput;
use crate::leader::memory::Memory;

/// How long the node in charge may go without a broker connection before it hands over leadership, in milliseconds.
pub(crate) const NO_BROKER_MS: Millis = 1_000;

/// How long another replica may hear from more devices than the node in charge, in milliseconds. A device that can switch to a better
/// broker does so first.
pub(crate) const DEAF_MS: Millis = 1_200;

/// Evidence is forgotten after a gap of this length. Devices that try one broker after another cause shorter gaps.
const GAP_MS_MAX: Millis = 5_000;

/// Longest time that one check can add to the evidence. A longer interval means that this node itself stood still.
const CHECK_MS_MAX: Millis = 700;

/// Tracks how long this node has been impaired: either it has no broker connection, or it hears from fewer devices than another replica.
#[derive(Clone, Copy, Debug, Default)]
pub struct ImpairmentDetector {
    alone: Suspicion,
    deaf: Suspicion,
}

impl ImpairmentDetector {
    /// Compares this node's broker connections and received heartbeats with those of the other replicas. Reports
    /// trouble if this node's connectivity has been worse than another replica's for too long.
    pub fn judge(
        &mut self,
        kitchen: &Kitchen,
        memory: &Memory,
        hearing: &MonitorInput,
        others: &[HeartbeatReport],
    ) -> Option<Trouble> {
        let is_alone = hearing.subscribed_at.is_none() && others.iter().any(|report| report.listening);
        let is_deaf = hears_fewer_devices(kitchen, memory, hearing, others);
        let alone_ms = self.alone.observe(is_alone, hearing.mono);
        let deaf_ms = self.deaf.observe(is_deaf, hearing.mono);
        (alone_ms >= NO_BROKER_MS).then_some(Trouble::NoBroker).or((deaf_ms >= DEAF_MS).then_some(Trouble::Deaf))
    }
}

/// Adds up the time for which a condition has held, across short gaps.
#[derive(Clone, Copy, Debug, Default)]
pub(in crate::leader) struct Suspicion {
    total_ms: Millis,
    checked_at: Millis,
    held_at: Option<Millis>,
}

impl Suspicion {
    /// Returns the total in milliseconds, or 0 if the condition does not hold now.
    pub(crate) fn observe(&mut self, holds: bool, now: Millis) -> Millis {
        let passed_ms = now.saturating_sub(std::mem::replace(&mut self.checked_at, now)).min(CHECK_MS_MAX);
        if !holds {
            return 0;
        }
        let is_continued = self.held_at.replace(now).is_some_and(|at| now <= at + GAP_MS_MAX);
        self.total_ms = if is_continued { self.total_ms + passed_ms } else { 0 };
        self.total_ms
    }
}

fn hears_fewer_devices(kitchen: &Kitchen, memory: &Memory, hearing: &MonitorInput, others: &[HeartbeatReport]) -> bool {
    let measure_age = |at: Millis| hearing.mono.saturating_sub(at);
    let own = count_heard(kitchen, |id| memory.pulses.get(id).map(|pulse| measure_age(pulse.heard_ms)));
    // A report ages too. A device that has died since must not count for the other node.
    let find_age = |report: &HeartbeatReport, id: &DeviceId| {
        Some(hearing.others.get(id).map_or(0, |at| measure_age(*at)).max(*report.ages_ms.get(id)?))
    };
    own < kitchen.devices().count() && others.iter().any(|report| count_heard(kitchen, |id| find_age(report, id)) > own)
}

/// Counts the kitchen's devices whose last heartbeat is less than three heartbeat intervals old.
pub(super) fn count_heard(kitchen: &Kitchen, ages: impl Fn(&DeviceId) -> Option<Millis>) -> usize {
    kitchen.devices().filter(|d| ages(&d.id).is_some_and(|age| age < 3 * d.facts.heartbeat_ms.max(1))).count()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the time at which a condition that holds for 600 ms of each period has added up to `DEAF_MS`.
    fn find_verdict(period_ms: Millis) -> Option<Millis> {
        let mut suspicion = Suspicion::default();
        (0..60_000).step_by(200).find(|now| suspicion.observe(now % period_ms < 600, *now) >= DEAF_MS)
    }

    #[test]
    fn evidence_survives_short_gaps_but_not_long_ones() {
        assert_eq!([600, 2_000, 6_000].map(find_verdict), [Some(1_200), Some(4_000), None]);
    }
}
