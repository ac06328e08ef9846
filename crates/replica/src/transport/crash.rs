//! Replaces a leader whose process has died, without waiting for its lease to expire.
//!
//! When the leader's process dies, the operating system closes its connections immediately, and `leader_watch` notices that. The replica
//! then tries to reconnect. If that fails, the leader's process is presumed dead. The replicas then disregard the leader's lease, and
//! campaign one after another. `vacancy` raises the same alarm for a leader that has fallen silent.
//!
//! A false alarm causes at most one election. If only one replica raises a false alarm, the others do not vote for it as long as they are
//! in contact with the leader. On that replica, openraft ignores the leader's lease for the rest of the term. `elections` therefore refuses
//! pre-votes while the leader is heard.
//!
//! If a majority raises a false alarm, a new leader can be elected while the old leader's quorum lease is still valid. That lease expires
//! `election_min_ms` after the majority's last acknowledgement. To allow for this overlap, the kitchen adds a margin of `election_max_ms`
//! whenever it uses elapsed time to prove that an attempt is over.

use std::time::Duration;

use openraft::raft::TransferLeaderRequest;
use tokio::io::AsyncReadExt;
use tokio::net::TcpStream;
use tokio::time::{Instant, sleep, timeout};

use brigade_kitchen::NodeId;

use crate::node::RaftNode;
use crate::types::{Peer, Vote};

/// Timeout for connecting to the leader to check whether its process is alive. The connection must then stay open for the same length of
/// time. A successful connection alone proves nothing: the operating system still accepts connections to a dying process, and closes them a
/// moment later.
const ALIVE_LIMIT: Duration = Duration::from_millis(50);

/// Replicas start their election campaigns one after another, separated by this delay, to avoid a split vote. A replica stops waiting early
/// if it has rejected a candidate whose log is behind its own.
const TURN_DELAY: Duration = Duration::from_millis(50);

/// Delay between election attempts, beyond a round trip. Retries are needed because the other replicas may notice the crash slightly later
/// than this one.
const TRY_PAUSE: Duration = Duration::from_millis(10);

/// Maximum number of election attempts. If all of them fail, the replicas wait for the election timeout.
const TRIES: u32 = 20;

/// Returns true if the peer accepts a connection and keeps it open. The server never sends anything unprompted, so if a read completes, the
/// connection must have been closed.
pub(super) async fn accepts(peer: &Peer) -> bool {
    match timeout(ALIVE_LIMIT, TcpStream::connect(&peer.peer)).await {
        Ok(Ok(mut connection)) => timeout(ALIVE_LIMIT, connection.read_u8()).await.is_err(),
        Ok(Err(_)) | Err(_) => false,
    }
}

impl RaftNode {
    /// Wakes `replace_dead_leader` if it is waiting for its turn to campaign. Called after this node has rejected a candidate with a stale
    /// log.
    pub(crate) fn notify_candidate_rejected(&self) {
        self.candidate_rejected().notify_waiters();
    }

    /// Expires a dead leader's lease, waits for this node's turn, and campaigns. Returns once `dead` is no longer
    /// considered the leader, or after `TRIES` attempts.
    pub async fn replace_dead_leader(&self, dead: NodeId) {
        tracing::info!("The leader's process (node {dead}) has exited. Another replica is taking over");
        let Ok(vote) = self.raft().with_raft_state(|state| *state.vote_ref()).await else { return };
        self.campaign_in_turn(dead, vote, self.turn_after(dead)).await;
    }

    /// Does the work of `replace_dead_leader`. Also used for a leader that has given up `vote`, and left a vacancy.
    pub(super) async fn campaign_in_turn(&self, dead: NodeId, vote: Vote, turn: Option<u32>) {
        self.expire_lease(dead, vote).await;
        // Several alarms may come at once, and a second campaign would disturb the first.
        let (Some(turn), Ok(_campaign)) = (turn, self.campaign().try_lock()) else { return };
        if turn > 0 {
            let _ = timeout(TURN_DELAY * turn, self.candidate_rejected().notified()).await;
        }
        // An attempt that overlaps the previous one takes a new connection, and the vote would then queue behind its handshake.
        let pause = TRY_PAUSE + self.measure_round_trip_without(dead);
        for _ in 0..TRIES {
            if self.status().leader.is_none_or(|leader| leader.node != dead) {
                return;
            }
            // The election starts with a pre-vote. The other nodes reject it if they can still hear from the leader, or if their logs are
            // more up to date.
            if self.raft().trigger().elect(true).await.is_err() {
                return;
            }
            sleep(pause).await;
        }
    }

    /// Simulates a leadership transfer. The target is the dead node itself, so the transfer has no other effect.
    pub(super) async fn expire_lease(&self, dead: NodeId, vote: Vote) {
        self.network().elections().note_alarm(Instant::now());
        let _ = self.raft().handle_transfer_leader(TransferLeaderRequest::new(vote, dead, None)).await;
    }

    /// Returns this node's position in the campaign order, or None if it is sidelined or not a voter.
    pub(super) fn turn_after(&self, dead: NodeId) -> Option<u32> {
        let metrics = self.metrics();
        let eligible =
            metrics.membership_config.voter_ids().filter(|id| *id != dead && self.sideline_of(*id).is_none());
        let eligible: std::collections::BTreeSet<NodeId> = eligible.collect();
        eligible.iter().position(|id| *id == self.node_id()).map(|turn| turn as u32)
    }
}
