//! Runs a node until it is stopped, and replaces a server's process after a change of its keys, address or program.

use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};

use brigade_controller::config::Config;
use brigade_controller::node;
use brigade_host::exit::{exit_code, format_error};
use brigade_web::telemetry;

/// Exit code for an invalid configuration.
pub const INVALID_CONFIGURATION: u8 = 2;

/// Runs the node that a file configures.
pub async fn serve_node(path: &Path) -> ExitCode {
    let keys = Config::read(path).ok().and_then(|config| Some(config.enrolment?.dir));
    if let Some(Err(error)) = keys.as_deref().map(brigade_controller::enrolment::rotation::complete_pending) {
        return exit_code(Err(anyhow::Error::from(error).context("can't install the new keys")));
    }
    let config = match Config::load(path) {
        Ok(config) => config,
        Err(error) => {
            eprintln!("brigade: {error}");
            return ExitCode::from(INVALID_CONFIGURATION);
        }
    };
    // Each API connection and each open RocksDB file needs a file descriptor.
    crate::backend::raise_open_files();
    let stop = match telemetry::start_daemon(&config.log) {
        Ok(stop) => stop,
        Err(error) => return exit_code(Err(anyhow::Error::from(error))),
    };
    match node::run_installed(config, path, stop).await {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) if error.is::<node::Restart>() => restart("controller", path),
        Err(error) => {
            if let Some(upgrade) = error.downcast_ref::<node::Upgrade>() {
                upgrade.0.note_trial();
                // The watchdog stays on, and ends a program that hangs at its start.
                let error = upgrade.0.start_instead(["controller".as_ref(), "--config".as_ref(), path.as_os_str()]);
                return exit_code(Err(anyhow::Error::from(error).context("can't start the new program")));
            }
            eprintln!("brigade: {}", format_error(&error));
            ExitCode::from(node::exit_code(&error))
        }
    }
}

/// Replaces this process with a new server. It runs the same program, even if an upgrade has replaced the file since.
pub(crate) fn restart(server: &str, path: &Path) -> ExitCode {
    let running = Some(PathBuf::from("/proc/self/exe")).filter(|program| program.exists());
    let program = running.or_else(|| std::env::current_exe().ok()).unwrap_or_else(|| "brigade".into());
    brigade_host::output::close_log();
    let error = Command::new(program).arg0("brigade").args([server, "--config"]).arg(path).exec();
    eprintln!("brigade: the server can't restart itself ({error}): start it again");
    ExitCode::FAILURE
}
