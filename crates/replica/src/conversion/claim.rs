//! Chooses the replica that converts a kitchen. A majority must grant its claim, and a replica with a newer log never does. The chosen
//! replica therefore has every committed entry. Unlike a vote, a grant is final, because two conversions would give different states.

use std::cmp::Reverse;
use std::io;

use serde::{Deserialize, Serialize};

use brigade_kitchen::NodeId;

use crate::node::RaftNode;
use crate::storage::log_store::last_log_id;
use crate::storage::store::{Store, key};
use crate::types::{LogId, Vote};

/// A replica's request to convert the kitchen.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct Claim {
    pub node: NodeId,
    pub last_log: Option<LogId>,
    pub applied: Option<LogId>,
    /// False for a trial, which the receiver answers without storing anything.
    pub is_binding: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Answer {
    /// `term` is that of the receiver's vote.
    Granted { term: u64 },
    /// The receiver is better suited.
    Outranked,
    /// The receiver has granted another replica's claim, or its rows are up to date.
    Refused,
}

/// The stored grant. It is void once the log has changed, because the earlier release must have run again in the meantime.
#[derive(Serialize, Deserialize)]
struct Grant {
    to: NodeId,
    own_last_log: Option<LogId>,
}

impl Claim {
    pub(crate) fn read_own(store: &Store, node: NodeId) -> io::Result<Self> {
        Ok(Self { node, last_log: last_log_id(store)?.1, applied: store.meta(key::APPLIED)?, is_binding: false })
    }

    /// Among equal logs, the one with most applied entries leaves the fewest to today's rules.
    fn rank(&self) -> (Option<LogId>, Option<LogId>, Reverse<NodeId>) {
        (self.last_log, self.applied, Reverse(self.node))
    }
}

/// Returns the node whose claim this replica has granted.
pub(super) fn find_converter(store: &Store) -> io::Result<Option<NodeId>> {
    let last_log = last_log_id(store)?.1;
    Ok(store.meta::<Grant>(key::CONVERTER)?.filter(|grant| grant.own_last_log == last_log).map(|grant| grant.to))
}

impl RaftNode {
    /// Answers a claim, which may be this replica's own.
    pub(crate) async fn answer_claim(&self, claim: Claim) -> io::Result<Answer> {
        let node = self.clone();
        tokio::task::spawn_blocking(move || node.judge_claim(claim)).await?
    }

    fn judge_claim(&self, claim: Claim) -> io::Result<Answer> {
        let _answering = self.replica().conversion.answering.lock();
        let store = self.store()?;
        let own = Claim::read_own(&store, self.node_id())?;
        if find_converter(&store)?.is_some_and(|node| node != claim.node) || !self.kitchen().is_outdated() {
            return Ok(Answer::Refused);
        }
        if own.rank() > claim.rank() {
            return Ok(Answer::Outranked);
        }
        if claim.is_binding {
            store.put_meta_synced(key::CONVERTER, &Grant { to: claim.node, own_last_log: own.last_log })?;
        }
        Ok(Answer::Granted { term: store.meta::<Vote>(key::VOTE)?.map_or(0, |vote| vote.leader_id.term) })
    }
}
