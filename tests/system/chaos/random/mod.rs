//! Injects random faults into busy kitchens. `make long-chaos MINUTES=10 SEED=7` runs this test.
//!
//! A run consists of two-minute rounds, each with a new kitchen and its own seed. This keeps each history short enough to read, and allows
//! a failed round to be repeated on its own. With `KILLS=200`, the test kills the leader 200 times, and injects no other faults.

mod report;
mod schedule;

use std::time::{Duration, Instant};

use brigade_check_history::Need;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use crate::chaos::harness::{Brokers, Plan, TestKitchen, Wiring};
use report::Report;
use schedule::Step;

/// Duration of a round, excluding the time to start and stop the kitchen.
const ROUND: Duration = Duration::from_secs(120);
/// Maximum number of leader kills per round when `KILLS` is set.
const KILLS_PER_ROUND: u64 = 40;
/// Number of guests. Together, they order more pizzas than the devices can handle at once.
const GUESTS: u64 = 8;
/// Longest time that a device may stand idle while it can reach a broker and a majority. If its own broker has become useless, it first waits
/// for four heartbeats, and then for up to a second.
const IDLE_MS_MAX: u64 = 8_000;

fn setting<T: std::str::FromStr>(name: &str) -> Option<T> {
    std::env::var(name)
        .ok()
        .filter(|text| !text.is_empty())
        .map(|text| text.parse().unwrap_or_else(|_| panic!("{name}={text} is not a valid number")))
}

#[test]
#[ignore = "takes minutes; `make long-chaos` runs it"]
fn random_faults_cause_no_loss_or_duplication() {
    let seed: u64 = setting("CHAOS_SEED").unwrap_or_else(rand::random);
    let minutes: f64 = setting("CHAOS_MINUTES").unwrap_or(10.0);
    let kills: Option<u64> = setting("CHAOS_KILLS");
    let mut report = Report::default();
    let until = Instant::now() + Duration::from_secs_f64(60.0 * minutes);
    for round in 0.. {
        let is_over = kills.map_or(Instant::now() >= until, |kills| report.kills_of_leaders() >= kills);
        if is_over {
            break;
        }
        let seed = seed.wrapping_add(round);
        let replay = kills.map_or("MINUTES=2".to_owned(), |_| format!("KILLS={KILLS_PER_ROUND}"));
        println!("Round {round}. To repeat it: make long-chaos {replay} SEED={seed}");
        let left = until.saturating_duration_since(Instant::now()).min(ROUND);
        let is_good = run_round(seed, left, kills.map(|kills| kills - report.kills_of_leaders()), &mut report);
        if !is_good {
            println!("{report}");
            panic!("round {round} failed. To repeat it: make long-chaos {replay} SEED={seed}");
        }
    }
    println!("{report}");
    let needs = match kills {
        Some(_) => &[Need::Kill, Need::Failover][..],
        None => &[Need::Kill, Need::Failover, Need::StaleCommand][..],
    };
    assert_eq!(report.not_exercised(needs), Vec::<String>::new(), "these required events did not occur");
    assert_eq!(report.list_stalls(IDLE_MS_MAX), [], "these faults left a device idle for too long");
}

/// Runs one kitchen and checks its history. If the checks fail, returns false and keeps the kitchen's files.
fn run_round(seed: u64, span: Duration, kills: Option<u64>, report: &mut Report) -> bool {
    let mut rng = StdRng::seed_from_u64(seed);
    let brokers = match rng.random_range(0..3) {
        0 => Brokers::Embedded,
        1 => Brokers::Mosquitto(1),
        _ => Brokers::Mosquitto(2),
    };
    // An embedded broker that has no user accounts listens only on the loopback interface. Connections to such a broker can be cut only by
    // routing them through proxies.
    let wiring = if brokers == Brokers::Embedded { Wiring::Proxied } else { Wiring::Cuttable };
    let plan = Plan { brokers, wiring, snapshot_every: 150, has_slow_disks: true, ..Plan::default() };
    let mut kitchen = TestKitchen::open(&plan);
    println!("  brokers: {brokers:?}, network: {}", kitchen.network_name());
    kitchen.start_guests(GUESTS);
    let began = Instant::now();
    match kills {
        Some(kills) => {
            for _ in 0..kills.min(KILLS_PER_ROUND) {
                Step::kill_leader(&mut rng).run(&mut kitchen, report, began);
            }
        }
        None => {
            while began.elapsed() < span {
                Step::random(&mut rng, brokers).run(&mut kitchen, report, began);
            }
        }
    }
    let accepted = kitchen.accepted();
    let verdict = kitchen.finish();
    report.add_round(&verdict, accepted);
    let broken = verdict.violations();
    if broken.is_empty() && verdict.burnt() == 0 {
        return true;
    }
    println!("  FAILED: {broken:#?}; burnt pizzas: {}; files: {}", verdict.burnt(), kitchen.keep().display());
    false
}
