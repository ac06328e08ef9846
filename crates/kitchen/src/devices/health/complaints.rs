//! Keeps a device's own words about a failure, so that an alarm can quote them.

use crate::work::Purpose;
use crate::{DeviceId, Kitchen, TaskReport, TaskState};

/// An alarm is read at a glance, and the journal has the longer text.
const COMPLAINT_CHARS_MAX: usize = 80;

/// Going home and throwing a pizza away belong to the recovery from a failure, so they don't end its complaint.
pub(crate) fn note_complaint(kitchen: &mut Kitchen, id: &DeviceId, task: &TaskReport) {
    let is_recovery = matches!(Purpose::of(task.attempt.task), Purpose::Home | Purpose::Discard);
    let complaint: String = match task.state {
        TaskState::Failed => {
            task.detail.chars().map(|it| if it.is_control() { ' ' } else { it }).take(COMPLAINT_CHARS_MAX).collect()
        }
        TaskState::Finished if !is_recovery => String::new(),
        _ => return,
    };
    if kitchen.devices.get(id).is_some_and(|device| device.complaint != complaint) {
        kitchen.devices.get_mut(id).expect("it was looked up above").complaint = complaint;
    }
}
