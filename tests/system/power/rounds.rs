//! Tests power cuts under load. No acknowledged order may be lost, and all replicas must have the same orders afterwards.
//!
//! The details of each round are derived from a seed: which nodes lose power (one, or all three at the same time), the number of clients,
//! the number of acknowledged orders before the cut, and what happens to unsynced data. After the cut, the `image` module rebuilds the
//! nodes' files from the journal, and the nodes restart.

use brigade_testkit::cluster::Cluster;
use brigade_testkit::process::wait_for;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};
use rustix::process::Signal;

use super::image::{Lost, SimulatedDisk, Tail};
use super::ledger::{Ledger, Load, assert_nothing_lost, wait_for_orders};
use super::shim::Shim;
use super::site::describe_kitchen;

/// Configures frequent snapshots and a short log, so that some power cuts happen during a snapshot or a log purge.
const CONFIG: &str = "[raft]\nsnapshot_every = 400\nlog_keep = 100\n";

/// A kitchen that supports simulated power cuts.
pub struct PowerTest {
    pub kitchen: Cluster,
    pub ledger: Ledger,
    pub lost: Lost,
    disks: Vec<(u64, SimulatedDisk)>,
    // Must be dropped last, because the controller processes preload this library.
    _shim: Shim,
}

#[derive(Clone, Copy, Debug)]
pub struct Round {
    /// Node that loses power, or None for all three.
    pub victim: Option<u64>,
    pub clients: usize,
    /// Number of orders acknowledged in this round before the power cut.
    pub orders: usize,
    pub tail: Tail,
}

impl Round {
    fn random(rng: &mut StdRng) -> Self {
        let victim = rng.random_bool(0.3).then(|| rng.random_range(1..=3));
        let tail = [Tail::Gone, Tail::Zeros, Tail::Any][rng.random_range(0..3)];
        Self { victim, clients: rng.random_range(2..=8), orders: rng.random_range(1..=150), tail }
    }
}

impl PowerTest {
    /// Starts a three-node kitchen whose disks lose unsynced data in a power cut. `lie` is an optional file name suffix. Syncing a file
    /// with that suffix appears to succeed but has no effect.
    pub fn open(lie: Option<&str>) -> Self {
        let shim = Shim::compile("powerloss.c", include_str!("powerloss.c"));
        let mut kitchen = describe_kitchen(CONFIG);
        let mut disks = Vec::new();
        for (id, node) in &mut kitchen.nodes {
            let disk = SimulatedDisk::new(node.data_dir.clone());
            node.environment = disk.environment();
            node.environment.push(shim.preload());
            node.environment.extend(lie.map(|suffix| ("POWERLOSS_LIE".to_owned(), suffix.into())));
            disks.push((*id, disk));
        }
        kitchen.start(&[1, 2, 3]);
        kitchen.wait_until_ready(&[1, 2, 3]);
        Self { kitchen, ledger: Ledger::default(), lost: Lost::default(), disks, _shim: shim }
    }

    /// Places orders, and cuts the power. Returns the nodes that have lost power, without restarting them.
    pub fn cut(&mut self, round: &Round, rng: &mut StdRng) -> Vec<u64> {
        let load = Load::start(&self.kitchen, &self.ledger, round.clients);
        wait_for_orders(&self.ledger, self.ledger.len() + round.orders);
        let victims: Vec<u64> = round.victim.map_or(vec![1, 2, 3], |victim| vec![victim]);
        // Suspend all affected nodes before killing any, so that none of them can respond after another has been killed.
        victims.iter().for_each(|id| self.kitchen.nodes[id].process().signal(Signal::STOP));
        victims.iter().for_each(|id| self.kitchen.node(*id).kill());
        load.end(&self.kitchen);
        for (_, disk) in self.disks.iter().filter(|(id, _)| victims.contains(id)) {
            self.lost += disk.cut(round.tail, rng);
        }
        victims
    }

    /// Runs one round: cuts the power, restarts the nodes, and asserts that no acknowledged order was lost.
    pub fn run_round(&mut self, round: &Round, rng: &mut StdRng) {
        let victims = self.cut(round, rng);
        self.kitchen.start(&victims);
        self.kitchen.wait_until_ready(&[1, 2, 3]);
        assert_nothing_lost(&self.kitchen, &[1, 2, 3], &self.ledger);
    }

    /// Returns how many times replicas have removed an incomplete record from their MANIFEST.
    fn repaired_manifests(&self) -> usize {
        self.kitchen.nodes.values().map(|n| n.log_text().matches("The MANIFEST ends in zeros").count()).sum()
    }
}

/// Runs the given number of rounds. Starts a new kitchen after every ten rounds.
pub fn run(rounds: u64, seed: u64) -> Lost {
    let (mut lost, mut test, mut repaired_manifests) = (Lost::default(), PowerTest::open(None), 0);
    for n in 0..rounds {
        if n > 0 && n % 10 == 0 {
            lost += test.lost;
            repaired_manifests += test.repaired_manifests();
            test = PowerTest::open(None);
        }
        let mut rng = StdRng::seed_from_u64(seed + n);
        let round = Round::random(&mut rng);
        println!("{round:?} (to repeat it: POWER_SEED={} POWER_ROUNDS=1)", seed + n);
        test.run_round(&round, &mut rng);
        println!("  {} orders acknowledged so far, {:?}", test.ledger.len(), test.lost);
    }
    lost += test.lost;
    println!(
        "replicas removed an incomplete record from their MANIFEST {} times",
        repaired_manifests + test.repaired_manifests()
    );
    lost
}

#[test]
fn every_acknowledged_order_survives_power_cut() {
    let number = |name: &str| std::env::var(name).ok().map(|text| text.parse::<u64>().expect("the value is a number"));
    let lost = run(number("POWER_ROUNDS").unwrap_or(3), number("POWER_SEED").unwrap_or(1));
    println!("{lost:?}");
    assert!(lost.bytes > 0 && lost.bytes + lost.zeros > 1_000, "the power cuts destroyed almost no data: {lost:?}");
}

/// Tests the harness itself. If a disk only pretends to sync the database's log, the harness must detect the resulting data loss.
#[test]
fn data_loss_is_detected_if_disk_ignores_syncs() {
    let mut test = PowerTest::open(Some(".log"));
    let round = Round { victim: None, clients: 4, orders: 50, tail: Tail::Gone };
    test.cut(&round, &mut StdRng::seed_from_u64(1));
    test.kitchen.start(&[1, 2, 3]);
    let refused = wait_for("a replica to detect the loss", || {
        let ended = [1, 2, 3].map(|id| test.kitchen.node(id).exit_code());
        ended.contains(&Some(70)).then_some(ended)
    });
    let said = [1, 2, 3].map(|id| test.kitchen.nodes[&id].log_text());
    assert!(said.iter().any(|log| log.contains("lost synced writes")), "{refused:?} {said:?}");
}
