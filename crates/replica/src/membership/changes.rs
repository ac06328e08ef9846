//! Adds, replaces and removes replicas in a running cluster. Called on the leader, at an operator's request.
//!
//! A new replica first receives the log, and is promoted to voter once it has caught up. A node ID is never reused: a replica that has lost
//! its disk is replaced by one with a new ID. A change is started only if enough voters are reachable to complete it (see `quorum`).

use std::collections::BTreeSet;
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;
use openraft::errors::{ChangeMembershipError as Change, ClientWriteError, RaftError};
use openraft::metrics::WaitError;
use openraft::{ChangeMembers, Precondition};
use tokio::time::{Instant, sleep, timeout};

use brigade_kitchen::NodeId;

use super::quorum;
use crate::error::MemberError;
use crate::node::RaftNode;
use crate::types::{Peer, RaftMetrics, StoredMembership, Types};

/// How long a new replica may take to catch up before the request fails.
const CATCH_UP_LIMIT: Duration = Duration::from_secs(120);

/// How often the leader checks whether enough voters have responded.
const CHECK_INTERVAL: Duration = Duration::from_millis(20);

impl RaftNode {
    /// Returns true if the node is a voter or a learner.
    pub fn is_member(&self, node: NodeId) -> bool {
        self.metrics().membership_config.get_node(&node).is_some()
    }

    /// Adds a new replica as a learner, waits until it has caught up, and promotes it to voter. Idempotent.
    pub async fn join(&self, node: NodeId, peer: Peer) -> Result<(), MemberError> {
        self.run_steps(self.add_voter(node, peer)).await
    }

    /// Runs a change that has several steps. `NotLeader` promises that nothing has changed, so it is not returned after the first step.
    async fn run_steps(&self, steps: impl Future<Output = Result<(), MemberError>>) -> Result<(), MemberError> {
        let before = self.read_membership().await?;
        let result = steps.await;
        if result == Err(MemberError::NotLeader) && self.read_membership().await?.log_id() != before.log_id() {
            return Err(MemberError::TimedOut);
        }
        result
    }

    /// Returns the latest membership. Unlike the metrics, it includes a change that an abandoned request has only just submitted.
    pub(super) async fn read_membership(&self) -> Result<StoredMembership, MemberError> {
        let read = self.raft().with_raft_state(|state| {
            let latest = state.membership_state.effective();
            StoredMembership::new(*latest.log_id(), latest.membership().clone())
        });
        read.await.map_err(|_| MemberError::Stopped)
    }

    async fn add_voter(&self, node: NodeId, peer: Peer) -> Result<(), MemberError> {
        self.reject_unreachable_voter(node).await?;
        self.add_learner(node, peer).await?;
        let change = ChangeMembers::AddVoterIds(BTreeSet::from([node]));
        self.check_quorum(&self.voters_after(|voters| voters.insert(node))).await?;
        self.change(change, true, None).await
    }

    /// Replaces a replica, dead or alive, with a new one. The new replica starts as a learner. Once it has caught up, a single change
    /// promotes it and removes the old voter, so the number of voters never drops. Safe to retry at any point, even if the leader that
    /// started the change has died.
    pub async fn replace(&self, old: NodeId, new: NodeId, peer: Peer) -> Result<(), MemberError> {
        self.run_steps(self.swap_voter(old, new, peer)).await
    }

    async fn swap_voter(&self, old: NodeId, new: NodeId, peer: Peer) -> Result<(), MemberError> {
        self.wait_for_earlier_change().await?;
        let members = self.metrics().membership_config;
        let (is_gone, is_voter) = (members.get_node(&old).is_none(), members.voter_ids().any(|id| id == new));
        let refused = |why: String| Err(MemberError::Refused(why));
        match () {
            () if old == new => {
                return refused(format!("node {old} can't replace itself: give the new replica its own ID"));
            }
            () if is_gone && is_voter && members.membership().get_joint_config().len() == 1 => return Ok(()),
            () if is_gone && !is_voter => {
                return refused(format!("node {old} is not a member: use join to add node {new} instead"));
            }
            () if old == self.node_id() => {
                return refused(format!("node {old} is the leader: transfer leadership first"));
            }
            () => self.add_learner(new, peer).await?,
        }
        self.check_quorum(&self.voters_after(|voters| voters.remove(&old) | voters.insert(new))).await?;
        let _changing = self.sidelines().changing.lock().await;
        let same_leader = self.check_removal(old, Some(new)).await?;
        let vote = ChangeMembers::AddVoterIds(BTreeSet::from([new]));
        let unvote = ChangeMembers::RemoveVoters(BTreeSet::from([old]));
        self.change(ChangeMembers::Batch(vec![vote, unvote]), false, Some(same_leader)).await?;
        match self.is_member(old) {
            // The old replica was a learner, so the change above did not remove it.
            true => self.change(ChangeMembers::RemoveNodes(BTreeSet::from([old])), true, None).await,
            false => Ok(()),
        }
    }

