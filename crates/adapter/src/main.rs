//! `brigade-robot`: the command `brigade robot` as a program of its own. It contains no database, so it suits a robot's small computer.

use std::process::ExitCode;

use clap::Parser;

use brigade_adapter::command;

/// Connect your own robot, oven or camera to a kitchen.
#[derive(Parser)]
#[command(name = "brigade-robot", version, max_term_width = 100)]
struct Cli {
    #[command(flatten)]
    args: command::Args,
}

#[tokio::main]
async fn main() -> ExitCode {
    // The word `robot` is accepted as well, because the adapter starts itself as `PROGRAM robot --last-stop`.
    let words = std::env::args_os().enumerate().filter(|(position, word)| *position != 1 || word != "robot");
    command::run(Cli::parse_from(words.map(|(_, word)| word)).args).await
}
