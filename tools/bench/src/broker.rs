//! Runs a broker in its own process: mosquitto if it is installed, otherwise `brigade broker`.
//!
//! As a separate process, the broker keeps running when a replica is killed, and does not count towards any replica's memory or CPU usage.

use std::ffi::OsStr;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Result, bail};
use tokio::net::TcpStream;
use tokio::process::Child;
use tokio::time::{Instant, sleep};

use super::process;
use brigade_net::loopback::Claim;

/// Maximum time for the broker to start listening.
const TIMEOUT: Duration = Duration::from_secs(10);

/// A running broker, which is killed when this value is dropped.
pub(super) struct Broker {
    child: Child,
    address: SocketAddr,
    dir: PathBuf,
    _claim: Claim,
}

impl Broker {
    /// Starts a broker that keeps its files in the given directory.
    pub(super) async fn start(dir: &Path) -> Result<Self> {
        let claim = Claim::of(1)?;
        let address = claim.addresses()[0];
        let child = spawn(address, dir)?;
        let broker = Self { child, address, dir: dir.to_owned(), _claim: claim };
        broker.wait_until_listening().await?;
        Ok(broker)
    }

    /// Returns the name of the broker program.
    pub(super) fn program_name() -> &'static str {
        if process::installed("mosquitto").is_some() { "mosquitto" } else { "brigade broker" }
    }

    /// Returns the URL for clients.
    pub(super) fn url(&self) -> String {
        format!("mqtt://{}", self.address)
    }

    /// Sends SIGKILL, without waiting for the process to exit.
    pub(super) fn kill(&mut self) -> Result<()> {
        Ok(self.child.start_kill()?)
    }

    /// Restarts a killed broker at the same address, without its previous state.
    pub(super) async fn restart(&mut self) -> Result<()> {
        self.child.wait().await?;
        self.child = spawn(self.address, &self.dir)?;
        self.wait_until_listening().await
    }

    async fn wait_until_listening(&self) -> Result<()> {
        let limit = Instant::now() + TIMEOUT;
        while TcpStream::connect(self.address).await.is_err() {
            if Instant::now() > limit {
                bail!("{} is not listening on {}", Self::program_name(), self.address);
            }
            sleep(Duration::from_millis(5)).await;
        }
        Ok(())
    }
}

fn spawn(address: SocketAddr, dir: &Path) -> Result<Child> {
    let (ip, port, log) = (address.ip(), address.port(), dir.join(format!("broker-{}.log", address.port())));
    let Some(mosquitto) = process::installed("mosquitto") else {
        let listen = address.to_string();
        return process::start(&crate::program()?, ["broker", "--listen", &listen], &[], &log);
    };
    let config = dir.join(format!("mosquitto-{port}.conf"));
    let lines = format!("listener {port} {ip}\nallow_anonymous true\npersistence false\nset_tcp_nodelay true\n");
    std::fs::write(&config, lines)?;
    process::start(&mosquitto, [OsStr::new("-c"), config.as_os_str()], &[], &log)
}