    /// Adds a learner, and waits until it has caught up to the current end of the log.
    async fn add_learner(&self, node: NodeId, peer: Peer) -> Result<(), MemberError> {
        let members = self.metrics().membership_config;
        let known = members.get_node(&node);
        if let Some(known) = known.filter(|known| **known != peer) {
            return Err(self.refuse_id(format!("node {node} is already a member, at {}", known.peer)));
        }
        if known.is_none() && self.disks().list_used_ids().contains(&node) {
            return Err(self.refuse_id(format!("node {node} is a former member")));
        }
        // The node with the lowest ID bootstraps the cluster. If the new replica's ID is lower than every voter's, it would bootstrap a
        // separate cluster of its own at startup.
        if let Some(lowest) = members.voter_ids().min().filter(|lowest| known.is_none() && node < *lowest) {
            let why = format!("a new replica needs an ID above {lowest}, the lowest voter ID");
            return Err(MemberError::Refused(why));
        }
        let learn = async {
            loop {
                self.wait_for_earlier_change().await?;
                match self.raft().add_learner(node, peer.clone(), false).await {
                    // Another request has started a change since the wait ended.
                    Err(RaftError::APIError(ClientWriteError::ChangeMembershipError(Change::InProgress(_)))) => {
                        sleep(CHECK_INTERVAL).await
                    }
                    added => return added.map_err(|e| self.member_error(e)),
                }
            }
        };
        timeout(CATCH_UP_LIMIT, learn).await.map_err(|_| MemberError::TimedOut)??;
        let stored = self.wait_until_stored(node, self.metrics().last_log_index.unwrap_or(0));
        timeout(CATCH_UP_LIMIT, stored).await.map_err(|_| MemberError::TimedOut)??;
        // Send the learner a greeting, which lists the node IDs that have already been used. The learner needs this list before it can
        // become the leader. If the greeting fails, the next round of greetings delivers the list.
        let _ = self.greet(node, &peer).await;
        Ok(())
    }

    /// Waits until the latest membership is committed, because Raft allows only one change at a time. A new leader can inherit an
    /// uncommitted change from an interrupted request, and may start none until its own first entry is committed.
    pub(super) async fn wait_for_earlier_change(&self) -> Result<(), MemberError> {
        let waiting = self.raft().wait(Some(self.options().propose_limit));
        let is_settled = |now: &RaftMetrics| {
            let is_established = now.cluster_committed.is_some_and(|id| id.leader_id == now.vote.leader_id);
            !now.state.is_leader()
                || (is_established && now.membership_config.log_id() == now.committed_membership_config.log_id())
        };
        match waiting.metrics(is_settled, "the membership is committed").await {
            Ok(_) => Ok(()),
            Err(WaitError::ShuttingDown) => Err(MemberError::Stopped),
            Err(_) => Err(MemberError::TimedOut),
        }
    }

    /// Fails if the node is already a voter but does not respond. Such a node may have had its disk wiped. A node with a wiped disk shuts
    /// down as soon as it contacts the cluster, so it would never catch up.
    async fn reject_unreachable_voter(&self, node: NodeId) -> Result<(), MemberError> {
        let is_other_voter = node != self.node_id() && self.status().voters.contains_key(&node);
        match self.peers().remove(&node) {
            Some(peer) if is_other_voter && self.greet(node, &peer).await.is_err() => {
                Err(self.refuse_id(format!("node {node} is already a member, but does not respond")))
            }
            Some(_) | None => Ok(()),
        }
    }

    /// Returns a node ID that is higher than that of every present and former member.
    pub fn find_free_id(&self) -> NodeId {
        let highest = self.disks().list_used_ids().into_iter().chain(self.peers().into_keys()).max();
        highest.unwrap_or(0).saturating_add(1)
    }

    fn refuse_id(&self, why: String) -> MemberError {
        let free = self.find_free_id();
        MemberError::Refused(format!(
            "{why}: give the new replica an empty data directory and its own ID, such as {free}"
        ))
    }

    /// Waits until a learner has stored the log up to `index`. The check in openraft is not sufficient, because it accepts any learner
    /// whose lag is below the snapshot threshold. In a new kitchen, the whole log may be shorter than that threshold, so even an
    /// unreachable learner would pass.
    async fn wait_until_stored(&self, node: NodeId, index: u64) -> Result<(), MemberError> {
        let mut metrics = self.raft().metrics();
        loop {
            let now = metrics.borrow_watched().clone();
            let replication = now.replication.ok_or(MemberError::NotLeader)?;
            if replication.get(&node).copied().flatten().is_some_and(|stored| stored.index >= index) {
                return Ok(());
            }
            metrics.changed().await.map_err(|_| MemberError::Stopped)?;
        }
    }

