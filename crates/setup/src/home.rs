//! Decides where a server's files are, so that `init`, `join`, `ctl` and `doctor` agree without any option.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result};

use brigade_adapter::pairing::find_state_dir;

const SYSTEM_CONFIGURATION: &str = "/etc/brigade";
const UNIT_DIRECTORIES: [&str; 3] = ["/etc/systemd/system", "/usr/lib/systemd/system", "/lib/systemd/system"];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Server {
    Node,
    Backend,
}

impl Server {
    /// Returns the name of the systemd service, of its user, and of its directory in /var/lib.
    pub(crate) fn service(self) -> &'static str {
        match self {
            Self::Node => "brigade",
            Self::Backend => "brigade-backend",
        }
    }

    fn file(self) -> &'static str {
        match self {
            Self::Node => "node.toml",
            Self::Backend => "backend.toml",
        }
    }
}

/// The place of one server's files.
#[derive(Clone, Debug)]
pub(crate) struct Home {
    pub server: Server,
    /// The directory for everything that the server writes.
    pub dir: PathBuf,
    pub config: PathBuf,
    /// True if these are the paths that the systemd service uses.
    pub is_system: bool,
}

impl Home {
    /// Returns the place for a new server. Root uses the service's paths if the service is installed.
    pub(crate) fn choose(server: Server, dir: Option<&Path>) -> Result<Self> {
        let unit = format!("{}.service", server.service());
        let is_installed = UNIT_DIRECTORIES.iter().any(|dir| Path::new(dir).join(&unit).exists());
        match Self::named(server, dir) {
            Some(named) => Ok(named),
            None if is_installed && rustix::process::geteuid().is_root() => Ok(Self::of_system(server)),
            None => Self::of_user(server).context("no home directory: specify --dir"),
        }
    }

    /// Returns the place of this machine's server, if it has one.
    pub(crate) fn find(server: Server, dir: Option<&Path>) -> Option<Self> {
        let usual = || Self::of_user(server).into_iter().chain([Self::of_system(server)]).find(Self::is_configured);
        Self::named(server, dir).or_else(usual).filter(Self::is_configured)
    }

    pub(crate) fn of_system(server: Server) -> Self {
        let (dir, config) = (Path::new("/var/lib").join(server.service()), Path::new(SYSTEM_CONFIGURATION));
        Self { server, dir, config: config.join(server.file()), is_system: true }
    }

    fn named(server: Server, dir: Option<&Path>) -> Option<Self> {
        let dir = dir.map(Path::to_owned).or_else(|| std::env::var_os("BRIGADE_DIR").map(PathBuf::from));
        Some(Self::within(server, std::path::absolute(dir?).ok()?))
    }

    fn of_user(server: Server) -> Option<Self> {
        // A kitchen's devices keep their state beside these directories, and no kitchen's name contains `@`.
        Some(Self::within(server, find_state_dir()?.join(format!("@{}", server.file().trim_end_matches(".toml")))))
    }

    fn within(server: Server, dir: PathBuf) -> Self {
        Self { server, config: dir.join(server.file()), dir, is_system: false }
    }

    pub(crate) fn is_configured(&self) -> bool {
        self.config.exists()
    }

    pub(crate) fn keys(&self) -> PathBuf {
        self.dir.join("keys")
    }

    pub(crate) fn data(&self) -> PathBuf {
        self.dir.join("data")
    }
}
