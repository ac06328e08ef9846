//! Implements the quorum lease and start leases. A start lease is the response to a device's heartbeat, and lists the instructions that the
//! device may start now. docs/develop/decisions.md explains why no former leader can start a motion.
//!
//! A heartbeat is answered once a majority has confirmed a request that left after it arrived, or shortly before. It does not matter how
//! long that takes. Before a start lease is sent, the current time is recorded for each instruction in it. If the device is later lost, the
//! kitchen uses these timestamps to work out when the device's attempts must have ended.

use std::time::Duration;

use brigade_host::clock::boottime_ms;
use brigade_kitchen::{DeviceId, Epoch, Instruction, Kitchen, Millis, Op};
use brigade_protocol::{Heartbeat, Lease};
use brigade_replica::RaftNode;

use crate::leader::memory::Memory;

/// The quorum lease, which is valid while a majority responds to this node.
#[derive(Clone)]
pub struct QuorumLease {
    node: RaftNode,
    age_ms_max: u64,
}

impl QuorumLease {
    /// Creates a lease that is valid for `age_ms_max` milliseconds after each acknowledgement by a majority.
    pub fn new(node: RaftNode, age_ms_max: u64) -> Self {
        Self { node, age_ms_max }
    }

    /// Returns true if the lease is still valid, which guarantees that no other node has been elected.
    pub fn holds(&self) -> bool {
        self.node.is_leading() && self.node.quorum_age_ms().is_some_and(|age| age <= self.age_ms_max)
    }

    /// Returns the time until which heartbeats may have arrived, if they are to be answered now (CLOCK_BOOTTIME).
    pub(in crate::leader) fn find_covered_until(&self) -> Option<Millis> {
        // Read the clock first, so that a pause between the two readings makes the result earlier.
        let now = boottime_ms();
        (now + self.age_ms_max).checked_sub(self.node.quorum_age_ms().filter(|_| self.node.is_leading())?)
    }

    /// Like `holds`, but allows for the measured delay. That is enough for messages that start no motion by themselves.
    pub(in crate::leader) fn is_recent(&self) -> bool {
        self.node.is_leading() && self.node.is_heard_within(self.node.stretch(Duration::from_millis(self.age_ms_max)))
    }
}

/// Returns the start lease to send in response to a heartbeat. The lease lists the instructions that the device may start. Returns None if
/// the device must not get a lease now.
///
/// `now` is the kitchen time. It is recorded in `memory.named` for each listed instruction before the caller can send the lease.
pub fn answer(
    kitchen: &Kitchen,
    memory: &mut Memory,
    epoch: Epoch,
    device: &DeviceId,
    heartbeat: &Heartbeat,
    now: Millis,
) -> Option<Lease> {
    let known = kitchen.device(device)?;
    let in_charge = kitchen.epoch() == epoch;
    let is_withheld = memory.withheld.contains(device);
    if !in_charge || known.boot != Some(heartbeat.boot) || is_withheld || known.is_foreign_to(epoch) {
        return None;
    }
    let is_overdue = is_overdue(kitchen, device, now);
    let may_start = |i: &&Instruction| matches!(i.op, Op::Start(_)) && !is_overdue;
    let mine = kitchen.outbox().filter(|i| i.device == *device && i.boot == heartbeat.boot);
    let open: Vec<_> = mine.filter(may_start).map(|i| i.id).collect();
    for id in &open {
        memory.named.insert(*id, now);
    }
    let l_ms = kitchen.settings().lease_ms;
    Some(Lease {
        boot: heartbeat.boot,
        seq: heartbeat.seq,
        epoch,
        l_ms,
        held: kitchen.is_held(device),
        open,
        headline: None,
    })
}

/// Returns true if one of the device's attempts is overdue, in which case the device must not receive any more instructions.
///
/// A log entry that declares the device stuck may already have been proposed. The kitchen uses that entry's timestamp to work out when all
/// of the device's attempts must have ended. If a later lease let the device start an instruction, the instruction could still be running
/// after that time.
fn is_overdue(kitchen: &Kitchen, device: &DeviceId, now: Millis) -> bool {
    kitchen.attempts().any(|a| a.device == *device && a.due_at.is_some_and(|at| at <= now))
}
