//! Performance measurements. Ignored by default, because they need a quiet machine.
//!
//! Run with `cargo test --release --package brigade-replica --test storage -- --ignored --nocapture figures`.

use std::time::{Duration, Instant};

use brigade_replica::Options;

use super::support::Cluster;

fn use_normal_timeouts(options: &mut Options) {
    (options.heartbeat_ms, options.election_min_ms, options.election_max_ms) = (50, 150, 300);
}

fn median(mut times: Vec<Duration>) -> Duration {
    times.sort();
    times[times.len() / 2]
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs a quiet machine"]
async fn measure_quorum_age_of_healthy_leader() {
    let mut cluster = Cluster::start(3, use_normal_timeouts).await;
    let leader = cluster.leader().await;
    let end = Instant::now() + Duration::from_secs(5);
    let mut ages = vec![];
    while Instant::now() < end {
        ages.push(leader.quorum_age_ms().unwrap_or(u64::MAX));
        tokio::time::sleep(Duration::from_millis(1)).await;
    }
    ages.sort_unstable();
    let at = |share: f64| ages[((ages.len() - 1) as f64 * share) as usize];
    println!("quorum age ms: median {}, p99 {}, max {}", at(0.5), at(0.99), at(1.0));
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs a quiet machine"]
async fn measure_write_downtime_during_leader_change() {
    for way in ["shutdown", "transfer"] {
        let mut times = vec![];
        for _ in 0..5 {
            let mut cluster = Cluster::start(3, use_normal_timeouts).await;
            cluster.write().await;
            let leader = cluster.leader().await;
            let start = Instant::now();
            match way {
                "shutdown" => cluster.stop(leader.node_id()).await,
                _ => drop(leader.transfer_leadership(None).await.unwrap()),
            }
            cluster.write().await;
            times.push(start.elapsed());
            cluster.stop_all().await;
        }
        println!("time from {way} to the next committed write: median {:?}", median(times));
    }
}
