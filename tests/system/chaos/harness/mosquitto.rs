//! Runs a mosquitto broker that can be killed and restarted at the same address, with or without its stored data.

use std::net::{SocketAddr, TcpStream};
use std::path::{Path, PathBuf};
use std::process::Stdio;

use brigade_testkit::process::{Process, wait_for};

use super::net::{Address, Net, Party};

/// A mosquitto broker. Its process is killed on drop.
pub struct Mosquitto {
    process: Option<Process>,
    party: Party,
    own: SocketAddr,
    dir: PathBuf,
}

impl Mosquitto {
    /// Starts a broker at the given address. It permits anonymous access, and saves every change to its own directory on disk.
    pub fn start(net: &Net, number: u64, address: Address, dir: &Path) -> Self {
        let dir = dir.join(format!("mosquitto{number}"));
        std::fs::create_dir_all(&dir).expect("the directory is writable");
        let own = address.own;
        let config = format!(
            "listener {} {}\nallow_anonymous true\npersistence true\npersistence_location {}/\nautosave_on_changes true\n\
             autosave_interval 1\nmax_queued_messages 100000\nset_tcp_nodelay true\nuser root\n",
            own.port(),
            own.ip(),
            dir.display()
        );
        std::fs::write(dir.join("mosquitto.conf"), config).expect("the directory is writable");
        let mut mosquitto = Self { process: None, party: Party::Broker(number), own, dir };
        mosquitto.start_again(net);
        mosquitto
    }

    /// Kills the process (SIGKILL).
    pub fn kill(&mut self) {
        self.process = None;
    }

    /// Deletes the stored data.
    pub fn wipe(&self) {
        assert!(self.process.is_none(), "the broker must be killed before it is wiped");
        let _ = std::fs::remove_file(self.dir.join("mosquitto.db"));
    }

    /// Starts the process, always at the same address.
    pub fn start_again(&mut self, net: &Net) {
        let mut command = net.command(self.party, "/usr/sbin/mosquitto");
        command.arg("-c").arg(self.dir.join("mosquitto.conf"));
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
        let process = Process::spawn(&mut command);
        net.register_process(self.party, process.id());
        self.process = Some(process);
        wait_for("mosquitto to accept connections", || TcpStream::connect(self.own).ok());
    }
}
