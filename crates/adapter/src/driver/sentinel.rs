//! Stops a robot after its adapter has been killed. If the robot is controlled over HTTP, the sentinel runs this binary again to send the
//! request, so no external tools are needed.

use std::str::FromStr;
use std::sync::Arc;
use std::{env, io};

use super::Listener;
use super::http::Http;
use super::shell::Shell;
use crate::Error;
use crate::message::Request;
use crate::panel::Panel;

/// Arranges for the robot to be stopped if the adapter dies. Does nothing if neither `command` nor `url` is set. In that case, the robot is
/// controlled by a `--lines` program, and that program stops the robot itself when its standard input is closed.
pub(super) fn arm_stop_on_exit(
    shell: &Shell,
    panel: &Panel,
    command: Option<&str>,
    url: Option<&str>,
) -> io::Result<()> {
    let mut variables = Request::for_control(&panel.id, "stop", panel.facts.lanes[0]).list_variables();
    match (command, url) {
        (Some(command), _) => shell.start_sentinel(command, variables),
        (None, Some(url)) => {
            // The URL may contain a password, so it must not be passed on the command line.
            variables.push(("DEVICE_URL".to_owned(), url.to_owned()));
            variables.push(("DEVICE_ADAPTER".to_owned(), env::current_exe()?.display().to_string()));
            shell.start_sentinel(r#""$DEVICE_ADAPTER" robot --last-stop"#, variables)
        }
        (None, None) => Ok(()),
    }
}

/// Implements `brigade robot --last-stop`, which sends `stop` to the robot's HTTP server. The server's URL is read from the environment.
pub async fn send_last_stop() -> Result<(), Error> {
    let (id, url) = (read_variable("DEVICE_ID")?, read_variable::<String>("DEVICE_URL")?);
    let mut request = Request::for_control(&id, "stop", read_variable("DEVICE_LANE")?);
    request.job = read_variable("DEVICE_JOB")?;
    let listener: Listener = Arc::new(|_| Ok(()));
    Http::new(&url, id.clone())?.post_request(&request, &listener).await.map(drop).map_err(|_| Error::NotStopped(id))
}

fn read_variable<T: FromStr>(name: &str) -> Result<T, Error> {
    let value = env::var(name).ok().and_then(|text| text.parse().ok());
    value.ok_or_else(|| Error::Config(format!("{name} is missing or invalid: --last-stop is for internal use only")))
}
