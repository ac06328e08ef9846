//! The devices go without a controller for a while.

use brigade_kitchen::{Attempt, Command, Job};

use crate::line::Line;

pub fn stand_still(line: &mut Line) {
    line.pass(8_000);
    line.tenure(Command::NoteStandstill { ended_ms_ago: 200, duration_ms: 7_000 });
}

/// The node in charge judges a robot before it has read the robot's report.
pub fn blame_robot_too_early(line: &mut Line) {
    line.order("blamed", &["plain"]);
    let is_running = |attempt: &Attempt| attempt.id.task.job == Job::Prep && attempt.started_at.is_some();
    line.until("a robot prepares the pizza", |line| line.kitchen().attempts().any(is_running));
    line.outage(120_000);
    line.tenure(Command::DeadlinesDue);
    line.pass(1_000);
}
