//! Records which command is setting up a directory, so that only that command can continue there. Nothing else is ever overwritten.

use std::fs::{self, File, TryLockError};
use std::io::ErrorKind;
use std::path::PathBuf;

use anyhow::{Context, Result, bail};
use serde::{Deserialize, Serialize};

use brigade_host::{files, secret};

use super::home::Home;

/// The entries of a directory that show that a server has used it. The last two are those of a server that was set up by hand.
const TRACES: [&str; 4] = ["keys", "data", "identity.json", "brigade.db"];

#[derive(Serialize, Deserialize)]
pub(crate) struct Record {
    /// The kitchen or backend that the directory belongs to.
    owner: String,
    /// Hash of the code with which the command was run.
    code: String,
    /// A random secret that identifies this machine's requests.
    pub key: String,
    /// True if the kitchen may have admitted this machine under `key`.
    pub has_asked: bool,
    /// The node that this one replaces.
    pub replaces: Option<u64>,
    pub is_complete: bool,
}

/// An exclusive claim on a directory.
pub(crate) struct Progress {
    pub home: Home,
    pub record: Record,
    _lock: File,
}

impl Progress {
    /// Claims the directory for `owner`. Fails if it holds anything else, or if another command is running there.
    pub(crate) fn begin(home: Home, owner: &str, code: &str) -> Result<Self> {
        let shown = home.dir.display();
        let unusable =
            || format!("can't use {shown}: run this command as root, or choose another directory with --dir");
        let lock =
            files::create_private_directory(&home.dir).and_then(|()| File::open(&home.dir)).with_context(unusable)?;
        if let Err(TryLockError::WouldBlock) = lock.try_lock() {
            bail!("{shown} already holds a running server: use it as it is, or choose another directory with --dir");
        }
        let (owner, code) = (owner.to_owned(), secret::digest(code));
        let record = match Self::read_record(&home)? {
            Some(known) if known.owner == owner && (known.code == code || !known.is_complete) => known,
            // An attempt that wrote no configuration has left nothing of value.
            Some(known) if !known.is_complete && !home.is_configured() => Record::new(owner, code),
            None if !home.is_configured() && !TRACES.iter().any(|name| home.dir.join(name).exists()) => {
                Record::new(owner, code)
            }
            Some(_) | None => return Err(describe_occupied(&home)),
        };
        if record.is_complete && !home.is_configured() {
            return Err(describe_occupied(&home));
        }
        let progress = Self { home, record, _lock: lock };
        progress.save()?;
        Ok(progress)
    }

    fn read_record(home: &Home) -> Result<Option<Record>> {
        let path = locate_record(home);
        let bytes = match fs::read(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
            read => read.with_context(|| format!("can't read {}: run this command as root", path.display()))?,
        };
        let damaged = || {
            format!(
                "{} is damaged: start the server with its configuration file, or run `brigade reset`",
                path.display()
            )
        };
        serde_json::from_slice(&bytes).map(Some).with_context(damaged)
    }

    pub(crate) fn save(&self) -> Result<()> {
        let path = locate_record(&self.home);
        let written = files::replace(&path, serde_json::to_vec(&self.record)?, files::PRIVATE);
        written.with_context(|| format!("can't write {}", path.display()))
    }

    pub(crate) fn complete(&mut self) -> Result<()> {
        self.record.is_complete = true;
        self.save()
    }

    /// Creates an empty key directory, and removes what an interrupted attempt has left. Call this only while there is no configuration.
    pub(crate) fn start_over(&self) -> Result<()> {
        self.remove_files()?;
        Ok(files::create_private_directory(&self.home.keys())?)
    }

    /// Leaves the directory as it was found, unless a configuration has been written.
    pub(crate) fn abandon(self) {
        if !self.home.is_configured() && self.remove_files().is_ok() {
            // The directory stays if it has other contents.
            let _ = fs::remove_file(locate_record(&self.home)).and_then(|()| fs::remove_dir(&self.home.dir));
        }
    }

    fn remove_files(&self) -> std::io::Result<()> {
        [self.home.keys(), self.home.data()].iter().filter(|dir| dir.exists()).try_for_each(fs::remove_dir_all)
    }
}

impl Record {
    fn new(owner: String, code: String) -> Self {
        Self { owner, code, key: secret::draw(""), has_asked: false, replaces: None, is_complete: false }
    }
}

fn locate_record(home: &Home) -> PathBuf {
    home.dir.join("setup.json")
}

pub(crate) fn describe_occupied(home: &Home) -> anyhow::Error {
    let what = match home.server {
        super::home::Server::Node => "a kitchen",
        super::home::Server::Backend => "a backend",
    };
    let (dir, config) = (home.dir.display(), home.config.display());
    let remedy = match home.server {
        super::home::Server::Node => "run `brigade reset`, which sets its files aside".to_owned(),
        super::home::Server::Backend => format!("stop the server, and move {dir} and {config} away"),
    };
    anyhow::anyhow!(
        "{dir} already holds {what}, and nothing was changed. Choose another directory with --dir. To start again, {remedy}"
    )
}
