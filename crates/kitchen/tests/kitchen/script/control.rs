//! The devices go without a controller for a while.

use brigade_kitchen::{Command, Rules};

use crate::line::Line;

pub fn stand_still(line: &mut Line) {
    if line.supports(Rules::STANDSTILLS) {
        line.pass(8_000);
        line.tenure(Command::NoteStandstill { ended_ms_ago: 200, duration_ms: 7_000 });
    }
}
