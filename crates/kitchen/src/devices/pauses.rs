//! Records which devices have confirmed that a hold has stopped them.
//!
//! The condition HELD does not confirm that: a machine that can't pause reports it too, and keeps its tasks RUNNING.

use crate::state::table::{Table, owns_rows};
use crate::{DeviceId, Kitchen, Report, TaskState};

/// The devices whose last report has a PAUSED task, and no RUNNING one.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Pauses {
    rows: Table<DeviceId, ()>,
}

owns_rows!(Pauses, DeviceId, ());

pub(super) fn record_pause(kitchen: &mut Kitchen, id: &DeviceId, report: &Report) {
    let has = |state| report.tasks.iter().any(|task| task.state == state);
    let is_paused = kitchen.is_held(id) && has(TaskState::Paused) && !has(TaskState::Running);
    if !is_paused {
        kitchen.pauses.rows.remove(id);
    } else if !kitchen.pauses.contains(id) {
        kitchen.pauses.rows.insert(id.clone(), ());
    }
}

/// Forgets the pauses whose holds have ended. The next hold needs a new confirmation.
pub(crate) fn forget_pauses(kitchen: &mut Kitchen) {
    for id in kitchen.pauses.keys().filter(|id| !kitchen.is_held(id)).cloned().collect::<Vec<_>>() {
        kitchen.pauses.rows.remove(&id);
    }
}
