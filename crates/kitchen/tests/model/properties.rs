//! Safety and reachability properties. The reachability checks ensure that the safety properties do not hold vacuously.

use stateright::Property;

use super::actions::Protocol;
use super::bus::{Message, Op};
use super::device::TaskState;
use super::kitchen::{AttemptState, Outcome};
use super::state::State;

pub const ONCE: &str = "no two devices perform the same attempt, and none performs it twice";
pub const NO_CONCURRENT_ATTEMPTS: &str = "no two attempts at a step run at the same time";
pub const OVER: &str = "an attempt that is proven to have ended is not running";
pub const FENCED: &str = "no task starts with an epoch lower than one that its device has already seen";
pub const LEASED: &str = "no task starts unless a valid lease lists it";

pub const REASSIGNED: &str = "the other robot performs the step";
pub const BY_TIME: &str = "an attempt is proven to have ended because enough time has passed, and the next one runs";
pub const NEVER_NAMED: &str = "an attempt is proven to have ended because no lease listed it, and the next one runs";
pub const STALE: &str = "a stale instruction is refused";
pub const FORMER: &str = "a task listed in a former leader's lease runs while another node is in charge";
pub const EARLIER_BOOT: &str = "an instruction for an earlier boot can still arrive";

/// Returns all properties.
pub fn all() -> Vec<Property<Protocol>> {
    vec![
        Property::always(ONCE, |_, s: &State| s.record.starts.iter().all(|starts| *starts <= 1)),
        Property::always(NO_CONCURRENT_ATTEMPTS, |_, s: &State| running(s).count() <= 1),
        Property::always(OVER, |_, s: &State| running(s).all(|n| s.kitchen.attempts[n].is_none_or(|a| !a.is_over()))),
        Property::always(FENCED, |_, s: &State| !s.record.below_fence),
        Property::always(LEASED, |_, s: &State| !s.record.unleased),
        Property::sometimes(REASSIGNED, |_, s: &State| is_reassigned(s)),
        Property::sometimes(BY_TIME, |_, s: &State| follows(s, Outcome::ByTime)),
        Property::sometimes(NEVER_NAMED, |_, s: &State| follows(s, Outcome::NeverNamed)),
        Property::sometimes(STALE, |p, s: &State| refuses_stale(p, s)),
        Property::sometimes(FORMER, |_, s: &State| {
            s.kitchen.epoch > 1 && s.devices.iter().any(|d| d.fence == 1) && running(s).count() > 0
        }),
        Property::sometimes(EARLIER_BOOT, |_, s: &State| has_instruction_for_earlier_boot(s)),
    ]
}

/// Returns the numbers of the attempts that are physically running.
fn running(state: &State) -> impl Iterator<Item = usize> {
    let of = |(n, task): (usize, &super::device::Task)| (task.state == TaskState::Running).then_some(n);
    state.devices.iter().flat_map(move |device| device.tasks.iter().enumerate().filter_map(of))
}

fn is_reassigned(state: &State) -> bool {
    let is_on_another = matches!(state.kitchen.attempts, [Some(first), Some(second)] if first.device != second.device);
    is_on_another && running(state).any(|n| n == 1)
}

/// Returns true if the first attempt ended with this outcome and the second one is running.
fn follows(state: &State, outcome: Outcome) -> bool {
    state.kitchen.attempts[0].is_some_and(|a| a.state == AttemptState::Over(outcome)) && running(state).any(|n| n == 1)
}

/// Returns true if an in-flight instruction from a deposed leader would be rejected for its stale epoch.
fn refuses_stale(protocol: &Protocol, state: &State) -> bool {
    state.bus.iter().any(|message| match message {
        Message::Cmd(cmd) => {
            let mut device = state.devices[usize::from(cmd.device)];
            let is_stale = cmd.epoch < device.fence && cmd.boot == device.boot && cmd.op == Op::Start;
            is_stale && !device.obey(cmd.epoch, cmd.boot, cmd.attempt, cmd.op, &protocol.guards)
        }
        Message::Lease(_) | Message::Report(_) => false,
    })
}

fn has_instruction_for_earlier_boot(state: &State) -> bool {
    state.bus.iter().any(|message| match message {
        Message::Cmd(cmd) => cmd.boot < state.devices[usize::from(cmd.device)].boot,
        Message::Lease(_) | Message::Report(_) => false,
    })
}
