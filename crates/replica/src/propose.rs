//! Implements writes and linearizable reads. A write timestamps a command, appends it to the log, and waits until it is applied on this
//! node.
//!
//! A command with an unknown outcome is never retried. The exception is `TakeCharge`, which is safe to apply twice.

use std::sync::Arc;
use std::time::Duration;

use openraft::ReadPolicy;
use openraft::errors::{ClientWriteError, ForwardReason, ForwardToLeader, LinearizableReadError, RaftError};
use tokio::time::{Instant, sleep, timeout_at};

use brigade_kitchen::{AuditContext, Command, Entry, Epoch, Event, Kitchen, NodeId, Reply, Rules};

use super::codec;
use super::error::{ProposeError, ReadError};
use super::node::RaftNode;
use super::options::Options;
use super::status::LeaderInfo;
use super::transport::wire;
use super::types::{Observed, Peer, Types};

/// A command that was committed and applied on this node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Proposed {
    pub reply: Reply,
    /// Log index of the entry.
    pub index: u64,
    /// The entry's time and events.
    pub observed: Arc<Observed>,
}

impl Proposed {
    pub fn events(&self) -> &[Event] {
        &self.observed.events
    }
}

/// Initial backoff, in milliseconds, before a proposal is retried because this leader is not ready yet. The backoff is short, because
/// devices receive no instructions until the leader is ready. A newly elected leader needs only one round trip and two disk syncs to become
/// ready. After `FAST_RETRIES` retries, the backoff doubles each time.
const RETRY_MS: u64 = 1;
const FAST_RETRIES: u32 = 10;

impl RaftNode {
    /// Appends a command to the log, and waits until it is applied on this node or `propose_limit` has elapsed. The entry is stamped with
    /// the replicated time and the wall-clock time. `epoch` is the current epoch if the command originates from the node in charge, and
    /// None for client requests.
    ///
    /// A leader temporarily rejects new entries just after its election, or while its peers are slow to respond. In both cases, this method
    /// waits and retries. If it returns `Unknown`, the command may still be applied. The caller can safely retry, because the command has
    /// an idempotency key.
    pub async fn propose(&self, command: Command, epoch: Option<Epoch>) -> Result<Proposed, ProposeError> {
        self.propose_entry(command, epoch, None).await
    }

    /// Like `propose`, but also records the requester in the audit log.
    pub async fn propose_for(
        &self,
        asked: AuditContext,
        command: Command,
        epoch: Option<Epoch>,
    ) -> Result<Proposed, ProposeError> {
        self.propose_entry(command, epoch, Some(asked)).await
    }

    /// Puts this node in charge: proposes `TakeCharge`, waits until it is applied on this node, and returns the epoch and the log index.
    /// Tries up to three times, provided that this node remains the leader. Each attempt times out after `propose_limit`.
    pub async fn take_charge(&self, incarnation: u32) -> Result<(Epoch, u64), ProposeError> {
        // Callers also check this. Check again as a safeguard, because a sidelined node must never take charge.
        if self.sideline().is_some() {
            return Err(ProposeError::NotLeader { leader: None });
        }
        // The entry's wall-clock time determines the length of the outage.
        if !self.gap_measured() {
            self.ask_unknown_clocks().await;
        }
        let mut tries_left = 3;
        loop {
            tries_left -= 1;
            let gap_measured = self.gap_measured();
            let command = Command::TakeCharge {
                node: self.node_id(),
                incarnation,
                gap_measured,
                kitchen: self.options().cluster.clone(),
            };
            match self.propose(command, None).await {
                Ok(Proposed { reply: Reply::InCharge { epoch }, index, .. }) => return Ok((epoch, index)),
                Ok(_) => return Err(ProposeError::Unknown),
                Err(error) if tries_left == 0 || !self.is_leading() => return Err(error),
                Err(
                    error @ (ProposeError::Stopped | ProposeError::TooLarge { .. } | ProposeError::RulesTooOld { .. }),
                ) => return Err(error),
                Err(_) => sleep(Duration::from_millis(RETRY_MS)).await,
            }
        }
    }

    async fn propose_entry(
        &self,
        command: Command,
        epoch: Option<Epoch>,
        asked: Option<AuditContext>,
    ) -> Result<Proposed, ProposeError> {
        brigade_host::task::expect_wait(self.options().propose_limit);
        let limit = Instant::now() + self.options().propose_limit;
        // A new kitchen's first entry sets its rules. A second one, from a concurrent call, changes nothing.
        if self.with_kitchen(Kitchen::is_outdated) {
            let command = Command::RaiseRules { to: Rules::OLDEST };
            self.write_entry(
                Entry { at: 0, wall: 0, epoch: Some(Epoch(0)), asked: None, command },
                Rules::OLDEST,
                limit,
            )
            .await?;
        }
        let (needs, rules) = (command.since(), self.with_kitchen(Kitchen::rules));
        if needs > rules && self.is_leading() {
            return Err(ProposeError::RulesTooOld { needs, rules });
        }
        self.write_entry(Entry { at: 0, wall: 0, epoch, asked, command }, rules, limit).await
    }

