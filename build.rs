//! Makes the linker merge identical functions in release builds. Generic code leaves thousands of them, one for each type and crate.
//!
//! GNU ld has no such option, so it is used only if a test program links with it.

use std::env;
use std::io;
use std::path::PathBuf;
use std::process::Command;

const MERGE_FUNCTIONS: &str = "-Wl,--icf=all";

fn main() -> io::Result<()> {
    println!("cargo::rerun-if-changed=build.rs");
    if read_variable("PROFILE") == "release" && is_accepted(MERGE_FUNCTIONS)? {
        println!("cargo::rustc-link-arg-bins={MERGE_FUNCTIONS}");
    }
    Ok(())
}

/// Links an empty program with this option, and with the target, linker and flags of the build. Returns true if that succeeds.
fn is_accepted(option: &str) -> io::Result<bool> {
    let directory = PathBuf::from(read_variable("OUT_DIR"));
    std::fs::write(directory.join("empty.rs"), "fn main() {}")?;
    let mut rustc = Command::new(read_variable("RUSTC"));
    rustc.current_dir(directory).args(["empty.rs", "--target", &read_variable("TARGET")]);
    rustc.args(env::var("RUSTC_LINKER").map(|linker| format!("-Clinker={linker}")));
    rustc.args(read_variable("CARGO_ENCODED_RUSTFLAGS").split_terminator('\x1f'));
    Ok(rustc.arg(format!("-Clink-arg={option}")).output()?.status.success())
}

fn read_variable(name: &str) -> String {
    env::var(name).expect("Cargo sets this variable for build scripts")
}
