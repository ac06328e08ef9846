//! Subcommands of `brigade`. This is the top layer: it may use every other module, but no other module may use it.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process::ExitCode;
use std::sync::LazyLock;

use clap::{CommandFactory, FromArgMatches, Parser, Subcommand};

use brigade_host::exit::exit_code;
use brigade_kitchen::Rules;
use brigade_setup::{self as setup, doctor};

pub mod broker;
pub mod completions;
pub mod controller;
pub mod ctl;
pub mod device;
pub mod health;
mod help;
pub mod human;
mod tools;

pub use brigade_adapter::command as robot;
pub use brigade_demo::{self as demo, local};
pub use brigade_setup::{backend, certs};
pub use brigade_simulate_cli::{self as simulate, floor};

/// The text of `--version`: the release, and the newest rules version that it supports.
static VERSION: LazyLock<String> =
    LazyLock::new(|| format!("{} (rules version {})", env!("CARGO_PKG_VERSION"), Rules::NEWEST));

/// Control kitchens of pizza-cooking robots.
#[derive(Parser)]
#[command(name = "brigade", version = VERSION.as_str(), about, max_term_width = 100)]
pub struct Cli {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Open a new kitchen, with this machine as its first node
    Init(setup::init::Args),
    /// Add this machine to a kitchen, or replace a dead node with it
    Join(setup::join::Args),
    /// Check this machine, and say how to fix each problem
    Doctor(doctor::Args),
    /// Tell this machine the kitchen's new addresses, where multicast is blocked
    Reconnect(setup::reconnect::Args),
    /// Replace the kitchen's CAs and keys while it cooks
    RotateKeys(setup::rotate::Args),
    /// Print what is needed to recover from a fire
    RecoverySheet(setup::sheet::Args),
    /// Stop this node, and set its files aside
    Reset(setup::reset::Args),
    /// Run the controller of one of a kitchen's nodes
    Controller(controller::Args),
    /// Run an instance of the main backend, which assigns orders to kitchens
    Backend(backend::Args),
    /// Connect your own robot, oven or camera to a kitchen
    Robot(robot::Args),
    /// Run a line of simulated robots, ovens and cameras
    Device(device::Args),
    /// Serve the tablet page for a person standing in for a device
    Human(human::Args),
    /// Run an MQTT broker, for tests and small sites
    ///
    /// `brigade ctl devices enrol` writes the password file and the access rules. `brigade certs issue` writes the TLS files.
    Broker(broker::Args),
    /// Run a whole kitchen on this machine and cook some orders
    Demo(demo::Args),
    /// Simulate a line of devices in virtual time for capacity planning
    Simulate(Box<simulate::Args>),
    /// Issue and show a kitchen's certificates
    Certs(certs::Args),
    /// Check whether a controller, backend or broker is healthy
    Health(health::Args),
    /// Operate a running kitchen
    Ctl(ctl::Command),
    /// Print a shell completion script
    Completions(completions::Args),
    /// Run brigade-bench
    #[command(hide = true, disable_help_flag = true)]
    Bench(tools::Args),
    /// Run brigade-check-history
    #[command(hide = true, disable_help_flag = true)]
    CheckHistory(tools::Args),
    /// Run brigade-conform
    #[command(hide = true, disable_help_flag = true)]
    Conform(tools::Args),
}

/// The exit code of any Rust program that panics.
const PANICKED: u8 = 101;

/// Runs the program. The exit code is 0 on success, 1 if the command failed or was refused, 2 for invalid arguments or configuration, 3 if
/// the kitchen is unreachable, and 70 if the stored data can't be trusted.
pub fn main() -> ExitCode {
    let matches = help::group_commands(Cli::command()).get_matches();
    let cli = Cli::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build();
    let runtime = match runtime {
        Ok(runtime) => runtime,
        Err(error) => {
            eprintln!("brigade: can't start the async runtime: {error}");
            return ExitCode::FAILURE;
        }
    };
    let command = async {
        match cli.command {
            Command::Init(args) => setup::init::run(args).await,
            Command::Join(args) => setup::join::run(args).await,
            Command::Doctor(args) => doctor::run(args).await,
            Command::Reconnect(args) => exit_code(setup::reconnect::run(&args)),
            Command::RotateKeys(args) => exit_code(setup::rotate::run(args).await),
            Command::RecoverySheet(args) => exit_code(setup::sheet::run(args).await),
            Command::Reset(args) => exit_code(setup::reset::run(&args)),
            Command::Controller(args) => controller::run(args).await,
            Command::Backend(args) => backend::run(args).await,
            Command::Robot(args) => robot::run(args).await,
            Command::Device(args) => exit_code(device::run(args).await),
            Command::Human(args) => exit_code(human::run(args).await),
            Command::Broker(args) => exit_code(broker::run(args).await),
            Command::Demo(args) => demo::run(args).await,
            Command::Simulate(args) => simulate::run(*args).await,
            Command::Certs(args) => exit_code(certs::run(args)),
            Command::Health(args) => exit_code(health::run(args).await),
            Command::Ctl(args) => ctl::run(args).await,
            Command::Completions(args) => exit_code(completions::run(&args)),
            Command::Bench(args) => exit_code(tools::run("brigade-bench", &args)),
            Command::CheckHistory(args) => exit_code(tools::run("brigade-check-history", &args)),
            Command::Conform(args) => exit_code(tools::run("brigade-conform", &args)),
        }
    };
    // After a panic, the log must still be closed, or its last lines, which give the cause, may be lost.
    let code = catch_unwind(AssertUnwindSafe(|| runtime.block_on(command))).unwrap_or(ExitCode::from(PANICKED));
    runtime.shutdown_timeout(std::time::Duration::from_secs(5));
    brigade_host::output::conclude(code)
}

#[cfg(test)]
mod tests {
    use anyhow::{Context, anyhow};
    use brigade_host::exit::format_error;

    use super::*;

    #[test]
    fn command_line_definition_is_valid() {
        Cli::command().debug_assert();
    }

    #[test]
    fn format_error_omits_repeated_causes_and_newlines() {
        let error = anyhow!("port in use").context("can't start: port in use\n  Suggestion: lsof").context("node 1");
        assert_eq!(format_error(&error), "node 1: can't start: port in use Suggestion: lsof");
        let missing = std::fs::read("/no/such/file").context("the line file").unwrap_err();
        assert!(!format_error(&missing).contains("stack"), "{}", format_error(&missing));
    }
}
