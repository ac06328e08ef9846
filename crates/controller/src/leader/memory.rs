//! In-memory state that the node in charge keeps about devices and about the messages it has sent. This state is discarded when the tenure
//! ends. All persistent data is in the kitchen's state.

use std::collections::{BTreeMap, BTreeSet};

use brigade_kitchen::{Command, Device, DeviceId, Facts, InstructionId, Millis, Report, Standing};
use brigade_protocol::Heartbeat;

/// Maximum number of devices to track, so that a flood of unknown devices can't exhaust memory.
pub const DEVICES_MAX: usize = 1_000;

/// A device's status according to its latest heartbeats.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Pulse {
    /// Time when the last heartbeat arrived, in milliseconds (this machine's CLOCK_BOOTTIME).
    pub heard_ms: Millis,
    /// Boot ID, which the device chooses at random when it powers up.
    pub boot: u64,
    /// The highest sequence number of a heartbeat from this boot.
    pub seq: u64,
    /// Index of the broker that delivered that heartbeat. Brokers are numbered in the order in which they are configured.
    pub link: usize,
    /// Revision of the device's state, according to its last heartbeat.
    pub rev: u64,
    /// True if the device's MQTT will message has arrived since the last heartbeat.
    pub will_arrived: bool,
    /// The device's uptime at the moment its last heartbeat arrived, in milliseconds. A heartbeat that was delayed in transit reports too
    /// low a value. This field is therefore the higher of the reported uptime and the uptime extrapolated from earlier heartbeats.
    pub up_ms: Millis,
    /// Time of the last heartbeat whose state revision had already been proposed in this tenure. Any state change that has not been
    /// proposed yet must have happened after this time.
    pub known_ms: Option<Millis>,
}

impl Pulse {
    /// Combines a heartbeat with the previous `Pulse` of the same device. `heard_ms` is the time when the heartbeat
    /// arrived (CLOCK_BOOTTIME).
    pub fn of(beat: &Heartbeat, link: usize, heard_ms: Millis, before: Option<&Self>) -> Self {
        let before = before.filter(|before| before.boot == beat.boot);
        // Count only 99% of the elapsed time, because the device's clock may run up to 1% slower than this node's.
        let proven = |before: &Self| before.up_ms.saturating_add(heard_ms.saturating_sub(before.heard_ms) * 99 / 100);
        let up_ms = before.map_or(0, proven).max(beat.up_ms);
        let known_ms = before.and_then(|before| before.known_ms);
        // A slow broker still delivers old heartbeats after the device has left it.
        let (seq, link) = before.filter(|it| it.seq > beat.seq).map_or((beat.seq, link), |it| (it.seq, it.link));
        Self { heard_ms, boot: beat.boot, seq, link, rev: beat.rev, will_arrived: false, up_ms, known_ms }
    }

    /// Returns the device's uptime at the time `mono` (CLOCK_BOOTTIME).
    pub(crate) fn up_at(&self, mono: Millis) -> Millis {
        self.up_ms.saturating_add(mono.saturating_sub(self.heard_ms))
    }
}

#[derive(Clone, Debug, Default)]
pub struct Memory {
    /// Latest `Pulse` of each device.
    pub pulses: BTreeMap<DeviceId, Pulse>,
    /// Time when each instruction was last sent (CLOCK_BOOTTIME).
    pub sent: BTreeMap<InstructionId, Millis>,
    /// Time when each device was last asked for its state or facts (CLOCK_BOOTTIME).
    pub asked: BTreeMap<DeviceId, Millis>,
    /// Kitchen time when each instruction was last included in a lease.
    pub named: BTreeMap<InstructionId, Millis>,
    /// Devices that were marked lost. They get no leases until they are live again.
    pub withheld: BTreeSet<DeviceId>,
    /// Devices that were marked lost, but whose loss may not be committed to the log yet.
    pub unsettled: BTreeSet<DeviceId>,
    /// The `facts` message that the kitchen refused from each device. Refused facts are not proposed again.
    pub refused: BTreeMap<DeviceId, Facts>,
    /// Last proposed report from each device.
    pub reports: BTreeMap<DeviceId, Report>,
    /// Boot ID and connection number of each device's current connection. Used to recognize a stale MQTT will message, which belongs to an
    /// older connection.
    pub connections: BTreeMap<DeviceId, (u64, u64)>,
    /// Last time at which all devices were silent at once, which suggests a broker outage (CLOCK_BOOTTIME).
    pub all_silent_at: Millis,
    /// Zones on hold, as last published in this tenure.
    pub held_zones: BTreeSet<String>,
    /// Counter that provides IDs for messages that do not come from the Raft log. It restarts with each tenure.
    pub questions: u32,
    /// The devices whose facts have arrived in this tenure, under rules that keep `home`.
    pub described: BTreeSet<DeviceId>,
    /// The robots whose last proposed report said that they are in the way.
    pub not_clear: BTreeSet<DeviceId>,
}

impl Memory {
    /// Returns true if the device is already known, or if there is room for another device.
    pub fn has_room_for(&self, device: &DeviceId) -> bool {
        let known = |map: usize, has: bool| has || map < DEVICES_MAX;
        known(self.pulses.len(), self.pulses.contains_key(device))
            && known(self.connections.len(), self.connections.contains_key(device))
            && known(self.refused.len(), self.refused.contains_key(device))
    }

    /// Records a heartbeat. Advances `known_ms` if the state revision in the heartbeat has already been proposed.
    pub fn note_pulse(&mut self, device: &DeviceId, beat: &Heartbeat, link: usize, mono: Millis) {
        let mut pulse = Pulse::of(beat, link, mono, self.pulses.get(device));
        if self.reports.get(device).is_some_and(|report| report.boot == beat.boot && report.rev >= beat.rev) {
            pulse.known_ms = Some(mono);
        }
        self.pulses.insert(device.clone(), pulse);
    }

    /// Records that the kitchen refused a command. If the command was a state report, the device is asked for its state again. If the
    /// command contained the device's facts, those facts are not proposed again unless they change.
    pub fn refuse(&mut self, command: Command) {
        match command {
            Command::RecordReport { device, .. }
            | Command::RecordClearReport { device, .. }
            | Command::RecordUnclearReport { device, .. } => {
                self.reports.remove(&device);
            }
            Command::RecordFacts { device, facts, .. } => {
                self.refused.insert(device, facts);
            }
            _ => {}
        }
    }

    /// Returns true if the device has been retired, and its facts were previously refused because it had changed its kind.
    pub(crate) fn may_retry_facts(&self, device: &Device) -> bool {
        let is_acceptable = |facts: &Facts| facts.kind != device.facts.kind && facts.check().is_ok();
        device.standing == Standing::Retired && self.refused.get(&device.id).is_some_and(is_acceptable)
    }

    /// Forgets instructions that are no longer open.
    pub fn forget_except(&mut self, is_open: impl Fn(&InstructionId) -> bool) {
        self.sent.retain(|id, _| is_open(id));
        self.named.retain(|id, _| is_open(id));
    }
}
