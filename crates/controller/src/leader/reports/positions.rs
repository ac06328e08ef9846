//! Reads the evidence about a robot's position from its messages: whether it can go home, whether it is clear, and whether a cancelled
//! transfer had started. `intake` and `dispatch` call this module.

use brigade_kitchen::devices::device::Position;
use brigade_kitchen::{Action, Ages, Device, HomeFact, Kitchen, Report, TaskState};
use brigade_protocol as protocol;
use brigade_protocol::{Act, CancelClass, State};

use crate::leader::memory::Memory;

pub(super) fn read_home(facts: &protocol::Facts) -> Option<HomeFact> {
    facts.find_act(&Act::home()).map(|home| HomeFact::new(home.typ_ms, home.max_ms))
}

pub(super) fn aborts_transfers(facts: &protocol::Facts) -> bool {
    let transfers = [Action::Load, Action::Unload, Action::Shelve, Action::Discard].into_iter();
    facts.kind.is_robot() && transfers.filter_map(|it| facts.action(it)).any(|it| it.cancel == CancelClass::Always)
}

/// Returns true if the stored facts may lack a robot's `home`: a robot may restart while no node is in charge.
pub(in crate::leader) fn needs_facts(memory: &Memory, robot: &Device) -> bool {
    robot.facts.kind.is_robot()
        && robot.facts.home.is_none()
        && robot.life == brigade_kitchen::Life::Live
        && !memory.described.contains(&robot.id)
}

/// Returns true if the robot says that it is clear, and this may free a place or end a doubt. The end of a transfer, or the last report,
/// may not have been applied yet.
pub(super) fn is_clear_news(kitchen: &Kitchen, memory: &Memory, robot: &Device, state: &State) -> bool {
    let has_transfer = || kitchen.attempts().any(|attempt| attempt.device == robot.id && attempt.touches.len() > 1);
    let was_in_the_way = robot.position != Position::Unstated || memory.not_clear.contains(&robot.id);
    state.is_clear() && (was_in_the_way || kitchen.find_taken_place(&robot.id).is_some() || has_transfer())
}

pub(super) fn says_not_clear(robot: &Device, state: &State) -> bool {
    robot.facts.kind.is_robot() && state.is_in_the_way()
}

/// Gives a start time to each cancelled transfer that may have started, because the report of its start can be lost. `previous` is the
/// last report that this node has seen.
pub(super) fn mark_aborted_transfers(robot: &Device, report: &mut Report, state: &State, previous: Option<&Report>) {
    let previous = previous.filter(|previous| previous.boot == report.boot);
    let has_gap = previous.is_none_or(|previous| previous.rev.saturating_add(1) < report.rev);
    for task in report.tasks.iter_mut().filter(|task| task.state == TaskState::Cancelled) {
        let name = task.attempt.task.to_string();
        let is_own =
            |line: &&protocol::TaskLine| line.attempt.id.as_str() == name && line.attempt.att == task.attempt.number;
        let shows_start =
            state.tasks.iter().find(is_own).is_some_and(|line| line.began_up.is_some() || line.pct > Some(0));
        let is_transfer =
            matches!(task.attempt.task.job.action(), Action::Load | Action::Unload | Action::Shelve | Action::Discard);
        if is_transfer && (shows_start || (robot.facts.aborts_transfers && has_gap)) {
            task.ages = Some(Ages { began_ms: Some(0), ended_ms: Some(0), is_measured: false });
        }
    }
}
