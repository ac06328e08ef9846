//! Compiles a C file into a library that can be preloaded.

use std::path::PathBuf;
use std::process::Command;

use tempfile::TempDir;

/// A compiled library. Its file is deleted on drop.
pub struct Shim {
    library: PathBuf,
    _dir: TempDir,
}

impl Shim {
    /// Panics with the compiler's output if the source has an error or a warning.
    pub fn compile(name: &str, source: &str) -> Self {
        let dir = tempfile::tempdir().expect("a temporary directory can be created");
        let (file, library) = (dir.path().join(name), dir.path().join("shim.so"));
        std::fs::write(&file, source).expect("the directory is writable");
        let mut cc = Command::new("cc");
        cc.args(["-O1", "-Wall", "-Wextra", "-Werror", "-shared", "-fPIC", "-o"])
            .arg(&library)
            .arg(&file)
            .args(["-ldl", "-pthread"]);
        let made = cc.output().expect("a C compiler is installed");
        assert!(made.status.success(), "{}", String::from_utf8_lossy(&made.stderr));
        Self { library, _dir: dir }
    }

    /// Returns the environment variable that preloads the library.
    pub fn preload(&self) -> (String, PathBuf) {
        ("LD_PRELOAD".to_owned(), self.library.clone())
    }
}
