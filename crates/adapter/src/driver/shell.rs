//! Starts a machine's programs in such a way that none of them outlives the adapter, even if the adapter is killed with SIGKILL.
//!
//! Each program shares a process group with a guard. The guard is a shell that kills the group when the pipe from the adapter closes. Once
//! the adapter and all guards have exited, the `sentinel` makes the machine safe. The guards hold the device's lock, so the next adapter
//! waits for them to exit.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, PipeReader, PipeWriter, Write};
use std::os::fd::AsFd;
use std::os::unix::process::ExitStatusExt;
use std::path::PathBuf;
use std::process::{ExitStatus, Stdio};
use std::time::Duration;

use rustix::process::{Pid, Signal, kill_process_group};
use tokio::process::{Child, Command};

use super::watchdog::Watchdog;
use crate::message::Failure;

/// Time that a `--lines` program is given to stop its machine, measured from when the program's input is closed.
pub(super) const GRACE: Duration = Duration::from_secs(2);

/// Shell script for the guard. If the script reads a process ID from its input, it waits for that process to exit before killing the
/// process group. `$1` is the maximum wait, in tenths of a second.
const GUARD: &str = r#"trap '' HUP INT TERM
if read -r pid; then
    read -r _
    n=$1
    while [ $((n -= 1)) -ge 0 ] && kill -0 "$pid" 2>/dev/null; do sleep 0.1; done
fi
kill -KILL 0"#;

/// Shell script that discards a program's output once the script's own input is closed. The descriptors 1 and 2 are the reading ends of the
/// program's pipes, which don't block. Without a reader, a program that prints before it stops its machine would fail at that line.
const SINK: &str = r#"trap '' HUP INT TERM
read -r _
while :; do cat <&1 >/dev/null; cat <&2 >/dev/null; sleep 0.1; done"#;

/// Environment variables that all of a machine's programs get.
pub(crate) type Variables = BTreeMap<String, String>;

pub(super) struct Shell {
    dir: PathBuf,
    variables: Variables,
    lock: File,
    sentinel_input: (PipeReader, PipeWriter),
}

/// A running program. Dropping it kills its process group, unless the program has been granted `GRACE`.
pub(super) struct Program {
    pub(super) child: Child,
    /// The guard is never reaped, so that the process group ID can't be reused.
    guard: Child,
    guard_input: PipeWriter,
    has_grace: bool,
    _watchdog: Option<Box<Program>>,
}

impl Shell {
    pub(super) fn new(dir: Option<PathBuf>, lock: File, variables: Variables) -> io::Result<Self> {
        Ok(Self { dir: dir.unwrap_or_else(|| ".".into()), variables, lock, sentinel_input: io::pipe()? })
    }

    /// Returns a pipe that is closed only when the adapter and all guards have exited, and the device's lock.
    pub(super) fn share_pipe_and_lock(&self) -> io::Result<((PipeReader, PipeWriter), File)> {
        let (reader, writer) = &self.sentinel_input;
        Ok(((reader.try_clone()?, writer.try_clone()?), self.lock.try_clone()?))
    }

    pub(super) fn start_program(
        &self,
        script: &str,
        variables: Vec<(String, String)>,
        watchdog: Option<Watchdog<'_>>,
    ) -> io::Result<Program> {
        let (guard, guard_input) = self.start_guard()?;
        // The timer runs before the program does, because the adapter can freeze at any point.
        let watchdog = watchdog.map(|it| it.start(self, find_group(&guard))).transpose()?;
        let mut command = self.build_command(script);
        command.envs(variables).process_group(find_group(&guard).as_raw_nonzero().get());
        let child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn()?;
        Ok(Program { child, guard, guard_input, has_grace: false, _watchdog: watchdog.map(Box::new) })
    }

    /// Lets a program run and print for `GRACE` after it has been dropped, or the adapter has died. Drop the result together with the
    /// program's input: its output is discarded from then on.
    pub(super) fn grant_grace(&self, program: &mut Program) -> io::Result<PipeWriter> {
        let (reader, writer) = io::pipe()?;
        let stdout = program.child.stdout.as_ref().expect("the output is not being read yet").as_fd();
        let stderr = program.child.stderr.as_ref().expect("the output is not being read yet").as_fd();
        let mut sink = self.build_command(SINK);
        sink.stdin(reader).stdout(stdout.try_clone_to_owned()?).stderr(stderr.try_clone_to_owned()?);
        sink.process_group(find_group(&program.guard).as_raw_nonzero().get()).spawn()?;
        program.child.id().map_or(Ok(()), |pid| writeln!(&program.guard_input, "{pid}"))?;
        program.has_grace = true;
        Ok(writer)
    }

    fn start_guard(&self) -> io::Result<(Child, PipeWriter)> {
        let (reader, writer) = io::pipe()?;
        let mut guard = self.build_command(GUARD);
        guard.args(["guard", &(GRACE.as_millis() / 100).to_string()]);
        guard.stdin(reader).stdout(self.sentinel_input.1.try_clone()?).stderr(self.lock.try_clone()?);
        Ok((guard.spawn()?, writer))
    }

    pub(super) fn build_command(&self, script: &str) -> Command {
        let mut command = Command::new("/bin/sh");
        command.args(["-c", script]).envs(&self.variables).current_dir(&self.dir).process_group(0);
        command
    }
}

impl Program {
    pub(super) fn kill_group(&self) {
        let _ = kill_process_group(find_group(&self.guard), Signal::KILL);
    }
}

impl Drop for Program {
    fn drop(&mut self) {
        if !self.has_grace {
            self.kill_group();
        }
    }
}

pub(super) fn find_group(leader: &Child) -> Pid {
    leader.id().and_then(|pid| Pid::from_raw(pid.cast_signed())).expect("the process has not been awaited")
}

/// Describes how a program exited. A shell exits with code 128 + N if the program was killed by signal N. It exits with 126 or 127 if it
/// can't run the program.
pub(super) fn describe_exit(status: ExitStatus, last_error: &str) -> Failure {
    let detail = if last_error.is_empty() { "the program ended without an error message" } else { last_error };
    match status.code().unwrap_or_else(|| 128 + status.signal().unwrap_or(0)) {
        126 | 127 => Failure::unreachable(detail),
        code @ 129..=192 => Failure::new(format!("SIGNAL_{}", code - 128), detail),
        code => Failure::new(format!("EXIT_{code}"), detail),
    }
}
