//! Lets the news of a commit travel with the next entries, which saves each follower every second request. Called by `network`.
//!
//! Entries are never delayed, and no request is acknowledged without a response from the follower.

use std::time::Duration;

use futures::stream::{self, BoxStream, Peekable};
use futures::{Stream, StreamExt};
use openraft::EntryPayload;
use openraft::raft::AppendEntriesRequest;
use tokio::time::timeout;

use brigade_kitchen::Command;

use crate::types::{LogEntry, LogId, Types};

type Request = AppendEntriesRequest<Types>;

/// How long a request without entries waits for one with entries. A linearizable read on the follower may wait as much longer.
const WAIT: Duration = Duration::from_millis(1);

struct Merger {
    requests: Peekable<BoxStream<'static, Request>>,
    /// The last entry whose commit can't wait. This includes all entries from before the stream began.
    last_urgent: Option<LogId>,
    /// The commit index in the last request that was sent.
    announced: Option<LogId>,
}

/// Drops each request that only announces a commit, if the next request arrives in time and announces it too.
pub(super) fn merge_commits(requests: impl Stream<Item = Request> + Send + 'static) -> BoxStream<'static, Request> {
    let merger = Merger { requests: requests.boxed().peekable(), last_urgent: None, announced: None };
    stream::unfold(merger, |mut merger| async { Some((merger.take_request().await?, merger)) }).boxed()
}

impl Merger {
    async fn take_request(&mut self) -> Option<Request> {
        let mut request = self.requests.next().await?;
        if request.entries.is_empty() && self.last_urgent.is_some() && self.announced >= self.last_urgent {
            let replaces = |next: &Request| !next.entries.is_empty() && next.prev_log_id == request.prev_log_id;
            if let Ok(Some(next)) = timeout(WAIT, std::pin::Pin::new(&mut self.requests).next_if(replaces)).await {
                request = next;
            }
        }
        let urgent = request.entries.iter().rfind(|entry| is_urgent(entry)).map(|entry| entry.log_id);
        self.last_urgent = urgent.or(self.last_urgent).or(request.prev_log_id);
        self.announced = request.leader_commit;
        Some(request)
    }
}

/// A follower acts on most entries without asking the leader, for example on a revoked token. It only shows orders and reports.
fn is_urgent(entry: &LogEntry) -> bool {
    let EntryPayload::Normal(proposal) = &entry.payload else { return true };
    !matches!(proposal.0.command, Command::PlaceOrder(_) | Command::RecordReport { .. })
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use brigade_kitchen::{Entry, NewOrder};

    use super::*;
    use crate::types::{Proposal, Vote};

    fn order() -> Option<Command> {
        Some(Command::PlaceOrder(NewOrder::new("o1".parse().unwrap(), Vec::new())))
    }

    /// Returns a request that follows the entry `committed`.
    fn request(committed: u64, command: Option<Command>) -> Request {
        let vote = Vote::new_committed(1, 1);
        let id = |index| LogId::new(vote.leader_id, index);
        let propose = |command| Proposal(Arc::new(Entry { at: 0, wall: 0, epoch: None, asked: None, command }));
        let entry =
            command.map(|it| LogEntry { log_id: id(committed + 1), payload: EntryPayload::Normal(propose(it)) });
        Request {
            vote,
            prev_log_id: Some(id(committed)),
            leader_commit: Some(id(committed)),
            entries: Vec::from_iter(entry),
        }
    }

    /// Returns the commit index and the number of entries of the first requests that are sent. The stream stays open.
    async fn merge(requests: Vec<Request>, count: usize) -> Vec<(u64, usize)> {
        let merged = merge_commits(stream::iter(requests).chain(stream::pending())).take(count);
        merged.map(|request| (request.leader_commit.unwrap().index, request.entries.len())).collect().await
    }

    #[tokio::test]
    async fn commit_of_order_travels_with_next_entry_or_alone() {
        let requests = vec![request(5, order()), request(6, None), request(6, order()), request(7, None)];
        assert_eq!(merge(requests, 3).await, [(5, 1), (6, 1), (7, 0)]);
    }

    #[tokio::test]
    async fn commit_of_other_or_unknown_entry_does_not_wait() {
        let drain = Some(Command::Drain { draining: true });
        let requests =
            vec![request(5, None), request(5, drain), request(6, None), request(6, order()), request(7, order())];
        assert_eq!(merge(requests, 3).await, [(5, 0), (5, 1), (6, 0)]);
    }
}
