//! `brigade robot`: connects a robot, an oven or a camera to a kitchen. The programs `brigade` and `brigade-robot` both run this command.

use std::net::IpAddr;
use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::{Context, Result, bail, ensure};
use clap::{Args as _, FromArgMatches, ValueEnum};
use rustix::process::Signal;
use serde_json::json;
use tokio::signal::unix::{SignalKind, signal};
use tokio_util::sync::CancellationToken;

use crate::cell::{Setup, run_cell};
use crate::driver::Variables;
use crate::pairing::{self, Pairing, RemovalWatch};
use crate::removal::Removed;
use crate::service::{self, Start};
use crate::upgrade::Upgrade;
use crate::{Cell, Machine, discover_kitchen, send_last_stop, trial};
use brigade_host::exit::{exit_code, format_error};
use brigade_host::task::{Task, spawn_brief};
use brigade_protocol::{DeviceId, DeviceKind, Id, Lane};
use brigade_web::invitation::{self, Code};
use brigade_web::telemetry;

const DEMO: &str = "demo";
/// Exit code of `--start` once the kitchen has removed the devices. The service is then not restarted.
const REMOVED: u8 = 70;

#[derive(clap::Args)]
pub struct Args {
    /// Kind of machine
    #[arg(long, required_unless_present_any = ["file", "last_stop", "start", "reconnect"])]
    kind: Option<Kind>,
    /// Device ID [default: the value of --kind]
    #[arg(long, conflicts_with = "file")]
    name: Option<DeviceId>,
    /// Pair with a kitchen, using the code from `brigade ctl invite device`
    ///
    /// Run by root on a machine with systemd, this installs a service that starts at each boot, and waits until the device is ready. Otherwise, start again with --start, or
    /// repeat the command: the code selects the stored keys, even after it has expired.
    #[arg(long, value_name = "CODE", conflicts_with_all = ["broker", "kitchen", "simulated"])]
    join: Option<String>,
    /// Run in the foreground after pairing, and install no service
    #[arg(long, requires = "join")]
    foreground: bool,
    /// Start a paired device with the options that it was paired with
    #[arg(long, value_name = "NAME", conflicts_with_all = ["kind", "name", "join", "file", "form", "stop", "home", "stop_retreats", "selftest", "status", "lanes", "broker", "kitchen", "simulated"])]
    start: Option<DeviceId>,
    /// Tell the paired devices a node's new address, where multicast is blocked
    #[arg(long, value_name = "ADDRESS", value_delimiter = ',', conflicts_with_all = ["kind", "join", "file", "start"])]
    reconnect: Vec<IpAddr>,
    /// File from `brigade ctl devices enrol`, or a multi-device cell file
    #[arg(long)]
    file: Option<PathBuf>,
    /// Run `COMMAND ACTION` for each action; exit code 0 means done
    #[arg(long, value_name = "COMMAND", group = "form")]
    exec: Option<String>,
    /// Exchange JSON lines with one long-running program
    #[arg(long, value_name = "COMMAND", group = "form")]
    lines: Option<String>,
    /// Send `POST URL/ACTION` for each action
    #[arg(long, value_name = "URL", group = "form")]
    http: Option<String>,
    /// Command that stops the robot and succeeds once it is stationary [default: the `stop` action]
    #[arg(long, value_name = "COMMAND")]
    stop: Option<String>,
    /// Declare that the robot's program implements the action `home`
    ///
    /// After an interrupted transfer, the kitchen then sends the robot out of the way instead of asking staff.
    #[arg(long)]
    home: bool,
    /// Declare that every successful `stop` leaves the arm outside all places
    #[arg(long)]
    stop_retreats: bool,
    /// Declare that the program implements `selftest`
    ///
    /// The machine must then pass it within 8 s before it returns to work after a restart or a quarantine.
    #[arg(long)]
    selftest: bool,
    /// Command that prints the sensor status, such as {"occupied": [0]}
    #[arg(long, value_name = "COMMAND")]
    status: Option<String>,
    /// Oven slots or camera views, separated by commas
    #[arg(long, value_delimiter = ',', default_value = "0", conflicts_with = "file")]
    lanes: Vec<Lane>,
    /// Broker URLs, separated by commas [default: from --file, or mqtt://127.0.0.1:1883]
    #[arg(long, value_name = "URL", value_delimiter = ',')]
    broker: Vec<String>,
    /// Kitchen name [default: from --file or the broker, or demo]
    #[arg(long)]
    kitchen: Option<Id>,
    /// Exchange pizzas with simulated devices; always on in the `demo` kitchen
    #[arg(long)]
    simulated: bool,
    /// Directory where lane occupancy and keys are saved [default: ~/.local/state/brigade]
    #[arg(long, value_name = "DIR")]
    state_dir: Option<PathBuf>,
    /// Stop an HTTP-controlled machine after its adapter has been killed
    #[arg(long, hide = true)]
    last_stop: bool,
    #[command(flatten)]
    trial: trial::Args,
    /// The variables that were stored at pairing.
    #[arg(skip)]
    variables: Variables,
}

