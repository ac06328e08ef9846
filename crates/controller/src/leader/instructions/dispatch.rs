//! Decides which messages to send to devices now. `due` selects the messages, mostly from the outbox, and `serve::dispatch` publishes them.
//!
//! An instruction is resent every second with the same ID, until it either appears in the device's state or expires. A device receives
//! instructions only after it has reported its state in this epoch. Until then, the leader only asks the device for its state. Lost devices
//! are skipped until they send heartbeats again.

use brigade_kitchen::{
    After, AttemptId, AttemptState, Device, DeviceId, Epoch, Instruction, InstructionId, Kitchen, Life, Millis, Op,
    Params, Standing, Task,
};
use brigade_protocol as protocol;
use brigade_protocol::{Act, AllCmd, Cmd, TaskStart, ZoneOp};

use crate::leader::memory::Memory;
use crate::leader::reports::positions;

/// Retransmission interval for instructions, in milliseconds.
pub const REPEAT_MS: Millis = 1_000;

/// Minimum interval between two requests for a device's state or facts, in milliseconds.
pub const ASK_MS: Millis = 400;

/// First sequence number (`n`) for messages that do not come from the log. High enough to avoid collisions with
/// instruction IDs.
const QUESTIONS_FROM: u32 = 1 << 24;

/// One message to a device.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outgoing {
    pub device: DeviceId,
    pub cmd: Cmd,
}

/// Returns the messages to send now. `now` is the kitchen time and `mono` is this machine's CLOCK_BOOTTIME, both in
/// milliseconds.
pub fn due(kitchen: &Kitchen, memory: &mut Memory, epoch: Epoch, now: Millis, mono: Millis) -> Vec<Outgoing> {
    if kitchen.epoch() != epoch {
        return Vec::new();
    }
    let mut outgoing = instructions_due(kitchen, memory, epoch, now, mono);
    outgoing.extend(questions_due(kitchen, memory, epoch, mono));
    outgoing
}

fn instructions_due(kitchen: &Kitchen, memory: &mut Memory, epoch: Epoch, now: Millis, mono: Millis) -> Vec<Outgoing> {
    let mut outgoing = Vec::new();
    for instruction in kitchen.outbox() {
        let sent_lately = memory.sent.get(&instruction.id).is_some_and(|at| at + REPEAT_MS > mono);
        if sent_lately || !is_due(kitchen, instruction, epoch, now) {
            continue;
        }
        memory.sent.insert(instruction.id, mono);
        let ttl_ms = (instruction.created_at + instruction.ttl_ms).saturating_sub(now).max(REPEAT_MS);
        let mut cmd = to_cmd(instruction, epoch, ttl_ms);
        shorten_delay(&mut cmd, now.saturating_sub(instruction.created_at));
        outgoing.push(Outgoing { device: instruction.device.clone(), cmd });
    }
    outgoing
}

/// Subtracts the instruction's age from the task's start delay. The device starts its timer only when it accepts the task, so the task
/// would otherwise start late.
fn shorten_delay(cmd: &mut Cmd, age_ms: Millis) {
    if let protocol::Op::TaskStart(TaskStart { after: Some(protocol::After::Delay { ms }), .. }) = &mut cmd.op {
        *ms = ms.saturating_sub(age_ms);
    }
}

fn is_due(kitchen: &Kitchen, instruction: &Instruction, epoch: Epoch, now: Millis) -> bool {
    let heard = |d: &Device| d.boot == Some(instruction.boot) && d.fence == epoch && d.life != Life::Lost;
    if !kitchen.device(&instruction.device).is_some_and(heard) {
        return false;
    }
    let in_time = now <= instruction.created_at + instruction.ttl_ms;
    match &instruction.op {
        Op::Start(task) => in_time && kitchen.attempt(task.attempt).is_some_and(|a| a.state == AttemptState::Planned),
        Op::Cancel(attempt) => in_time || kitchen.attempt(*attempt).is_some(),
        Op::Acknowledge(_)
        | Op::SelfTest
        | Op::Hold
        | Op::Resume
        | Op::HeatOff(_)
        | Op::ClearLane(_)
        | Op::SetProgram(_) => in_time,
    }
}

