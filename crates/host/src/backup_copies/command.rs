//! Runs `backup.copy_command`.

use std::io;
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use rustix::process::{Pid, Signal, kill_process_group};
use tokio::io::AsyncReadExt;
use tokio::process::{ChildStderr, Command};
use tokio::time::timeout;

/// How much of the end of a command's error output is kept, in bytes.
const OUTPUT_BYTES_MAX: usize = 2_000;
/// How long to read the output of a command that has ended. A background process, such as SSH's, may keep the pipe open.
const DRAIN_LIMIT: Duration = Duration::from_millis(200);

/// Returns the command's last messages. The backup's path is passed in a variable, so that no character in it can change the command.
pub(super) async fn run_command(command: &str, backup: &Path, limit: Duration) -> io::Result<String> {
    let start = |shell: &[&str]| {
        let mut child = Command::new(shell[0]);
        // A failure of any step, also within a pipeline, must fail the copy.
        child.args(&shell[1..]).args(["-e", "-o", "pipefail", "-c", command]).env("BACKUP_FILE", backup);
        child.process_group(0).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::piped()).spawn()
    };
    // The `sh` of Debian 12 lacks `pipefail`. That of BusyBox has it.
    let mut child = match start(&["bash", "--posix"]) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => start(&["sh"]),
        started => started,
    }?;
    let _group = ProcessGroup(child.id().and_then(|id| Pid::from_raw(id.try_into().ok()?)));
    let mut errors = child.stderr.take().expect("the stream is piped");
    let mut output = Vec::new();
    let finish = async {
        tokio::select! {
            status = child.wait() => status,
            () = read_tail(&mut errors, &mut output) => child.wait().await,
        }
    };
    let status =
        timeout(limit, finish).await.map_err(|_| io::Error::other(format!("it did not end in {limit:?}")))??;
    drop(timeout(DRAIN_LIMIT, read_tail(&mut errors, &mut output)).await);
    let output = brigade_types::text::escape_controls(&String::from_utf8_lossy(&output).trim().replace('\n', " | "));
    if status.success() { Ok(output) } else { Err(io::Error::other(format!("{status}: {output}"))) }
}

/// Reads until the stream ends. Nothing is lost if this future is dropped.
async fn read_tail(stream: &mut ChildStderr, tail: &mut Vec<u8>) {
    let mut buffer = [0; 4_096];
    while let Ok(length @ 1..) = stream.read(&mut buffer).await {
        tail.extend_from_slice(&buffer[..length]);
        tail.drain(..tail.len().saturating_sub(OUTPUT_BYTES_MAX));
    }
}

/// Kills a command with all that it has started.
struct ProcessGroup(Option<Pid>);

impl Drop for ProcessGroup {
    fn drop(&mut self) {
        // This fails if all have ended.
        let _ = self.0.map(|group| kill_process_group(group, Signal::KILL));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LIMIT: Duration = Duration::from_secs(600);

    #[tokio::test]
    async fn hanging_command_is_ended() {
        let error = run_command("sleep 1000", Path::new(""), Duration::from_millis(1)).await.unwrap_err();
        assert!(error.to_string().contains("did not end"), "{error}");
    }

    #[tokio::test]
    async fn background_process_does_not_delay_the_result() {
        assert_eq!(run_command("echo done >&2; sleep 1000 &", Path::new(""), LIMIT).await.unwrap(), "done");
    }

    #[tokio::test]
    async fn failure_of_any_step_fails_the_copy() {
        for command in ["false | cat", "false; true", "(false; true)", "name=$(false; true); true"] {
            assert!(run_command(command, Path::new(""), LIMIT).await.is_err(), "{command}");
        }
        run_command("false || true; true | cat", Path::new(""), LIMIT).await.unwrap();
    }

    #[tokio::test]
    async fn error_after_long_output_is_kept() {
        let error = run_command("seq 9999 >&2; echo no route >&2; exit 3", Path::new(""), LIMIT).await.unwrap_err();
        assert!(error.to_string().ends_with("no route"), "{error}");
    }
}
