//! Detects other clusters with the same kitchen name. `brigade_kitchen::leadership::cluster` decides which cluster controls the devices.
//!
//! A cluster that has no devices yet checks for rivals before it claims any devices. It publishes a probe and waits to see whether another
//! cluster's leader answers. Without this check, the new cluster could take over devices that don't compare cluster IDs or that have just
//! rebooted. An established cluster skips the check.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use tokio::time::sleep;
use tracing::warn;

use brigade_host::clock::boottime_ms;
use brigade_kitchen::leadership::cluster::Cluster;
use brigade_kitchen::{Command, Epoch, Kitchen, Millis, Reply, Rival};
use brigade_protocol::LeaderState;

use super::presence::Announcement;
use crate::leader::tenure::Shared;

/// Interval between checks while a new cluster is listening for other clusters with the same kitchen name.
const LISTENING_TICK: Duration = Duration::from_millis(10);
/// Interval between checks for rival clusters after the initial listening phase. The delay prevents two clusters from responding to each
/// other's messages in a tight loop.
const TICK: Duration = Duration::from_millis(500);
/// Interval between probes once this cluster has yielded control of the devices to another cluster. Probes are repeated because the other
/// cluster may miss one.
const REMINDER_MS: Millis = 5_000;
/// Time allowed for a running leader to answer a probe. It is long enough to cover a failover.
const ANSWER_MS: Millis = 3_000;
/// How long a new cluster waits for an unreachable broker, provided that it is connected to at least one other broker.
const UNREACHABLE_MS: Millis = 2_000;
/// Like `UNREACHABLE_MS`, but for a broker that another cluster has used. The wait is longer because the broker may actually be up. The
/// other cluster may simply have displaced this node by connecting with the same client ID.
const DISPLACED_MS: Millis = 60_000;

/// Detects other clusters with the same kitchen name by watching leader messages during one tenure.
pub(in crate::leader) struct RivalWatch {
    shared: Arc<Shared>,
    /// Brokers on which another cluster has published. That cluster may no longer exist.
    used: BTreeSet<usize>,
    /// Brokers on which another cluster has claimed the devices during this tenure.
    contested: BTreeSet<usize>,
    /// Brokers that have echoed this cluster's probe. A broker sends its retained messages before the echo, so this node has already
    /// received all retained messages from these brokers.
    echoed: BTreeSet<usize>,
}

impl RivalWatch {
    /// Starts watching for rival clusters. An established cluster claims the devices immediately, whereas a new one sends a probe first.
    pub(in crate::leader) fn start(shared: Arc<Shared>) -> Self {
        let mut watch = Self { shared, used: BTreeSet::new(), contested: BTreeSet::new(), echoed: BTreeSet::new() };
        let presence = &watch.shared.links.presence;
        presence.learn_cluster_id(watch.read_cluster().id);
        presence.set_claiming(watch.shared.node.with_kitchen(Kitchen::is_established));
        presence.take_announcements().iter().for_each(|heard| watch.note_broker_use(heard));
        watch.announce();
        watch
    }

    /// Watches for rivals, and returns when the cluster needs a new tenure.
    pub(in crate::leader) async fn run(mut self) {
        if !self.is_claiming() && !self.read_cluster().has_yielded {
            match self.listen().await {
                Some(rival) => self.yield_to(rival).await,
                None => self.set_claiming(true),
            }
        }
        let mut probed_at = 0;
        while !self.has_operator_decided() {
            if !self.is_claiming() && boottime_ms() >= probed_at + REMINDER_MS {
                probed_at = boottime_ms();
                self.announce();
            }
            self.learn_cluster_id();
            if self.answer_rivals().await {
                return;
            }
            if self.is_claiming() && self.read_cluster().has_yielded {
                warn!("This cluster has yielded its devices to another cluster. See `brigade ctl incidents list`");
                self.set_claiming(false);
            }
            sleep(TICK).await;
        }
    }

    /// Listens for another cluster that claims the devices. Returns that cluster, or None if the devices are unclaimed. Signatures are not
    /// checked, because a clone of this cluster may use a different key.
    async fn listen(&mut self) -> Option<Rival> {
        loop {
            self.learn_cluster_id();
            for heard in self.shared.links.presence.take_announcements() {
                self.note_broker_use(&heard);
                if let Some(rival) = self.find_rival(&heard).filter(|rival| rival.claim.is_some()) {
                    return Some(rival);
                }
            }
            if self.are_brokers_quiet(boottime_ms()) {
                return None;
            }
            sleep(LISTENING_TICK).await;
        }
    }

