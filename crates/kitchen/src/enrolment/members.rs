//! The nodes that have joined by invitation. Raft's membership decides which nodes vote; the leader makes it follow these rows.

use serde::{Deserialize, Serialize};

use crate::message::Denial;
use crate::state::table::{Table, owns_rows};
use crate::{Kitchen, Millis, NewToken, NodeId, Reply, Role, TokenHash, TokenId};

/// The actor that adds and revokes the nodes' tokens.
const ACTOR: &str = "enrolment";

/// Raft's timers, in milliseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Timers {
    pub heartbeat_ms: Millis,
    pub election_min_ms: Millis,
    pub election_max_ms: Millis,
}

/// A node that asks to join.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewMember {
    /// The lowest ID that Raft has never seen. The node gets a higher one if another node has been given this one.
    pub node_min: NodeId,
    pub peer: String,
    pub api: String,
    /// URL of the node's embedded broker. None for a witness.
    pub broker: Option<String>,
    /// Hash of the node's broker password, in mosquitto's format.
    pub password: String,
    /// Hash of the token for `brigade ctl` on the node's machine. It is a root token, but a witness's can only read.
    pub token: TokenHash,
    /// The voter that leaves when this node becomes one.
    pub replaces: Option<NodeId>,
    /// The timers that the node's disk and network need.
    pub timers: Timers,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Member {
    pub node: NodeId,
    /// Identifies the request that admitted the node.
    pub claim: TokenHash,
    pub new: NewMember,
    /// True until the node has become a voter.
    pub is_pending: bool,
}

impl Member {
    pub fn is_witness(&self) -> bool {
        self.new.broker.is_none()
    }
}

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Members {
    rows: Table<NodeId, Member>,
}

owns_rows!(Members, NodeId, Member);

impl Members {
    pub(super) fn confirm(&mut self, node: NodeId) -> Reply {
        let Some(member) = self.rows.get(&node).filter(|member| member.is_pending).cloned() else {
            return Reply::Unchanged;
        };
        self.rows.insert(node, Member { is_pending: false, ..member });
        Reply::Done
    }
}

pub(super) fn register_founder(
    kitchen: &mut Kitchen,
    claim: &TokenHash,
    new: &NewMember,
    wall: u64,
) -> Result<Reply, Denial> {
    if kitchen.enrolment.common.get(&0).is_some_and(|common| common.last_node > 0) {
        return Ok(Reply::Unchanged);
    }
    admit(kitchen, claim, new, wall)?;
    Ok(kitchen.enrolment.members.confirm(new.node_min))
}

/// Assigns an ID to a node. An earlier attempt to join from the same address is forgotten.
pub(super) fn admit(kitchen: &mut Kitchen, claim: &TokenHash, new: &NewMember, wall: u64) -> Result<(), Denial> {
    let last_node = kitchen.enrolment.common.get(&0).map_or(0, |common| common.last_node);
    let node = new.node_min.max(last_node.saturating_add(1));
    let (id, is_root) = (name_token(node), new.broker.is_some());
    let role = if is_root { Role::Admin } else { Role::Viewer };
    let token = NewToken { name: id.to_string(), id, role, hash: new.token.clone(), life_ms: None };
    let event = kitchen.tokens.grant(token, is_root, ACTOR, wall)?;
    kitchen.report_change(Some(event));
    let is_abandoned = |member: &&Member| member.is_pending && member.new.peer == new.peer;
    for abandoned in kitchen.enrolment.members().filter(is_abandoned).map(|m| m.node).collect::<Vec<_>>() {
        forget(kitchen, abandoned);
    }
    let member = Member { node, claim: claim.clone(), new: new.clone(), is_pending: true };
    kitchen.enrolment.members.rows.insert(node, member);
    kitchen.enrolment.common.update(|common| {
        common.last_node = node;
        common.timers = common.timers.max(Some(new.timers));
    });
    Ok(())
}

pub(super) fn forget(kitchen: &mut Kitchen, node: NodeId) -> Reply {
    if kitchen.enrolment.members.rows.remove(&node).is_none() {
        return Reply::Unchanged;
    }
    kitchen.enrolment.common.update(|common| common.settings.forget(node));
    // An admin may already have revoked the token.
    drop(super::end_access(kitchen, &name_token(node), true, ACTOR));
    Reply::Done
}

fn name_token(node: NodeId) -> TokenId {
    format!("node-{node}").parse().expect("the text is a valid ID")
}
