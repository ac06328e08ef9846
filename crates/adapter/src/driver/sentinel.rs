//! The sentinel: a shell that stops a robot, or switches off an oven's heat, once its adapter no longer supervises the machine. If the
//! machine is controlled over HTTP, the sentinel runs this binary again to send the request, so no external tools are needed.
//!
//! The sentinel counts the adapter's leases, and acts when the last one has ended. A robot has one lease, which ends with the adapter. An
//! oven that works for a kitchen has timed leases instead, so that its bakes can finish, and so that a frozen adapter loses them too.

use std::fs::{self, File, TryLockError};
use std::io::{PipeReader, PipeWriter, Write};
use std::process::Stdio;
use std::str::FromStr;
use std::sync::Arc;
use std::time::Duration;
use std::{env, io};

use rustix::process::{Pid, Signal, kill_process_group};
use serde_json::json;
use tokio::process::Child;
use tokio::time::{Instant, sleep};

use super::http::Http;
use super::shell::find_group;
use super::{Driver, Form, Listener, append_verb};
use crate::Error;
use crate::message::{CONTROL_MS, Request};
use brigade_protocol::DeviceKind;

/// The lease of an oven that is not baking. A restart of the adapter that takes less time leaves an empty oven hot.
const IDLE_LEASE: Duration = Duration::from_secs(10);
const RENEWAL_INTERVAL: Duration = Duration::from_secs(2);
/// Time for which the sentinel of a kitchen's oven repeats a failing `heat_off`.
const HEAT_OFF_LIMIT: Duration = Duration::from_secs(60);
/// The file that names the process group of an oven's sentinel. That group holds a lock on it.
const GROUP_FILE: &str = "sentinel";

/// Each line of input adds a number to the count of leases. Once that is zero, or the input is closed after a lease has begun, the script
/// runs the command `$1` with a timeout of `$2` seconds.
const SENTINEL: &str = r#"trap '' HUP INT TERM
leases=
while read -r change; do
    [ $((leases += change)) -gt 0 ] || break
done
[ "$leases" ] || exit
(sleep "$2"; kill -KILL 0) &
/bin/sh -c "$1" >/dev/null 2>&1
kill -KILL 0"#;

/// Ends a lease after `$1` seconds.
const LEASE: &str = r#"sleep "$1"; echo -1"#;

/// Gives the requests to a new process of a `--lines` program, and keeps its input open while it works.
const LINES: &str = r#"{ printf '%s\n' "$DEVICE_REQUESTS"; sleep 8; } | /bin/sh -c "$DEVICE_LINES""#;

/// Runs the command `$DEVICE_HALT` for all lanes at once, and repeats it if `$DEVICE_REPEATS` is set.
const EACH_LANE: &str = r#"job=$DEVICE_JOB
for lane in $DEVICE_LANES; do
    export DEVICE_LANE="$lane" DEVICE_JOB="$job.$lane"
    until /bin/sh -c "$DEVICE_HALT" || [ -z "$DEVICE_REPEATS" ]; do sleep 1; done &
done
wait"#;

pub(super) struct Sentinel {
    /// It is never reaped, so that its process group ID can't be reused.
    process: Child,
    input: PipeWriter,
    /// The end of the last timed lease. None if the sentinel waits for the adapter's end instead.
    leased_until: Option<Instant>,
}

impl Sentinel {
    /// Ends the sentinel, its leases, and any request that it is sending.
    fn dismiss(&self) {
        let _ = kill_process_group(find_group(&self.process), Signal::KILL);
    }
}

impl Driver {
    /// Starts a sentinel that acts when the adapter dies, but only after a call of `arm_sentinel`.
    ///
    /// A robot's `--lines` program needs none, because it stops the robot when its input is closed. An oven's program may keep heating.
    pub(crate) fn start_sentinel(&self) -> io::Result<()> {
        let (pipe, lock) = self.shell.share_pipe_and_lock()?;
        *self.sentinel.lock() = self.spawn_sentinel(pipe, lock, None)?;
        Ok(())
    }

    pub(crate) fn arm_sentinel(&self) -> io::Result<()> {
        self.sentinel.lock().as_ref().map_or(Ok(()), |sentinel| (&sentinel.input).write_all(b"1\n"))
    }

    /// Tells the sentinel that all work has ended safely. A kitchen's oven may still be hot, so it keeps one lease for the next adapter.
    pub(crate) fn confirm_shutdown(&self) -> io::Result<()> {
        let Some(sentinel) = self.sentinel.lock().take() else { return Ok(()) };
        sentinel.dismiss();
        if sentinel.leased_until.is_some() { self.lease_heat(IDLE_LEASE) } else { Ok(()) }
    }

    /// Takes a kitchen's oven over from the sentinel of an earlier adapter, which must not switch off a later bake. Call this only with
    /// the device's lock.
    pub(crate) fn take_over_heat(&self) -> io::Result<()> {
        if self.panel.facts.kind != DeviceKind::Oven {
            return Ok(());
        }
        let path = self.panel.dir.join(GROUP_FILE);
        match File::options().create(true).append(true).open(&path)?.try_lock() {
            Ok(()) => {}
            Err(TryLockError::Error(error)) => return Err(error),
            Err(TryLockError::WouldBlock) => {
                let group = fs::read_to_string(&path)?.parse().ok().and_then(Pid::from_raw);
                let _ = group.map(|group| kill_process_group(group, Signal::KILL));
            }
        }
        self.lease_heat(IDLE_LEASE)
    }

