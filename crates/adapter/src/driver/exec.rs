//! `--exec`: runs one program for each request. The stop and status commands are run in the same way.

use std::pin::pin;
use std::process::ExitStatus;
use std::time::Duration;

use tokio::process::ChildStdout;

use super::Listener;
use super::output::Output;
use super::shell::{Program, Shell, describe_exit};
use super::watchdog::Watchdog;
use crate::message::{Answer, Failure, Message, Request};
use crate::reading::{Reader, Reading, mentions_failure};
use brigade_protocol::{DeviceId, Verdict};

/// Timeout for reading the remaining output after the program exits. A child process that has left the process group could otherwise keep
/// the pipes open forever.
const DRAIN_TIMEOUT: Duration = Duration::from_millis(100);

pub(super) async fn run_command(
    shell: &Shell,
    id: &DeviceId,
    command: &str,
    request: &Request,
    watchdog: Option<Watchdog<'_>>,
    listener: &Listener,
) -> Answer {
    let mut program = shell.start_program(command, request.list_variables(), watchdog).map_err(Failure::unreachable)?;
    let (stdout, stderr) = (Output::new(program.child.stdout.take()), Output::new(program.child.stderr.take()));
    let (mut result, mut complaint, mut last_error) = (Message::default(), None, String::new());
    let read = async {
        let messages = read_messages(stdout, id, listener, &mut result, &mut complaint);
        tokio::try_join!(messages, stderr.log_lines(id, &mut last_error)).map(drop)
    };
    let status = wait_for_exit(&mut program, read).await?;
    let result = result.into_answer()?;
    if !status.success() {
        return Err(Failure { holds: result.holds, ..describe_exit(status, &last_error) });
    }
    // Without a verdict, the pizza may be served. That must not happen if the camera has rejected it in its own words.
    match complaint.filter(|_| request.verb == "inspect" && result.verdict.is_none()) {
        Some(line) => Err(Failure::bad_output(format!("expected PASS, FAIL or UNSURE: {line}"))),
        None => Ok(result),
    }
}

/// Runs `read` until the program has exited and its output has been read.
pub(super) async fn wait_for_exit(
    program: &mut Program,
    read: impl Future<Output = Result<(), Failure>>,
) -> Result<ExitStatus, Failure> {
    let mut read = pin!(read);
    tokio::select! {
        result = &mut read => result?,
        _ = program.child.wait() => {
            program.kill_group();
            tokio::time::timeout(DRAIN_TIMEOUT, tokio::task::unconstrained(read)).await.unwrap_or(Ok(()))?;
        }
    }
    program.child.wait().await.map_err(Failure::unreachable)
}

/// Merges the program's messages into `result`. Stores the last log line that mentions a failure in `complaint`.
async fn read_messages(
    mut output: Output<ChildStdout>,
    id: &DeviceId,
    listener: &Listener,
    result: &mut Message,
    complaint: &mut Option<String>,
) -> Result<(), Failure> {
    let mut reader = Reader::default();
    while let Some(line) = output.read_line().await? {
        match reader.read_line(id, &line)? {
            Some(Reading::Message(message)) => {
                listener(&message)?;
                merge_result(result, *message);
            }
            Some(Reading::Log(text)) => {
                output.log_line(id, &text);
                *complaint = mentions_failure(&text).then_some(text).or(complaint.take());
            }
            None => {}
        }
    }
    reader.finish()
}

fn merge_result(result: &mut Message, later: Message) {
    result.done = later.done.or(result.done);
    result.verdict = result.verdict.filter(|verdict| *verdict == Verdict::Fail).or(later.verdict).or(result.verdict);
    result.photo = later.photo.or(result.photo.take());
    result.temp_dc = later.temp_dc.or(result.temp_dc);
    result.failed = later.failed.or(result.failed.take());
    result.detail = later.detail.or(result.detail.take());
    result.clear = later.clear.or(result.clear);
    result.holds = later.holds.or(result.holds);
}
