//! `brigade controller`: runs one replica of a kitchen until SIGTERM.

use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};

use crate::config::Config;
use crate::http::access::Mode;
use crate::{node, telemetry};

/// Exit code for an invalid configuration.
const INVALID_CONFIGURATION: u8 = 2;

#[derive(clap::Args)]
pub struct Args {
    /// Node configuration file (TOML)
    #[arg(long, value_name = "FILE")]
    config: PathBuf,
    /// Check the configuration, print all errors or a summary, and exit
    #[arg(long)]
    check: bool,
}

/// Runs the controller. Exit codes: 1 for errors that may be transient, 2 for an invalid configuration, 70 if the storage can't be trusted.
pub async fn run(args: Args) -> ExitCode {
    if args.check {
        return check(&args.config);
    }
    serve(&args.config).await
}

/// Runs the node that a file configures.
pub(super) async fn serve(path: &Path) -> ExitCode {
    let keys = Config::read(path).ok().and_then(|config| Some(config.enrolment?.dir));
    if let Some(Err(error)) = keys.as_deref().map(brigade_controller::enrolment::rotation::complete_pending) {
        return super::exit_code(Err(anyhow::Error::from(error).context("can't install the new keys")));
    }
    let config = match Config::load(path) {
        Ok(config) => config,
        Err(error) => {
            eprintln!("brigade: {error}");
            return ExitCode::from(INVALID_CONFIGURATION);
        }
    };
    // Each API connection and each open RocksDB file needs a file descriptor.
    super::backend::raise_open_files();
    let stop = match telemetry::start_daemon(&config.log) {
        Ok(stop) => stop,
        Err(error) => return super::exit_code(Err(anyhow::Error::from(error))),
    };
    match node::run_installed(config, path, stop).await {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) if error.is::<node::Restart>() => restart("controller", path),
        Err(error) => {
            if let Some(upgrade) = error.downcast_ref::<node::Upgrade>() {
                let error = upgrade.0.start_instead(["controller".as_ref(), "--config".as_ref(), path.as_os_str()]);
                return super::exit_code(Err(anyhow::Error::from(error).context("can't start the new program")));
            }
            eprintln!("brigade: {}", super::format_error(&error));
            ExitCode::from(node::exit_code(&error))
        }
    }
}

/// Replaces this process with a new server. It runs the same program, even if an upgrade has replaced the file since.
pub(super) fn restart(server: &str, path: &Path) -> ExitCode {
    let running = Some(PathBuf::from("/proc/self/exe")).filter(|program| program.exists());
    let program = running.or_else(|| std::env::current_exe().ok()).unwrap_or_else(|| "brigade".into());
    brigade_net::output::close_log();
    let error = Command::new(program).arg0("brigade").args([server, "--config"]).arg(path).exec();
    eprintln!("brigade: the server can't restart itself ({error}): start it again");
    ExitCode::FAILURE
}

/// Prints all errors in a configuration, or a summary of the node. Does not open any ports or the data directory.
fn check(path: &Path) -> ExitCode {
    let config = match Config::read(path) {
        Ok(config) => config,
        Err(error) => {
            eprintln!("brigade: {error}");
            return ExitCode::from(INVALID_CONFIGURATION);
        }
    };
    let faults = config.faults();
    for fault in &faults {
        eprintln!("brigade: {}: {fault}", path.display());
    }
    if !faults.is_empty() {
        return ExitCode::from(INVALID_CONFIGURATION);
    }
    println!("{} is valid", path.display());
    print!("{}", summary(&config));
    for note in config.notes() {
        println!("Note: {note}");
    }
    ExitCode::SUCCESS
}

fn summary(config: &Config) -> String {
    let replicas: Vec<String> = config.nodes.iter().map(|n| format!("{} at {}", n.id, n.peer)).collect();
    let listens = config.listen_addresses().map(|(peer, api)| format!("{peer} for replicas, {api} for clients"));
    let closed = match (&config.embedded_broker_access, &config.tls) {
        (None, _) => ", open to anyone",
        (Some(_), None) => ", with passwords",
        (Some(_), Some(_)) => ", with passwords and TLS",
    };
    let embedded = config.embedded_broker.map_or(String::new(), |a| format!("; embedded broker at {a}{closed}"));
    let access = match (config.access.mode, &config.access.admin_token_file) {
        (Mode::Open, _) => "open: anyone who can reach the API has full access",
        (Mode::Tokens, Some(_)) => "by token; the admin's token is configured",
        (Mode::Tokens, None) if config.enrolment.is_some() => "by token; `brigade ctl` uses this node's own",
        (Mode::Tokens, None) => "by token; a new kitchen writes its first token to the data directory",
    };
    let menu = match config.menu.recipes.len() {
        0 if config.menu.start_empty => "empty".to_owned(),
        0 => "built-in".to_owned(),
        n => format!("{n} recipes from this file"),
    };
    let key = config.read_signing_key().ok().flatten();
    let lines = [
        ("kitchen", format!("{}, node {} of {}", config.kitchen, config.node, config.nodes.len())),
        ("replicas", replicas.join(", ")),
        ("listens", listens.unwrap_or_default()),
        ("access", access.to_owned()),
        ("brokers", format!("{}{embedded}", config.brokers.join(", "))),
        ("signing", key.map_or("off".to_owned(), |key| format!("public key {}", key.public_key()))),
        ("data", config.data_dir.display().to_string()),
        ("menu", format!("{menu}, for a new kitchen")),
    ];
    lines.iter().map(|(name, text)| format!("  {name:10}{text}\n")).collect()
}
