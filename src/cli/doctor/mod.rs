//! `brigade doctor`: checks a node, whether it runs or not, and says how to fix each problem. It changes nothing.

mod machine;
mod network;
mod user;

use std::path::PathBuf;
use std::process::ExitCode;

use super::setup::home::{Home, Server};
use crate::config::Config;
use crate::kitchen::text::escape_controls;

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

#[derive(Clone, Copy, PartialEq, Eq)]
enum Level {
    Ok,
    /// The kitchen works, but is at risk.
    Warning,
    Fault,
}

/// The result of one check.
struct Finding {
    level: Level,
    topic: &'static str,
    text: String,
    fix: String,
}

impl Finding {
    fn ok(topic: &'static str, text: impl Into<String>) -> Self {
        Self { level: Level::Ok, topic, text: text.into(), fix: String::new() }
    }

    fn warning(topic: &'static str, text: impl Into<String>, fix: impl Into<String>) -> Self {
        Self { level: Level::Warning, topic, text: text.into(), fix: fix.into() }
    }

    fn fault(topic: &'static str, text: impl Into<String>, fix: impl Into<String>) -> Self {
        Self { level: Level::Fault, ..Self::warning(topic, text, fix) }
    }

    fn print(&self) {
        let level = match self.level {
            Level::Ok => "ok",
            Level::Warning => "WARN",
            Level::Fault => "FAIL",
        };
        println!("{level:5} {:13} {}", self.topic, escape_controls(&self.text));
        if self.level != Level::Ok {
            println!("{:19} Fix: {}", "", escape_controls(&self.fix));
        }
    }
}

/// Prints the findings. The exit code is 1 if any of them is a fault.
pub async fn run(args: Args) -> ExitCode {
    let Some(path) = args.config.or_else(|| Some(Home::find(Server::Node, args.dir.as_deref())?.config)) else {
        eprintln!("brigade: this machine has no node: run `brigade init` or `brigade join`, or specify --config");
        return ExitCode::from(2);
    };
    let mut findings = user::run_as_service(&path, args.user, || machine::check_machine(&path));
    if let Ok(config) = Config::read(&path) {
        findings.extend(network::check_network(&config).await);
    }
    findings.iter().for_each(Finding::print);
    if findings.iter().any(|finding| finding.level == Level::Fault) { ExitCode::FAILURE } else { ExitCode::SUCCESS }
}
