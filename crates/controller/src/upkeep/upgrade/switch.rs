//! Decides when the kitchen may switch to newer rules, which ends the way back to the older release. `leader::rules` then proposes it.
//!
//! The switch needs a backup that the older release opens. It also needs a decision, if the kitchen has a setting for restarts, or if the
//! node that has postponed the switch is gone. Each node remembers postponements in a file, because early rules can't store them.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use tracing::{info, warn};

use brigade_host::clock::boottime_ms;
use brigade_host::files;
use brigade_kitchen::{Kitchen, Millis, NodeId, Rules};

use super::{Obstacle, Record, is_managed};
use crate::config::shared::RULES_MAX;
use crate::leader::rules::due;
use crate::upkeep::{Member, Upkeep, backups};

/// Name of the file in the data directory.
const FILE: &str = "postponed.json";
/// Pause after a backup, because none of them is ever deleted.
const PAUSE_MS: Millis = 60_000;

type Postponements = BTreeMap<NodeId, Rules>;

#[derive(Default)]
pub(super) struct Progress {
    pub kept_backup: Option<PathBuf>,
    /// No further backup is taken before this time (CLOCK_BOOTTIME).
    retry_at: Millis,
}

pub(super) fn read_postponements(data_dir: &Path) -> Postponements {
    serde_json::from_slice(&std::fs::read(data_dir.join(FILE)).unwrap_or_default()).unwrap_or_default()
}

/// Each member speaks for itself. The postponement of a former member lasts until the switch, or until a member takes it over.
fn merge_postponements(mut known: Postponements, members: &[Member], current: Rules) -> Postponements {
    let is_member = |node: NodeId| members.iter().any(|member| member.node == node);
    for Member { node, report, .. } in members.iter().filter(|member| member.is_responding) {
        known.extend(report.upgrade.postponed.iter().filter(|(other, _)| !is_member(**other)));
        match report.settings.get(RULES_MAX).and_then(|text| text.parse().ok()) {
            Some(max) => known.insert(*node, Rules(max)),
            None => known.remove(node),
        };
    }
    let lowest = known.iter().filter(|(node, _)| is_member(**node)).map(|(_, max)| *max).min();
    known.retain(|node, max| *max >= current && (is_member(*node) || lowest.is_none_or(|lowest| lowest > *max)));
    known
}

impl Upkeep {
    /// Returns the rules that all members support, or what the switch waits for. None if there is no upgrade to finish.
    pub(crate) fn find_finishable_rules(&self) -> Result<Option<Rules>, Obstacle> {
        let current = self.node.with_kitchen(Kitchen::rules);
        let heard = self.node.watch_rules().borrow().clone();
        let Some(newest) = heard.values().copied().chain([Rules::NEWEST]).max().filter(|newest| *newest > current)
        else {
            return Ok(None);
        };
        let wait = |why: String| Err(Obstacle(why));
        let members = self.list_members();
        for Member { node, is_responding, report, .. } in &members {
            if let Some(why) = self.explain_old_release(*node) {
                return wait(why);
            }
            let is_old = heard.get(node).is_none_or(|rules| *rules <= current);
            match report.settings.contains_key(RULES_MAX) {
                _ if !is_responding => return wait(format!("node {node} does not report: start it, or replace it")),
                true if is_old => return wait(format!("node {node} has rules_max: remove that, and restart the node")),
                false if is_old => return wait(format!("node {node} does not support rules version {newest} yet")),
                _ if report.upgrade.installed.is_some() => return wait(format!("node {node} has another program")),
                _ => {}
            }
        }
        match self.node.with_kitchen(Record::read).turn {
            Some(turn) => wait(format!("node {} is restarting", turn.node)),
            None => Ok(due(current, members.iter().map(|member| member.node), &heard)),
        }
    }

    /// Returns the rules to which head office may order the switch.
    pub(crate) fn find_orderable_rules(&self) -> Option<Rules> {
        self.node.with_kitchen(is_managed).then(|| self.find_finishable_rules().ok()?)?
    }

    /// Records the decision to switch, on the leader. Fails if the backup has failed.
    pub(crate) fn decide_switch(&self, to: Rules) -> Result<(), Obstacle> {
        self.status.send_modify(|status| status.decided_rules = Some(to));
        let failure = self.upgrade.report.lock().backup_failure.clone();
        failure.map_or(Ok(()), |why| Err(Obstacle(format!("the backup is repeated each minute, because {why}"))))
    }

