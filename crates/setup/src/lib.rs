//! The commands that work on a machine's own files: set-up, keys, `doctor`, backups, restores and the debug bundle.
//!
//! `init`, `join` and `backend init` set up a machine, and start its server. Each first checks everything that it can, then writes the keys,
//! and writes the configuration file last. Until that file exists, no server has run, so a repeated command starts over. Once it exists, a
//! repeated command only starts the server, and waits for it.
//!
//! This crate is internal: its items may change in any release. `brigade::cli` re-exports the released ones.

#![warn(unreachable_pub)]
#![cfg_attr(not(test), warn(clippy::disallowed_methods))]

// Unlike the standard macros, these don't panic if the reader has gone.
#[macro_use(print, println, eprintln)]
extern crate brigade_host;

pub mod backend;
pub mod backup;
mod backup_checks;
pub mod bundle;
pub mod certs;
pub mod doctor;
pub mod enrol;
mod home;
mod inherited;
pub mod init;
pub mod join;
mod launch;
mod local_node;
mod machine;
mod node_files;
mod progress;
pub mod reconnect;
pub mod reset;
pub mod rotate;
mod rotate_access;
mod scratch;
mod sealed;
mod serving;
pub mod sheet;

pub use backend::local::LocalBackend;
pub use enrol::passwords::Passwords;
pub use enrol::rules::rules as broker_rules;
pub use inherited::vouch_for_copy_command;
pub use local_node::LocalNode;
pub use serving::{INVALID_CONFIGURATION, serve_node};

use std::path::PathBuf;

/// Options for the machine that is being set up.
#[derive(clap::Args)]
struct Placement {
    /// Address or host name at which other machines reach this one [default: detected]
    #[arg(long, value_name = "HOST")]
    address: Option<String>,
    /// Directory for configuration, keys and data; implies --foreground [env: BRIGADE_DIR]
    ///
    /// Default: /etc/brigade and /var/lib if the systemd service is installed, and otherwise ~/.local/state/brigade.
    #[arg(long, value_name = "DIR")]
    dir: Option<PathBuf>,
    /// Run in the foreground, even if the systemd service is installed
    #[arg(long)]
    foreground: bool,
}

/// Further names for which browsers trust a new CA.
#[derive(clap::Args)]
struct Domains {
    /// Let the CA certify this name or domain of yours; repeatable
    #[arg(long, value_name = "DOMAIN", value_parser = parse_domain)]
    ca_domain: Vec<String>,
}

impl Domains {
    fn add_to(&self, hosts: Vec<String>) -> Vec<String> {
        [hosts, self.ca_domain.clone()].concat()
    }
}

fn parse_domain(text: &str) -> Result<String, &'static str> {
    let is_label = |label: &str| !label.is_empty() && label.chars().all(|c| c.is_ascii_alphanumeric() || c == '-');
    text.split('.')
        .all(is_label)
        .then(|| text.to_ascii_lowercase())
        .ok_or("use a domain such as kitchen.example, or a name such as oven-box")
}