    /// Keeps the heat of a kitchen's oven leased for as long as this future is polled.
    pub(crate) async fn renew_heat(&self) {
        loop {
            if let Err(error) = self.extend_heat(IDLE_LEASE) {
                tracing::error!("Device {} can't renew the lease of its heat: {error}", self.panel.id);
            }
            sleep(RENEWAL_INTERVAL).await;
        }
    }

    /// Lets a kitchen's oven heat for at least this long, whatever becomes of the adapter. Does nothing for any other machine.
    pub(crate) fn extend_heat(&self, duration: Duration) -> io::Result<()> {
        let leased_until = self.sentinel.lock().as_ref().and_then(|sentinel| sentinel.leased_until);
        match leased_until {
            Some(until) if until < Instant::now() + duration => self.lease_heat(duration),
            Some(_) | None => Ok(()),
        }
    }

    fn lease_heat(&self, duration: Duration) -> io::Result<()> {
        let duration = duration.max(IDLE_LEASE);
        let mut current = self.sentinel.lock();
        // A sentinel acts only once. One that may have begun to act is replaced, so that it can't switch off a new bake.
        let is_waiting = |it: &Sentinel| it.leased_until.is_some_and(|until| until > Instant::now() + RENEWAL_INTERVAL);
        if !current.as_ref().is_some_and(is_waiting) {
            current.iter().for_each(Sentinel::dismiss);
            *current = self.spawn_oven_sentinel()?;
        }
        let Some(sentinel) = current.as_mut() else { return Ok(()) };
        let until = Instant::now() + duration;
        let mut lease = self.shell.build_command(LEASE);
        lease.args(["lease", &format!("{:.3}", duration.as_secs_f64())]);
        lease.process_group(find_group(&sentinel.process).as_raw_nonzero().get());
        // The timer runs before the lease counts, so that no lease lasts for ever.
        lease.stdin(Stdio::null()).stdout(sentinel.input.try_clone()?).stderr(Stdio::null()).spawn()?;
        sentinel.input.write_all(b"1\n")?;
        sentinel.leased_until = sentinel.leased_until.max(Some(until));
        Ok(())
    }

    /// This sentinel can outlive its adapter by minutes, so it must not hold the device's lock.
    fn spawn_oven_sentinel(&self) -> io::Result<Option<Sentinel>> {
        // The last sentinel may still be dying, so this one locks a new file.
        let path = self.panel.dir.join(GROUP_FILE);
        fs::remove_file(&path).or_else(|error| if path.exists() { Err(error) } else { Ok(()) })?;
        let mut file = File::create(path)?;
        file.lock()?;
        let sentinel = self.spawn_sentinel(io::pipe()?, file.try_clone()?, Some(Instant::now()))?;
        if let Some(sentinel) = &sentinel {
            write!(file, "{}", find_group(&sentinel.process).as_raw_nonzero())?;
        }
        Ok(sentinel)
    }

    /// Returns None if the machine needs no sentinel, or can't be controlled.
    fn spawn_sentinel(
        &self,
        (reader, input): (PipeReader, PipeWriter),
        lock: File,
        leased_until: Option<Instant>,
    ) -> io::Result<Option<Sentinel>> {
        let lanes = &self.panel.facts.lanes;
        let (verb, lanes) = if self.panel.is_robot() { ("stop", &lanes[..1]) } else { ("heat_off", &lanes[..]) };
        let requests = Vec::from_iter(lanes.iter().map(|lane| Request::for_control(&self.panel.id, verb, *lane)));
        let mut command = self.shell.build_command(SENTINEL);
        command.envs(requests[0].list_variables());
        command.env("DEVICE_LANES", Vec::from_iter(lanes.iter().map(ToString::to_string)).join(" "));
        command.env("DEVICE_REPEATS", if leased_until.is_some() { "yes" } else { "" });
        let mut script = EACH_LANE;
        match (self.stop_command.as_ref().filter(|_| self.panel.is_robot()), &self.form) {
            (Some(stop), _) => command.env("DEVICE_HALT", stop),
            (None, Form::Exec(exec)) => command.env("DEVICE_HALT", append_verb(exec, verb)),
            (None, Form::Http(http)) => {
                // The URL may contain a password, so it must not be passed on the command line.
                command.env("DEVICE_URL", &http.url).env("DEVICE_ADAPTER", &self.own_program);
                command.env("DEVICE_HALT", r#""$DEVICE_ADAPTER" robot --last-stop"#)
            }
            (None, Form::Lines(lines)) if !self.panel.is_robot() => {
                script = LINES;
                let requests = Vec::from_iter(requests.iter().map(|request| json!(request).to_string()));
                command.env("DEVICE_LINES", &lines.command).env("DEVICE_REQUESTS", requests.join("\n"))
            }
            (None, Form::Lines(_) | Form::Timer) => return Ok(None),
        };
        let limit_s = if leased_until.is_some() { HEAT_OFF_LIMIT.as_secs() } else { CONTROL_MS / 1_000 };
        command.args(["sentinel", script, &limit_s.to_string()]);
        let process = command.stdin(reader).stdout(Stdio::null()).stderr(lock).spawn()?;
        Ok(Some(Sentinel { process, input, leased_until }))
    }
}

/// Implements `brigade robot --last-stop`, which sends `stop` or `heat_off` to the machine's HTTP server. The request and the server's URL
/// are read from the environment.
pub(crate) async fn send_last_stop() -> Result<(), Error> {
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
