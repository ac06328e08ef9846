//! Converts messages from devices into commands. `read` interprets a payload, and `serve::intake` proposes the command.
//! If the node crashes before the command is committed, the next node in charge asks the device for its state.
//!
//! Retained messages from devices are ignored, because they can be arbitrarily old.

use brigade_kitchen as kitchen;
use brigade_kitchen::recipe::SPAN_MS_MAX;
use brigade_kitchen::{Action, Ages, Command, DeviceId, Kitchen, Life, Millis, Report, TaskState};
use brigade_protocol as protocol;
use brigade_protocol::{ConnState, Heartbeat, Message, State, Topic};

use super::{observations, positions};
use crate::leader::memory::{Memory, Pulse};

/// How the node in charge must handle a message.
#[derive(Clone, Debug, PartialEq)]
#[expect(clippy::large_enum_variant, reason = "each value is matched immediately, and never stored")]
pub enum MessageAction {
    /// A heartbeat. The node in charge responds with a start lease.
    Beat(DeviceId, Heartbeat),
    /// A command that must be recorded in the log.
    Record(Command),
    /// Nothing more to do. `memory` is already up to date.
    Nothing,
    /// A message announcing which node is in charge.
    Leader(protocol::Leader),
}

/// Interprets one message. `mono` is this machine's CLOCK_BOOTTIME in milliseconds, and `link` is the index of the
/// broker that delivered the message.
pub fn read(
    kitchen: &Kitchen,
    memory: &mut Memory,
    link: usize,
    topic: &Topic,
    payload: &[u8],
    retained: bool,
    mono: Millis,
) -> Result<MessageAction, protocol::Error> {
    let message = Message::decode(topic.leaf(), payload)?;
    let Topic::Device(device, _) = topic else {
        return Ok(match message {
            Message::Leader(leader) => MessageAction::Leader(leader),
            _ => MessageAction::Nothing,
        });
    };
    let known = kitchen.device(device).is_some();
    if retained || !(known || memory.has_room_for(device)) {
        return Ok(MessageAction::Nothing);
    }
    Ok(match message {
        Message::Heartbeat(heartbeat) => {
            memory.note_pulse(device, &heartbeat, link, mono);
            MessageAction::Beat(device.clone(), heartbeat)
        }
        Message::State(state) => read_state(kitchen, memory, device, &state, mono),
        Message::Facts(facts) => read_facts(kitchen, memory, device, &facts),
        Message::Conn(conn) => read_conn(memory, device, &conn, link),
        Message::Observation(seen) => match observations::read(kitchen, device, &seen) {
            Some(observation) => {
                MessageAction::Record(Command::RecordObservation { device: device.clone(), observation })
            }
            None => MessageAction::Nothing,
        },
        Message::Lease(_) | Message::Cmd(_) | Message::AllCmd(_) | Message::Leader(_) => MessageAction::Nothing,
    })
}

