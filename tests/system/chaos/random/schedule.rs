//! Generates random fault schedules. Each step consists of a fault, its duration and a pause. All three are chosen up front, so that the
//! schedule does not depend on the machine's speed.

use std::fmt;
use std::time::{Duration, Instant};

use rand::RngExt;
use rand::rngs::StdRng;

use super::report::Report;
use crate::chaos::harness::{Brokers, Party, TestKitchen};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum FaultKind {
    KillLeader,
    KillFollower,
    KillTwo,
    KillAll,
    PauseLeader,
    PauseFollower,
    LeaderWithoutPeers,
    LeaderWithoutBroker,
    LeaderCannotSend,
    FollowerWithoutPeers,
    DevicesWithoutBroker,
    BrokerKilled,
    BrokerWiped,
    PowerCut,
    FollowerWithoutLeader,
    KillLeaderOfSlowDisks,
    StarveLeader,
}

impl FaultKind {
    /// Returns true if this fault ends the current tenure. Devices then receive no instructions until the next tenure begins.
    pub fn ends_tenure(self) -> bool {
        matches!(
            self,
            Self::KillLeader
                | Self::KillTwo
                | Self::KillAll
                | Self::PauseLeader
                | Self::LeaderWithoutPeers
                | Self::KillLeaderOfSlowDisks
        )
    }

    /// Returns true if the devices can still reach a broker and a majority during this fault.
    pub fn spares_devices(self) -> bool {
        use FaultKind::*;
        !matches!(self, KillTwo | KillAll | DevicesWithoutBroker | BrokerKilled | BrokerWiped | PowerCut)
    }
}

impl fmt::Display for FaultKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::KillLeader => "leader killed",
            Self::KillFollower => "follower killed",
            Self::KillTwo => "leader and a follower killed",
            Self::KillAll => "all controllers killed",
            Self::PauseLeader => "leader suspended",
            Self::PauseFollower => "follower suspended",
            Self::LeaderWithoutPeers => "leader cut off from peers",
            Self::LeaderWithoutBroker => "leader cut off from a broker",
            Self::LeaderCannotSend => "leader can receive, but not send",
            Self::FollowerWithoutPeers => "follower cut off from peers",
            Self::DevicesWithoutBroker => "devices cut off from a broker",
            Self::BrokerKilled => "broker killed",
            Self::BrokerWiped => "broker killed and wiped",
            Self::PowerCut => "all devices lost power",
            Self::FollowerWithoutLeader => "follower cut off from leader",
            Self::KillLeaderOfSlowDisks => "leader killed, with slow disks",
            Self::StarveLeader => "leader starved of CPU",
        })
    }
}

/// One step of the schedule.
#[derive(Clone, Copy, Debug)]
pub struct Step {
    what: FaultKind,
    /// Duration of the fault.
    duration: Duration,
    /// Pause after the repair.
    pause: Duration,
    /// Random number used to pick the fault's target when there are several candidates.
    which: usize,
    /// Whether to replay instructions from previous tenures after the repair.
    replays_instructions: bool,
}

impl Step {
    /// Chooses a random fault that is possible with the given brokers.
    pub fn random(rng: &mut StdRng, brokers: Brokers) -> Self {
        use FaultKind::*;
        let always = [
            KillLeader,
            KillLeader,
            KillLeader,
            KillFollower,
            KillTwo,
            KillAll,
            PauseLeader,
            PauseFollower,
            LeaderWithoutPeers,
            LeaderCannotSend,
            FollowerWithoutPeers,
            DevicesWithoutBroker,
            PowerCut,
            FollowerWithoutLeader,
            KillLeaderOfSlowDisks,
            StarveLeader,
        ];
        let with_mosquitto = [LeaderWithoutBroker, BrokerKilled, BrokerWiped];
        let is_mosquitto = matches!(brokers, Brokers::Mosquitto(_));
        let all: Vec<FaultKind> =
            always.into_iter().chain(with_mosquitto.into_iter().filter(|_| is_mosquitto)).collect();
        let what = all[rng.random_range(0..all.len())];
        Self::with_random_times(what, rng, 6_000, 4_000)
    }

    /// Creates a step that kills the leader.
    pub fn kill_leader(rng: &mut StdRng) -> Self {
        Self::with_random_times(FaultKind::KillLeader, rng, 1_200, 1_500)
    }

    fn with_random_times(what: FaultKind, rng: &mut StdRng, duration_ms_max: u64, pause_ms_max: u64) -> Self {
        let duration = Duration::from_millis(rng.random_range(100..duration_ms_max));
        let pause = Duration::from_millis(rng.random_range(100..pause_ms_max));
        Self { what, duration, pause, which: rng.random_range(0..2), replays_instructions: rng.random_range(0..3) == 0 }
    }

