//! Decides which cluster controls the devices when two clusters have the same kitchen name.
//!
//! A cluster yields to a rival only if it has no devices of its own, or if most of its devices obey another cluster. A message from a
//! rival, real or forged, is therefore never enough to stop a working kitchen. Only an operator can override this rule.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::message::Ending;
use crate::{ClusterId, Decision, Epoch, Kitchen, Life, NodeId, Question, Reply, devices, people};

/// Maximum incarnation. This limit keeps epochs below 2^53, so that any JSON parser can read them without losing precision.
pub const INCARNATION_MAX: u32 = 8_191;

/// Limits how far one takeover can raise the incarnation, so that a device reporting a bogus epoch can't exhaust the range.
const INCARNATION_STEP_MAX: u32 = 64;

/// This cluster's identity, and its claim to the devices.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cluster {
    pub id: Option<ClusterId>,
    /// True while this cluster must not control the devices or contact the main backend.
    pub has_yielded: bool,
    /// Incarnation to use for a takeover requested by an operator.
    pub takeover: Option<u32>,
}

/// Another cluster with the same kitchen name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rival {
    /// None if the rival uses an older rules version.
    pub id: Option<ClusterId>,
    pub node: NodeId,
    /// Incarnation that the rival uses to claim the devices. None if the rival is only listening and is not trying to control them.
    pub claim: Option<u32>,
}

impl fmt::Display for Rival {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}, node {}", describe_id(self.id), self.node)
    }
}

fn describe_id(id: Option<ClusterId>) -> String {
    id.map_or("no ID".to_owned(), |id| format!("ID {id}"))
}

/// Returns the text of `Question::AnotherCluster`.
pub(crate) fn describe_rivalry(own: Option<ClusterId>, rival: Rival, has_yielded: bool) -> String {
    let advice = if has_yielded {
        "This one instructs no devices. If it is a copy, stop it. Otherwise, stop the other one, then choose `take_over`. Choosing `resolved` only repeats the check"
    } else {
        "This one keeps cooking. If the other one is a copy, stop it, then choose `resolved`. Otherwise, stop this one"
    };
    let own = describe_id(own);
    format!(
        "Which cluster is meant to run this kitchen: this one ({own}), or the other one on its brokers ({rival})? {advice}"
    )
}

/// Returns the current incarnation, or the next one if a takeover is about to begin.
pub(crate) fn incarnation(kitchen: &Kitchen) -> u32 {
    kitchen.epoch().incarnation().max(kitchen.leadership.cluster.takeover.unwrap_or(0))
}

/// Returns true if a device has obeyed this cluster, or an operator has ordered a takeover. Always false while this cluster has yielded
/// to a rival.
pub(crate) fn is_established(kitchen: &Kitchen) -> bool {
    let Cluster { has_yielded, takeover, .. } = kitchen.leadership.cluster;
    !has_yielded && (takeover.is_some() || kitchen.devices.values().any(|d| d.fence > Epoch(0)))
}

/// Returns true if `Command::NoteRival` would change the state.
pub(crate) fn is_rival_unrecorded(kitchen: &Kitchen, rival: Rival) -> bool {
    must_yield_to(kitchen, rival) || find_rival(kitchen).is_none_or(|(_, known)| known.claim < rival.claim)
}

fn must_yield_to(kitchen: &Kitchen, rival: Rival) -> bool {
    let Cluster { has_yielded, takeover, .. } = kitchen.leadership.cluster;
    let obeying = kitchen.devices.values().filter(|d| d.life != Life::Lost && d.fence == kitchen.epoch()).count();
    let is_outvoted = !is_established(kitchen) || devices::foreign_incarnations(kitchen).count() > obeying;
    !has_yielded && rival.claim.is_some() && rival.claim >= takeover && is_outvoted
}

/// Returns the ID of the open incident about a rival cluster, together with the rival's details.
fn find_rival(kitchen: &Kitchen) -> Option<(u64, Rival)> {
    kitchen.incidents.open().find_map(|incident| match incident.question {
        Question::AnotherCluster { rival, .. } => Some((incident.id, rival)),
        _ => None,
    })
}

pub(crate) fn identify_cluster(kitchen: &mut Kitchen, id: ClusterId) -> Reply {
    if kitchen.leadership.cluster.id.is_some() {
        return Reply::Unchanged;
    }
    kitchen.leadership.cluster.id = Some(id);
    devices::merge_old_control_incidents(kitchen);
    Reply::Done
}

pub(crate) fn note_rival(kitchen: &mut Kitchen, rival: Rival) -> Reply {
    if !is_rival_unrecorded(kitchen, rival) {
        return Reply::Unchanged;
    }
    if must_yield_to(kitchen, rival) {
        (kitchen.leadership.cluster.has_yielded, kitchen.leadership.cluster.takeover) = (true, None);
        devices::give_up_devices(kitchen);
    }
    if let Some((incident, _)) = find_rival(kitchen) {
        people::close_incident(kitchen, incident, Ending::Replaced);
    }
    let Cluster { id: own, has_yielded, .. } = kitchen.leadership.cluster;
    people::raise_incident(kitchen, Question::AnotherCluster { own, rival, has_yielded }, None);
    Reply::Done
}

/// Applies an operator's decision on an incident about a rival cluster or about devices that this cluster does not control. If the
/// problem persists, a new incident is raised.
pub(crate) fn follow_control_decision(kitchen: &mut Kitchen, decision: &Decision, rival: Option<Rival>) {
    if *decision == Decision::TakeOver {
        let own = incarnation(kitchen);
        let highest =
            devices::foreign_incarnations(kitchen).chain(rival.and_then(|rival| rival.claim)).fold(own, u32::max);
        let next = highest.saturating_add(1).min(own + INCARNATION_STEP_MAX).min(INCARNATION_MAX);
        kitchen.leadership.cluster.takeover = Some(next);
    }
    kitchen.leadership.cluster.has_yielded = false;
    devices::forget_uncontrolled(kitchen);
}