/// Records a device's state if it has changed. Changes to progress or telemetry alone are not recorded, except for an oven's
/// temperature.
fn read_state(kitchen: &Kitchen, memory: &mut Memory, device: &DeviceId, state: &State, mono: Millis) -> MessageAction {
    // An unknown device must send its `facts` message first. The controller requests that message when it receives a heartbeat from the
    // device.
    let Some(known) = kitchen.device(device) else { return MessageAction::Nothing };
    // A new boot ends every task of the device, but this state may be a delayed one from an old boot that the kitchen never saw.
    // Ignore it while the heartbeats come from another boot. If the boot is really new, its heartbeat makes `dispatch` ask again.
    let is_new_boot = known.boot.is_some_and(|boot| boot != state.boot) && !known.former_boots.contains(&state.boot);
    if is_new_boot && memory.pulses.get(device).is_some_and(|pulse| pulse.boot != state.boot) {
        return MessageAction::Nothing;
    }
    let mut report = state.to_report().report;
    // After an outage of unknown length, only the device's clock can date a task, and only a heartbeat tells that clock's time. An
    // emergency stop matters more than a pizza, and does not wait.
    let is_undated = |task: &kitchen::TaskReport| kitchen.pizza(task.attempt.task.pizza).is_some_and(|p| p.unmeasured);
    if !state.estop && !memory.pulses.contains_key(device) && report.tasks.iter().any(is_undated) {
        return MessageAction::Nothing;
    }

    if !kitchen.device(device).is_some_and(|d| d.facts.can(Action::Bake)) {
        report.chamber_c = None;
    }

    let recorded = memory.reports.get(device);
    let temperatures = recorded.and_then(|r| r.chamber_c).zip(report.chamber_c);
    let is_steady = temperatures.is_some_and(|(recorded_c, new_c)| !kitchen.is_temperature_news(recorded_c, new_c));
    let older = recorded.is_some_and(|r| r.boot == report.boot && r.rev > report.rev);
    let same = recorded.is_some_and(|r| {
        let chamber_c = if is_steady { r.chamber_c } else { report.chamber_c };
        kitchen::Report { rev: r.rev, chamber_c, ..report.clone() } == *r
    });
    let known_alive = kitchen.device(device).is_some_and(|d| d.life == Life::Live && d.boot == Some(report.boot));
    let foreign = state.fence.cluster.filter(|id| Some(*id) != kitchen.cluster().id);
    let known_uncontrolled = kitchen.device(device).is_some_and(|d| d.uncontrolled.is_some());
    if older {
        return MessageAction::Nothing;
    }
    let is_clear = positions::is_clear_news(kitchen, memory, known, state);
    let is_unclear = positions::says_not_clear(known, state);
    let has_moved = if is_unclear { memory.not_clear.insert(device.clone()) } else { memory.not_clear.remove(device) };
    if same && (known_uncontrolled || (known_alive && foreign.is_none() && !is_clear && !has_moved)) {
        if let Some(recorded) = memory.reports.get_mut(device) {
            recorded.rev = report.rev;
        }
        return MessageAction::Nothing;
    }
    let previous = memory.reports.insert(device.clone(), report.clone());
    if let Some(cluster) = foreign {
        return MessageAction::Record(Command::RecordForeignReport { device: device.clone(), report, cluster });
    }
    let mut report = with_ages(report, state, memory.pulses.get(device), mono);
    if known.facts.kind.is_robot() {
        positions::mark_aborted_transfers(known, &mut report, state, previous.as_ref());
    }
    let device = device.clone();
    MessageAction::Record(if is_clear {
        Command::RecordClearReport { device, report }
    } else if is_unclear {
        Command::RecordUnclearReport { device, report }
    } else {
        Command::RecordReport { device, report }
    })
}

/// Adds two ages to each task in a report: the time since the task started, and the time since it ended. Falls back to an upper bound if
/// the device does not report these times.
fn with_ages(report: Report, state: &State, pulse: Option<&Pulse>, mono: Millis) -> Report {
    let pulse = pulse.filter(|pulse| pulse.boot == report.boot);
    let longest_ms = pulse.and_then(|pulse| pulse.known_ms).map_or(SPAN_MS_MAX, |at| mono.saturating_sub(at));
    let since = |up_ms: Option<Millis>| Some(pulse?.up_at(mono).saturating_sub(up_ms?));
    let aged = |task: kitchen::TaskReport| {
        match task.state {
            TaskState::Running | TaskState::Paused | TaskState::Finished | TaskState::Failed => {}
            // A task in one of these states may never have started, so leave it unchanged.
            TaskState::Waiting | TaskState::Cancelled | TaskState::Expired => return task,
        }
        let (name, number) = (task.attempt.task.to_string(), task.attempt.number);
        let line = state.tasks.iter().find(|line| line.attempt.att == number && line.attempt.id.as_str() == name);
        let (began_ms, ended_ms) = (since(line.and_then(|l| l.began_up)), since(line.and_then(|l| l.ended_up)));
        let is_measured = began_ms.is_some() && ended_ms.is_some() == task.state.is_over();
        let ages = if is_measured {
            Ages { began_ms, ended_ms, is_measured }
        } else {
            Ages { began_ms: Some(longest_ms), ended_ms: task.state.is_over().then_some(longest_ms), is_measured }
        };
        kitchen::TaskReport { ages: Some(ages), ..task }
    };
    Report { tasks: report.tasks.into_iter().map(aged).collect(), ..report }
}

