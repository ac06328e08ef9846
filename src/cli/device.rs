//! `brigade device`: runs a line of simulated robots, ovens and cameras in one process. Each device is a task with its own connection.

use std::path::PathBuf;

use anyhow::{Context, Result};
use serde::Deserialize;
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;

use brigade_adapter::pairing::{Pairing, RemovalWatch, find_state_dir};
use brigade_demo::Mishap;
use brigade_web::invitation::{Code, Kind};

use brigade_device_sim::line;
use brigade_device_sim::line::Line;
use brigade_web::telemetry;

pub use brigade_demo::Fault;

/// Arguments of `brigade device`. They override the settings in the line file.
#[derive(clap::Args)]
pub struct Args {
    /// TOML file that defines the kitchen, brokers, devices and injected faults [default: 4 robots, 4 ovens, 3 cameras]
    #[arg(long, value_name = "FILE")]
    line: Option<PathBuf>,
    /// Name of the kitchen to connect to [default: from --line, or demo]
    #[arg(long)]
    kitchen: Option<brigade_protocol::Id>,
    /// Broker URL; repeatable [default: from --line, or mqtt://127.0.0.1:1883]
    #[arg(long, value_name = "URL")]
    broker: Vec<String>,
    /// Pair the devices with a kitchen, using the code from `brigade ctl invite device`
    #[arg(long, value_name = "CODE", conflicts_with_all = ["kitchen", "broker"])]
    join: Option<String>,
    /// Device speed, as a percentage of normal [default: from --line, or 100]
    ///
    /// Durations specified in instructions, such as baking times, are not scaled.
    #[arg(long, value_name = "PERCENT")]
    speed_pct: Option<u32>,
    /// Record physical events in this file (JSON Lines)
    #[arg(long, value_name = "FILE")]
    record: Option<PathBuf>,
    /// Read fault commands from standard input; used by `brigade demo`
    #[arg(long, hide = true)]
    faults_from_stdin: bool,
}

/// A line of standard input.
#[derive(Deserialize)]
#[serde(untagged)]
enum Input {
    Fault(Fault),
    Mishap(Mishap),
}

/// Runs the devices until SIGTERM.
pub async fn run(args: Args) -> Result<()> {
    let stop = telemetry::start_daemon(&telemetry::Options::default())?;
    let faults = args.faults_from_stdin.then(read_faults);
    let code = args.join.as_deref().map(|code| Code::parse_as(code, Kind::Device)).transpose()?;
    let mut line = args.line()?;
    let mut watch = None;
    if let Some(code) = code {
        let state_dir = find_state_dir().context("no home directory for the keys")?;
        watch = Some(Pairing::join_and_watch(&code, &mut line, &state_dir).await?);
    }
    RemovalWatch::guard(watch, &stop, run_line(line, faults, &stop)).await
}

async fn run_line(line: Line, mut faults: Option<mpsc::Receiver<Input>>, stop: &CancellationToken) -> Result<()> {
    let running = line::start(line.clone(), stop.clone())?;
    while let Some(faults) = &mut faults
        && let Some(fault) = stop.run_until_cancelled(faults.recv()).await.flatten()
    {
        match fault {
            Input::Fault(fault) => fault.apply(&line, &running),
            Input::Mishap(mishap) => mishap.apply(&running),
        }
    }
    stop.cancelled().await;
    running.join().await;
    Ok(())
}

/// Reads standard input on a separate thread, because a blocking read would delay runtime shutdown.
fn read_faults() -> mpsc::Receiver<Input> {
    // A capacity of 1 is enough, because the pipe already buffers the input.
    let (sender, receiver) = mpsc::channel(1);
    #[cfg_attr(not(test), expect(clippy::disallowed_methods, reason = "it only waits for input"))]
    std::thread::spawn(move || {
        let lines = std::io::stdin().lines().map_while(Result::ok);
        lines.filter_map(|line| serde_json::from_str(&line).ok()).try_for_each(|fault| sender.blocking_send(fault))
    });
    receiver
}

impl Args {
    fn line(self) -> Result<Line> {
        let mut line = match &self.line {
            Some(path) => Line::load(path)?,
            None => Line::built_in("demo".parse()?, vec!["mqtt://127.0.0.1:1883".to_owned()]),
        };
        if let Some(kitchen) = self.kitchen {
            line.kitchen = kitchen;
        }
        if !self.broker.is_empty() {
            line.brokers = self.broker;
        }
        if let Some(speed_pct) = self.speed_pct {
            line.speed_pct = speed_pct;
        }
        line.record = self.record.or(line.record);
        Ok(line)
    }
}
