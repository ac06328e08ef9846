//! Makes Cargo compile this crate again when a file is added to `assets/`. The compiler knows only the files that are already embedded.

fn main() {
    println!("cargo::rerun-if-changed=../../assets");
}
