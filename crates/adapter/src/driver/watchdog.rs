//! Ends the motion of an `--exec` robot at its time limit, even if the adapter has frozen. The kitchen relies on that limit, so a separate
//! process keeps the time.

use std::io;

use rustix::process::Pid;

use super::shell::{Program, Shell};
use brigade_protocol::Millis;

/// The lead of the adapter's own watchdog, so that a robot normally gets one `stop`.
const LEAD_MS: Millis = 250;

/// Kills the action's process group, and then repeats the stop command until it succeeds.
const SCRIPT: &str = r#"exec >/dev/null 2>&1
sleep "$WATCHDOG_SECONDS"
kill -s KILL -- "-$WATCHDOG_GROUP"
until /bin/sh -c "$WATCHDOG_STOP"; do sleep 1; done"#;

pub(super) struct Watchdog<'a> {
    pub max_ms: Millis,
    pub stop_command: &'a str,
    /// The variables of a `stop` request.
    pub variables: Vec<(String, String)>,
}

impl Watchdog<'_> {
    /// Starts the timer for a process group. Dropping the result calls it off.
    pub(crate) fn start(mut self, shell: &Shell, group: Pid) -> io::Result<Program> {
        let ms = self.max_ms.saturating_add(LEAD_MS);
        self.variables.extend([
            ("WATCHDOG_SECONDS".to_owned(), format!("{}.{:03}", ms / 1_000, ms % 1_000)),
            ("WATCHDOG_GROUP".to_owned(), group.as_raw_nonzero().to_string()),
            ("WATCHDOG_STOP".to_owned(), self.stop_command.to_owned()),
        ]);
        shell.start_program(SCRIPT, self.variables, None)
    }
}
