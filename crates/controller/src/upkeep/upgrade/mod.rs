//! Upgrades a kitchen whose package has been replaced. Brigade distributes no programs: it only decides when a restart is safe.
//!
//! A node notices its new program (`installed`), and asks the leader for its turn (`turns`). The turn is in the replicated state
//! (`upgrade_record`). The new program must then pass its `trial`. Once all nodes run it, the kitchen can switch to its rules (`switch`).

mod installed;
mod switch;
mod trial;
mod turns;

use std::collections::BTreeMap;

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio::sync::mpsc;

use brigade_api::Message;
use brigade_api::kitchen::upgrade::{NodeUpgradeView, UpgradeView, describe_old_release};
use brigade_kitchen::{Kitchen, Millis, NodeId, Rules};

use super::{Member, Upkeep};
use crate::leader::HandOverRequest;
use crate::upgrade_record::{Record, Turn};

pub(crate) use installed::Watcher;
pub(crate) use turns::{TURN_PATH, TurnRequest};

/// A node that has had its turn for this long has not returned. It needs 20 s to count as steady.
const RETURN_MS: Millis = 60_000;
/// A program that has waited for this long has missed a night.
const OVERDUE_MS: Millis = 36 * 3_600_000;

/// Why a step of an upgrade can't be taken now. The text says what it waits for.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[error("{0}")]
pub(crate) struct Obstacle(pub String);

/// A node's part in an upgrade.
pub(super) struct State {
    report: Mutex<Report>,
    /// Held while the leader reads, judges and changes the record.
    changing: tokio::sync::Mutex<()>,
    /// On the leader: the process of each healthy member, and since when it has been healthy (CLOCK_BOOTTIME).
    healthy: Mutex<BTreeMap<NodeId, (Option<u64>, Millis)>>,
    switch: Mutex<switch::Progress>,
    handovers: mpsc::Sender<HandOverRequest>,
}

/// The part of a node's report that concerns upgrades.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Report {
    /// A random number that changes with each start. None until the node has reported.
    process: Option<u64>,
    pub installed: Option<Installed>,
    /// The running program. None for a release that has no trials.
    build: Option<trial::Build>,
    has_passed: bool,
    /// True while a power cut would start another program than the running one.
    has_older_copy: bool,
    /// Why the backup before the switch has failed.
    backup_failure: Option<String>,
}

/// A program that waits to be started.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Installed {
    /// None until the program has said it.
    pub release: Option<String>,
    waits_for: String,
    /// True if it has failed its check.
    is_refused: bool,
    waited_ms: Millis,
}

impl State {
    pub(crate) fn new(handovers: mpsc::Sender<HandOverRequest>) -> Self {
        Self {
            report: Mutex::new(Report { process: Some(rand::random()), ..Report::default() }),
            handovers,
            changing: tokio::sync::Mutex::default(),
            healthy: Mutex::default(),
            switch: Mutex::default(),
        }
    }

    pub(crate) fn write_report(&self) -> Report {
        self.report.lock().clone()
    }
}

impl Upkeep {
    pub(crate) fn describe_upgrade(&self) -> UpgradeView {
        let describe_node = |member: Member| {
            let is_present = self.is_present(&member);
            let Member { node, report, .. } = member;
            let mut view = NodeUpgradeView::default();
            view.node = node;
            view.version = self.node.find_release(node);
            if let Some(why) = self.explain_old_release(node) {
                view.waits_for = Some(why);
            } else if !is_present {
                view.waits_for = Some("the node does not answer".to_owned());
            } else if let Some(installed) = report.upgrade.installed {
                view.installed = installed.release;
                view.waits_for = Some(installed.waits_for);
            } else if report.upgrade.has_older_copy {
                view.waits_for = Some("its program is on trial, until a node has led with it".to_owned());
            }
            view
        };
        let record = self.node.with_kitchen(Record::read);
        let mut view = UpgradeView::default();
        view.restarts = record.restarts;
        view.rules = self.node.with_kitchen(Kitchen::rules).0;
        view.newest_rules = Rules::NEWEST.0;
        view.turn = record.turn.map(|turn| turn.node);
        view.finish_waits_for = self.find_finishable_rules().err().map(|obstacle| obstacle.0);
        view.kept_backup = self.upgrade.switch.lock().kept_backup.as_ref().map(|path| path.display().to_string());
        view.nodes = self.list_members().into_iter().map(describe_node).collect();
        view
    }

    /// Returns true if the member has answered the last request for its report.
    fn is_present(&self, member: &Member) -> bool {
        member.is_responding && !self.silent.lock().contains(&member.node)
    }

    /// Tells the headline which nodes have refused their new program.
    pub(super) fn note_refusals(&self) {
        let has_refused = |member: &Member| member.report.upgrade.installed.as_ref().is_some_and(|it| it.is_refused);
        let nodes: Vec<NodeId> = self.list_members().into_iter().filter(has_refused).map(|it| it.node).collect();
        self.status.send_if_modified(|status| std::mem::replace(&mut status.refusing_nodes, nodes.clone()) != nodes);
    }

    /// Returns the cure if this node refuses `member` for its age. Such a member would otherwise seem to be down.
    fn explain_old_release(&self, member: NodeId) -> Option<String> {
        let rules = self.node.watch_rules().borrow().get(&member).copied().filter(|rules| *rules < Rules::OLDEST)?;
        Some(describe_old_release(member, self.node.find_release(member).as_deref(), rules.0))
    }

    pub(super) fn list_upgrade_problems(&self, members: &[Member]) -> Vec<Message> {
        let turn = self.node.with_kitchen(Record::read).turn;
        let overdue = turn.filter(|turn| turn.release.is_some() && self.node.now() > turn.since + RETURN_MS);
        let leader = self.node.leader().map(|leader| leader.node);
        let list_own = |Member { node, is_responding, report, .. }: &Member| {
            let Report { process, installed, backup_failure, .. } = &report.upgrade;
            let is_here = |turn: &Turn| *is_responding && (turn.process == *process || leader == Some(*node));
            let has_left = |turn: &Turn| turn.node == *node && !is_here(turn);
            let problems = [
                (overdue.as_ref().is_some_and(has_left), "upgrade.no_return"),
                (installed.as_ref().is_some_and(|it| it.is_refused), "upgrade.refused"),
                (installed.as_ref().is_some_and(|it| !it.is_refused && it.waited_ms > OVERDUE_MS), "upgrade.overdue"),
                (backup_failure.is_some(), "upgrade.no_backup"),
            ];
            problems.map(|(holds, key)| holds.then(|| Message::new(key).with("node", node)))
        };
        members.iter().flat_map(list_own).flatten().chain(self.find_reminder()).collect()
    }

    /// Returns a reminder while the upgrade is not finished.
    fn find_reminder(&self) -> Option<Message> {
        // A new kitchen has the older rules for a moment.
        let is_waiting = |kitchen: &Kitchen| kitchen.rules() == Rules::OLDEST && kitchen.cluster().id.is_some();
        self.node.with_kitchen(is_waiting).then(describe_waiting_rules)
    }
}

fn describe_waiting_rules() -> Message {
    Message::new(&format!("unfinished.rules_{}", Rules::NEWEST))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn newest_rules_version_names_its_protections() {
        let reminder = describe_waiting_rules();
        assert_ne!(reminder.to_english(), reminder.key, "add this text to assets/text");
    }
}
