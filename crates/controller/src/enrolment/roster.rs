//! Makes Raft's membership follow the nodes that invitations have admitted. Whichever node leads does this, from the replicated state
//! alone, so a change is completed even if the new node or the leader is killed on the way.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use tokio::sync::mpsc;
use tokio::time::{sleep, timeout};
use tracing::{debug, info, warn};

use brigade_kitchen::Command;
use brigade_kitchen::enrolment::{EnrolmentChange, Member, NewMember};
use brigade_replica::{MemberError, Peer, RaftNode};

use super::{keys, logins, timers};
use crate::config::Config;
use crate::leader::{HandOverRequest, request_handover};
use crate::token::hash;

const CHECK_INTERVAL: Duration = Duration::from_millis(100);
/// Time for one attempt to add a node. The node goes on receiving the log between attempts.
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Clone)]
pub(crate) struct Roster {
    pub node: RaftNode,
    pub config: Arc<Config>,
    pub handovers: mpsc::Sender<HandOverRequest>,
}

impl Roster {
    /// Runs until this future is dropped.
    pub(crate) async fn run(self, dir: &Path) {
        let mut may_found = dir.join(keys::FOUNDER).exists();
        loop {
            sleep(CHECK_INTERVAL).await;
            if may_found && self.node.with_kitchen(|kitchen| kitchen.enrolment().members().next().is_some()) {
                may_found = std::fs::remove_file(dir.join(keys::FOUNDER)).is_err();
            }
            if self.node.is_leading()
                && let Err(error) = self.reconcile(dir).await
            {
                debug!("The membership will be checked again: {error:#}");
            }
        }
    }

    async fn reconcile(&self, dir: &Path) -> Result<()> {
        let members: Vec<Member> = self.node.with_kitchen(|kitchen| kitchen.enrolment().members().cloned().collect());
        if members.is_empty() {
            return self.register_founder(dir).await;
        }
        for member in &members {
            let node = member.node;
            match (member.is_pending, self.node.is_member(node)) {
                (true, _) => self.admit(member, &members).await?,
                (false, false) => self.propose(EnrolmentChange::ForgetNode { node }).await?,
                (false, true) => {}
            }
        }
        Ok(())
    }

    async fn register_founder(&self, dir: &Path) -> Result<()> {
        let read = |name| std::fs::read_to_string(dir.join(name)).context(name);
        let own = self.node.peers().remove(&self.node.node_id()).context("this node is not a member")?;
        let token = hash(read(keys::TOKEN)?.trim());
        let node = NewMember {
            node_min: self.node.node_id(),
            peer: own.peer,
            api: own.api,
            broker: self.config.brokers.first().cloned(),
            password: logins::hash_password(read(keys::BROKER_PASSWORD)?.trim()),
            token: token.clone(),
            replaces: None,
            timers: self.config.raft.timers(),
        };
        self.propose(EnrolmentChange::RegisterFounder { claim: token, node }).await
    }

    /// Makes a node a voter, once it runs and this node has timers that suit it.
    async fn admit(&self, member: &Member, members: &[Member]) -> Result<()> {
        let (node, at) = (member.node, Peer { peer: member.new.peer.clone(), api: member.new.api.clone() });
        let is_retiming = timers::find_longer_timers(&self.node, &self.config.raft).is_some();
        if is_retiming || !self.node.is_responding(node, &at).await {
            return Ok(());
        }
        self.remove_abandoned_learners(&at, members).await?;
        let replaced = member.new.replaces.filter(|old| self.node.is_member(*old));
        let change = async {
            match replaced {
                Some(old) if old == self.node.node_id() => Err(self.hand_over().await),
                Some(old) => self.node.replace(old, node, at).await,
                None => self.node.join(node, at).await,
            }
        };
        match timeout(ATTEMPT_TIMEOUT, change).await {
            Ok(Ok(())) => self.confirm(member).await,
            // An operator has removed the node while it was still a learner.
            Ok(Err(MemberError::Refused(why))) if !self.node.is_member(node) => {
                warn!("Node {node} can't join: {why}");
                self.propose(EnrolmentChange::ForgetNode { node }).await
            }
            Ok(Err(_)) | Err(_) => Ok(()),
        }
    }

    async fn confirm(&self, member: &Member) -> Result<()> {
        if let Some(node) = member.new.replaces {
            self.propose(EnrolmentChange::ForgetNode { node }).await?;
        }
        self.propose(EnrolmentChange::ConfirmNode { node: member.node }).await?;
        info!("Node {} has joined the kitchen", member.node);
        Ok(())
    }

    /// Removes the learner that an earlier attempt to join from the same address has left behind.
    async fn remove_abandoned_learners(&self, at: &Peer, members: &[Member]) -> Result<()> {
        for (learner, peer) in self.node.status().learners {
            if peer == at.peer && members.iter().all(|member| member.node != learner) {
                self.node.leave(learner).await?;
            }
        }
        Ok(())
    }

    /// Lets another node lead, because a leader can't remove itself.
    async fn hand_over(&self) -> MemberError {
        drop(request_handover(&self.handovers, None).await);
        MemberError::NotLeader
    }

    async fn propose(&self, change: EnrolmentChange) -> Result<()> {
        Ok(self.node.propose(Command::ChangeEnrolment(change), None).await.map(drop)?)
    }
}
