//! API representation of devices.

use brigade_kitchen::devices::device::{LaneState, Quarantine, Recovery};
use brigade_kitchen::{Content, Conveyor, Device, HoldTarget, Kitchen, Lane, Millis};

use super::hold::list_holds;
use super::time::until;
use super::word;

pub use brigade_api::kitchen::device::{ConveyorView, DeviceView, LaneView, QuarantineView};

pub fn describe_device(device: &Device, kitchen: &Kitchen, now: Millis) -> DeviceView {
    let program = kitchen.find_program(device);
    DeviceView {
        id: device.id.to_string(),
        kind: device.facts.kind.as_str().to_owned(),
        state: kitchen.name_device_state(device).to_owned(),
        up: kitchen.is_available(device),
        standing: word(&device.standing),
        life: word(&device.life),
        held: kitchen.is_held(&device.id),
        stopping: kitchen.is_stopping(device),
        holds: list_holds(kitchen, &HoldTarget::Device(device.id.clone())),
        zone: device.facts.zone.clone(),
        model: device.facts.model.clone(),
        firmware: device.facts.firmware.clone(),
        protocol: device.facts.protocol,
        mode: word(&device.mode),
        condition: word(&device.condition),
        estop: device.estop,
        errors: device.errors.clone(),
        temperature_c: device.chamber_c,
        actions: device
            .facts
            .actions
            .iter()
            .map(|a| a.action.as_str())
            .chain(device.facts.home.map(|_| "home"))
            .map(str::to_owned)
            .collect(),
        lanes: device.lanes.iter().map(|(lane, state)| describe_lane(device, *lane, state, kitchen, now)).collect(),
        conveyor: device.facts.conveyor.map(describe_conveyor),
        layout: Some(&device.facts.layout).filter(|layout| !layout.is_plain()).cloned(),
        program: program.map(|(name, _)| name.to_string()),
        changeover_ends_in_ms: program.map(|(_, ms)| (kitchen.now() + ms).saturating_sub(now)).filter(|ms| *ms > 0),
        boot: device.boot.map(|boot| format!("{boot:016x}")),
        fence: device.fence.0,
        cleaning_due_in_ms: kitchen.measure_until_cleaning(device),
        failures_recent: device.failures.len(),
        failures_total: device.failures_total,
        successes_total: device.successes_total,
        quarantine: device.quarantine.map(|q| describe_quarantine(q, device.quarantines, now)),
        recovery: match device.recovery {
            Recovery::Ready => "READY",
            Recovery::Clearing => "CLEARING",
            Recovery::SelfTest(_) => "SELF_TEST",
            Recovery::Trial => "TRIAL",
        }
        .to_owned(),
    }
}

fn describe_conveyor(Conveyor { travel_ms, spacing_ms, exit_ms }: Conveyor) -> ConveyorView {
    ConveyorView { travel_ms, spacing_ms, exit_ms }
}

fn describe_quarantine(quarantine: Quarantine, number: u32, now: Millis) -> QuarantineView {
    QuarantineView { ends_in_ms: quarantine.until.map(|at| until(at, now)), number }
}

fn describe_lane(device: &Device, lane: Lane, state: &LaneState, kitchen: &Kitchen, now: Millis) -> LaneView {
    let content = state.content.map(|content| match content {
        Content::Unknown => "unknown".to_owned(),
        Content::Pizza(pizza) => pizza.to_string(),
    });
    let attempts = state.busy.iter().map(ToString::to_string).collect();
    let falls_in_ms = state.ride.filter(|ride| !ride.is_interrupted).map(|ride| until(ride.falls_at, now));
    let timeouts =
        state.busy.iter().filter_map(|id| kitchen.attempt(*id)).filter_map(|a| Some(a.started_at? + a.max_ms?));
    let times_out_in_ms = timeouts.min().map(|at| until(at, now));
    let ahead = device.lanes.values().filter(|other| !other.is_free() && other.entered_at < state.entered_at);
    let position = (device.facts.layout.interval_ms > 0 && !state.is_free()).then(|| ahead.count());
    LaneView { lane, content, position, attempts, incident: state.blocked, times_out_in_ms, falls_in_ms }
}
