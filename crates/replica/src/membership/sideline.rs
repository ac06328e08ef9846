//! Sidelined nodes vote and store the log, but never take charge. A witness is always sidelined. Other nodes are sidelined only during
//! maintenance.
//!
//! Nodes announce their status in every request and response (`network`, `server`). The status is not replicated through the log, so it can
//! change without a majority. Maintenance mode is recorded in a marker file in the data directory, so it survives restarts. `last_resort`
//! describes the cases in which a sidelined node becomes the Raft leader.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, Write};
use std::path::PathBuf;

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio::sync::watch;

use brigade_host::files::sync_directory;
use brigade_kitchen::NodeId;

/// Name of the marker file in the data directory. The node is in maintenance while this file exists.
const FILE: &str = "maintenance";

/// Why a node must not take charge.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Sideline {
    /// The node is configured only to vote and to store the log.
    Witness,
    /// An operator is working on the node.
    Maintenance,
}

impl Sideline {
    /// Returns the name used in headers and in the API.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Witness => "witness",
            Self::Maintenance => "maintenance",
        }
    }

    fn read(word: &str) -> Option<Self> {
        [Self::Witness, Self::Maintenance].into_iter().find(|sideline| sideline.as_str() == word)
    }
}

/// Allows a change of a node's maintenance mode, until the node draws the next ticket. It is random, so that a restart voids it too.
pub(crate) type Ticket = u64;

/// A node's answer to a leader that wants to change its maintenance mode, or to rely on it (see `reserve`).
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct Standing {
    pub ticket: Ticket,
    /// True if the node may take charge, and no earlier request can change that.
    pub is_eligible: bool,
}

/// The sideline status of this node, and the last announced status of the other nodes.
#[derive(Debug)]
pub(crate) struct Sidelines {
    node: NodeId,
    witness: bool,
    maintenance: watch::Sender<bool>,
    dir: PathBuf,
    others: Mutex<BTreeMap<NodeId, Sideline>>,
    /// For each node, the number of its responses that have changed its status in `others`.
    revisions: Mutex<BTreeMap<NodeId, u64>>,
    ticket: Mutex<Ticket>,
    /// Held while the marker file is changed, which can outlast the request.
    writing: Mutex<()>,
    /// Held while the leader checks and carries out a maintenance or a removal. Two requests could otherwise each count on the other's node.
    pub changing: tokio::sync::Mutex<()>,
}

impl Sidelines {
    /// Loads this node's sideline status. Maintenance mode persists across restarts.
    pub(crate) fn load(node: NodeId, witness: bool, dir: PathBuf) -> Self {
        let maintenance = watch::Sender::new(dir.join(FILE).exists());
        let (others, revisions, writing, changing) = Default::default();
        let ticket = Mutex::new(rand::random());
        Self { node, witness, maintenance, dir, others, revisions, ticket, writing, changing }
    }

    /// Returns the reason why this node is sidelined, or None if the node may take charge.
    pub(crate) fn own_status(&self) -> Option<Sideline> {
        match (self.witness, *self.maintenance.borrow()) {
            (true, _) => Some(Sideline::Witness),
            (false, true) => Some(Sideline::Maintenance),
            (false, false) => None,
        }
    }

    /// Returns a receiver that is woken when this node's maintenance starts or ends.
    pub(crate) fn watch_own(&self) -> watch::Receiver<bool> {
        self.maintenance.subscribe()
    }

    /// Voids all earlier tickets. Never waits for the disk.
    pub(crate) fn renew_ticket(&self) -> Standing {
        let mut ticket = self.ticket.lock();
        *ticket = rand::random();
        let is_settled = self.writing.try_lock().is_some();
        Standing { ticket: *ticket, is_eligible: is_settled && self.own_status().is_none() }
    }

    /// Turns maintenance on or off for this node. The change is durable when this returns true. Returns false if the ticket is void.
    pub(crate) fn set_maintenance(&self, on: bool, ticket: Ticket) -> io::Result<bool> {
        let _writing = self.writing.lock();
        if ticket != *self.ticket.lock() {
            return Ok(false);
        }
        if let Err(error) = self.write_marker(on) {
            // A file that was left behind would begin the maintenance at the next start, when other nodes may rely on this one.
            if self.dir.join(FILE).exists() {
                self.maintenance.send_replace(true);
            }
            return Err(error);
        }
        self.maintenance.send_replace(on);
        match on {
            true => tracing::info!("Node {} is in maintenance: it votes, but does not take charge", self.node),
            false => tracing::info!("Node {} is no longer in maintenance", self.node),
        }
        Ok(true)
    }

    fn write_marker(&self, on: bool) -> io::Result<()> {
        let path = self.dir.join(FILE);
        if on {
            let mut file = File::create(&path)?;
            file.write_all(
                b"This node is in maintenance. To end maintenance, run `brigade ctl cluster maintenance --node N off`.\n",
            )?;
            file.sync_all()?;
        } else if path.exists() {
            fs::remove_file(&path)?;
        }
        sync_directory(&self.dir)
    }

    /// Returns a node's last known sideline status, as reported by the node itself or by a leader.
    pub(crate) fn of(&self, node: NodeId) -> Option<Sideline> {
        if node == self.node { self.own_status() } else { self.others().get(&node).copied() }
    }

    /// Returns the value to pass to `record_status` for a request that is sent now.
    pub(crate) fn revision_of(&self, node: NodeId) -> u64 {
        self.revisions.lock().get(&node).copied().unwrap_or(0)
    }

