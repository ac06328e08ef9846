//! Brokers for tests: mosquitto on a free port, and a common type for mosquitto and the embedded broker.

use std::io::Write;
use std::net::{SocketAddr, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use super::{Broker, Options};
use brigade_net::loopback::Claim;

/// Common locations of the mosquitto binary. The Debian package uses the first one.
const MOSQUITTO_PATHS: [&str; 3] = ["/usr/sbin/mosquitto", "/usr/local/sbin/mosquitto", "/usr/bin/mosquitto"];

/// A running mosquitto process. Dropping it stops the process.
#[derive(Debug)]
pub struct Mosquitto {
    child: Child,
    address: SocketAddr,
    _claim: Claim,
    config: PathBuf,
}

impl Mosquitto {
    /// Starts mosquitto on a free loopback port, without persistence or authentication. Returns None if it is not installed or does not
    /// start.
    pub fn start() -> Option<Self> {
        let program = MOSQUITTO_PATHS.into_iter().map(Path::new).find(|path| path.exists())?;
        Self::start_at(program, Claim::of(1).ok()?)
    }

    fn start_at(program: &Path, claim: Claim) -> Option<Self> {
        let address = claim.addresses()[0];
        let port = address.port();
        let config = std::env::temp_dir().join(format!("brigade-mosquitto-{}-{port}.conf", std::process::id()));
        let lines = format!(
            "listener {port} 127.0.0.1\nallow_anonymous true\npersistence false\nmax_queued_messages 100000\nset_tcp_nodelay true\n"
        );
        std::fs::File::create(&config).and_then(|mut file| file.write_all(lines.as_bytes())).ok()?;
        let mut command = Command::new(program);
        command.arg("-c").arg(&config).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
        let mosquitto = Self { child: command.spawn().ok()?, address, _claim: claim, config };
        wait_until_accepting(address).then_some(mosquitto)
    }

    /// Returns the URL for clients, `mqtt://host:port`.
    pub fn url(&self) -> String {
        format!("mqtt://{}", self.address)
    }

    /// Returns the address on which the broker listens.
    pub fn address(&self) -> SocketAddr {
        self.address
    }
}

impl Drop for Mosquitto {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
        let _ = std::fs::remove_file(&self.config);
    }
}

/// A broker of either kind.
#[derive(Debug)]
pub enum AnyBroker {
    /// The embedded broker.
    Embedded(Broker),
    /// A mosquitto process.
    Mosquitto(Mosquitto),
}

impl AnyBroker {
    /// Starts one broker of each kind. If mosquitto fails to start, the behaviour depends on BRIGADE_NEEDS_MOSQUITTO: this function panics
    /// if the variable is set, and skips mosquitto otherwise.
    pub fn all() -> Vec<Self> {
        let mosquitto = Mosquitto::start();
        let is_needed = std::env::var_os("BRIGADE_NEEDS_MOSQUITTO").is_some();
        assert!(mosquitto.is_some() || !is_needed, "mosquitto is required, but did not start");
        let embedded = Broker::start(Options::loopback()).expect("a broker can start on loopback");
        [Self::Embedded(embedded)].into_iter().chain(mosquitto.map(Self::Mosquitto)).collect()
    }

    /// Returns the URL for clients.
    pub fn url(&self) -> String {
        match self {
            Self::Embedded(broker) => broker.url(),
            Self::Mosquitto(mosquitto) => mosquitto.url(),
        }
    }

    /// Returns the address on which the broker listens.
    pub fn address(&self) -> SocketAddr {
        match self {
            Self::Embedded(broker) => broker.address(),
            Self::Mosquitto(mosquitto) => mosquitto.address(),
        }
    }

    /// Returns the broker's name, for assertion messages.
    pub fn name(&self) -> &'static str {
        match self {
            Self::Embedded(_) => "embedded",
            Self::Mosquitto(_) => "mosquitto",
        }
    }
}

fn wait_until_accepting(address: SocketAddr) -> bool {
    let until = Instant::now() + Duration::from_secs(5);
    while Instant::now() < until {
        if TcpStream::connect_timeout(&address, Duration::from_millis(200)).is_ok() {
            return true;
        }
        std::thread::sleep(Duration::from_millis(10));
    }
    false
}
