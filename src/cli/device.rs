//! `brigade device`: runs a line of simulated robots, ovens and cameras in one process. Each device is a task with its own connection.

use std::path::PathBuf;

use anyhow::Result;

use crate::device::line::{self, Line};
use crate::{protocol, shutdown, telemetry};

/// Arguments of `brigade device`. They override the line file.
#[derive(clap::Args)]
pub struct Args {
    /// TOML file that defines the kitchen, brokers, devices and injected faults [default: 4 robots, 4 ovens, 3 cameras]
    #[arg(long, value_name = "FILE")]
    line: Option<PathBuf>,
    /// Name of the kitchen to connect to [default: from --line, or demo]
    #[arg(long)]
    kitchen: Option<protocol::Id>,
    /// Broker URL; repeatable [default: from --line, or mqtt://127.0.0.1:1883]
    #[arg(long, value_name = "URL")]
    broker: Vec<String>,
    /// Device speed, as a percentage of normal [default: from --line, or 100]
    ///
    /// Durations specified in instructions, such as baking times, are not scaled.
    #[arg(long, value_name = "PERCENT")]
    speed_pct: Option<u32>,
    /// Record physical events in this file (JSON Lines)
    #[arg(long, value_name = "FILE")]
    record: Option<PathBuf>,
}

/// Runs the devices until SIGTERM.
pub async fn run(args: Args) -> Result<()> {
    telemetry::start(&telemetry::Options::default());
    let stop = shutdown::on_signals()?;
    line::run(args.line()?, stop).await?;
    Ok(())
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