    /// Records the sideline status that a node reported for itself in a response. Responses can overtake each other, so one is ignored if
    /// the status has changed since its request was sent.
    pub(crate) fn record_status(&self, node: NodeId, revision_at_request: u64, said: &str) {
        let mut revisions = self.revisions.lock();
        let revision = revisions.entry(node).or_default();
        if *revision != revision_at_request {
            return;
        }
        let said = read(said).remove(&node);
        let mut others = self.others();
        let before = match said {
            Some(sideline) => others.insert(node, sideline),
            None => others.remove(&node),
        };
        *revision += u64::from(before != said);
    }

    /// Replaces the sideline statuses of all other nodes with those announced by the leader.
    pub(crate) fn replace_statuses(&self, said: &str) {
        *self.others() = read(said);
    }

    /// Formats this node's sideline status as a header value.
    pub(crate) fn own_header_value(&self) -> String {
        self.own_status()
            .map_or_else(String::new, |sideline| format_header_value(&BTreeMap::from([(self.node, sideline)])))
    }

    /// Formats the sideline statuses of all known nodes as a header value.
    pub(crate) fn full_header_value(&self) -> String {
        let mut all = self.others().clone();
        all.remove(&self.node);
        all.extend(self.own_status().map(|own| (self.node, own)));
        format_header_value(&all)
    }

    fn others(&self) -> parking_lot::MutexGuard<'_, BTreeMap<NodeId, Sideline>> {
        self.others.lock()
    }
}

/// Formats a header value, such as `2=maintenance,3=witness`.
fn format_header_value(all: &BTreeMap<NodeId, Sideline>) -> String {
    all.iter().map(|(node, sideline)| format!("{node}={}", sideline.as_str())).collect::<Vec<_>>().join(",")
}

/// Parses a header value. Ignores invalid parts.
fn read(said: &str) -> BTreeMap<NodeId, Sideline> {
    let one =
        |part: &str| part.split_once('=').and_then(|(node, word)| Some((node.parse().ok()?, Sideline::read(word)?)));
    said.split(',').filter_map(one).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn maintenance_survives_restart_and_never_overrides_witness_status() {
        let dir = tempfile::tempdir().unwrap();
        let node = Sidelines::load(2, false, dir.path().into());
        assert_eq!(node.own_status(), None);
        node.set_maintenance(true, node.renew_ticket().ticket).unwrap();
        assert_eq!(Sidelines::load(2, false, dir.path().into()).own_status(), Some(Sideline::Maintenance));
        node.set_maintenance(false, node.renew_ticket().ticket).unwrap();
        node.set_maintenance(false, node.renew_ticket().ticket).unwrap();
        assert_eq!((node.own_status(), Sidelines::load(2, false, dir.path().into()).own_status()), (None, None));
        let witness = Sidelines::load(3, true, dir.path().into());
        witness.set_maintenance(true, witness.renew_ticket().ticket).unwrap();
        assert_eq!(witness.own_status(), Some(Sideline::Witness));
    }

    #[test]
    fn ticket_is_void_after_next_ticket_or_restart() {
        let dir = tempfile::tempdir().unwrap();
        let node = Sidelines::load(2, false, dir.path().into());
        let [first, second] = [(); 2].map(|()| node.renew_ticket().ticket);
        assert!(!node.set_maintenance(true, first).unwrap());
        let restarted = Sidelines::load(2, false, dir.path().into());
        assert!(!restarted.set_maintenance(true, second).unwrap());
        assert_eq!(restarted.own_status(), None);
        assert!(restarted.set_maintenance(true, restarted.renew_ticket().ticket).unwrap());
    }

    #[test]
    fn node_is_not_eligible_during_write_or_after_failed_one() {
        let dir = tempfile::tempdir().unwrap();
        let node = Sidelines::load(2, false, dir.path().into());
        let writing = node.writing.lock();
        assert!(!node.renew_ticket().is_eligible);
        drop(writing);
        assert!(node.renew_ticket().is_eligible);
        fs::create_dir(dir.path().join(FILE)).unwrap();
        assert!(node.set_maintenance(true, node.renew_ticket().ticket).is_err());
        assert!(!node.renew_ticket().is_eligible);
    }

    #[test]
    fn announced_status_is_kept_until_next_announcement() {
        let dir = tempfile::tempdir().unwrap();
        let (leader, follower) =
            (Sidelines::load(1, false, dir.path().into()), Sidelines::load(2, false, dir.path().into()));
        let witness = Sidelines::load(3, true, dir.path().into());
        leader.record_status(3, leader.revision_of(3), &witness.own_header_value());
        follower.set_maintenance(true, follower.renew_ticket().ticket).unwrap();
        leader.record_status(2, leader.revision_of(2), &follower.own_header_value());
        assert_eq!(leader.full_header_value(), "2=maintenance,3=witness");
        witness.replace_statuses(&leader.full_header_value());
        assert_eq!((witness.of(1), witness.of(2), witness.of(3)), (None, leader.of(2), leader.of(3)));
        follower.set_maintenance(false, follower.renew_ticket().ticket).unwrap();
        leader.record_status(2, leader.revision_of(2), &follower.own_header_value());
        witness.replace_statuses(&leader.full_header_value());
        assert_eq!(witness.of(2), None);
        for nonsense in ["", "x", "=", "2=", "2=chef", "-1=witness,,", "99999999999999999999=witness"] {
            assert!(read(nonsense).is_empty(), "{nonsense}");
        }
    }
}
