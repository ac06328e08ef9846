//! Sends requests to a machine through one of three drivers. If a request is dropped, the program that is handling it is killed or its
//! connection is closed, but the machine may keep moving. `worker` is responsible for confirming that the machine has stopped.

mod exec;
mod http;
mod lines;
mod output;
mod sentinel;
mod shell;
mod status;
mod transcript;
mod watchdog;

use std::fs::File;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use serde_json::json;
use tokio_util::sync::CancellationToken;

use self::http::Http;
use self::lines::Lines;
use brigade_protocol::{Lane, Verdict};

use self::sentinel::Sentinel;
pub(crate) use self::sentinel::send_last_stop;
use self::shell::Shell;
pub(super) use self::shell::Variables;
pub(super) use self::transcript::Transcript;
use self::watchdog::Watchdog;
use crate::message::{Answer, CONTROL_MS, Failure, Message, Request};
use crate::panel::Panel;
use crate::{Error, Machine};

pub(super) struct Driver {
    form: Form,
    shell: Shell,
    stop_command: Option<String>,
    status_command: Option<String>,
    panel: Arc<Panel>,
    transcript: Option<Transcript>,
    sentinel: Mutex<Option<Sentinel>>,
    /// The path of this binary. It can't be looked up once an upgrade has replaced the file.
    own_program: PathBuf,
}

enum Form {
    Exec(String),
    Lines(Lines),
    Http(Http),
    /// An oven that the adapter can't control. The adapter just runs a timer for each bake.
    Timer,
}

/// A callback that is invoked as soon as a message about a request arrives.
pub(super) type Listener = Arc<dyn Fn(&Message) -> Result<(), Failure> + Send + Sync>;

impl Driver {
    pub(super) fn new(machine: &Machine, lock: File, panel: Arc<Panel>, variables: &Variables) -> Result<Self, Error> {
        let form = match (&machine.exec, &machine.lines, &machine.http) {
            (Some(command), _, _) => Form::Exec(command.clone()),
            (_, Some(command), _) => Form::Lines(Lines::new(command.clone())),
            (_, _, Some(url)) => Form::Http(Http::new(url, panel.id.clone())?),
            (None, None, None) => Form::Timer,
        };
        let shell = Shell::new(machine.dir.clone(), lock, variables.clone()).map_err(Error::Shell)?;
        let default_stop = machine.exec.as_deref().filter(|_| panel.is_robot()).map(|exec| append_verb(exec, "stop"));
        let stop_command = machine.stop.clone().or(default_stop);
        let driver = Self {
            form,
            shell,
            stop_command,
            status_command: machine.status.clone(),
            panel,
            transcript: None,
            sentinel: Mutex::default(),
            own_program: std::env::current_exe().map_err(Error::Shell)?,
        };
        if driver.panel.is_robot() {
            driver.start_sentinel().and_then(|()| driver.arm_sentinel()).map_err(Error::Shell)?;
        }
        Ok(driver)
    }

    pub(super) fn with_transcript(self, transcript: Transcript) -> Self {
        Self { transcript: Some(transcript), ..self }
    }

    /// Polls the status and keeps the `--lines` program running, until `stop` is cancelled.
    pub(super) async fn watch_machine(&self, stop: &CancellationToken) {
        let supervise = async {
            if let Form::Lines(lines) = &self.form {
                lines.supervise_program(&self.shell, &self.panel, stop).await;
            }
        };
        tokio::join!(supervise, stop.run_until_cancelled(self.poll_status()));
    }

    pub(super) async fn send_request(&self, request: &Request, listener: &Listener) -> Answer {
        let Some(transcript) = self.transcript.clone() else { return self.route_request(request, listener).await };
        transcript.add_message("→", json!(request));
        let listener = listener.clone();
        let transcribed: Listener = Arc::new(move |message| {
            transcript.add_message("←", json!(message));
            listener(message)
        });
        self.route_request(request, &transcribed).await
    }

    async fn route_request(&self, request: &Request, listener: &Listener) -> Answer {
        let listener =
            &if request.verb == "inspect" { listener.clone() } else { refuse_failing_verdict(listener.clone()) };
        if let Some(command) = self.stop_command.as_ref().filter(|_| request.verb == "stop") {
            return self.run_command(command, request, listener).await;
        }
        match &self.form {
            Form::Exec(command) => self.run_command(&append_verb(command, &request.verb), request, listener).await,
            Form::Lines(lines) => lines.send_request(request, listener).await,
            Form::Http(http) => http.post_request(request, listener).await,
            Form::Timer => Ok(Message::default()),
        }
    }

    /// Sends `stop` or `heat_off`, with a time limit.
    pub(super) async fn send_control(&self, verb: &str, lane: Lane) -> Answer {
        self.send_limited(&Request::for_control(&self.panel.id, verb, lane)).await
    }

    pub(super) async fn send_limited(&self, request: &Request) -> Answer {
        let panel = self.panel.clone();
        let listener: Listener = Arc::new(move |message| panel.apply_status(message));
        let answer = limit_time(self.send_request(request, &listener)).await;
        if answer.is_err() {
            self.restart_program().await;
        }
        answer?
    }

    /// Restarts a `--lines` program so that it can't continue its current action. This is needed if a stop command is configured. That
    /// command runs as a separate process, so the `--lines` program would otherwise not know that it should stop.
    pub(super) async fn abandon_action(&self) {
        if self.stop_command.is_some() {
            self.restart_program().await;
        }
    }

    pub(super) async fn restart_program(&self) {
        if let Form::Lines(lines) = &self.form {
            lines.restart_program().await;
        }
    }

    async fn run_command(&self, command: &str, request: &Request, listener: &Listener) -> Answer {
        let watchdog = request.find_limit_ms().zip(self.stop_command.as_deref()).map(|(max_ms, stop_command)| {
            let variables = Request::for_control(&self.panel.id, "stop", request.lane).list_variables();
            Watchdog { max_ms, stop_command, variables }
        });
        exec::run_command(&self.shell, &self.panel.id, command, request, watchdog, listener).await
    }
}

/// Only an inspection succeeds with the verdict `FAIL`. In response to any other request, the machine means that it has failed.
fn refuse_failing_verdict(listener: Listener) -> Listener {
    Arc::new(move |message| match message.verdict == Some(Verdict::Fail) && message.failed.is_none() {
        true => Err(Failure { holds: message.holds, ..Failure::new("NOT_DONE", "the machine answered FAIL") }),
        false => listener(message),
    })
}

/// Appends the verb without quoting. This is safe because the session accepts only known actions, and all other values are passed in
/// environment variables.
fn append_verb(command: &str, verb: &str) -> String {
    format!("{} {verb}", command.trim_end())
}

async fn limit_time<T>(request: impl Future<Output = T>) -> Result<T, Failure> {
    let answer = tokio::time::timeout(Duration::from_millis(CONTROL_MS), request).await;
    answer.map_err(|_| Failure::new("TIMEOUT", format!("no answer within {CONTROL_MS} ms")))
}
