//! Decides whether devices are alive, based on the heartbeats that this node and the other replicas receive. A device is not marked lost
//! while another replica still hears from it, because the problem must then be on this node's side.
//!
//! A device's silence is measured from the latest of three times: its last heartbeat, the start of this node's tenure, and the broker's
//! SUBACK. A node without a broker connection marks silent devices as suspect, but never as lost.

use std::collections::{BTreeMap, BTreeSet};

use brigade_kitchen::{Device, DeviceId, InstructionId, Kitchen, Life, Millis, Standing};

use crate::leader::memory::Memory;

pub use crate::leader::fitness::impairment::ImpairmentDetector;

/// Minimum heartbeat timeout before a device is marked lost, in milliseconds. The timeout restarts whenever any replica receives a
/// heartbeat from the device, through any broker.
pub const LOST_MS: Millis = 5_000;

/// Time allowed for a device to switch to another broker after four of its heartbeats have gone unanswered (rule 8 of the device protocol).
/// This covers a random delay of up to a second, plus one connection attempt.
const SWITCH_BROKER_MS: Millis = 2_000;

/// Tolerance for deciding that devices went silent at the same time. Their last heartbeats may be up to one heartbeat interval apart, plus
/// this tolerance.
const SAME_TIME_MS: Millis = 1_000;

/// Maximum duration of a suspected broker outage, in milliseconds. An outage is suspected when all devices fall silent at the same time.
const BROKERS_SILENT_MS: Millis = 60_000;

/// Input to the device liveness check. All times are in milliseconds (this machine's CLOCK_BOOTTIME).
#[derive(Clone, Debug, Default)]
pub struct MonitorInput {
    /// The current time.
    pub mono: Millis,
    /// Time when this node took charge.
    pub in_charge_since: Millis,
    /// Time of the latest SUBACK across all broker connections. None if no broker is connected.
    pub subscribed_at: Option<Millis>,
    /// Time when another replica last heard from each device.
    pub others: BTreeMap<DeviceId, Millis>,
}

/// Returns the new `Life` of each device whose liveness has changed.
pub fn judge(kitchen: &Kitchen, memory: &Memory, hearing: &MonitorInput) -> Vec<(DeviceId, Life)> {
    let listening_since = hearing.subscribed_at.unwrap_or(0).max(hearing.in_charge_since);
    // `is_lost` scans all devices, so it is only called for a device whose heartbeat timeout has already expired.
    let is_lost = |d: &Device| match hearing.subscribed_at {
        None => false,
        Some(_) if fell_silent_at_same_time(kitchen, memory, hearing) => {
            measure_silence(d, memory, hearing, listening_since) >= longest_window_ms(kitchen)
        }
        // After a broker outage, devices reconnect one by one, so give each of them the full timeout.
        Some(_) => life_of(d, memory, hearing, memory.all_silent_at) == Life::Lost,
    };
    let belongs = |d: &&Device| !matches!(d.standing, Standing::Retired);
    let verdict = |d: &Device| {
        let life = match life_of(d, memory, hearing, listening_since) {
            Life::Lost if !is_lost(d) => Life::Suspect,
            life => life,
        };
        let news = match (d.life, life) {
            (Life::Live, Life::Suspect | Life::Lost) | (Life::Suspect, Life::Live | Life::Lost) => true,
            (Life::Live, Life::Live | Life::Stuck) | (Life::Suspect, Life::Suspect | Life::Stuck) => false,
            (Life::Stuck, Life::Lost) => false,
            (Life::Lost | Life::Stuck, _) => false,
        };
        news.then(|| (d.id.clone(), life))
    };
    kitchen.devices().filter(belongs).filter_map(verdict).collect()
}

/// Returns the time when this node or another replica last heard from a device.
fn last_heard_at(device: &DeviceId, memory: &Memory, hearing: &MonitorInput) -> Option<Millis> {
    memory.pulses.get(device).map(|p| p.heard_ms).max(hearing.others.get(device).copied())
}

