//! Decides when to log that a member is unreachable: when the outage starts, once a minute while it lasts, and when it ends.

use std::collections::BTreeMap;

use brigade_kitchen::NodeId;

const REMINDER_MS: u64 = 60_000;

#[derive(Default)]
pub(super) struct Outages(BTreeMap<NodeId, Outage>);

struct Outage {
    began_ms: u64,
    logged_ms: Option<u64>,
}

impl Outages {
    /// Records a failure to reach a member, and returns a message to log if one is due. A single failure is not logged, because the member
    /// may still be starting.
    pub(crate) fn record_failure(&mut self, node: NodeId, now_ms: u64) -> Option<String> {
        let outage = self.0.entry(node).or_insert(Outage { began_ms: now_ms, logged_ms: None });
        let line = match outage.logged_ms {
            None if now_ms > outage.began_ms => format!("Node {node} is unreachable"),
            Some(logged_ms) if now_ms >= logged_ms + REMINDER_MS => {
                format!("Node {node} has been unreachable for {} s", (now_ms - outage.began_ms) / 1_000)
            }
            Some(_) | None => return None,
        };
        outage.logged_ms = Some(now_ms);
        Some(line)
    }

    /// Returns the nodes that have been unreachable for at least `span_ms`.
    pub(crate) fn list_unreachable(&self, span_ms: u64, now_ms: u64) -> Vec<NodeId> {
        self.0.iter().filter(|(_, outage)| outage.began_ms + span_ms <= now_ms).map(|(node, _)| *node).collect()
    }

    /// Returns a recovery message to log, but only if the member's outage was logged.
    pub(crate) fn record_success(&mut self, node: NodeId, now_ms: u64) -> Option<String> {
        let outage = self.0.remove(&node).filter(|outage| outage.logged_ms.is_some())?;
        Some(format!("Node {node} is reachable again after {} s", (now_ms - outage.began_ms) / 1_000))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_outage_is_logged_once_a_minute() {
        let mut outages = Outages::default();
        let logged: Vec<u64> = (0..180).filter(|s| outages.record_failure(3, s * 1_000).is_some()).collect();
        assert_eq!(logged, [1, 61, 121]);
        assert_eq!(outages.record_success(3, 180_000).unwrap(), "Node 3 is reachable again after 180 s");
        assert_eq!(outages.record_failure(3, 181_000), None);
        assert_eq!(outages.record_success(3, 182_000), None);
    }
}
