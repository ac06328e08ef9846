//! `brigade doctor`: checks the node, the backend and the devices on a machine, whether they run or not, and says how to fix each problem.
//! It changes nothing.

mod addresses;
mod alerts;
mod backend;
mod backups;
pub(super) mod constraints;
mod headline;
mod keys;
mod machine;
pub(super) mod namesakes;
pub(super) mod network;
mod settings;
mod user;

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use brigade_adapter::doctor::check_devices;
use brigade_adapter::service::list_state_dirs;
use brigade_controller::config::Config;
use brigade_net::doctor::{Finding, check_clock, check_unit, report_findings};

use crate::home::{Home, Server};

#[derive(clap::Args)]
pub struct Args {
    /// Node configuration file (TOML) [default: this machine's node]
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// Directory that was given to `init` or `join` [env: BRIGADE_DIR]
    #[arg(long, value_name = "DIR", conflicts_with = "config")]
    dir: Option<PathBuf>,
    /// When run by root, check files as this user [default: the service's user]
    #[arg(long, value_name = "NAME")]
    user: Option<String>,
}

/// Prints the findings. The exit code is 1 if any of them is a fault.
pub async fn run(args: Args) -> ExitCode {
    let find = |server| Home::find(server, args.dir.as_deref()).filter(|_| args.config.is_none());
    let (node, backend) = (args.config.clone().or(find(Server::Node).map(|home| home.config)), find(Server::Backend));
    let state_dirs = if args.config.is_none() && args.dir.is_none() { list_state_dirs(None) } else { Vec::new() };
    if node.is_none() && backend.is_none() && state_dirs.is_empty() {
        eprintln!(
            "brigade: this machine has no node, backend or paired device: run `brigade init` or `brigade join`, or specify --config"
        );
        return ExitCode::from(2);
    }
    let mut findings = vec![check_clock()];
    if let Some(path) = node {
        findings.extend(check_node(&path, args.user).await);
    }
    if let Some(home) = backend {
        findings.extend(backend::check_backend(&home).await);
    }
    if !state_dirs.is_empty() {
        findings.extend(check_devices(&state_dirs).await);
    }
    report_findings(&findings)
}

async fn check_node(path: &Path, user: Option<String>) -> Vec<Finding> {
    let mut findings = user::run_as_service(path, user, || machine::check_machine(path));
    let config = Config::read(path).ok();
    if path == Home::of_system(Server::Node).config {
        let written = config
            .iter()
            .flat_map(|config| [Some(&*config.data_dir), config.backup.as_ref().map(|backup| &*backup.dir)]);
        findings.extend(check_unit(Server::Node.service(), &written.flatten().collect::<Vec<_>>()));
    }
    if let Some(config) = config {
        let upkeep = backups::ask_upkeep(&config).await;
        findings.extend(backups::check_node_backups(&config, upkeep.as_ref()));
        findings.extend(upkeep.iter().flat_map(|upkeep| settings::compare_settings(&config, &upkeep.nodes)));
        findings.extend(alerts::check_alerts(&config).await);
        findings.extend(headline::check_kitchen(&config).await);
        findings.extend(network::check_network(&config, upkeep.as_ref()).await);
    }
    findings
}