/// Returns the requests that ask devices to report their state or facts.
fn questions_due(kitchen: &Kitchen, memory: &mut Memory, epoch: Epoch, mono: Millis) -> Vec<Outgoing> {
    let mut questions: Vec<(DeviceId, u64, protocol::Op)> = Vec::new();
    for device in kitchen.devices().filter(|d| d.standing != Standing::Retired) {
        let pulse = memory.pulses.get(&device.id);
        let boot = pulse.map(|p| p.boot).or(device.boot);
        let unheard = device.fence < epoch && device.life != Life::Lost;
        let returned = device.life == Life::Lost && pulse.is_some_and(|p| p.heard_ms + REPEAT_MS > mono);
        let other_boot = pulse.is_some_and(|p| device.boot != Some(p.boot));
        let seen = memory.reports.get(&device.id).filter(|r| pulse.is_none_or(|p| r.boot == p.boot));
        let behind = pulse.is_some_and(|p| seen.is_none_or(|r| r.rev < p.rev));
        // Don't keep querying a device that obeys another cluster. That would only interfere with the other cluster.
        let is_foreign = device.is_foreign_to(epoch);
        if let Some(boot) = boot
            && (behind || (!is_foreign && (unheard || returned || other_boot)))
        {
            questions.push((device.id.clone(), boot, protocol::Op::StateGet));
        } else if let Some(boot) = boot.filter(|_| seen.is_some_and(|report| may_have_other_belt(device, report))) {
            questions.push((device.id.clone(), boot, protocol::Op::FactsGet));
        } else if let Some(pulse) = pulse.filter(|_| positions::needs_facts(memory, device)) {
            questions.push((device.id.clone(), pulse.boot, protocol::Op::FactsGet));
        }
    }
    for (id, pulse) in &memory.pulses {
        if kitchen.device(id).map_or(!memory.refused.contains_key(id), |known| memory.may_retry_facts(known)) {
            questions.push((id.clone(), pulse.boot, protocol::Op::FactsGet));
        }
    }
    let mut outgoing = Vec::new();
    for (device, boot, op) in questions {
        let asked_lately = memory.asked.get(&device).is_some_and(|at| at + ASK_MS > mono);
        if !asked_lately {
            memory.asked.insert(device.clone(), mono);
            outgoing.push(question(kitchen, memory, epoch, device, boot, op));
        }
    }
    outgoing
}

/// Returns true if an oven has just rejected a bake as invalid. The kitchen may then be unaware that the oven has a conveyor belt, either
/// because the oven's `facts` message was lost or because an older release recorded that message.
fn may_have_other_belt(device: &Device, report: &protocol::Report) -> bool {
    let has_rejected = report.results.iter().any(|(_, result)| *result == protocol::CommandResult::RejectedInvalid);
    device.facts.kind == protocol::DeviceKind::Oven && device.rest_until.is_some() && has_rejected
}

/// Returns the messages that put zones on hold or resume them. Messages that have already been published in this tenure are omitted.
/// Publishing the messages is only an optimization. Without them, each device would get the same information from its next lease.
///
/// Zones whose names are not valid IDs are skipped, because no device can be in them.
pub fn zones_due(kitchen: &Kitchen, memory: &mut Memory, epoch: Epoch) -> Vec<AllCmd> {
    if kitchen.epoch() != epoch {
        return Vec::new();
    }
    let (now, idx) = (kitchen.held_zones(), kitchen.index());
    let said = std::mem::replace(&mut memory.held_zones, now.clone());
    let held = now.difference(&said).map(|zone| (zone, ZoneOp::Hold));
    // Don't send a resume message if another hold still applies to any device in the zone, because the message would release that device
    // too. In that case, the devices learn of the change from their leases.
    let is_free = |zone: &&String| {
        let mut devices = kitchen.devices().filter(|device| zone.is_empty() || device.facts.zone == **zone);
        !devices.any(|device| kitchen.is_held(&device.id))
    };
    let resumed = said.difference(now).filter(is_free).map(|zone| (zone, ZoneOp::Resume));
    let mut changed = Vec::new();
    for (zone, op) in held.chain(resumed).filter(|(zone, _)| zone.is_empty() || zone.parse::<protocol::Id>().is_ok()) {
        let id = next_question(kitchen, memory);
        changed.push(AllCmd { id, epoch, idx, op, zone: zone.parse().ok() });
    }
    changed
}

