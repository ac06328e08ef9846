//! Stops a robot, or switches off the heat of a trial, after its adapter has died. If the machine is controlled over HTTP, the sentinel runs
//! this binary again to send the request, so no external tools are needed.

use std::str::FromStr;
use std::sync::Arc;
use std::{env, io};

use super::http::Http;
use super::{Driver, Form, Listener, append_verb};
use crate::Error;
use crate::message::Request;
use brigade_protocol::Lane;

/// Gives one request to a new process of a `--lines` program. The input stays open for as long as the sentinel's time limit allows.
const LINES: &str = r#"{ printf '%s\n' "$DEVICE_REQUEST"; sleep 8; } | /bin/sh -c "$DEVICE_LINES""#;

impl Driver {
    /// Starts the process that sends `verb` if the adapter dies. Call this once, and then `arm_sentinel`.
    ///
    /// A robot's `--lines` program needs none, because it stops the robot when its input is closed. An oven's program may keep heating.
    pub(crate) fn start_sentinel(&self, verb: &str) -> io::Result<()> {
        let mut variables = Request::for_control(&self.panel.id, verb, self.panel.facts.lanes[0]).list_variables();
        let command = match (self.stop_command.as_ref().filter(|_| verb == "stop"), &self.form) {
            (Some(command), _) => command.clone(),
            (None, Form::Exec(command)) => append_verb(command, verb),
            (None, Form::Http(http)) => {
                // The URL may contain a password, so it must not be passed on the command line.
                variables.push(("DEVICE_URL".to_owned(), http.url.clone()));
                variables.push(("DEVICE_ADAPTER".to_owned(), env::current_exe()?.display().to_string()));
                r#""$DEVICE_ADAPTER" robot --last-stop"#.to_owned()
            }
            (None, Form::Lines(lines)) if !self.panel.is_robot() => {
                variables.push(("DEVICE_LINES".to_owned(), lines.command.clone()));
                LINES.to_owned()
            }
            (None, Form::Lines(_) | Form::Timer) => return Ok(()),
        };
        self.shell.start_sentinel(&command, variables)
    }

    /// Makes the sentinel responsible for this lane, instead of any earlier one.
    pub(crate) fn arm_sentinel(&self, verb: &str, lane: Lane) -> io::Result<()> {
        self.shell.arm_sentinel(&Request::for_control(&self.panel.id, verb, lane))
    }
}

/// Implements `brigade robot --last-stop`, which sends `stop` or `heat_off` to the machine's HTTP server. The request and the server's URL
/// are read from the environment.
pub async fn send_last_stop() -> Result<(), Error> {
    let (id, url) = (read_variable("DEVICE_ID")?, read_variable::<String>("DEVICE_URL")?);
    // After an upgrade, the sentinel of an older adapter runs this code. It sets the same variables.
    let mut request = Request::for_control(&id, &read_variable::<String>("DEVICE_DO")?, read_variable("DEVICE_LANE")?);
    request.job = read_variable("DEVICE_JOB")?;
    let listener: Listener = Arc::new(|_| Ok(()));
    Http::new(&url, id.clone())?.post_request(&request, &listener).await.map(drop).map_err(|_| Error::NotStopped(id))
}

fn read_variable<T: FromStr>(name: &str) -> Result<T, Error> {
    let value = env::var(name).ok().and_then(|text| text.parse().ok());
    value.ok_or_else(|| Error::Config(format!("{name} is missing or invalid: --last-stop is for internal use only")))
}
