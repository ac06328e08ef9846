//! `--exec`: runs one program for each request. The stop and status commands are run in the same way.

use std::pin::pin;
use std::process::ExitStatus;
use std::time::Duration;

use serde_json::json;
use tokio::process::ChildStdout;

use super::Listener;
use super::output::Output;
use super::shell::{Program, Shell, describe_exit};
use crate::adapter::message::{Answer, Failure, Message, Request};
use crate::protocol::DeviceId;

/// Timeout for reading the remaining output after the program exits. A child process that has left the process group could otherwise keep
/// the pipes open forever.
const DRAIN_TIMEOUT: Duration = Duration::from_millis(100);

pub(super) async fn run_command(
    shell: &Shell,
    id: &DeviceId,
    command: &str,
    request: &Request,
    listener: &Listener,
) -> Answer {
    let mut program = shell.start_program(command, request.list_variables()).map_err(Failure::unreachable)?;
    let (stdout, stderr) = (Output::new(program.child.stdout.take()), Output::new(program.child.stderr.take()));
    let (mut result, mut last_error) = (Message::default(), String::new());
    let read = async {
        tokio::try_join!(read_messages(stdout, id, listener, &mut result), stderr.log_lines(id, &mut last_error))
            .map(drop)
    };
    let status = wait_for_exit(&mut program, read).await?;
    let result = result.into_answer()?;
    if status.success() {
        Ok(result)
    } else {
        Err(Failure { holds: result.holds, ..describe_exit(status, &last_error) })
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

async fn read_messages(
    mut output: Output<ChildStdout>,
    id: &DeviceId,
    listener: &Listener,
    result: &mut Message,
) -> Result<(), Failure> {
    while let Some(line) = output.read_line().await? {
        if line.contains(['\0', char::REPLACEMENT_CHARACTER]) {
            return Err(Failure::bad_output("the program printed binary data"));
        } else if line.starts_with('{') {
            let message = Message::parse(&line)?;
            listener(&message)?;
            merge_result(result, message);
        } else if let Ok(verdict) = serde_json::from_value(json!(line)) {
            result.verdict = Some(verdict);
        } else {
            output.log_line(id, &line);
        }
    }
    Ok(())
}

fn merge_result(result: &mut Message, later: Message) {
    result.done = later.done.or(result.done);
    result.verdict = later.verdict.or(result.verdict);
    result.temp_dc = later.temp_dc.or(result.temp_dc);
    result.failed = later.failed.or(result.failed.take());
    result.detail = later.detail.or(result.detail.take());
    result.holds = later.holds.or(result.holds);
}
