//! `brigade robot`: connects a robot, an oven or a camera to a kitchen. The programs `brigade` and `brigade-robot` both run this command.

use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::{Context, Result, bail, ensure};
use clap::ValueEnum;
use serde_json::json;

use crate::pairing::{self, Pairing, RemovalWatch};
use crate::{Cell, Machine, discover_kitchen, run_cell, send_last_stop};
use brigade_net::exit::{exit_code, format_error};
use brigade_net::shutdown;
use brigade_protocol::{DeviceId, DeviceKind, Id, Lane};
use brigade_web::invitation::{self, Code};
use brigade_web::telemetry;

const DEMO: &str = "demo";

#[derive(clap::Args)]
pub struct Args {
    /// Kind of machine
    #[arg(long, required_unless_present_any = ["file", "last_stop"])]
    kind: Option<Kind>,
    /// Device ID [default: the value of --kind]
    #[arg(long, conflicts_with = "file")]
    name: Option<DeviceId>,
    /// Pair with a kitchen, using the code from `brigade ctl invite device`
    ///
    /// Keep this option at every start: the code selects the stored keys, even after it has expired.
    #[arg(long, value_name = "CODE", conflicts_with_all = ["broker", "kitchen", "simulated"])]
    join: Option<String>,
    /// File from `brigade ctl devices enrol`, or a multi-device cell file
    #[arg(long, alias = "line")]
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
    match args.build_cell() {
        Ok(cell) => exit_code(args.connect_cell(cell).await),
        Err(error) => {
            eprintln!("brigade: {}", format_error(&error));
            ExitCode::from(2)
        }
    }
}

impl Args {
    async fn connect_cell(&self, mut cell: Cell) -> Result<()> {
        telemetry::start(&telemetry::Options::default());
        let (stop, state_dir) = (shutdown::on_signals()?, self.find_state_dir()?);
        let mut watch = None;
        if let Some(code) = self.parse_code()? {
            let joining = stop.run_until_cancelled(Pairing::join_and_watch(&code, &mut cell.line, &state_dir));
            let Some(joined) = joining.await.transpose()? else { return Ok(()) };
            watch = Some(joined);
        } else if self.kitchen.is_none() && self.file.is_none() {
            let Some(found) = stop.run_until_cancelled(discover_kitchen(&cell.line.brokers)).await else {
                return Ok(());
            };
            cell.line.kitchen = found?.unwrap_or(cell.line.kitchen);
        }
        cell.is_simulated = self.simulated || (is_open(&cell) && cell.line.kitchen.as_str() == DEMO);
        RemovalWatch::guard(watch, &stop, async { Ok(run_cell(&cell, &state_dir, &stop).await?) }).await
    }

    fn parse_code(&self) -> Result<Option<Code>> {
        Ok(self.join.as_deref().map(|code| Code::parse_as(code, invitation::Kind::Device)).transpose()?)
    }

    fn build_cell(&self) -> Result<Cell> {
        self.parse_code()?;
        let mut cell = match &self.file {
            Some(path) if self.join.is_some() => Cell::read_with_defaults(path, describe_demo())?,
            Some(path) => Cell::read_file(path)?,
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
        Ok(cell)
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
