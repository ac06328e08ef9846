//! Decides when the kitchen may switch to newer rules, which ends the way back to the older release. `leader::rules` then proposes it.
//!
//! The switch needs a person's decision, and a backup that the older release opens.

use std::path::PathBuf;

use tracing::{info, warn};

use brigade_host::clock::boottime_ms;
use brigade_kitchen::{Kitchen, Millis, Rules};

use super::{Obstacle, Record};
use crate::config::shared::RULES_MAX;
use crate::leader::rules::due;
use crate::upkeep::{Member, Upkeep, backups};

/// Pause after a backup, because none of them is ever deleted.
const PAUSE_MS: Millis = 60_000;

#[derive(Default)]
pub(super) struct Progress {
    pub kept_backup: Option<PathBuf>,
    /// No further backup is taken before this time (CLOCK_BOOTTIME).
    retry_at: Millis,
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
        if self.node.leader().is_none() {
            return wait("no node leads: start the nodes that are down".to_owned());
        }
        let members = self.list_members();
        for member @ Member { node, report, .. } in &members {
            if let Some(why) = self.explain_old_release(*node) {
                return wait(why);
            }
            let is_old = heard.get(node).is_none_or(|rules| *rules <= current);
            match report.settings.contains_key(RULES_MAX) {
                _ if !self.is_present(member) => {
                    return wait(format!("node {node} does not report: start it, or replace it"));
                }
                true if is_old => return wait(format!("node {node} has rules_max: remove that, and restart the node")),
                false if is_old => return wait(format!("node {node} does not support rules version {newest} yet")),
                _ if report.upgrade.installed.is_some() => return wait(format!("node {node} has another program")),
                _ if report.upgrade.has_older_copy => return wait(format!("the program of node {node} is on trial")),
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
        self.find_finishable_rules().ok()?
    }

    /// Records the decision to switch, on the leader. Fails if the backup has failed.
    pub(crate) fn decide_switch(&self, to: Rules) -> Result<(), Obstacle> {
        self.status.send_modify(|status| status.decided_rules = Some(to));
        let failure = self.upgrade.report.lock().backup_failure.clone();
        failure.map_or(Ok(()), |why| Err(Obstacle(format!("the backup is repeated each minute, because {why}"))))
    }

    /// Takes the backup and then allows the switch, if this node leads and `upgrade finish` has been accepted.
    pub(in crate::upkeep) async fn follow_switch(&self) {
        let current = self.node.with_kitchen(Kitchen::rules);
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
        let is_decided = self.status.borrow().decided_rules == Some(to);
        self.find_finishable_rules().ok()?.filter(|_| is_decided)
    }

    fn allow_rules(&self, rules: Rules) {
        self.status.send_if_modified(|status| status.allowed_rules.replace(rules) != Some(rules));
    }
}
