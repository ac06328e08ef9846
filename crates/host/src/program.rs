//! Notices that a package manager has replaced the running program's file, tries the new program out, and replaces this process with it.

use std::ffi::OsStr;
use std::fs::File;
use std::io::{self, BufRead, BufReader, Read};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

const RUNNING: &str = "/proc/self/exe";
/// Linux appends this to the path of a running program whose file has been replaced.
const DELETED: &[u8] = b" (deleted)";
const TRIAL_TIMEOUT: Duration = Duration::from_secs(10);
const COMPLAINT_CHARS_MAX: usize = 500;

/// The place from which this process was started.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Program {
    path: PathBuf,
    /// The inode of the running program. A package manager installs a new file, instead of changing the old one.
    inode: u64,
}

/// Tells one installed file from the next.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Stamp([i64; 3]);

impl Program {
    pub fn of_this_process() -> io::Result<Self> {
        let link = std::env::current_exe()?;
        let bytes = link.as_os_str().as_bytes();
        let path = OsStr::from_bytes(bytes.strip_suffix(DELETED).unwrap_or(bytes)).into();
        Ok(Self { path, inode: Path::new(RUNNING).metadata()?.ino() })
    }

    /// Returns None while the file is the running one, or is missing.
    pub fn find_replacement(&self) -> Option<Stamp> {
        let file = self.path.metadata().ok().filter(|file| file.ino() != self.inode)?;
        Some(Stamp([file.ino().cast_signed(), file.ctime(), file.ctime_nsec()]))
    }

    /// Returns true if the file has the bytes of the running program, as after a reinstallation. Reads both.
    pub fn has_same_bytes(&self) -> io::Result<bool> {
        let mut running = BufReader::new(File::open(RUNNING)?);
        let mut installed = File::open(&self.path)?;
        let mut is_same = running.get_ref().metadata()?.len() == installed.metadata()?.len();
        while is_same && !running.fill_buf()?.is_empty() {
            let mut part = vec![0; running.buffer().len()];
            installed.read_exact(&mut part)?;
            is_same = part == running.buffer();
            running.consume(part.len());
        }
        Ok(is_same)
    }

    /// Runs the installed program. Returns its output if it succeeds, and otherwise its complaint.
    pub async fn try_out(&self, args: &[&OsStr]) -> Result<String, String> {
        let mut command = tokio::process::Command::new(&self.path);
        command.args(args).stdin(Stdio::null()).kill_on_drop(true);
        let ended = tokio::time::timeout(TRIAL_TIMEOUT, command.output()).await.map_err(|_| "it hangs".to_owned())?;
        let output = ended.map_err(|error| format!("it can't be started: {error}"))?;
        let complaint = String::from_utf8_lossy(&output.stderr);
        match output.status.success() {
            true => Ok(String::from_utf8_lossy(&output.stdout).into_owned()),
            false if complaint.trim().is_empty() => Err(format!("it ends with {}", output.status)),
            false => Err(format!("it ends with {}: {:.COMPLAINT_CHARS_MAX$}", output.status, complaint.trim())),
        }
    }

    /// Replaces this process with the installed program. Returns only if that fails.
    pub fn start_instead(&self, args: impl IntoIterator<Item = impl AsRef<OsStr>>) -> io::Error {
        crate::output::close_log();
        std::process::Command::new(&self.path).args(args).exec()
    }
}