    /// Demotes a replica to learner, then removes it from the cluster. Succeeds immediately if the node is not a member. The leader can't
    /// remove itself.
    pub async fn leave(&self, node: NodeId) -> Result<(), MemberError> {
        self.run_steps(self.remove_member(node)).await
    }

    async fn remove_member(&self, node: NodeId) -> Result<(), MemberError> {
        self.wait_for_earlier_change().await?;
        let members = self.metrics().membership_config;
        if members.voter_ids().eq([node]) {
            return Err(MemberError::LastVoter);
        }
        if members.get_node(&node).is_none() {
            return Ok(());
        }
        if node == self.node_id() {
            return Err(MemberError::Refused(format!("node {node} is the leader: transfer leadership first")));
        }
        self.check_quorum(&self.voters_after(|voters| voters.remove(&node))).await?;
        let _changing = self.sidelines().changing.lock().await;
        let same_leader = self.check_removal(node, None).await?;
        self.change(ChangeMembers::RemoveVoters(BTreeSet::from([node])), true, Some(same_leader)).await?;
        self.change(ChangeMembers::RemoveNodes(BTreeSet::from([node])), true, None).await
    }

    /// Rejects the removal of a voter unless another voter, or the `new` one, may take charge. Returns the condition under which the check
    /// stays valid: another leader could put that node into maintenance.
    async fn check_removal(&self, old: NodeId, new: Option<NodeId>) -> Result<Precondition<Types>, MemberError> {
        let committed_leader_id = self.metrics().vote.leader_id;
        let mut voters = self.confirm_voters().await?;
        voters.extend(new);
        if voters.contains(&old) {
            self.check_reserve(old, &voters).await?;
        }
        Ok(Precondition::CommittedLeaderId { committed_leader_id })
    }

    /// Returns the voter set that would result from `change`.
    fn voters_after<T>(&self, change: impl FnOnce(&mut BTreeSet<NodeId>) -> T) -> BTreeSet<NodeId> {
        let members = self.metrics().membership_config;
        let mut voters = members.membership().get_joint_config().last().cloned().unwrap_or_default();
        change(&mut voters);
        voters
    }

    /// Rejects a change unless a majority of the old voters and a majority of the new voters are responding. Responses received before this
    /// call are ignored, because the sender may have died since. The voters are given at least one second to respond, because a newly
    /// elected leader may not have heard from any of them yet.
    async fn check_quorum(&self, voters_after: &BTreeSet<NodeId>) -> Result<(), MemberError> {
        let began = Instant::now();
        let given_up = began + quorum::response_limit(self.options());
        loop {
            let metrics = self.metrics();
            let now = metrics.membership_config.membership().get_joint_config().iter();
            let heard = self.list_working_members(began.elapsed());
            match now.chain([voters_after]).find_map(|voters| quorum::missing(voters, &heard)) {
                None => return Ok(()),
                Some(missing) if Instant::now() > given_up => {
                    return Err(MemberError::NoQuorum { missing, voters: voters_after.iter().copied().collect() });
                }
                Some(_) => sleep(CHECK_INTERVAL).await,
            }
        }
    }

    /// Changes the membership. If `retain` is set, removed voters stay on as learners.
    async fn change(
        &self,
        change: ChangeMembers<NodeId, Peer>,
        retain: bool,
        condition: Option<Precondition<Types>>,
    ) -> Result<(), MemberError> {
        let changed =
            timeout(self.options().propose_limit, self.raft().change_membership_if(change, retain, condition)).await;
        changed.map_err(|_| MemberError::TimedOut)?.map(|_| ()).map_err(|e| self.member_error(e))
    }

    pub(crate) fn member_error(&self, error: RaftError<Types, ClientWriteError<Types>>) -> MemberError {
        use ClientWriteError::{ChangeMembershipError, ForwardToLeader, LogEntryDiscarded, PreconditionFailed};
        match error {
            RaftError::Fatal(_) => MemberError::Stopped,
            RaftError::APIError(ForwardToLeader(_)) => MemberError::NotLeader,
            // Another membership change, or the leader's first entry, must be committed before this change can start.
            RaftError::APIError(ChangeMembershipError(Change::InProgress(_) | Change::UncommittedLeaderLog(_))) => {
                MemberError::TimedOut
            }
            // Another leader may still commit a discarded entry, and a condition can fail between the two entries of one change.
            RaftError::APIError(LogEntryDiscarded(_) | PreconditionFailed(_)) => MemberError::TimedOut,
            RaftError::APIError(other @ ChangeMembershipError(_)) => MemberError::Refused(other.to_string()),
        }
    }
}
