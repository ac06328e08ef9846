//! Tracks which cluster and which node control the kitchen, and under which rules version.

pub mod cluster;
pub mod in_charge;

// Entry points for other folders.
pub(crate) use cluster::{
    follow_control_decision, identify_cluster, incarnation, is_established, is_rival_unrecorded, note_rival,
};
pub(crate) use in_charge::{check_epoch, raise_rules, take_charge};

use crate::state::meta::keeps_in_meta;
use crate::{Epoch, Millis, Reply, Rules};

use cluster::Cluster;
use in_charge::InCharge;

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Leadership {
    rules: Rules,
    in_charge: Option<InCharge>,
    cluster: Cluster,
    born_wall: u64,
    outage_at: Option<Millis>,
    is_setting_up: bool,
}

keeps_in_meta!(Leadership {
    rules: rules,
    in_charge: in_charge,
    cluster: cluster,
    born_wall: born_wall,
    outage_at: outage_at,
    is_setting_up: is_setting_up
});

impl Leadership {
    pub(crate) fn rules(&self) -> Rules {
        self.rules
    }

    pub(crate) fn in_charge(&self) -> Option<InCharge> {
        self.in_charge
    }

    pub(crate) fn cluster(&self) -> Cluster {
        self.cluster
    }

    /// Returns the kitchen time at which the last outage of unknown length ended.
    pub(crate) fn outage_at(&self) -> Option<Millis> {
        self.outage_at
    }

    pub(crate) fn note_outage(&mut self, ended_at: Millis) {
        self.outage_at = Some(ended_at);
    }

    pub(crate) fn note_setup(&mut self, is_complete: bool) -> Reply {
        let was_complete = !std::mem::replace(&mut self.is_setting_up, !is_complete);
        if was_complete == is_complete { Reply::Unchanged } else { Reply::Done }
    }

    /// Returns true if an outage of unknown length occurred after kitchen time `at`.
    pub(crate) fn had_outage_after(&self, at: Millis) -> bool {
        self.outage_at.is_some_and(|outage_at| at <= outage_at)
    }

    /// Begins a new incarnation after a restore. The original cluster may still be running, so this one needs its own ID.
    pub(crate) fn restart(&mut self, epoch: Epoch, now: Millis) {
        let node = self.in_charge.map_or(0, |c| c.node);
        self.in_charge = Some(InCharge { node, epoch, since: now });
        self.cluster = Cluster::default();
        // Two restores of one backup have the same incarnation, but each needs its own series of outcomes.
        self.born_wall = 0;
    }
}
