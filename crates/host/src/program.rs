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
    bytes: u64,
}

/// A service's copy of the last program that has worked, which `cluster/launch` falls back on.
#[derive(Debug)]
pub struct ProvenCopy(PathBuf);

impl ProvenCopy {
    /// Returns None unless systemd has started this process.
    pub fn find() -> Option<Self> {
        Some(Self(Path::new(&std::env::var_os("STATE_DIRECTORY")?).join("program/proven")))
    }

    /// Returns true if the copy is identical to the running program, and an error if the copy is missing.
    pub fn is_running(&self) -> io::Result<bool> {
        has_running_bytes(&self.0)
    }

    /// Replaces the copy with the running program. If that fails, the old copy is deleted, because it can't open the data once the upgrade
    /// is finished.
    pub fn replace(&self) -> io::Result<()> {
        let part = self.0.with_extension("part");
        let store = || {
            self.0.parent().map_or(Ok(()), crate::files::create_private_directory)?;
            std::fs::copy(RUNNING, &part)?;
            File::open(&part)?.sync_all()?;
            crate::files::rename(&part, &self.0)
        };
        store().inspect_err(|_| [&part, &self.0].into_iter().for_each(|path| drop(std::fs::remove_file(path))))
    }
}

fn has_running_bytes(path: &Path) -> io::Result<bool> {
    let mut running = BufReader::new(File::open(RUNNING)?);
    let mut other = File::open(path)?;
    let mut is_same = running.get_ref().metadata()?.len() == other.metadata()?.len();
    while is_same && !running.fill_buf()?.is_empty() {
        let mut part = vec![0; running.buffer().len()];
        other.read_exact(&mut part)?;
        is_same = part == running.buffer();
        running.consume(part.len());
    }
    Ok(is_same)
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
        let running = Path::new(RUNNING).metadata()?;
        Ok(Self { path, inode: running.ino(), bytes: running.len() })
    }

    pub fn count_bytes(&self) -> u64 {
        self.bytes
    }

    /// Returns None while the file is the running one, or is missing.
    pub fn find_replacement(&self) -> Option<Stamp> {
        let file = self.path.metadata().ok().filter(|file| file.ino() != self.inode)?;
        Some(Stamp([file.ino().cast_signed(), file.ctime(), file.ctime_nsec()]))
    }

    /// Returns true if the file has the bytes of the running program, as after a reinstallation. Reads both.
    pub fn has_same_bytes(&self) -> io::Result<bool> {
        has_running_bytes(&self.path)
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
            false => Err(format!("its check says: {:.COMPLAINT_CHARS_MAX$}", complaint.trim())),
        }
    }

    /// Tells `cluster/launch` that the installed program is being tried, so that it counts as failed if the service starts again.
    pub fn note_trial(&self) {
        if let (Some(dir), Ok(file)) = (std::env::var_os("RUNTIME_DIRECTORY"), self.path.metadata()) {
            // Without the note, the program gets a second try.
            let _ = std::fs::write(Path::new(&dir).join("tried"), format!("{} {}\n", file.ino(), file.ctime()));
        }
    }

    /// Replaces this process with the installed program. Returns only if that fails.
    pub fn start_instead(&self, args: impl IntoIterator<Item = impl AsRef<OsStr>>) -> io::Error {
        crate::output::close_log();
        std::process::Command::new(&self.path).args(args).exec()
    }
}
