//! The machines and their network. A test starts programs, changes conditions, and lets time pass.

use std::collections::BTreeMap;
use std::io;
use std::net::Ipv4Addr;
use std::os::unix::net::UnixListener;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus};
use std::time::Duration;

use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use crate::machine::{Conditions, Machine};
use crate::network::{Flow, Link, Network};
use crate::process::Process;
use crate::stack::Stack;

/// Time at which a world begins. Programs may subtract from the boot clock.
const BEGINNING: Duration = Duration::from_secs(1_000);

/// Machines are named by their addresses, which must be in one /24 network. A machine exists from the first time that it is named.
pub struct World {
    now: Duration,
    machines: BTreeMap<Ipv4Addr, Machine>,
    network: Network,
    chance: StdRng,
    /// The working directory of all processes.
    dir: PathBuf,
    /// The socket to which the shim connects instead of a remote address.
    door: UnixListener,
}

impl World {
    pub fn new(seed: u64, dir: &Path) -> io::Result<Self> {
        let (chance, door) = (StdRng::seed_from_u64(seed), UnixListener::bind(dir.join("door"))?);
        let (machines, network) = Default::default();
        Ok(Self { now: BEGINNING, machines, network, chance, dir: dir.to_owned(), door })
    }

    /// Returns the true time. It is also the reading of the boot clock on machines that have never drifted.
    pub fn now(&self) -> Duration {
        self.now
    }

    /// Starts a program, and switches its machine on if necessary. The command must preload the shim.
    pub fn start(&mut self, address: Ipv4Addr, mut command: Command) -> io::Result<()> {
        let (machine, seed) = (self.machines.entry(address).or_default(), self.chance.random());
        machine.stack.get_or_insert_with(|| Stack::new(address, &self.dir, seed));
        command.current_dir(&self.dir);
        machine.start(Process::start(command, address, seed)?);
        Ok(())
    }

    /// Kills the machine's process. The machine closes its connections, and keeps what the process has written.
    pub fn kill(&mut self, address: Ipv4Addr) {
        let machine = self.machines.entry(address).or_default();
        machine.process = None;
        machine.stack.iter_mut().for_each(|stack| stack.expect_output(self.now));
    }

    /// Switches the machine off. It falls silent, and the files below `data_dir` lose all or part of what was not synced.
    pub fn cut_power(&mut self, address: Ipv4Addr, data_dir: &Path) -> io::Result<()> {
        let machine = self.machines.entry(address).or_default();
        (machine.process, machine.stack) = (None, None);
        let kept_pct = if self.chance.random() { 0 } else { self.chance.random_range(0..=100) };
        machine.disk.lose_unsynced(data_dir, kept_pct)
    }

    /// Returns the status of the machine's process, if it has ended by itself.
    pub fn find_exit(&self, address: Ipv4Addr) -> Option<ExitStatus> {
        self.machines.get(&address)?.exit
    }

    pub fn set_conditions(&mut self, address: Ipv4Addr, conditions: Conditions) {
        self.machines.entry(address).or_default().set_conditions(self.now, conditions);
    }

    pub fn set_link(&mut self, from: Ipv4Addr, to: Ipv4Addr, link: Link) {
        self.network.set_link(from, to, link);
    }

    /// Returns the flows that have had a packet at this time or later.
    pub fn list_flows(&self, since: Duration) -> Vec<Flow> {
        self.network.list_flows(since)
    }

    /// Returns a digest of all packets so far, with their times.
    pub fn digest_trace(&self) -> u64 {
        self.network.digest_trace()
    }

    pub fn run_until(&mut self, end: Duration) -> io::Result<()> {
        while let Some(next) = self.find_next_event().filter(|next| *next < end) {
            self.now = next.max(self.now);
            self.deliver_packets()?;
            for machine in self.machines.values_mut() {
                let packets = machine.advance(self.now, &self.door)?;
                packets.into_iter().for_each(|packet| self.network.send(self.now, packet, &mut self.chance));
            }
        }
        self.now = end.max(self.now);
        Ok(())
    }

    fn find_next_event(&self) -> Option<Duration> {
        let events = self.machines.values().filter_map(|machine| machine.find_next_event(self.now));
        events.chain(self.network.find_next_arrival()).min()
    }

    fn deliver_packets(&mut self) -> io::Result<()> {
        while let Some(packet) = self.network.take_arrived(self.now) {
            let machine = self.machines.get_mut(packet.destination().ip());
            if let Some(stack) = machine.and_then(|machine| machine.stack.as_mut()) {
                stack.receive(self.now, packet)?;
            }
        }
        Ok(())
    }
}
