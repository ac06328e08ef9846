//! Runs a test tool that is a program of its own, such as `brigade-conform` for `brigade conform`.

use std::ffi::OsString;
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::Command;

use anyhow::{Context, Result};

#[derive(clap::Args)]
pub struct Args {
    /// Arguments for the tool
    #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
    arguments: Vec<OsString>,
}

/// Replaces this process with the tool. Returns only if the tool can't be started.
pub fn run(name: &str, args: &Args) -> Result<()> {
    let error = Command::new(find_program(name)).args(&args.arguments).exec();
    Err(error).with_context(|| {
        format!("can't run {name}. Build it with `cargo build --release --package {name}`, and put it beside brigade or in PATH")
    })
}

/// Prefers the tool beside this program, because the two belong to the same release.
fn find_program(name: &str) -> PathBuf {
    let beside = std::env::current_exe().ok().map(|program| program.with_file_name(name));
    beside.filter(|path| path.is_file()).unwrap_or_else(|| name.into())
}
