//! Starts a machine's programs so that none of them outlives the adapter, even after SIGKILL.
//!
//! Each program shares a process group with a guard: a shell that kills the group when its pipe from the adapter closes. Once the adapter
//! and all guards have ended, one more shell, the sentinel, runs the stop command. Guards and sentinel hold the device's lock, so the next
//! adapter waits for them.

use std::fs::File;
use std::io::{self, PipeReader, PipeWriter, Write};
use std::os::unix::process::ExitStatusExt;
use std::path::PathBuf;
use std::process::{ExitStatus, Stdio};
use std::time::Duration;

use rustix::process::{Pid, Signal, kill_process_group};
use tokio::process::{Child, Command};

use crate::message::{CONTROL_MS, Failure};

/// Time for a `--lines` program to stop its machine after its input has ended.
pub(super) const GRACE: Duration = Duration::from_secs(2);

/// If the guard receives a process ID, it first waits up to `$1` tenths of a second for that process.
const GUARD: &str = r#"trap '' HUP INT TERM
if read -r pid; then
    read -r _
    n=$1
    while [ $((n -= 1)) -ge 0 ] && kill -0 "$pid" 2>/dev/null; do sleep 0.1; done
fi
kill -KILL 0"#;

/// Runs the command `$1` for at most `$2` seconds, unless it first receives a line.
const SENTINEL: &str = r#"trap '' HUP INT TERM
read -r _ && exit
(sleep "$2"; kill -KILL 0) &
/bin/sh -c "$1" >/dev/null 2>&1
kill -KILL 0"#;

pub(super) struct Shell {
    dir: PathBuf,
    lock: File,
    sentinel_input: (PipeReader, PipeWriter),
}

/// A running program. Dropping it kills its process group.
pub(super) struct Program {
    pub(super) child: Child,
    /// Never awaited, so that the group's ID can't be reused.
    guard: Child,
    guard_input: PipeWriter,
}

impl Shell {
    pub(super) fn new(dir: Option<PathBuf>, lock: File) -> io::Result<Self> {
        Ok(Self { dir: dir.unwrap_or_else(|| ".".into()), lock, sentinel_input: io::pipe()? })
    }

    pub(super) fn start_sentinel(&self, stop: &str, variables: Vec<(String, String)>) -> io::Result<()> {
        let mut sentinel = self.build_command(SENTINEL);
        sentinel.args(["sentinel", stop, &(CONTROL_MS / 1_000).to_string()]).envs(variables);
        sentinel.stdin(self.sentinel_input.0.try_clone()?).stdout(Stdio::null()).stderr(self.lock.try_clone()?);
        sentinel.spawn().map(drop)
    }

    pub(super) fn dismiss_sentinel(&self) {
        // A failure is harmless, because it only causes the stop command to run again.
        let _ = writeln!(&self.sentinel_input.1);
    }

    pub(super) fn start_program(&self, script: &str, variables: Vec<(String, String)>) -> io::Result<Program> {
        let (guard, guard_input) = self.start_guard()?;
        let mut command = self.build_command(script);
        command.envs(variables).process_group(find_group(&guard).as_raw_nonzero().get());
        let child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn()?;
        Ok(Program { child, guard, guard_input })
    }

    fn start_guard(&self) -> io::Result<(Child, PipeWriter)> {
        let (reader, writer) = io::pipe()?;
        let mut guard = self.build_command(GUARD);
        guard.args(["guard", &(GRACE.as_millis() / 100).to_string()]);
        guard.stdin(reader).stdout(self.sentinel_input.1.try_clone()?).stderr(self.lock.try_clone()?);
        Ok((guard.spawn()?, writer))
    }

    fn build_command(&self, script: &str) -> Command {
        let mut command = Command::new("/bin/sh");
        command.args(["-c", script]).current_dir(&self.dir).process_group(0);
        command
    }
}

impl Program {
    /// Lets the program run for `GRACE` after the adapter has ended.
    pub(super) fn grant_grace(&self) -> io::Result<()> {
        self.child.id().map_or(Ok(()), |pid| writeln!(&self.guard_input, "{pid}"))
    }

    pub(super) fn kill_group(&self) {
        let _ = kill_process_group(find_group(&self.guard), Signal::KILL);
    }
}

impl Drop for Program {
    fn drop(&mut self) {
        self.kill_group();
    }
}

fn find_group(leader: &Child) -> Pid {
    leader.id().and_then(|pid| Pid::from_raw(pid.cast_signed())).expect("the process has not been awaited")
}

/// Describes how a program exited. A shell exits with 128 + N for signal N, and with 126 or 127 if it can't run the program.
pub(super) fn describe_exit(status: ExitStatus, last_error: &str) -> Failure {
    let detail = if last_error.is_empty() { "the program ended without an error message" } else { last_error };
    match status.code().unwrap_or_else(|| 128 + status.signal().unwrap_or(0)) {
        126 | 127 => Failure::unreachable(detail),
        code @ 129..=192 => Failure::new(format!("SIGNAL_{}", code - 128), detail),
        code => Failure::new(format!("EXIT_{code}"), detail),
    }
}