    async fn write_entry(&self, entry: Entry, rules: Rules, limit: Instant) -> Result<Proposed, ProposeError> {
        let mut entry = Arc::new(entry);
        let (bytes, bytes_max) = (codec::encoded_len(&entry), Options::COMMAND_BYTES_MAX);
        if bytes > bytes_max {
            return Err(ProposeError::TooLarge { bytes, bytes_max });
        }
        let (mut pause, mut tries) = (Duration::from_millis(RETRY_MS), 0);
        loop {
            self.stamp(&mut entry);
            let written = timeout_at(limit, self.group().write(self.raft(), entry.clone(), rules)).await;
            let error = match written {
                Err(_) => return Err(ProposeError::Unknown),
                Ok(Ok(response)) => return proposed(response.log_id.index, response.response),
                Ok(Err(error)) => error,
            };
            let refused = self.refused(error)?;
            // The entry was not appended. Retry only on `NoQuorum`, which is temporary: this node will resume accepting entries as soon as
            // a majority has responded.
            if refused != ProposeError::NoQuorum || Instant::now() + pause > limit {
                return Err(refused);
            }
            sleep(pause).await;
            // The process may have been frozen. A decision from before that must not get a later time.
            if Instant::now() > limit {
                return Err(refused);
            }
            tries += 1;
            if tries > FAST_RETRIES {
                pause *= 2;
            }
        }
    }

    fn stamp(&self, entry: &mut Arc<Entry>) {
        let entry = Arc::make_mut(entry);
        (entry.at, entry.wall) = (self.now(), self.agreed_wall_ms());
    }

    /// Classifies a failed write. Returns Ok with the reason if the entry was definitely not appended. Returns Err if it may have been
    /// appended, or if retrying would not help.
    fn refused(&self, error: RaftError<Types, ClientWriteError<Types>>) -> Result<ProposeError, ProposeError> {
        match error {
            RaftError::Fatal(_) => Err(ProposeError::Stopped),
            RaftError::APIError(ClientWriteError::ForwardToLeader(forward)) => match forward.reason {
                ForwardReason::LeaseExpired if self.is_leading() => Ok(ProposeError::NoQuorum),
                _ => Ok(ProposeError::NotLeader { leader: self.other_leader(forward) }),
            },
            RaftError::APIError(_) => Err(ProposeError::Unknown),
        }
    }

    fn other_leader(&self, forward: ForwardToLeader<Types>) -> Option<LeaderInfo> {
        let known = forward.leader_id.zip(forward.leader_node).map(|(node, peer)| LeaderInfo { node, api: peer.api });
        known.or_else(|| self.leader()).filter(|leader| leader.node != self.node_id())
    }

    /// Waits until this node has applied everything that was committed before this call, and returns the read index. A majority must
    /// confirm that the leader has not been replaced; a lease is not sufficient proof. On a follower, the read index is fetched from the
    /// leader.
    pub async fn read_barrier(&self) -> Result<u64, ReadError> {
        let limit = Instant::now() + self.options().propose_limit;
        let index =
            timeout_at(limit, self.find_read_index(self.find_detour())).await.unwrap_or(Err(ReadError::NoQuorum))?;
        let mut applied = self.applied_watch();
        match timeout_at(limit, applied.wait_for(|applied| *applied >= index)).await {
            Ok(Ok(_)) => Ok(index),
            Ok(Err(_)) => Err(ReadError::Stopped),
            Err(_) => Err(ReadError::NoQuorum),
        }
    }

    /// Gets the read index from the leader, through `detour` if there is one. Starts again if the leader changes, because a silent one
    /// would never respond.
    pub(crate) async fn find_read_index(&self, mut detour: Option<(NodeId, Peer)>) -> Result<u64, ReadError> {
        loop {
            let leader = match self.read_index().await {
                Err(ReadError::NotLeader { leader: Some(leader) }) => leader,
                other => return other,
            };
            tokio::select! {
                biased;
                index = self.ask_read_index(&leader, detour.take()) => return index,
                () = self.wait_until_superseded(leader.node) => {}
            }
        }
    }

    /// Returns the index that a linearizable read must wait for. Fails unless a majority confirms that this node is the leader.
    pub(crate) async fn read_index(&self) -> Result<u64, ReadError> {
        let limit = Instant::now() + self.options().propose_limit;
        match timeout_at(limit, self.raft().get_read_log_id(ReadPolicy::ReadIndex)).await {
            Ok(Ok((read, _))) => Ok(read.index()),
            Err(_) | Ok(Err(RaftError::APIError(LinearizableReadError::QuorumNotEnough(_)))) => {
                Err(ReadError::NoQuorum)
            }
            Ok(Err(RaftError::APIError(LinearizableReadError::ForwardToLeader(forward)))) => {
                Err(ReadError::NotLeader { leader: self.other_leader(forward) })
            }
            Ok(Err(RaftError::Fatal(_))) => Err(ReadError::Stopped),
        }
    }

    async fn ask_read_index(&self, leader: &LeaderInfo, detour: Option<(NodeId, Peer)>) -> Result<u64, ReadError> {
        let not_leader = || ReadError::NotLeader { leader: Some(leader.clone()) };
        let path = if detour.is_some() { wire::RELAYED_READ_INDEX } else { wire::READ_INDEX };
        let (node, peer) = detour.or_else(|| self.peers().remove_entry(&leader.node)).ok_or_else(not_leader)?;
        let response = self.network().read_index(node, &peer, path, self.options().propose_limit).await;
        response.map_err(|why| {
            tracing::debug!(leader = leader.node, %why, "No read index from node {}: {why}", leader.node);
            ReadError::NoQuorum
        })
    }
}

fn proposed(index: u64, applied: super::types::ApplyResult) -> Result<Proposed, ProposeError> {
    let reply = applied.reply.expect("every kitchen entry has a reply");
    Ok(Proposed { reply, index, observed: applied.observed })
}
