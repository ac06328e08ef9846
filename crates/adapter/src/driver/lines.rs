//! The `--lines` driver: exchanges JSON lines with one long-running program, and restarts the program if it fails. If an action was meant
//! for the old process, the new process must never receive it.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use serde_json::{Value, json};
use tokio::io::AsyncWriteExt;
use tokio::process::{ChildStdin, ChildStdout};
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::{Instant, sleep, sleep_until, timeout};
use tokio_util::sync::CancellationToken;

use super::Listener;
use super::exec::wait_for_exit;
use super::output::Output;
use super::shell::{GRACE, Program, Shell, describe_exit};
use crate::message::{Answer, Failure, Message, Request};
use crate::panel::{Panel, Problem};
use crate::reading::{Reader, Reading};
use brigade_protocol::Act;

/// Minimum interval between restarts of a failing program.
const RESTART_INTERVAL: Duration = Duration::from_secs(1);
/// A restarted program that prints nothing is assumed to be healthy after this long.
const PROBATION: Duration = Duration::from_secs(2);
/// Capacity of the request queue. There are at most 16 lanes, each with one outstanding request, so a full queue means that the program has
/// stopped reading its input.
const QUEUE_MAX: usize = 64;

pub(super) struct Lines {
    pub(super) command: String,
    current: watch::Sender<Option<Arc<Connection>>>,
}

/// A connection to the current process, including the requests that the process has not answered yet.
struct Connection {
    input: mpsc::Sender<Value>,
    jobs: Mutex<BTreeMap<String, (Listener, oneshot::Sender<Answer>)>>,
    restart: CancellationToken,
    failure: watch::Sender<Option<Failure>>,
}

impl Lines {
    pub(super) fn new(command: String) -> Self {
        Self { command, current: watch::Sender::new(None) }
    }

    pub(super) async fn send_request(&self, request: &Request, listener: &Listener) -> Answer {
        if !request.is_action() {
            let _ = self.current.subscribe().wait_for(Option::is_some).await;
        }
        let connection =
            self.current.borrow().clone().ok_or_else(|| Failure::unreachable("the program is not running"))?;
        let (sender, answer) = oneshot::channel();
        connection.jobs.lock().retain(|_, (_, sender)| !sender.is_closed());
        connection.jobs.lock().insert(request.job.clone(), (listener.clone(), sender));
        connection
            .input
            .try_send(json!(request))
            .map_err(|_| Failure::unreachable("the program is not reading its input"))?;
        tokio::select! {
            biased;
            Ok(answer) = answer => answer,
            failure = connection.wait_for_failure() => Err(failure),
        }
    }

    /// Restarts the program. Returns as soon as the old process has been killed.
    pub(super) async fn restart_program(&self) {
        let Some(connection) = self.current.borrow().clone() else { return };
        connection.restart.cancel();
        connection.wait_for_failure().await;
    }

    /// Keeps the program running until `stop` is cancelled.
    pub(super) async fn supervise_program(&self, shell: &Shell, panel: &Panel, stop: &CancellationToken) {
        while !stop.is_cancelled() {
            let next_start = Instant::now() + RESTART_INTERVAL;
            let (connection, queue) = Connection::new();
            self.current.send_replace(Some(connection.clone()));
            let failure = connection.run_program(shell, &self.command, queue, panel, stop).await.err();
            self.current.send_replace(None);
            if let Some(failure) = &failure {
                panel.report_problem(Problem::Program, failure);
                panel.require_stop();
            }
            let restarted = || Failure::unreachable("the program was restarted");
            connection.failure.send_replace(Some(failure.clone().unwrap_or_else(restarted)));
            if failure.is_some() {
                sleep_until(next_start).await;
            }
        }
    }
}

impl Connection {
    fn new() -> (Arc<Self>, mpsc::Receiver<Value>) {
        let (input, queue) = mpsc::channel(QUEUE_MAX);
        let (jobs, restart, failure) = Default::default();
        (Arc::new(Self { input, jobs, restart, failure }), queue)
    }

    async fn wait_for_failure(&self) -> Failure {
        let _ = self.failure.subscribe().wait_for(Option::is_some).await;
        self.failure.borrow().clone().expect("the failure is never reset")
    }