/// Returns true if all live devices fell silent at the same time and no will message has arrived. This points to a broker outage, because a
/// working broker publishes a device's will message when the device loses its network or power.
fn fell_silent_at_same_time(kitchen: &Kitchen, memory: &Memory, hearing: &MonitorInput) -> bool {
    let alive: Vec<&Device> = kitchen.devices().filter(|d| matches!(d.life, Life::Live | Life::Suspect)).collect();
    let heard: Option<Vec<Millis>> = alive.iter().map(|d| last_heard_at(&d.id, memory, hearing)).collect();
    let Some((first, last)) = heard.and_then(|all| Some((*all.iter().min()?, *all.iter().max()?))) else {
        return false;
    };
    let beat_ms = alive.iter().map(|d| d.facts.heartbeat_ms).max().unwrap_or(0);
    let has_will = |d: &&Device| memory.pulses.get(&d.id).is_some_and(|p| p.will_arrived);
    alive.len() > 1 && last - first <= beat_ms + SAME_TIME_MS && !alive.iter().any(has_will)
}

/// Returns the longest `window_ms` of any recipe, capped at `BROKERS_SILENT_MS`. A baked pizza may stay in its oven for this long. If a
/// broker outage ends within this time, the pizza can still be saved.
fn longest_window_ms(kitchen: &Kitchen) -> Millis {
    kitchen.known_recipes().map(|recipe| recipe.window_ms).max().unwrap_or(0).min(BROKERS_SILENT_MS)
}

/// Returns how long a device has been silent, ignoring any time before `since`.
fn measure_silence(device: &Device, memory: &Memory, hearing: &MonitorInput, since: Millis) -> Millis {
    hearing.mono.saturating_sub(last_heard_at(&device.id, memory, hearing).unwrap_or(0).max(since))
}

fn life_of(device: &Device, memory: &Memory, hearing: &MonitorInput, since: Millis) -> Life {
    let pulse = memory.pulses.get(&device.id);
    let silence = measure_silence(device, memory, hearing, since);
    let beat_ms = device.facts.heartbeat_ms.max(1);
    if silence >= LOST_MS.max(4 * beat_ms + SWITCH_BROKER_MS) {
        Life::Lost
    } else if silence >= 3 * beat_ms || pulse.is_some_and(|p| p.will_arrived) {
        Life::Suspect
    } else {
        Life::Live
    }
}

/// Returns the devices that need a liveness update. A device needs one if its recorded `Life` is out of date, or if it is lost and the
/// kitchen may not have recorded that yet.
pub fn devices_to_judge(kitchen: &Kitchen, memory: &mut Memory, hearing: &MonitorInput) -> BTreeSet<DeviceId> {
    if kitchen.are_devices_silent() && fell_silent_at_same_time(kitchen, memory, hearing) {
        memory.all_silent_at = hearing.mono;
    }
    let Memory { withheld, unsettled, .. } = &mut *memory;
    withheld.retain(|id| unsettled.contains(id) || kitchen.device(id).is_some_and(|d| d.life != Life::Live));
    let unsettled = memory.unsettled.iter().cloned();
    judge(kitchen, memory, hearing).into_iter().map(|(device, _)| device).chain(unsettled).collect()
}

/// Determines one device's liveness. A lost device gets no more leases. If the device is lost, this function also returns the time at which
/// each of the device's instructions was last included in a lease. The kitchen uses these timestamps to work out when the device's attempts
/// must have ended.
///
/// Marking a device as lost requires a proposal, which is retried until it is known to have been applied. The device must not get a lease
/// in the meantime, because that would invalidate the timestamps in the proposal.
pub fn judge_liveness(
    kitchen: &Kitchen,
    memory: &mut Memory,
    hearing: &MonitorInput,
    device: &DeviceId,
) -> Option<(Life, BTreeMap<InstructionId, Millis>)> {
    let verdict = judge(kitchen, memory, hearing).into_iter().find(|(id, _)| id == device).map(|(_, life)| life);
    let life = if memory.unsettled.contains(device) { Life::Lost } else { verdict? };
    if life != Life::Lost {
        return Some((life, BTreeMap::new()));
    }
    memory.withheld.insert(device.clone());
    memory.unsettled.insert(device.clone());
    let mine = kitchen.attempts().filter(|a| a.device == *device).map(|a| a.instruction);
    Some((Life::Lost, mine.filter_map(|id| Some((id, *memory.named.get(&id)?))).collect()))
}
