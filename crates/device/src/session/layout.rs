//! Refuses tasks that contradict the device's layout, and changes an oven's program (rules O5 to O7, and G3).

use super::{Output, Session};
use brigade_protocol::{Action, Cmd, CommandResult, DeviceId, Id, Millis, ProgramId, TaskStart};

/// The program that an oven with a changeover has selected.
#[derive(Debug)]
pub(super) struct Selection {
    program: ProgramId,
    ready_at: Millis,
    /// The incarnation and `idx` of the instruction, so that a delayed one can't undo it.
    position: (u32, u64),
}

impl Session {
    pub(super) fn find_layout_refusal(&self, now: Millis, task: &TaskStart) -> Option<CommandResult> {
        let (layout, params) = (&self.facts.layout, &task.params);
        let shelf = params.shelf.as_ref().and_then(|shelf| shelf.as_str().parse::<DeviceId>().ok());
        if !params.oven.iter().chain(&shelf).all(|place| layout.reaches(place)) {
            return Some(CommandResult::RejectedInvalid);
        }
        layout.programs.as_ref().filter(|_| task.act.known() == Some(Action::Bake))?;
        let program = params.program.as_ref().map_or("", Id::as_str);
        let is_ready = |selection: &Selection| selection.program.as_str() == program && selection.ready_at <= now;
        if !layout.has_program(program) {
            Some(CommandResult::RejectedInvalid)
        } else if self.tasks.open().any(|other| other.order.params.program != params.program) {
            Some(CommandResult::RejectedBusy)
        } else {
            (layout.changeover_ms > 0 && !self.selection.as_ref().is_some_and(is_ready))
                .then_some(CommandResult::RejectedMode)
        }
    }

    pub(super) fn set_program(&mut self, now: Millis, cmd: &Cmd, program: &ProgramId) -> CommandResult {
        let (layout, position) = (&self.facts.layout, (cmd.epoch.incarnation(), cmd.idx));
        let is_late = self.selection.as_ref().is_some_and(|selection| selection.position > position);
        if layout.changeover_ms == 0 {
            CommandResult::RejectedUnsupported
        } else if !self.is_automatic() || self.holding.is_held() {
            CommandResult::RejectedMode
        } else if !layout.has_program(program.as_str()) {
            CommandResult::RejectedInvalid
        } else if is_late || self.tasks.is_active() || !self.status.holds.is_empty() {
            CommandResult::RejectedBusy
        } else {
            // The controller waits for the whole time, but its clock may be faster.
            let ready_at = now.saturating_add(layout.changeover_ms - layout.changeover_ms / 50);
            self.selection = Some(Selection { program: program.clone(), ready_at, position });
            self.out.push(Output::SetProgram(program.clone()));
            CommandResult::Done
        }
    }
}
