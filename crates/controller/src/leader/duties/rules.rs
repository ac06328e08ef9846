//! Raises the rules version once all members support a newer one, and `upkeep::upgrade` allows it.
//!
//! A member blocks the upgrade until it has reported its version to this process. A member that is down also blocks the upgrade if it last
//! ran an older release. This ensures that the member can still rejoin later. If the member is permanently gone, an operator must remove it
//! from the cluster.
//!
//! A new cluster does not wait for absent members. It starts with the newest version that its founders support, because the oldest version
//! lacks rules that keep bad pizzas from being served.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use tokio::time::{sleep, timeout};
use tracing::info;

use brigade_kitchen::{Command, Kitchen, NodeId, Rules};
use brigade_replica::RaftNode;

use super::initial_setup;
use crate::leader::tenure::Shared;

/// Delay before retrying a failed proposal.
const RETRY: Duration = Duration::from_secs(1);

/// How long a new cluster waits for members that have not reported their rules versions.
const FOUNDERS_WAIT: Duration = Duration::from_secs(1);

/// Returns the newest rules version that all members support, if it is newer than `current`.
pub fn due(
    current: Rules,
    members: impl IntoIterator<Item = NodeId>,
    heard: &BTreeMap<NodeId, Rules>,
) -> Option<Rules> {
    let known = members.into_iter().map(|node| heard.get(&node).copied().unwrap_or(Rules::OLDEST));
    known.min().filter(|known| *known > current)
}

/// Returns the rules version that a node must switch to before it instructs any device, if it is newer than the current one.
pub fn due_at_start(
    kitchen: &Kitchen,
    members: impl IntoIterator<Item = NodeId>,
    heard: &BTreeMap<NodeId, Rules>,
) -> Option<Rules> {
    let is_founding = is_founding(kitchen);
    due(kitchen.rules(), members.into_iter().filter(|node| !is_founding || heard.contains_key(node)), heard)
}

/// Returns true if the cluster has no ID yet, because it is new or has just been restored. Its absent members have no data that an upgrade
/// could lock them out of.
fn is_founding(kitchen: &Kitchen) -> bool {
    kitchen.cluster().id.is_none()
}

/// Gives the members of a new cluster a moment to report their versions, so that one with an older release is not locked out.
pub(in crate::leader) async fn wait_for_founders(node: &RaftNode) {
    if node.with_kitchen(is_founding) {
        let (mut heard, members) = (node.watch_rules(), node.peers());
        let _ = timeout(FOUNDERS_WAIT, heard.wait_for(|heard| members.keys().all(|id| heard.contains_key(id)))).await;
    }
}

/// Runs for the whole tenure.
pub async fn run(shared: Arc<Shared>) {
    loop {
        let from = shared.node.with_kitchen(Kitchen::rules);
        if from >= shared.node.options().rules_max {
            // This node is already at its highest allowed rules version, so no further upgrade is possible. Block forever instead of
            // waiting on `watch_status`, which would wake this task for every entry.
            return std::future::pending().await;
        }
        if !raise_version(&shared).await || initial_setup::follow_upgrade(&shared, from).await.is_none() {
            return;
        }
    }
}

/// Raises the rules version at the start of a tenure, if it can be raised at once. Returns None if the entry was not confirmed.
pub(super) async fn raise_at_start(shared: &Shared) -> Option<()> {
    let (members, heard) = (shared.node.peers(), shared.node.watch_rules().borrow().clone());
    // A new kitchen has no way back to lose, and a restored one has its backup.
    let is_free = shared.node.with_kitchen(is_founding);
    let due = shared.node.with_kitchen(|kitchen| due_at_start(kitchen, members.into_keys(), &heard));
    if let Some(to) = due.filter(|to| is_free || is_allowed(shared, *to)) {
        shared.propose(Command::RaiseRules { to }).await?;
        info!("The kitchen now uses rules version {to}");
    }
    Some(())
}

fn is_allowed(shared: &Shared, to: Rules) -> bool {
    shared.status.borrow().allowed_rules.is_none_or(|allowed| to <= allowed)
}

/// Raises the rules version as soon as that is possible and allowed. Returns false if this replica stops.
async fn raise_version(shared: &Shared) -> bool {
    let mut heard = shared.node.watch_rules();
    let mut standing = shared.node.watch_status();
    let mut own = shared.status.subscribe();
    loop {
        let said = heard.borrow_and_update().clone();
        let current = shared.node.with_kitchen(Kitchen::rules);
        if let Some(to) = due(current, shared.node.peers().into_keys(), &said).filter(|to| is_allowed(shared, *to)) {
            match shared.propose(Command::RaiseRules { to }).await {
                Some(_) => {
                    info!("The kitchen now uses rules version {to}, which all replicas support");
                    return true;
                }
                None => sleep(RETRY).await,
            }
            continue;
        }
        // Wait for a change of the membership, of a replica's newest rules version, or of the permission.
        let changed = tokio::select! {
            changed = heard.changed() => changed,
            changed = standing.changed() => changed,
            changed = own.changed() => changed,
        };
        if changed.is_err() {
            return false;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn upgrade_picks_newest_version_all_members_support() {
        let heard = BTreeMap::from([(1, Rules(13)), (2, Rules(12)), (3, Rules(14)), (9, Rules(11))]);
        assert_eq!(due(Rules(11), [1, 2, 3], &heard), Some(Rules(12)), "node 9 is not a member");
        assert_eq!(due(Rules(12), [1, 2, 3], &heard), None);
        assert_eq!(due(Rules(12), [1, 3], &heard), Some(Rules(13)));
    }

    #[test]
    fn new_kitchen_starts_with_newest_version_of_members_that_reported() {
        let heard = BTreeMap::from([(1, Rules(13)), (2, Rules(12))]);
        assert_eq!(due_at_start(&Kitchen::default(), [1, 2, 3], &heard), Some(Rules(12)));
    }

    #[test]
    fn upgrade_waits_for_all_members_to_report() {
        let heard = BTreeMap::from([(1, Rules(12)), (2, Rules(12))]);
        assert_eq!(due(Rules(11), [1, 2, 3], &heard), None);
    }
}
