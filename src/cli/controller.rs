//! `brigade controller`: runs one replica of a kitchen until SIGTERM.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use brigade_setup::{INVALID_CONFIGURATION, serve_node};

use brigade_controller::config::Config;
use brigade_controller::http::access::Mode;

#[derive(clap::Args)]
pub struct Args {
    /// Node configuration file (TOML)
    #[arg(long, value_name = "FILE")]
    config: PathBuf,
    /// Check the configuration and the data, print the result, and exit
    #[arg(long)]
    check: bool,
}

/// Runs the controller. Exit codes: 1 for errors that may be transient, 2 for an invalid configuration, 70 if the storage can't be trusted.
pub async fn run(args: Args) -> ExitCode {
    if args.check {
        return check(&args.config);
    }
    serve_node(&args.config).await
}

/// Prints all errors in a configuration, or a summary of the node. Also reads the data directory, but changes nothing and opens no ports.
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
    match brigade_replica::check_data(&config.raft_options()) {
        Ok(()) => {}
        Err(brigade_replica::Error::File { path, source }) if source.kind() == ErrorKind::PermissionDenied => {
            eprintln!("brigade: {} was not checked, because this user may not read it", path.display());
        }
        Err(error) => {
            eprintln!("brigade: {error}");
            return ExitCode::from(INVALID_CONFIGURATION);
        }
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