    fn are_brokers_quiet(&self, now: Millis) -> bool {
        let Shared { links, since_ms, .. } = &*self.shared;
        let Some(latest) = links.subscribed_at().map(|at| at.max(*since_ms)) else { return false };
        links.iter().enumerate().all(|(n, link)| match (link.subscribed_at(), self.used.contains(&n)) {
            (Some(_), false) if self.echoed.contains(&n) => true,
            (Some(at), _) => now >= at.max(*since_ms) + ANSWER_MS,
            (None, false) => now >= latest + UNREACHABLE_MS,
            (None, true) => now >= since_ms + DISPLACED_MS,
        })
    }

    /// Yields the devices to a rival cluster and records this in the log. If the rules version is too old to record rivals, this cluster
    /// sends no instructions to devices for the rest of the tenure.
    async fn yield_to(&self, rival: Rival) {
        warn!(
            "Another cluster ({rival}) is running kitchen {}, so this cluster is not sending instructions to devices",
            self.shared.options.kitchen
        );
        while self.read_cluster().id.is_none() || self.shared.propose(Command::NoteRival(rival)).await.is_none() {
            sleep(TICK).await;
        }
    }

    /// Records rival clusters, and overwrites their retained leader messages with this node's message. Returns true if a new rival has the
    /// same epoch as this tenure. In that case, a new tenure is needed, because devices that don't compare cluster IDs would obey both
    /// clusters.
    async fn answer_rivals(&mut self) -> bool {
        let mut foreign = self.shared.links.presence.take_announcements();
        foreign.retain(|heard| self.is_foreign(heard));
        if !foreign.is_empty() && self.shared.quorum.is_recent() {
            self.shared.links.announce(self.shared.epoch, LeaderState::Up);
        }
        for heard in foreign.iter().filter(|heard| heard.is_trusted) {
            let Some(rival) = self.find_rival(heard) else { continue };
            if self.shared.node.with_kitchen(|k| k.is_rival_unrecorded(rival))
                && self.shared.propose(Command::NoteRival(rival)).await == Some(Reply::Done)
            {
                warn!("Another cluster ({rival}) uses this kitchen's name. See `brigade ctl incidents list`");
                return heard.leader.epoch == self.shared.epoch && !self.read_cluster().has_yielded;
            }
        }
        false
    }

    /// Returns a `Rival` if the message was sent by another cluster that is still running.
    fn find_rival(&mut self, heard: &Announcement) -> Option<Rival> {
        if !self.is_foreign(heard) {
            return None;
        }
        let claim = (heard.leader.st == LeaderState::Up).then(|| heard.leader.epoch.incarnation());
        let is_running = match claim {
            // The first claim received through a broker may be a stale retained message. Later claims can't be stale, because this node
            // overwrites the retained message whenever it connects.
            Some(_) => !self.contested.insert(heard.link) || !heard.is_retained,
            None => heard.leader.epoch == Epoch(0),
        };
        is_running.then_some(Rival { id: heard.sender, node: heard.leader.node, claim })
    }

    fn is_foreign(&self, heard: &Announcement) -> bool {
        let (Shared { epoch, options, .. }, leader) = (&*self.shared, &heard.leader);
        match heard.sender {
            Some(_) => heard.sender != self.read_cluster().id,
            // This cluster may have sent the message itself, before it was assigned a cluster ID.
            None if self.is_claiming() => {
                leader.epoch > *epoch || (leader.epoch == *epoch && leader.node != options.node)
            }
            None => leader.epoch > Epoch(0),
        }
    }

    fn note_broker_use(&mut self, heard: &Announcement) {
        // A retained probe may have overwritten another cluster's leader message, so assume that another cluster has used this broker.
        let is_probe = heard.leader.epoch == Epoch(0);
        if self.is_foreign(heard) || (is_probe && heard.is_retained) {
            self.used.insert(heard.link);
        } else if is_probe {
            self.echoed.insert(heard.link);
        } else {
            self.used.remove(&heard.link);
        }
    }

    fn has_operator_decided(&self) -> bool {
        let is_taking_over = self.shared.node.with_kitchen(Kitchen::incarnation) > self.shared.epoch.incarnation();
        is_taking_over || !(self.is_claiming() || self.read_cluster().has_yielded)
    }

    fn learn_cluster_id(&self) {
        if self.shared.links.presence.learn_cluster_id(self.read_cluster().id) {
            self.announce();
        }
    }

    fn set_claiming(&self, is_claiming: bool) {
        self.shared.links.presence.set_claiming(is_claiming);
        self.announce();
    }

    fn announce(&self) {
        let Shared { links, epoch, .. } = &*self.shared;
        if self.is_claiming() { links.announce(*epoch, LeaderState::Up) } else { links.send_probe() }
    }

    fn is_claiming(&self) -> bool {
        self.shared.links.presence.is_claiming()
    }

    fn read_cluster(&self) -> Cluster {
        self.shared.node.with_kitchen(|kitchen| kitchen.cluster())
    }
}
