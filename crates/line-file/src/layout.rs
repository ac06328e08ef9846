//! The layout of the devices in a line file, and the ready-made line files.

use std::path::Path;

use brigade_protocol::{Action, HEARTBEAT_MS, Layout};

use super::{DeviceLine, Error, Line};
use crate::facts_of;

/// The line files that are compiled into the program, with their names.
pub const READY_MADE: [(&str, &str); 3] = [
    ("one-arm", include_str!("../lines/one-arm.toml")),
    ("topping-line", include_str!("../lines/topping-line.toml")),
    ("two-cells", include_str!("../lines/two-cells.toml")),
];

impl Line {
    /// Reads the line file at `path`, or the ready-made line with that name. A file takes precedence.
    pub fn read_text(path: &Path) -> Result<String, Error> {
        let ready_made = READY_MADE.iter().find(|(name, _)| Path::new(name) == path && !path.is_file());
        let text = ready_made.map_or_else(|| brigade_host::input::read_text(path), |(_, text)| Ok((*text).to_owned()));
        text.map_err(|error| Error::Read { path: path.to_owned(), why: error.to_string() })
    }
}

impl DeviceLine {
    pub fn can(&self, action: Action) -> bool {
        let is_possible = facts_of(self.kind, Vec::new(), 100, HEARTBEAT_MS).action(action).is_some();
        is_possible && self.actions.as_ref().is_none_or(|actions| actions.contains(&action))
    }

    pub(super) fn describe_layout(&self) -> Layout {
        let Self { changeover_ms, interval_ms, rows, overlap_ms, .. } = *self;
        Layout {
            programs: self.programs.clone(),
            changeover_ms,
            reach: self.reach.clone(),
            interval_ms,
            rows,
            overlap_ms,
        }
    }

    pub(super) fn check_layout(&self) -> Result<(), String> {
        if let Some(action) = self.actions.iter().flatten().find(|action| !self.can(**action)) {
            return Err(format!("is a {}, so it can't have the action {action}", self.kind));
        }
        self.describe_layout()
            .validate(self.kind, &self.lanes, self.conveyor, |action| self.can(action))
            .map_err(|flaw| flaw.to_string())
    }
}