#[derive(Clone, Copy, ValueEnum)]
enum Kind {
    #[value(alias = "robot.before_oven")]
    BeforeOven,
    #[value(alias = "robot.after_oven")]
    AfterOven,
    #[value(alias = "robot.both")]
    Both,
    Oven,
    Camera,
}

impl Kind {
    /// Returns the device kind used in the protocol, and the default device ID.
    fn describe(self) -> (DeviceKind, &'static str) {
        match self {
            Self::BeforeOven => (DeviceKind::BeforeOven, "before-oven"),
            Self::AfterOven => (DeviceKind::AfterOven, "after-oven"),
            Self::Both => (DeviceKind::Both, "arm"),
            Self::Oven => (DeviceKind::Oven, "oven"),
            Self::Camera => (DeviceKind::Camera, "camera"),
        }
    }
}

/// Runs the adapter until SIGTERM.
pub async fn run(args: Args) -> ExitCode {
    if args.last_stop {
        return exit_code(send_last_stop().await.map_err(anyhow::Error::from));
    }
    if !args.reconnect.is_empty() {
        return exit_code(args.store_hints());
    }
    match args.recall_options().and_then(|args| Ok((args.build_cell()?, args))) {
        Ok((cell, args)) if args.trial.is_requested() => exit_code(args.try_machine(&cell).await),
        Ok((cell, args)) => match args.connect_cell(cell).await {
            Err(error) if args.start.is_some() && error.is::<Removed>() => {
                eprintln!("brigade: {error}");
                ExitCode::from(REMOVED)
            }
            result => exit_code(result),
        },
        Err(error) => {
            eprintln!("brigade: {}", format_error(&error));
            ExitCode::from(2)
        }
    }
}

impl Args {
    async fn try_machine(&self, cell: &Cell) -> Result<()> {
        let stop = start_daemon()?;
        let setup = Setup { variables: self.variables.clone(), upgrade: None };
        let is_named = self.name.is_some() || self.file.is_some() || self.start.is_some();
        Task::essential("trial", trial::run(&self.trial, cell, &setup, is_named, &self.find_state_dir()?, &stop)).await
    }

    async fn connect_cell(&self, mut cell: Cell) -> Result<()> {
        let stop = start_daemon()?;
        let is_service = self.wants_service(&cell);
        let state_dir = if is_service { service::SYSTEM_STATE.into() } else { self.find_state_dir()? };
        let mut watch = None;
        if let Some(code) = self.parse_code()? {
            let joining = stop.run_until_cancelled(Pairing::join_and_watch(&code, &mut cell.line, &state_dir));
            let Some(joined) = joining.await.transpose()? else { return Ok(()) };
            watch = Some(joined);
            let name = cell.line.devices.first().context("the file has no device")?.id.as_str();
            if self.start.is_none() {
                let saved = Start::of_this_process().and_then(|start| start.save(name, &state_dir));
                saved.with_context(|| format!("can't store the options in {}", state_dir.display()))?;
            }
            if is_service {
                let locate =
                    |id: &DeviceId| (id.to_string(), state_dir.join(cell.line.kitchen.as_str()).join(id.as_str()));
                let devices: Vec<_> = cell.line.devices.iter().map(|device| locate(&device.id)).collect();
                let installed = stop.run_until_cancelled(service::install(name, &devices)).await;
                return installed
                    .context("interrupted, but the service keeps running: check it with `brigade doctor`")?;
            }
        } else if self.kitchen.is_none() && self.file.is_none() {
            let Some(found) = stop.run_until_cancelled(discover_kitchen(&cell.line.brokers)).await else {
                return Ok(());
            };
            cell.line.kitchen = found?.unwrap_or(cell.line.kitchen);
        }
        cell.is_simulated = self.simulated || (is_open(&cell) && cell.line.kitchen.as_str() == DEMO);
        let upgrade = self.start.as_ref().and_then(|_| Upgrade::of_this_process().ok());
        let setup = Setup { variables: self.variables.clone(), upgrade };
        let cooking = Task::essential("devices", run_cell(&cell, &setup, &state_dir, &stop));
        RemovalWatch::guard(watch, &stop, async { Ok(cooking.await?) }).await?;
        setup.upgrade.iter().try_for_each(Upgrade::restart_if_due).context("can't start the new program")
    }

    /// With `--start`, returns the stored options, and changes to their directory.
    fn recall_options(self) -> Result<Self> {
        let Some(name) = &self.start else { return Ok(self) };
        let (Start { words, dir, variables }, state_dir) = Start::load(name.as_str(), self.state_dir.as_deref())?;
        std::env::set_current_dir(&dir)
            .with_context(|| format!("can't enter {}, where {name} was paired", dir.display()))?;
        let matches =
            Self::augment_args(clap::Command::new("robot").no_binary_name(true)).try_get_matches_from(words)?;
        let stored = Self::from_arg_matches(&matches)?;
        Ok(Self { start: self.start, state_dir: Some(state_dir), trial: self.trial, variables, ..stored })
    }