    /// Injects the fault, waits for its duration, repairs it, and then pauses.
    pub fn run(self, kitchen: &mut TestKitchen, report: &mut Report, began: Instant) {
        let leader = kitchen.leader();
        let followers: Vec<u64> = [1, 2, 3].into_iter().filter(|n| *n != leader).collect();
        let follower = followers[self.which];
        let at_s = began.elapsed().as_secs_f64();
        let duration_s = self.duration.as_secs_f64();
        println!("  {at_s:6.1} s  {} for {duration_s:.1} s (leader: node {leader})", self.what);
        let at = self.inject(kitchen, leader, follower);
        if self.replays_instructions {
            kitchen.replay_instructions();
        }
        kitchen.run_for(self.pause);
        report.injected(self.what, at..brigade_host::clock::boottime_ms());
    }

    fn inject(self, kitchen: &mut TestKitchen, leader: u64, follower: u64) -> u64 {
        match self.what {
            FaultKind::KillLeader => self.kill(kitchen, &[leader]),
            FaultKind::KillFollower => self.kill(kitchen, &[follower]),
            FaultKind::KillTwo => self.kill(kitchen, &[leader, follower]),
            FaultKind::KillAll => self.kill(kitchen, &[1, 2, 3]),
            FaultKind::PauseLeader => self.stop(kitchen, leader),
            FaultKind::PauseFollower => self.stop(kitchen, follower),
            FaultKind::LeaderWithoutPeers => self.disconnect(kitchen, &peers_of(leader)),
            FaultKind::LeaderWithoutBroker => self.disconnect(kitchen, &[(Party::Node(leader), self.broker(kitchen))]),
            FaultKind::LeaderCannotSend => {
                let at = kitchen.cut(&peers_of(leader));
                self.repair_links(kitchen, at)
            }
            FaultKind::FollowerWithoutPeers => self.disconnect(kitchen, &peers_of(follower)),
            FaultKind::DevicesWithoutBroker => self.disconnect(kitchen, &[(Party::Devices, self.broker(kitchen))]),
            FaultKind::BrokerKilled => self.restart_broker(kitchen, false),
            FaultKind::BrokerWiped => self.restart_broker(kitchen, true),
            FaultKind::PowerCut => {
                kitchen.reboot_devices();
                brigade_host::clock::boottime_ms()
            }
            FaultKind::FollowerWithoutLeader => {
                self.disconnect(kitchen, &[(Party::Node(follower), Party::Node(leader))])
            }
            FaultKind::KillLeaderOfSlowDisks => {
                (1..=3).for_each(|node| kitchen.delay_syncs(node, [40, 200][self.which]));
                let at = self.kill(kitchen, &[leader]);
                (1..=3).for_each(|node| kitchen.delay_syncs(node, 0));
                at
            }
            FaultKind::StarveLeader => {
                let at = brigade_host::clock::boottime_ms();
                kitchen.starve(&[leader], || std::thread::sleep(self.duration));
                at
            }
        }
    }

    fn kill(self, kitchen: &mut TestKitchen, nodes: &[u64]) -> u64 {
        let at = kitchen.kill(nodes);
        kitchen.run_for(self.duration);
        kitchen.start(nodes);
        kitchen.wait_until_ready(nodes);
        at
    }

    fn stop(self, kitchen: &mut TestKitchen, node: u64) -> u64 {
        let at = kitchen.pause(node);
        kitchen.run_for(self.duration);
        kitchen.resume(node);
        at
    }

    fn disconnect(self, kitchen: &mut TestKitchen, links: &[(Party, Party)]) -> u64 {
        let at = kitchen.disconnect(links);
        self.repair_links(kitchen, at)
    }

    fn repair_links(self, kitchen: &mut TestKitchen, at: u64) -> u64 {
        kitchen.run_for(self.duration);
        kitchen.heal();
        at
    }

    fn restart_broker(self, kitchen: &mut TestKitchen, is_wiped: bool) -> u64 {
        let number = kitchen.mosquittos()[self.which % kitchen.mosquittos().len()];
        let at = kitchen.kill_broker(number);
        kitchen.run_for(self.duration);
        if is_wiped {
            kitchen.wipe_broker(number);
        }
        kitchen.start_broker(number);
        at
    }

    fn broker(self, kitchen: &TestKitchen) -> Party {
        let mosquittos = kitchen.mosquittos();
        match mosquittos.len() {
            0 => Party::Node(1 + self.which as u64),
            count => Party::Broker(mosquittos[self.which % count]),
        }
    }
}

/// Returns the links between a node and the other two nodes.
fn peers_of(node: u64) -> Vec<(Party, Party)> {
    let others = [1, 2, 3].into_iter().filter(|n| *n != node);
    others.map(|other| (Party::Node(node), Party::Node(other))).collect()
}
