//! Upgrades a kitchen to a release with a newer rules version, one node at a time, while clients place orders. During the upgrade, replicas
//! of both releases apply the same log.
//!
//! `rules_max` limits the current program to an earlier rules version, so that it acts as the older release. To test a real older release,
//! set `CHAOS_OLD_PROGRAM` to its path.

use std::collections::BTreeMap;

use brigade_check_history::{Answer, DeviceFact, History, Need, ReplicaEvent, calls};
use brigade_kitchen::Rules;
use reqwest::Method;
use serde_json::json;

use crate::chaos::harness::{Brokers, Plan, TestKitchen};

/// Rules version of the previous release, which does not support the request sent by `send_new_request`.
const RELEASED: u32 = Rules::OLDEST.0;

fn rules_version(kitchen: &TestKitchen) -> u64 {
    kitchen.wait_for("a replica reports its rules version", |d| d.get("/v1/cluster")?["rules"].as_u64())
}

/// Sends a request that requires a rules version above `RELEASED`. It changes nothing, because the incident does not exist.
fn send_new_request(kitchen: &TestKitchen) -> (u16, String) {
    let decision = json!({ "decision": "keep", "actor": "ann", "reason": "as before" });
    let reply = kitchen.send(Method::POST, kitchen.leader(), "/v1/incidents/999999/decision", &decision);
    (reply.status, reply.problem())
}

#[test]
fn rolling_upgrade_activates_new_rules_version_without_losing_orders() {
    let plan = Plan { rules_max: Some(RELEASED), brokers: Brokers::Mosquitto(1), ..Plan::default() };
    let mut kitchen = TestKitchen::with_orders(&plan, 2);
    kitchen.start_guests(2);
    kitchen.wait_until_baking();
    let (leader, followers) = (kitchen.leader(), kitchen.followers());
    for node in followers {
        assert_eq!(
            rules_version(&kitchen),
            u64::from(RELEASED),
            "the rules version changed before all nodes were upgraded"
        );
        kitchen.upgrade(node);
        kitchen.order(1);
    }
    let old = kitchen.wait_for("the upgraded nodes report the rules version of each member", |d| {
        let members = d.get("/v1/cluster")?["members"].as_array()?.clone();
        members.into_iter().find(|m| m["node"] == leader)?["rules"].as_u64()
    });
    assert_eq!(old, u64::from(RELEASED), "the old node must be listed with its rules version");
    let (status, problem) = send_new_request(&kitchen);
    if std::env::var_os("CHAOS_OLD_PROGRAM").is_none() {
        assert_eq!((status, problem.as_str()), (409, "rules-too-old"));
    } else {
        // A real older release can't read the request at all.
        assert!((400..500).contains(&status), "{status} {problem}");
    }
    kitchen.upgrade(leader);
    kitchen.order(1);
    assert_eq!(rules_version(&kitchen), u64::from(RELEASED), "the rules version changed without a decision");
    kitchen.wait_until("the newest rules version is active", |d| {
        d.send(Method::POST, d.leader(), "/v1/upgrade/finish", &json!({}));
        rules_version(d) == u64::from(Rules::NEWEST.0)
    });
    kitchen.wait_until("the new request is supported", |d| send_new_request(d).1 == "unknown-incident");
    kitchen.order(1);
    // The new rules version is part of the replicated state, so it stays active no matter which node takes charge.
    let leader = kitchen.leader();
    kitchen.kill(&[leader]);
    kitchen.start(&[leader]);
    let history = kitchen.finish_and_verify(&[Need::Kill, Need::Failover]).history;
    println!("{}", describe_delays(&history));
}

/// Restarts the nodes one at a time, as in a rolling update. The node in charge is restarted last. Guests retry failed requests with the
/// same idempotency key, so every order is created exactly once.
#[test]
fn no_requests_are_lost_during_rolling_restart_under_load() {
    let mut kitchen = TestKitchen::with_orders(&Plan { brokers: Brokers::Mosquitto(1), ..Plan::default() }, 2);
    kitchen.start_guests(4);
    kitchen.wait_until_baking();
    let (leader, followers) = (kitchen.leader(), kitchen.followers());
    for node in followers.into_iter().chain([leader]) {
        kitchen.upgrade(node);
        kitchen.order(2);
    }
    let history = kitchen.finish_and_verify(&[Need::Failover]).history;
    println!("{}; {}", describe_delays(&history), describe_calls(&history));
}

/// Summarizes the number of calls and retries.
fn describe_calls(history: &History) -> String {
    let calls = calls(history);
    let unanswered = |answer: &Answer| matches!(answer, Answer::NotApplied { .. } | Answer::Unknown { .. });
    let repeated = calls.iter().filter(|call| call.answer.is_some_and(unanswered)).count();
    format!("{} calls, {repeated} of them repeated with the same key", calls.len())
}

#[test]
fn downgraded_binary_refuses_to_start() {
    let mut kitchen = TestKitchen::with_orders(&Plan::default(), 1);
    kitchen.wait_until("the newest rules version is active", |d| rules_version(d) == u64::from(Rules::NEWEST.0));
    let follower = kitchen.followers()[0];
    let (code, said) = kitchen.downgrade(follower, RELEASED);
    assert_eq!(code, 70, "{said}");
    assert!(said.contains(&format!("uses rules version {}", Rules::NEWEST)), "{said}");
    kitchen.upgrade(follower);
    kitchen.order(1);
    let leader = kitchen.leader();
    kitchen.kill(&[leader]);
    kitchen.start(&[leader]);
    kitchen.finish_and_verify(&[Need::Kill]);
}

/// Summarizes the latency of `task.start` instructions. Latency is measured from when the log entry is first applied until the device
/// receives the instruction.
fn describe_delays(history: &History) -> String {
    let mut applied: BTreeMap<u64, u64> = BTreeMap::new();
    for (_, fact) in history.replicas() {
        if let ReplicaEvent::Applied { index, .. } = fact.deed {
            let first = applied.entry(index).or_insert(fact.t_ms);
            *first = fact.t_ms.min(*first);
        }
    }
    let mut reached: BTreeMap<&str, u64> = BTreeMap::new();
    let is_start = |fact: &DeviceFact| fact.event == "instructed" && fact.op.as_deref() == Some("task.start");
    for (_, fact) in history.devices().filter(|(_, fact)| is_start(fact)) {
        reached.entry(fact.id.as_deref().unwrap_or_default()).or_insert(fact.t_ms);
    }
    let late = reached.iter().filter_map(|(id, at)| {
        let index = id.split(['.', '-']).next()?.parse().ok()?;
        Some(at.saturating_sub(*applied.get(&index)?))
    });
    let mut late: Vec<u64> = late.collect();
    late.sort_unstable();
    let at =
        |share: usize| late.get((late.len() * share / 100).min(late.len().saturating_sub(1))).copied().unwrap_or(0);
    format!(
        "delivery latency across {} instructions: p50 {} ms, p99 {} ms, max {} ms",
        late.len(),
        at(50),
        at(99),
        at(100)
    )
}
