//! Raises the rules version as soon as all members support a newer one.
//!
//! A member blocks the upgrade until it has reported its version to this process. A member that is down also blocks the upgrade if it last
//! ran an older release. This ensures that the member can still rejoin later. If the member is permanently gone, an operator must remove it
//! from the cluster.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use tokio::time::sleep;
use tracing::info;

use brigade_kitchen::{Command, Kitchen, NodeId, Rules};

use super::initial_setup;
use super::tenure::Shared;

/// Delay before retrying a failed proposal.
const RETRY: Duration = Duration::from_secs(1);

/// Returns the newest rules version that all members support, if it is newer than `current`.
pub fn due(
    current: Rules,
    members: impl IntoIterator<Item = NodeId>,
    heard: &BTreeMap<NodeId, Rules>,
) -> Option<Rules> {
    let known = members.into_iter().map(|node| heard.get(&node).copied().unwrap_or(Rules::FIRST));
    known.min().filter(|known| *known > current)
}

/// Runs for the whole tenure. `deferred` contains any initial settings and recipes that can't be applied until the rules version has been
/// raised.
pub async fn run(shared: Arc<Shared>, mut deferred: initial_setup::Deferred) {
    loop {
        initial_setup::apply_deferred_settings(&shared, &mut deferred).await;
        if shared.node.with_kitchen(Kitchen::rules) >= shared.node.options().rules_max {
            // This node is already at its highest allowed rules version, so no further upgrade is possible. Block forever instead of
            // waiting on `watch_status`, which would wake this task for every entry.
            return std::future::pending().await;
        }
        if !raise_version(&shared).await {
            return;
        }
    }
}

/// Raises the rules version until it is at least `wanted`, or until this replica stops.
pub(super) async fn raise_version_to(shared: &Shared, wanted: Rules) {
    while shared.node.with_kitchen(Kitchen::rules) < wanted && raise_version(shared).await {}
}

/// Raises the rules version as soon as all members support a newer one. Returns false if this replica stops.
async fn raise_version(shared: &Shared) -> bool {
    let mut heard = shared.node.watch_rules();
    let mut standing = shared.node.watch_status();
    loop {
        let said = heard.borrow_and_update().clone();
        let current = shared.node.with_kitchen(Kitchen::rules);
        if let Some(to) = due(current, shared.node.peers().into_keys(), &said) {
            match shared.propose(Command::RaiseRules { to }).await {
                Some(_) => {
                    info!("The kitchen now uses rules version {to}, which all replicas support");
                    return true;
                }
                None => sleep(RETRY).await,
            }
            continue;
        }
        // Wait until the membership changes (which updates the status) or a restarted replica reports its newest supported rules version.
        let changed = tokio::select! {
            changed = heard.changed() => changed,
            changed = standing.changed() => changed,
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
        let heard = BTreeMap::from([(1, Rules(3)), (2, Rules(2)), (3, Rules(4)), (9, Rules(1))]);
        assert_eq!(due(Rules(1), [1, 2, 3], &heard), Some(Rules(2)), "node 9 is not a member");
        assert_eq!(due(Rules(2), [1, 2, 3], &heard), None);
        assert_eq!(due(Rules(2), [1, 3], &heard), Some(Rules(3)));
    }

    #[test]
    fn upgrade_waits_for_all_members_to_report() {
        let heard = BTreeMap::from([(1, Rules(2)), (2, Rules(2))]);
        assert_eq!(due(Rules(1), [1, 2, 3], &heard), None);
    }
}
