//! Detects devices that send heartbeats but never accept the current epoch, for example because they trust a different signing key.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use brigade_host::clock::boottime_ms;
use brigade_kitchen::{Command, DeviceId, Millis};

use crate::leader::tenure::Shared;

const TICK: Duration = Duration::from_secs(1);

/// How long a device may keep sending heartbeats without accepting the current epoch. After that, it is considered deaf (unable to hear
/// this node). The delay gives the device time to try more than one broker.
const DEAF_MS: Millis = 10_000;

/// Runs for the whole tenure.
pub(in crate::leader) async fn run(shared: Arc<Shared>) {
    let mut awaited_since: BTreeMap<DeviceId, Millis> = BTreeMap::new();
    loop {
        brigade_host::task::pause(TICK).await;
        let awaited = find_unreported_devices(&shared);
        awaited_since.retain(|device, _| awaited.contains_key(device));
        for (device, heard_ms) in awaited {
            if heard_ms >= *awaited_since.entry(device.clone()).or_insert_with(boottime_ms) + DEAF_MS {
                shared.propose(Command::NoteDeafDevice { device }).await;
            }
        }
    }
}

/// Returns the devices that have not yet reported their state to this node, along with the time of each device's last heartbeat.
fn find_unreported_devices(shared: &Shared) -> BTreeMap<DeviceId, Millis> {
    let is_asking =
        shared.links.presence.is_claiming() && shared.links.subscribed_at().is_some() && shared.quorum.is_recent();
    let kitchen = shared.node.kitchen();
    let is_awaited = |id: &DeviceId| is_asking && kitchen.has_yet_to_report(id);
    let memory = shared.memory();
    memory.pulses.iter().filter(|(id, _)| is_awaited(id)).map(|(id, pulse)| (id.clone(), pulse.heard_ms)).collect()
}