    /// A machine that was paired in the foreground stays there, because a script may start it at each boot.
    fn wants_service(&self, cell: &Cell) -> bool {
        let Ok(Some(code)) = self.parse_code() else { return false };
        let mut devices: Vec<String> = cell.line.devices.iter().map(|device| device.id.to_string()).collect();
        devices.sort();
        let is_paired =
            pairing::find_state_dir().is_some_and(|dir| pairing::locate_pairing(&code, &devices, &dir).exists());
        !is_paired && !self.foreground && self.state_dir.is_none() && service::is_available()
    }

    fn store_hints(&self) -> Result<()> {
        ensure!(service::store_hints(&self.reconnect, self.state_dir.as_deref())?, "this machine has no paired device");
        println!("This machine's devices will try the new address within a minute.");
        Ok(())
    }

    fn parse_code(&self) -> Result<Option<Code>> {
        Ok(self.join.as_deref().map(|code| Code::parse_as(code, invitation::Kind::Device)).transpose()?)
    }

    fn build_cell(&self) -> Result<Cell> {
        self.parse_code()?;
        let mut cell = match &self.file {
            Some(path) if self.join.is_some() || self.trial.is_requested() => {
                Cell::read_with_defaults(path, describe_demo())?
            }
            Some(path) => Cell::read_with_defaults(path, toml::Table::new())?,
            None => self.describe_device()?,
        };
        let has_kind = |kind: Kind| cell.line.devices.iter().all(|device| device.kind == kind.describe().0);
        ensure!(self.kind.is_none_or(has_kind), "--kind differs from the kind in the file: omit --kind");
        ensure!(!self.simulated || is_open(&cell), "--simulated works only for devices without keys");
        cell.line.kitchen = self.kitchen.clone().unwrap_or(cell.line.kitchen);
        if !self.broker.is_empty() {
            cell.line.brokers.clone_from(&self.broker);
        }
        self.set_commands(&mut cell.machines)?;
        cell.check()?;
        self.set_declarations(&mut cell)?;
        Ok(cell)
    }

    fn set_declarations(&self, cell: &mut Cell) -> Result<()> {
        ensure!(
            cell.declarations.len() == 1 || !(self.home || self.stop_retreats || self.selftest),
            "--home, --stop-retreats and --selftest apply to one device: set home, stop_retreats or selftest in the file instead"
        );
        for (device, declared) in cell.line.devices.iter().zip(&mut cell.declarations) {
            declared.home |= self.home;
            declared.selftest |= self.selftest;
            declared.stop_retreats |= self.stop_retreats;
            declared.declare(&device.id, cell.line.describe_device(device))?;
        }
        Ok(())
    }

    fn describe_device(&self) -> Result<Cell> {
        let (kind, name) = self.kind.context("specify --kind or --file")?.describe();
        let device =
            json!({ "id": self.name.as_ref().map_or(name, DeviceId::as_str), "kind": kind, "lanes": self.lanes });
        let mut file = describe_demo();
        file.insert("device".to_owned(), toml::Value::try_from([device])?);
        Ok(Cell::parse(&toml::to_string(&file)?)?)
    }

    fn set_commands(&self, machines: &mut [Machine]) -> Result<()> {
        let given = [&self.exec, &self.lines, &self.http, &self.stop, &self.status];
        if given.iter().all(|command| command.is_none()) {
            return Ok(());
        }
        let [Machine { exec, lines, http, stop, status, dir, .. }] = machines else {
            bail!(
                "commands can be given as options only if the file has exactly one device: put the commands in the file instead"
            );
        };
        for (field, command) in [exec, lines, http, stop, status].into_iter().zip(given) {
            ensure!(field.is_none(), "specify commands either in the file or as options, not both");
            field.clone_from(command);
        }
        *dir = None;
        Ok(())
    }

    fn find_state_dir(&self) -> Result<PathBuf> {
        self.state_dir.clone().or_else(pairing::find_state_dir).context("no home directory: specify --state-dir")
    }
}

/// Returns a token that Ctrl-Z cancels, too. It would otherwise suspend the adapter, and leave the machine moving.
fn start_daemon() -> Result<CancellationToken> {
    let stop = telemetry::start_daemon(&telemetry::Options::default())?;
    let mut suspensions = signal(SignalKind::from_raw(Signal::TSTP.as_raw()))?;
    let guard = stop.clone().drop_guard();
    spawn_brief(async move {
        suspensions.recv().await;
        drop(guard);
    });
    Ok(stop)
}

/// Returns the kitchen and the broker that apply unless a file, an option or a code names others.
fn describe_demo() -> toml::Table {
    toml::toml! {
        kitchen = DEMO
        brokers = ["mqtt://127.0.0.1:1883"]
    }
}

fn is_open(cell: &Cell) -> bool {
    cell.line.controller_keys.is_empty() && cell.line.devices.iter().all(|device| device.key.is_none())
}
