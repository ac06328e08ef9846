//! `brigade init`, `brigade join` and `brigade backend init`: set up a machine with one command, and start its server.
//!
//! Each command first checks everything that it can, then writes the keys, and writes the configuration file last. Until that file exists,
//! no server has run, so a repeated command starts over. Once it exists, a repeated command only starts the server, and waits for it.

pub mod backend;
pub mod home;
pub mod init;
pub mod join;
mod launch;
pub mod local_node;
mod machine;
mod node_files;
mod progress;
pub mod reconnect;
pub mod reset;
pub mod rotate;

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