    async fn run_program(
        &self,
        shell: &Shell,
        command: &str,
        mut queue: mpsc::Receiver<Value>,
        panel: &Panel,
        stop: &CancellationToken,
    ) -> Result<(), Failure> {
        let declared = [("home", panel.facts.find_act(&Act::home()).is_some()), ("selftest", panel.has_selftest)];
        let declared =
            Vec::from_iter(declared.into_iter().filter_map(|(name, is_set)| is_set.then_some(name))).join(" ");
        // Without `PYTHONUNBUFFERED`, a Python program would buffer its responses.
        let variables = [("DEVICE_ID", panel.id.as_str()), ("DEVICE_DECLARED", &declared), ("PYTHONUNBUFFERED", "1")];
        let variables = variables.map(|(name, value)| (name.to_owned(), value.to_owned())).to_vec();
        let mut program = shell.start_program(command, variables, None).map_err(Failure::unreachable)?;
        let sink = shell.grant_grace(&mut program).map_err(Failure::unreachable)?;
        let stdin = program.child.stdin.take().expect("programs are started with pipes");
        let result = tokio::select! {
            failure = self.read_until_failure(&mut program, panel) => Err(failure),
            never = write_requests(stdin, &mut queue, panel) => match never {},
            never = end_probation(panel) => match never {},
            () = stop.cancelled() => Ok(()),
            () = self.restart.cancelled() => Ok(()),
        };
        drop(sink);
        // The program's stdin is now closed, which tells the program to stop its machine.
        self.restart.run_until_cancelled(timeout(GRACE, program.child.wait())).await;
        program.kill_group();
        result
    }

    async fn read_until_failure(&self, program: &mut Program, panel: &Panel) -> Failure {
        let (stdout, stderr) = (Output::new(program.child.stdout.take()), Output::new(program.child.stderr.take()));
        let mut last_error = String::new();
        let read = async {
            tokio::try_join!(self.read_messages(stdout, panel), stderr.log_lines(&panel.id, &mut last_error)).map(drop)
        };
        let ended = wait_for_exit(program, read).await;
        ended.map_or_else(|failure| failure, |status| describe_exit(status, &last_error))
    }

    async fn read_messages(&self, mut output: Output<ChildStdout>, panel: &Panel) -> Result<(), Failure> {
        let mut reader = Reader::default();
        while let Some(line) = output.read_line().await? {
            let message = match reader.read_line(&panel.id, &line)? {
                Some(Reading::Message(message)) => *message,
                Some(Reading::Log(text)) => {
                    output.log_line(&panel.id, &text);
                    continue;
                }
                None => continue,
            };
            if message == Message::default() {
                output.log_line(&panel.id, &line);
                continue;
            }
            if message.ends_job() && message.job.is_none() {
                return Err(Failure::bad_output(format!("expected a status, or an answer with a `job` field: {line}")));
            }
            panel.clear_problem(Problem::Program);
            self.deliver_message(message, panel)?;
        }
        Ok(())
    }

    fn deliver_message(&self, mut message: Message, panel: &Panel) -> Result<(), Failure> {
        let mut jobs = self.jobs.lock();
        let job = message.job.take().unwrap_or_default();
        let Some((listener, _)) = jobs.get(&job).filter(|(_, sender)| !sender.is_closed()) else {
            return panel.apply_status(&message);
        };
        // A successful response implies that the pizza has been moved. Record that now, because the next output line may be a sensor
        // reading, which must be applied after the move.
        if message.ends_job() && message.failed.is_none() {
            message.moved = Some(true);
        }
        listener(&message)?;
        if message.ends_job()
            && let Some((_, sender)) = jobs.remove(&job)
        {
            let _ = sender.send(message.into_answer());
        }
        Ok(())
    }
}

async fn write_requests(mut stdin: ChildStdin, queue: &mut mpsc::Receiver<Value>, panel: &Panel) -> Infallible {
    let mut is_held = panel.is_held.subscribe();
    if *is_held.borrow() {
        is_held.mark_changed();
    }
    loop {
        let line = tokio::select! {
            biased;
            _ = is_held.changed() => json!({ "hold": *is_held.borrow_and_update() }),
            Some(request) = queue.recv() => request,
        };
        // Ignore write errors: if the pipe is closed, the exit status or a timeout will describe the failure better.
        let _ = stdin.write_all(format!("{line}\n").as_bytes()).await;
    }
}

async fn end_probation(panel: &Panel) -> Infallible {
    sleep(PROBATION).await;
    panel.clear_problem(Problem::Program);
    std::future::pending().await
}