/// Returns the ID for a message that does not come from the log.
fn next_question(kitchen: &Kitchen, memory: &mut Memory) -> InstructionId {
    memory.questions += 1;
    InstructionId { index: kitchen.index(), n: QUESTIONS_FROM + memory.questions }
}

fn question(
    kitchen: &Kitchen,
    memory: &mut Memory,
    epoch: Epoch,
    device: DeviceId,
    boot: u64,
    op: protocol::Op,
) -> Outgoing {
    let (id, idx) = (next_question(kitchen, memory), kitchen.index());
    Outgoing { device, cmd: Cmd { id, boot, epoch, idx, ttl_ms: REPEAT_MS, op } }
}

/// Converts an instruction to the device protocol.
pub(crate) fn to_cmd(instruction: &Instruction, epoch: Epoch, ttl_ms: Millis) -> Cmd {
    let op = match &instruction.op {
        Op::Start(task) => protocol::Op::TaskStart(to_task(task)),
        Op::Cancel(attempt) => protocol::Op::TaskCancel(to_attempt(*attempt)),
        Op::Acknowledge(attempt) => protocol::Op::Ack(to_attempt(*attempt)),
        Op::SelfTest => protocol::Op::Selftest,
        Op::HeatOff(lane) => protocol::Op::HeatOff(*lane),
        Op::ClearLane(lane) => protocol::Op::LaneClear(*lane),
        Op::SetProgram(program) => protocol::Op::ProgramSet(program.clone()),
        Op::Hold => protocol::Op::Hold,
        Op::Resume => protocol::Op::Resume,
    };
    Cmd { id: instruction.id, boot: instruction.boot, epoch, idx: instruction.id.index, ttl_ms, op }
}

fn to_attempt(attempt: AttemptId) -> protocol::Attempt {
    protocol::Attempt { id: wire_id(&attempt.task.to_string()), att: attempt.number }
}

fn to_task(task: &Task) -> TaskStart {
    let is_home = task.attempt.task.is_home();
    TaskStart {
        attempt: to_attempt(task.attempt),
        pizza: if is_home { wire_id("none") } else { wire_id(&task.attempt.task.pizza.to_string()) },
        act: if is_home { Act::home() } else { Act::from(task.action) },
        lane: task.lane,
        params: to_params(&task.params),
        start_within_ms: Some(task.start_within_ms),
        max_ms: (task.max_ms > 0).then_some(task.max_ms),
        after: task.after.map(|after| match after {
            After::Loaded(lane) => protocol::After::loaded(lane),
            After::Ms(ms) => protocol::After::Delay { ms },
        }),
    }
}

fn to_params(params: &Params) -> protocol::Params {
    let id = |text: &Option<String>| text.as_deref().map(wire_id);
    protocol::Params {
        ms: Some(params.ms),
        recipe: id(&params.recipe),
        oven: params.oven.as_ref().map(|p| p.device.clone()),
        slot: params.oven.as_ref().or(params.shelf.as_ref()).map(|p| p.lane),
        window_ms: params.window_ms,
        travel_ms: params.travel_ms,
        program: id(&params.program),
        station: params.station.as_ref().map(|p| p.device.clone()),
        lane: params.station.as_ref().map(|p| p.lane),
        stage: id(&params.stage),
        shelf: params.shelf.as_ref().map(|p| p.device.clone().into()),
        ..params.details.as_deref().cloned().map(convert_details).unwrap_or_default()
    }
}

fn convert_details(details: brigade_kitchen::menu::Details) -> protocol::Params {
    let text = |note: String| Some(protocol::item::shorten_note(&note)).filter(|note| !note.is_empty());
    protocol::Params {
        size: details.item.size,
        options: details.item.options,
        note: text(details.item.note),
        order_note: text(details.order_note),
        recipe_params: details.recipe_params,
        ..protocol::Params::default()
    }
}

/// Converts a name from the kitchen's state to an ID for the device protocol. Names of recipes and tasks are always
/// valid IDs. Oven program names are free text, so characters that are not allowed in IDs are replaced with dashes.
fn wire_id(text: &str) -> protocol::Id {
    text.parse().unwrap_or_else(|_| {
        let sanitized: String =
            text.chars().map(|c| if c.is_ascii_alphanumeric() { c } else { '-' }).take(48).collect();
        sanitized.parse().unwrap_or_else(|_| "unnamed".parse().expect("this word is a valid ID"))
    })
}