    /// Remembers the postponements. On the leader, takes the backup and allows the switch, once nothing else stands in its way.
    pub(in crate::upkeep) async fn follow_switch(&self) {
        let current = self.node.with_kitchen(Kitchen::rules);
        self.remember_postponements(current);
        let Some(to) = self.find_permitted_rules(current) else {
            self.upgrade.report.lock().backup_failure = None;
            return self.allow_rules(Rules::OLDEST);
        };
        if self.status.borrow().allowed_rules == Some(to) || boottime_ms() < self.upgrade.switch.lock().retry_at {
            return;
        }
        let written = backups::keep_backup(self.node.clone(), &self.config, current).await;
        self.upgrade.switch.lock().retry_at = boottime_ms() + PAUSE_MS;
        self.upgrade.report.lock().backup_failure = written.as_ref().err().map(ToString::to_string);
        match written {
            Ok(path) => {
                info!("Kept {} for a return to rules version {current}", path.display());
                self.upgrade.switch.lock().kept_backup = Some(path);
                self.allow_rules(self.find_permitted_rules(current).unwrap_or(Rules::OLDEST));
            }
            Err(error) => {
                warn!(
                    "The kitchen keeps rules version {current}, because the backup before the switch failed: {error}"
                );
            }
        }
    }

    /// Returns the rules to which this node, as the leader, may switch once it has a backup.
    fn find_permitted_rules(&self, current: Rules) -> Option<Rules> {
        let heard = self.node.watch_rules().borrow().clone();
        let Some(to) = due(current, self.node.peers().into_keys(), &heard).filter(|_| self.node.is_leading()) else {
            // A decision is about one upgrade, and must not wait for a later one.
            self.status.send_if_modified(|status| status.decided_rules.take().is_some());
            return None;
        };
        let is_postponed = self.upgrade.report.lock().postponed.values().any(|max| *max < to);
        let is_decided = self.status.borrow().decided_rules == Some(to);
        match is_postponed || self.node.with_kitchen(is_managed) {
            true => self.find_finishable_rules().ok()?.filter(|_| is_decided),
            false => Some(to),
        }
    }

    fn allow_rules(&self, rules: Rules) {
        self.status.send_if_modified(|status| status.allowed_rules.replace(rules) != Some(rules));
    }

    fn remember_postponements(&self, current: Rules) {
        let known = self.upgrade.report.lock().postponed.clone();
        let merged = merge_postponements(known.clone(), &self.list_members(), current);
        if merged != known {
            let json = serde_json::json!(merged).to_string();
            if let Err(error) = files::replace(&self.config.data_dir.join(FILE), json, files::PRIVATE) {
                warn!(%error, "Could not store which nodes postpone the upgrade: {error}");
            }
            self.upgrade.report.lock().postponed = merged;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn member(node: NodeId, rules_max: Option<u32>, remembered: &[(NodeId, u32)]) -> Member {
        let mut member = Member { node, is_witness: false, is_responding: true, report: Default::default() };
        member.report.settings.extend(rules_max.map(|max| (RULES_MAX.to_owned(), max.to_string())));
        member.report.upgrade.postponed.extend(remembered.iter().map(|(node, max)| (*node, Rules(*max))));
        member
    }

    #[test]
    fn postponement_outlives_its_node_until_the_switch_or_a_successor() {
        let merge = |members: &[Member], current| merge_postponements([(1, Rules(9))].into(), members, Rules(current));
        let kept = Postponements::from([(1, Rules(9))]);
        assert_eq!(merge(&[Member { is_responding: false, ..member(1, None, &[]) }], 9), kept, "the node is down");
        assert_eq!(merge(&[member(2, None, &[])], 9), kept, "the node was removed");
        assert_eq!(
            merge_postponements([].into(), &[member(2, None, &[(1, 9)])], Rules(9)),
            kept,
            "a new node hears it"
        );
        assert_eq!(merge(&[member(1, None, &[]), member(2, None, &[(1, 9)])], 9), [].into(), "the node has ended it");
        assert_eq!(merge(&[member(4, Some(9), &[(1, 9)])], 9), [(4, Rules(9))].into(), "its successor has it");
        assert_eq!(merge(&[member(2, None, &[(1, 9)])], 11), [].into(), "the kitchen has switched");
    }
}
