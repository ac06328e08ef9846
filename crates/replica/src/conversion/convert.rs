//! Converts the chosen replica. It builds a snapshot from its migrated rows and the rest of its log, and installs that like a leader's.
//! Nothing changes before the installation, which survives a crash, so a conversion can be interrupted at any point.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io;
use std::sync::Weak;
use std::time::Duration;

use futures::future::join_all;
use tokio::time::{Instant, sleep};
use tracing::{info, warn};

use brigade_kitchen::{NodeId, Rules};

use super::claim::{Answer, Claim, find_converter};
use crate::node::{Inner, RaftNode};
use crate::snapshot::SnapshotFile;
use crate::storage::replay::Replay;
use crate::types::{LogId, SnapshotMeta, Vote};

/// The switch is logged as the entry of a leader that can't exist, in a term of its own. That makes the converted log the newest of all.
const AUTHOR: NodeId = NodeId::MAX;

const TRY_EVERY: Duration = Duration::from_millis(250);
/// After this time, a majority goes ahead without the other voters.
const PATIENCE: Duration = Duration::from_secs(3);
const WARN_EVERY: Duration = Duration::from_secs(30);

/// Returns once this replica has been converted, has installed another's snapshot, or has stopped.
pub(super) async fn wait_for_conversion(inner: &Weak<Inner>) {
    let began = Instant::now();
    let mut warn_at = began + PATIENCE;
    while let Some(node) = inner.upgrade().map(RaftNode::of) {
        if !node.replica().awaits_conversion() || node.is_stopped() {
            return;
        }
        let result = node.try_conversion(began.elapsed() >= PATIENCE).await;
        if let Err(error) = &result {
            warn!("This node could not convert the kitchen's data, and will try again: {error}");
        } else if Instant::now() >= warn_at
            && let Some(reason) = node.explain_pending_conversion()
        {
            warn_at = Instant::now() + WARN_EVERY;
            warn!("Waiting, because {reason}");
        }
        drop(node);
        sleep(if result.is_ok() { TRY_EVERY } else { WARN_EVERY }).await;
    }
}

impl RaftNode {
    /// Says what this replica waits for, and what to do about it. Returns None if its data is up to date.
    pub fn explain_pending_conversion(&self) -> Option<String> {
        if !self.replica().awaits_conversion() {
            return None;
        }
        let converter = self.store().and_then(|store| find_converter(&store)).ok().flatten();
        let step = match converter.filter(|node| *node != self.node_id()) {
            Some(node) => format!("by node {node}. Start that node, or restore the kitchen if it is lost for good"),
            None => "once a majority of the nodes runs this release. Upgrade the others now".to_owned(),
        };
        let rules = self.kitchen().rules();
        Some(format!("this node's data has rules version {rules}, and is converted {step} (docs/operate/upgrades.md)"))
    }

    /// Returns the voters of each configuration. There are two during a change of the members.
    pub(super) async fn read_voters(&self) -> io::Result<Vec<BTreeSet<NodeId>>> {
        let read = self.raft().with_raft_state(|state| state.membership_state.effective().membership().clone());
        Ok(read.await.map_err(io::Error::other)?.get_joint_config().clone())
    }

    /// Converts this replica if the others let it.
    pub(super) async fn try_conversion(&self, is_majority_enough: bool) -> io::Result<()> {
        let (own, configurations) = (self.node_id(), self.read_voters().await?);
        let voters: BTreeSet<NodeId> = configurations.iter().flatten().copied().collect();
        let has_majority = |terms: &BTreeMap<NodeId, u64>| {
            configurations.iter().all(|all| 2 * all.iter().filter(|node| terms.contains_key(node)).count() > all.len())
        };
        let claim = Claim::read_own(&*self.store()?, own)?;
        let is_chosen = find_converter(&*self.store()?)? == Some(own);

        let answers = self.send_claim(claim, &voters).await;
        let is_best = !answers.values().any(|answer| *answer == Answer::Outranked)
            && (is_majority_enough || answers.len() == voters.len());
        let terms = list_terms(&answers);
        if !(terms.contains_key(&own) && has_majority(&terms) && (is_chosen || is_best)) {
            return Ok(());
        }

        // The snapshot is built first, so that a replica that can't build it binds no other.
        let term = terms.values().max().map_or(1, |term| term + 1);
        let vote = Vote::new_committed(term, AUTHOR);
        let switch = LogId::new(vote.leader_id, claim.last_log.map_or(0, |id| id.index + 1));
        let node = self.clone();
        let (meta, snapshot) = tokio::task::spawn_blocking(move || node.build_converted_snapshot(switch)).await??;

        // This replica binds itself last. If its claim fails, it can still grant another's.
        let claim = Claim { is_binding: true, ..claim };
        let mut terms = list_terms(&self.send_claim(claim, &(&voters - &BTreeSet::from([own]))).await);
        terms.retain(|_, granted| *granted < term);
        terms.insert(own, term);
        if has_majority(&terms) && matches!(self.answer_claim(claim).await?, Answer::Granted { .. }) {
            let installed = self.raft().install_full_snapshot(vote, openraft::Snapshot { meta, snapshot }).await;
            if installed.map_err(io::Error::other)?.vote == vote {
                info!("This node has converted the kitchen's data to rules version {}", Rules::OLDEST);
            }
        }
        Ok(())
    }

    /// Returns the answers of the nodes that respond.
    async fn send_claim(&self, claim: Claim, nodes: &BTreeSet<NodeId>) -> BTreeMap<NodeId, Answer> {
        let peers = self.peers();
        let ask = async |node: NodeId| match node == self.node_id() {
            true => self.answer_claim(claim).await.ok(),
            false => self.network().send_claim(node, peers.get(&node)?, claim, self.options().propose_limit).await.ok(),
        };
        let answers = join_all(nodes.iter().map(|node| ask(*node))).await;
        nodes.iter().zip(answers).filter_map(|(node, answer)| Some((*node, answer?))).collect()
    }

    fn build_converted_snapshot(&self, switch: LogId) -> io::Result<(SnapshotMeta, SnapshotFile)> {
        let store = self.store()?;
        let mut replay = Replay::run(&store, None)?;
        replay.migrate(switch)?;
        let (meta, file) = (replay.meta.clone(), self.shelf().temporary()?);
        replay.write(&self.options().cluster, File::create(file.path())?)?.sync_all()?;
        Ok((meta, file))
    }
}

fn list_terms(answers: &BTreeMap<NodeId, Answer>) -> BTreeMap<NodeId, u64> {
    let find_term = |(node, answer): (&NodeId, &Answer)| match answer {
        Answer::Granted { term } => Some((*node, *term)),
        Answer::Outranked | Answer::Refused => None,
    };
    answers.iter().filter_map(find_term).collect()
}
