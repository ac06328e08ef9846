//! Listens to the leader, so that a failover need not wait for the election timeout.
//!
//! Each follower keeps a connection to the leader, which carries its `beats`. One costs far less than a heartbeat of Raft, so they can be
//! more frequent. A broken connection is left to `crash`. A silence that `detector` finds too long is left to `vacancy`. Only liveness
//! depends on this module.

use std::io;
use std::sync::{Arc, Weak};
use std::time::Duration;

use reqwest::Upgraded;
use tokio::io::AsyncReadExt;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, sleep_until};
use tokio_util::sync::CancellationToken;

use brigade_host::task::{Task, spawn_brief};
use brigade_kitchen::NodeId;

use super::beats::BEAT;
use super::crash::accepts;
use crate::node::{Inner, RaftNode};

/// Delay before reconnecting to a leader that was unreachable or is shutting down.
const RETRY_PAUSE: Duration = Duration::from_millis(200);

/// A silence is counted in this many steps for each interval. Each step shows whether this replica is itself running.
const STEPS: u32 = 3;

/// A connection is given up after a silence of this many election timeouts. By then, Raft has judged the leader by its own heartbeats.
const TIMEOUTS_MAX: u32 = 2;

pub(crate) fn watch(inner: &Arc<Inner>) {
    let inner = Arc::downgrade(inner);
    Task::restartable("leader-watch", move || follow(inner.clone())).spawn();
}

/// Starts a listener for each new leader. Runs until the replica stops.
async fn follow(inner: Weak<Inner>) {
    let Some(node) = inner.upgrade().map(RaftNode::of) else { return };
    let mut status = node.watch_status();
    let own_id = node.node_id();
    drop(node);
    let mut listeners = JoinSet::new();
    loop {
        let led_by = status.borrow_and_update().leader.as_ref().map(|leader| leader.node);
        let replaced = CancellationToken::new();
        if let Some(leader) = led_by.filter(|leader| *leader != own_id) {
            listeners.spawn(Listener { inner: inner.clone(), leader, replaced: replaced.clone() }.run());
        }
        if status.wait_for(|now| now.leader.as_ref().map(|leader| leader.node) != led_by).await.is_err() {
            return;
        }
        replaced.cancel();
        while listeners.try_join_next().is_some() {}
    }
}

/// Listens to one leader. After an election, it still waits for that node's next beat, to learn whether the silence was only a pause.
struct Listener {
    inner: Weak<Inner>,
    leader: NodeId,
    replaced: CancellationToken,
}

impl Listener {
    async fn run(self) -> Option<()> {
        loop {
            let peer = self.find_node()?.peers().remove(&self.leader);
            if let Some(peer) = peer {
                let beats = self.find_node()?.network().open_beats(self.leader, &peer);
                let is_broken = match self.replaced.run_until_cancelled(beats).await? {
                    Some(beats) => self.listen(beats).await?.is_err(),
                    None => false,
                };
                self.clear_suspicion();
                if is_broken && !self.replaced.is_cancelled() && !accepts(&peer).await {
                    self.find_node()?.replace_dead_leader(self.leader).await;
                }
            }
            self.replaced.run_until_cancelled(sleep(RETRY_PAUSE)).await?;
        }
    }

    /// Returns an error if the connection breaks, although the leader has not announced that it is shutting down.
    async fn listen(&self, mut beats: Upgraded) -> Option<io::Result<()>> {
        while !self.replaced.is_cancelled() {
            let heard_at = Instant::now();
            let mut silence = Duration::ZERO;
            tokio::select! {
                biased;
                byte = beats.read_u8() => if !matches!(byte, Ok(BEAT)) { return Some(byte.map(drop)) },
                _ = self.count_silence(&mut silence) => break,
            }
            let node = self.find_node()?;
            node.lock_detector().note_gap(heard_at.elapsed(), silence, Instant::now());
            node.network().elections().note_beat();
            self.clear_suspicion();
        }
        Some(Ok(()))
    }

    /// Counts the time for which this replica runs without a beat, and acts if it is too long. Returns when the connection seems dead.
    async fn count_silence(&self, silence: &mut Duration) -> Option<()> {
        let interval = self.find_node()?.options().beat_interval();
        // A punctual beat comes before the first step ends, so a healthy kitchen has no further work.
        let mut step = interval + interval / STEPS;
        let mut due_at = Instant::now();
        let mut is_suspected = false;
        loop {
            due_at += step;
            sleep_until(due_at).await;
            let node = self.find_node()?;
            let now = Instant::now();
            *silence += step;
            step = interval / STEPS;
            // The timer itself is always a little late.
            if now > due_at + step {
                node.lock_detector().note_own_wait(now - due_at, now);
                due_at = now;
            }
            if !is_suspected && !self.replaced.is_cancelled() && *silence >= node.lock_detector().measure_limit(now) {
                is_suspected = true;
                node.lock_detector().suspect = Some(self.leader);
                let leader = self.leader;
                let node = node.clone();
                spawn_brief(async move { node.replace_silent_leader(leader).await });
            }
            if *silence >= TIMEOUTS_MAX * node.measure_election_timeout() {
                return Some(());
            }
        }
    }

    fn clear_suspicion(&self) {
        if let Some(node) = self.find_node() {
            node.lock_detector().suspect.take_if(|suspect| *suspect == self.leader);
        }
    }

    /// A listener must not keep a stopped replica open while it waits.
    fn find_node(&self) -> Option<RaftNode> {
        self.inner.upgrade().map(RaftNode::of)
    }
}

impl RaftNode {
    /// Returns true if `node` is or just was the leader, and its beats are overdue.
    pub fn suspects(&self, node: NodeId) -> bool {
        self.lock_detector().suspect == Some(node)
    }
}
