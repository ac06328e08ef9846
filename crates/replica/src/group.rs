//! Group commit: concurrent proposals are appended to the log in one write, with one round trip to the followers.
//!
//! Without grouping, every proposal would be written separately: each proposal wakes openraft's task, and tokio runs that task before the
//! next caller can propose. Proposals are not delayed to form larger groups. A group is sent as soon as all callers that are ready to run
//! have added their proposals.

use std::sync::Arc;

use futures::StreamExt;
use openraft::errors::{ClientWriteError, Fatal, RaftError};
use openraft::raft::{WriteOption, WriteResponse};
use parking_lot::Mutex;
use tokio::sync::oneshot;

use brigade_kitchen::{Command, Entry, Rules};

use super::node::Raft;
use super::types::{Proposal, Types};

/// The result of a proposal.
pub(super) type Written = Result<WriteResponse<Types>, RaftError<Types, ClientWriteError<Types>>>;

/// Proposals that have not been passed to openraft yet, each with the channel for its result.
#[derive(Default)]
pub(super) struct Group {
    waiting: Mutex<Vec<(Proposal, oneshot::Sender<Written>)>>,
    /// Lock that is held while a group is submitted to openraft. It keeps groups in order, even if different threads submit them.
    hand_over: tokio::sync::Mutex<()>,
}

impl Group {
    /// Appends an entry to the log, and waits until it is applied on this node. `rules` are the kitchen's, which only ever rise.
    pub(crate) async fn write(self: &Arc<Self>, raft: &Raft, entry: Arc<Entry>, rules: Rules) -> Written {
        let (done, written) = oneshot::channel();
        if self.join(Proposal(entry), done) {
            brigade_host::task::spawn_brief(send(self.clone(), raft.clone(), rules));
        }
        written.await.unwrap_or(Err(RaftError::Fatal(Fatal::Stopped)))
    }

    /// Adds a proposal to the group. Returns true if the group was empty, in which case the caller must send it.
    fn join(&self, proposal: Proposal, done: oneshot::Sender<Written>) -> bool {
        let mut waiting = self.waiting.lock();
        waiting.push((proposal, done));
        waiting.len() == 1
    }

    fn take(&self) -> Vec<(Proposal, oneshot::Sender<Written>)> {
        std::mem::take(&mut *self.waiting.lock())
    }
}

/// Waits until all runnable callers have joined the group, and submits it to openraft. Then sends each caller its result.
async fn send(group: Arc<Group>, raft: Raft, rules: Rules) {
    tokio::task::yield_now().await;
    let in_turn = group.hand_over.lock().await;
    let (mut proposals, waiting): (Vec<_>, Vec<_>) = group.take().into_iter().unzip();
    mark_followed_orders(&mut proposals, rules);
    // On error, the channels are dropped, which signals to the callers that openraft has stopped.
    let Ok(mut written) = raft.client_write_many(proposals, WriteOption::default()).await else { return };
    drop(in_turn);
    for done in waiting {
        let Some(written) = written.next().await else { return };
        // Sending fails only if the caller has given up.
        let _ = done.send(written.map_err(RaftError::Fatal).and_then(|written| written.map_err(RaftError::APIError)));
    }
}

/// Lets the kitchen plan once for the whole group, instead of once for each order.
fn mark_followed_orders(proposals: &mut [Proposal], rules: Rules) {
    let Some((_, followed)) = proposals.split_last_mut().filter(|_| rules.plans_once_per_batch()) else { return };
    for Proposal(entry) in followed {
        if let Command::PlaceOrder(new) = &mut Arc::make_mut(entry).command {
            new.is_followed = true;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use brigade_kitchen::NewOrder;

    fn proposal() -> Proposal {
        let command = Command::Drain { draining: true };
        Proposal(Arc::new(Entry { at: 0, wall: 0, epoch: None, asked: None, command }))
    }

    #[test]
    fn last_order_of_group_and_older_rules_are_never_marked() {
        let list_needs = |rules| {
            let command = Command::PlaceOrder(NewOrder::new("o1".parse().unwrap(), Vec::new()));
            let order = || Proposal(Arc::new(Entry { command: command.clone(), ..(*proposal().0).clone() }));
            let mut group = [order(), proposal(), order()];
            mark_followed_orders(&mut group, rules);
            group.map(|proposal| proposal.0.command.since().0)
        };
        assert_eq!([Rules(11), Rules(12)].map(list_needs), [[11, 11, 11], [12, 11, 11]]);
    }

    #[test]
    fn join_returns_true_only_for_first_proposal() {
        let (group, done) = (Group::default(), || oneshot::channel().0);
        assert!(group.join(proposal(), done()));
        assert!(!group.join(proposal(), done()));
        assert!(!group.join(proposal(), done()));
        assert_eq!(group.take().len(), 3);
        assert!(group.join(proposal(), done()), "the next proposal starts a new group");
        assert_eq!(group.take().len(), 1);
    }
}