fn read_facts(kitchen: &Kitchen, memory: &mut Memory, device: &DeviceId, facts: &protocol::Facts) -> MessageAction {
    if kitchen.device(device).is_some_and(|known| memory.may_retry_facts(known)) {
        memory.refused.remove(device);
    }
    let facts = to_facts(facts);
    if kitchen.device(device).is_some() || memory.described.len() < crate::leader::memory::DEVICES_MAX {
        memory.described.insert(device.clone());
    }

    let known = kitchen.device(device).is_some_and(|d| d.facts == facts);
    if known || memory.refused.get(device) == Some(&facts) {
        return MessageAction::Nothing;
    }
    let boot = memory.pulses.get(device).map_or(0, |p| p.boot);
    MessageAction::Record(Command::RecordFacts { device: device.clone(), boot, facts })
}

/// Records whether the device is connected. After an offline message or an MQTT last-will message, the device is marked as suspect until
/// its next heartbeat. A last-will message from an older connection is ignored, because it can arrive after the device has already
/// reconnected and sent its birth message. So is the will of a standby connection, which has sent neither that nor a heartbeat.
fn read_conn(memory: &mut Memory, device: &DeviceId, conn: &protocol::Conn, link: usize) -> MessageAction {
    let known = memory.connections.get(device).copied();
    let is_gone = match conn.st {
        ConnState::Online => false,
        ConnState::Offline => true,
        ConnState::Lost => match known {
            Some(known) => known == (conn.boot, conn.n),
            None => memory.pulses.get(device).is_some_and(|pulse| pulse.link == link),
        },
    };
    if conn.st != ConnState::Lost {
        memory.connections.insert(device.clone(), (conn.boot, conn.n));
    }
    if let Some(pulse) = memory.pulses.get_mut(device).filter(|_| is_gone) {
        pulse.will_arrived = true;
    }
    MessageAction::Nothing
}

/// Returns true if a leader message is stale: it either predates `epoch` or announces the end of `epoch`. The node in charge must then
/// publish its own leader message to replace the stale one.
pub fn is_outdated_leader_message(said: &protocol::Leader, epoch: kitchen::Epoch) -> bool {
    let ours = said.epoch == epoch && said.st == protocol::LeaderState::Up;
    said.epoch <= epoch && !ours
}

/// Converts a device's `facts` message to the kitchen's format. Actions that this release does not recognize are omitted.
pub fn to_facts(facts: &protocol::Facts) -> kitchen::Facts {
    let action = |a: &protocol::ActionFacts| {
        Some(kitchen::ActionFact { action: a.name.known()?, typ_ms: a.typ_ms, max_ms: a.max_ms })
    };
    let cut = |text: &str| text.chars().take(100).collect::<String>();
    kitchen::Facts {
        kind: facts.kind,
        model: facts.model.as_deref().map(cut).unwrap_or_default(),
        firmware: cut(&facts.fw),
        protocol: u32::from(facts.proto),
        zone: facts.zone.as_ref().map(|z| z.as_str().to_owned()).unwrap_or_default(),
        lanes: facts.lanes.clone(),
        actions: facts.actions.iter().filter_map(action).collect(),
        stages: facts.stages.iter().map(|s| s.as_str().to_owned()).collect(),
        heartbeat_ms: facts.hb_ms,
        orphan_ms: facts.orphan_ms,
        conveyor: facts.conveyor,
        layout: facts.layout.clone(),
        home: positions::read_home(facts),
        aborts_transfers: positions::aborts_transfers(facts),
    }
}
