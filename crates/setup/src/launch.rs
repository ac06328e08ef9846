//! Starts a server that has been set up: as its systemd service if there is one, and otherwise in this process.

use std::path::Path;
use std::process::{Command, ExitCode};

use anyhow::{Context, Result, ensure};

use brigade_host::exit::{exit_code, format_error};

use super::home::Home;

/// Starts the server, and runs `finish` meanwhile. In the foreground, `serve` runs the server, and this function returns when it has ended.
pub(crate) async fn launch(
    home: &Home,
    is_foreground: bool,
    has_restored: bool,
    serve: impl Future<Output = ExitCode>,
    finish: impl Future<Output = Result<()>>,
) -> ExitCode {
    if is_service(home, is_foreground) {
        return exit_code(async { start_service(home).map(|()| finish)?.await }.await);
    }
    tokio::pin!(serve);
    tokio::select! {
        code = &mut serve => return code,
        finished = finish => match finished {
            Ok(()) => {
                let without = if has_restored { " without the options for the restore" } else { "" };
                println!("\nRunning in the foreground until Ctrl-C. To start again, repeat this command{without}.");
            }
            Err(error) => eprintln!("brigade: {}", format_error(&error)),
        }
    }
    serve.await
}

pub(super) fn is_service(home: &Home, is_foreground: bool) -> bool {
    home.is_system && !is_foreground && Path::new("/run/systemd/system").exists()
}

fn start_service(home: &Home) -> Result<()> {
    let name = home.server.service();
    let owned = run(Command::new("chown").args(["-R", &format!("{name}:")]).arg(&home.dir));
    owned.with_context(|| {
        format!("create the service's user with `adduser --system --group {name}`, and repeat this command")
    })?;
    // The server may read its configuration, but only root may change it.
    run(Command::new("chgrp").arg(name).arg(&home.config))?;
    run(Command::new("chmod").arg("g+r").arg(&home.config))?;
    run(Command::new("systemctl").args(["enable", "--quiet", "--now", name]))?;
    println!("Started the service {name}. Its log: journalctl --unit {name}");
    Ok(())
}

pub(super) fn run(command: &mut Command) -> Result<()> {
    let status = command.status().with_context(|| format!("can't run {command:?}"))?;
    ensure!(status.success(), "{command:?} failed");
    Ok(())
}
