//! `brigade-robot`: the command `brigade robot` as a program of its own. It contains no database, so it suits a robot's small computer.
//!
//! Its package also installs it as `brigade`, so that the manual's commands for devices work as they are printed.

use std::ffi::OsString;
use std::process::ExitCode;

use clap::Parser;

use brigade_adapter::{command, doctor};

/// Connect your own robot, oven or camera to a kitchen.
#[derive(Parser)]
#[command(
    name = "brigade-robot",
    version,
    max_term_width = 100,
    after_help = "To check this machine: brigade-robot doctor"
)]
struct Cli {
    #[command(flatten)]
    args: command::Args,
}

#[tokio::main]
async fn main() -> ExitCode {
    let mut words: Vec<OsString> = std::env::args_os().collect();
    match words.get(1).and_then(|word| word.to_str()) {
        Some("robot") => drop(words.remove(1)),
        Some("reconnect") => words[1] = "--reconnect".into(),
        Some("doctor") if words.len() == 2 => return doctor::run().await,
        Some(other) if !other.starts_with('-') => {
            eprintln!(
                "brigade: this machine has only the program for devices, with the commands `robot`, `reconnect` and `doctor` without \
                 options. Run `{other}` on a node, or install the package brigade"
            );
            return ExitCode::from(2);
        }
        Some(_) | None => {}
    }
    brigade_host::output::conclude(command::run(Cli::parse_from(words).args).await)
}
