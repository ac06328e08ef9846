//! Records who has put a device, a zone or the kitchen on hold, and who has put a device into maintenance.
//!
//! Each person has a separate hold, and work resumes only when all holds have been released. To release another person's hold, the caller
//! must name that person and give a reason. A hold that was placed under an earlier rules version has no owner, so any operator can release
//! it.

use std::collections::BTreeSet;
use std::fmt;

use serde::{Deserialize, Serialize};

use crate::message::{Denial, Violation};
use crate::state::meta::keeps_in_meta;
use crate::state::table::{Table, owns_rows};
use crate::{AuditContext, DeviceId, Reply, Rules};

/// Maximum number of holds on one device or zone. Without a limit, a caller could add any number of holds under different names.
pub const HOLDS_MAX: usize = 8;

/// A hold or maintenance request made by one person.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Hold {
    /// Actor, in the audit log's format: the token name, followed by the caller-supplied name.
    pub owner: String,
    pub reason: String,
    /// Wall-clock time when the hold began, for display.
    pub since_wall: u64,
}

/// The device or zone that a hold applies to.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum HoldTarget {
    /// A zone. An empty name means the whole kitchen.
    Zone(String),
    Device(DeviceId),
}

impl fmt::Display for HoldTarget {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Zone(zone) if zone.is_empty() => f.write_str("the kitchen"),
            Self::Zone(zone) => write!(f, "zone {zone}"),
            Self::Device(device) => write!(f, "device {device}"),
        }
    }
}

/// The holds that have an owner, and the zones that are on hold for any reason.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Holds {
    rows: Table<HoldTarget, Vec<Hold>>,
    pub(super) zones: BTreeSet<String>,
}

owns_rows!(Holds, HoldTarget, Vec<Hold>);
keeps_in_meta!(Holds { zones: held_zones });

impl Holds {
    pub(crate) fn zones(&self) -> &BTreeSet<String> {
        &self.zones
    }

    /// Returns true if this zone or the whole kitchen is on hold.
    pub(crate) fn covers_zone(&self, zone: &str) -> bool {
        self.zones.contains("") || self.zones.contains(zone)
    }

    /// Puts a zone on hold without an owner, because of an emergency stop.
    pub(crate) fn stop_zone(&mut self, zone: &str) {
        self.zones.insert(zone.to_owned());
    }

    /// Returns the holds on a device or zone, oldest first.
    pub(crate) fn on(&self, target: &HoldTarget) -> &[Hold] {
        self.rows.get(target).map_or(&[], Vec::as_slice)
    }

    /// Adds a hold for the caller, unless they already have one. A reason replaces their earlier one, and lets the hold replace those that
    /// the caller overrides. Returns true if anything has changed.
    pub(crate) fn add(
        &mut self,
        target: &HoldTarget,
        caller: &AuditContext,
        rules: Rules,
        wall: u64,
    ) -> Result<bool, Denial> {
        let mut holds = self.on(target).to_vec();

        if rules.signs_holds() && !caller.reason.trim().is_empty() {
            holds.retain(|hold| hold.owner == caller.actor || !caller.overrides.contains(&hold.owner));
            holds
                .iter_mut()
                .filter(|hold| hold.owner == caller.actor)
                .for_each(|own| own.reason.clone_from(&caller.reason));
        }
        if holds.iter().all(|hold| hold.owner != caller.actor) {
            if holds.len() >= HOLDS_MAX {
                return Err(Violation::TooManyHolds { target: target.clone(), max: HOLDS_MAX }.into());
            }
            holds.push(Hold { owner: caller.actor.clone(), reason: caller.reason.clone(), since_wall: wall });
        }
        let has_changed = holds != self.on(target);
        if has_changed {
            self.rows.insert(target.clone(), holds);
        }
        Ok(has_changed)
    }

    /// Releases only the caller's own hold, leaving other people's holds in place. Does nothing and returns false if the caller has no
    /// hold, if nobody else has one, or if the caller is overriding other people's holds.
    pub(crate) fn leave_shared(&mut self, target: &HoldTarget, caller: &AuditContext) -> bool {
        let (own, others): (Vec<Hold>, Vec<Hold>) =
            self.on(target).iter().cloned().partition(|hold| hold.owner == caller.actor);
        let leaves = !own.is_empty() && !others.is_empty() && caller.overrides.is_empty();
        if leaves {
            self.rows.insert(target.clone(), others);
        }
        leaves
    }

    /// Releases all holds. Fails unless the caller has named every other owner and given a reason.
    pub(crate) fn end_all(&mut self, target: &HoldTarget, caller: &AuditContext) -> Result<Reply, Denial> {
        let owners = self.on(target).iter().map(|hold| hold.owner.clone());
        let owners: Vec<String> = owners.filter(|owner| *owner != caller.actor).collect();
        let has_reason = !caller.reason.trim().is_empty();
        if !owners.iter().all(|owner| has_reason && caller.overrides.contains(owner)) {
            return Err(Denial::HeldByOther { target: target.clone(), owners });
        }
        Ok(self.rows.remove(target).map_or(Reply::Unchanged, |_| Reply::Done))
    }

    /// Copies the holds on `from` to `to`, keeping their owners.
    pub(crate) fn copy(&mut self, from: &HoldTarget, to: HoldTarget) {
        let present = self.on(&to);
        let new = self.on(from).iter().filter(|hold| present.iter().all(|other| other.owner != hold.owner));
        let holds = present.iter().chain(new).take(HOLDS_MAX).cloned().collect();
        self.rows.insert(to, holds);
    }
}
