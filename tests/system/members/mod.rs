//! Tests node failure, replacement and maintenance with real controller processes while orders are in progress, with and without a witness.

mod addresses;
mod headline;
mod reports;
mod settings;
mod variables;

use std::time::Instant;

use brigade_testkit::cluster::{Addresses, Cluster};
use brigade_testkit::process;
use process::{Ended, Process, brigade, free_address, run, wait_for};
use serde_json::{Value, json};

const ALL: [u64; 3] = [1, 2, 3];

/// A kitchen whose controllers can be killed and restarted. The broker and the devices run in their own processes.
struct Site {
    cluster: Cluster,
}

impl Site {
    /// Starts a kitchen with the given number of nodes, and waits until it is NORMAL.
    fn open(nodes: u64, witness: Option<u64>) -> Self {
        let mut site = Self::without_devices(nodes, witness);
        site.start_devices();
        site
    }

    fn start_devices(&mut self) {
        let broker = self.cluster.plan.brokers[0].clone();
        let devices = brigade(&["device", "--kitchen", "k1", "--broker", &broker, "--speed-pct", "6000"]);
        self.cluster.start_other(devices, "devices.log");
        wait_for("the kitchen to be NORMAL", || {
            let at = self.in_charge()?;
            (self.get(at, "/v1/kitchen")["state"] == "NORMAL").then_some(())
        });
    }

    fn without_devices(nodes: u64, witness: Option<u64>) -> Self {
        let mut cluster = Cluster::describe("members", nodes);
        let broker = free_address();
        cluster.plan.brokers = vec![format!("mqtt://{broker}")];
        cluster.nodes.values_mut().for_each(|node| node.is_witness = witness == Some(node.id));
        cluster.start_other(brigade(&["broker", "--listen", &broker]), "broker.log");
        cluster.start(&Vec::from_iter(1..=nodes));
        let site = Self { cluster };
        wait_for("a node to take charge", || site.in_charge());
        site
    }

    fn locate(&self, node: u64) -> &Addresses {
        &self.cluster.nodes[&node].addresses
    }

    fn read_log(&self, node: u64) -> String {
        self.cluster.nodes[&node].log_text()
    }

    /// Returns the body of a node's response. If there is no response, every field reads as null.
    fn get(&self, node: u64, path: &str) -> Value {
        self.cluster.get(node, path).body
    }

    /// Returns the node that claims to be in charge.
    fn in_charge(&self) -> Option<u64> {
        let says = |node: &u64| {
            let cluster = self.get(*node, "/v1/cluster");
            cluster["tenure"]["in_charge"] == true && cluster["quorum_age_ms"].as_u64().is_some_and(|age| age < 500)
        };
        self.cluster.list_started().into_iter().find(says)
    }

    fn apis(&self) -> String {
        let runs = self.cluster.list_started().into_iter().map(|node| self.cluster.url(node, ""));
        runs.collect::<Vec<_>>().join(",")
    }

    fn ctl(&self, args: &[&str]) -> Ended {
        run(brigade(&[&["ctl", "--api", &self.apis()], args].concat()))
    }

    fn ctl_done(&self, args: &[&str]) -> String {
        let ended = self.ctl(args);
        assert_eq!(ended.code(), 0, "{args:?}: {}{}", ended.stdout, ended.stderr);
        ended.stdout
    }

    /// Places an order. Retries until a node accepts it.
    fn order(&self, id: &str) {
        self.cluster.order(*self.cluster.list_started().last().expect("a node is running"), id);
    }

    /// Waits until the given orders are READY.
    fn wait_until_ready(&self, ids: &[String]) {
        for id in ids {
            wait_for(&format!("order {id} to be READY"), || {
                let status =
                    self.get(*self.cluster.list_started().first()?, &format!("/v1/orders/{id}"))["status"].clone();
                assert!(status != "FAILED" && status != "CANCELLED", "order {id} is {status}");
                (status == "READY").then_some(())
            });
        }
    }

    /// Places three orders, and waits until they are READY.
    fn cook(&self, name: &str) {
        let ids: Vec<String> = (1..=3).map(|n| format!("{name}-{n}")).collect();
        ids.iter().for_each(|id| self.order(id));
        self.wait_until_ready(&ids);
    }
}

#[test]
fn kitchen_with_witness_tolerates_loss_of_any_node() {
    let mut site = Site::open(3, Some(3));
    let first = site.in_charge().expect("a node is in charge of a NORMAL kitchen");
    assert!(first < 3, "the witness must not be in charge");
    let ids: Vec<String> = (1..=6).map(|n| format!("load-{n}")).collect();
    ids.iter().for_each(|id| site.order(id));
    site.cluster.kill(first);
    let killed = Instant::now();
    let second = wait_for("another node to take charge", || site.in_charge());
    println!("killed the node in charge; the other one took charge {} ms later", killed.elapsed().as_millis());
    assert_eq!(second, 3 - first);
    site.wait_until_ready(&ids);
    let witness = site.get(3, "/v1/cluster");
    assert_eq!(witness["tenure"]["tenures"], 0, "{witness}");
    assert_eq!(witness["tenure"]["brokers"], json!([]), "the witness must not connect to a broker");
    site.cluster.start(&[first]);
    wait_for("all three nodes to respond", || {
        (site.get(site.in_charge()?, "/v1/cluster")["tolerates"] == 1).then_some(())
    });
    let shown = site.ctl_done(&["cluster", "status"]);
    assert!(shown.contains("(witness)"), "{shown}");
    site.cluster.kill(3);
    site.cook("without-witness");
    site.cluster.start(&[3]);
    wait_for("all three nodes to respond", || {
        (site.get(site.in_charge()?, "/v1/cluster")["tolerates"] == 1).then_some(())
    });
    site.cluster.kill(second);
    assert_eq!(wait_for("the first node to take charge again", || site.in_charge()), first);
    site.cook("last");
}

#[test]
fn interrupted_replacement_of_wiped_node_can_be_retried() {
    let mut site = Site::open(3, None);
    site.cook("before");
    let leader = site.in_charge().expect("a node is in charge of a NORMAL kitchen");
    let lost = if leader == 3 { 2 } else { 3 };
    site.cluster.kill(lost);
    std::fs::remove_dir_all(&site.cluster.nodes[&lost].data_dir).expect("the data directory can be removed");
    // The new node runs on the same machine, with a new node ID.
    let own_addresses = Addresses::new(free_address(), &site.locate(lost).api);
    site.cluster.add(4, own_addresses.clone());
    let (old, apis) = (lost.to_string(), site.apis());
    let args = [
        "cluster",
        "replace",
        "--yes",
        "--node",
        &old,
        "--with",
        "4",
        "--peer",
        &own_addresses.peer,
        "--node-api",
        &own_addresses.api,
    ];
    let mut killed =
        Process::start(brigade(&[&["ctl", "--api", &apis], &args[..]].concat()), &site.cluster.dir().join("ctl.log"));
    let learns = |site: &Site| site.get(leader, "/v1/cluster")["members"].as_array().is_some_and(|m| m.len() == 4);
    wait_for("the new node to be added as a learner", || learns(&site).then_some(()));
    killed.kill();
    let named: Vec<u64> = (1..=4).filter(|n| *n != lost).collect();
    site.cluster.start_among(4, &named);
    let began = Instant::now();
    let shown = site.ctl_done(&args);
    println!("replaced in {} ms", began.elapsed().as_millis());
    assert!(!shown.contains("learner"), "{shown}");
    site.ctl_done(&args);
    let members: Vec<u64> = site.get(leader, "/v1/cluster")["members"]
        .as_array()
        .unwrap()
        .iter()
        .filter_map(|m| m["node"].as_u64())
        .collect();
    assert_eq!(members, named);
    site.cook("after");
    // Kill the third voter, so that only the leader and the new node are left. These two form a majority only if the new node can vote.
    let other = named.into_iter().find(|n| ![leader, 4].contains(n)).expect("there is a third node");
    site.cluster.kill(other);
    site.cook("with-the-new-one");
    wait_for("a refusal that lists the missing node", || {
        // Try to remove whichever running node is not in charge. Look that node up on every try, because leadership can change on a busy
        // machine.
        let removed = if site.in_charge()? == 4 { leader } else { 4 };
        let refused = site.ctl(&["cluster", "leave", "--yes", "--node", &removed.to_string()]);
        assert_ne!(refused.code(), 0, "{}", refused.stdout);
        refused.stderr.contains(&format!("[{other}] can't be reached")).then_some(())
    });
}

#[test]
fn two_node_kitchen_stops_while_one_node_is_down() {
    let mut site = Site::open(2, None);
    let config = site.cluster.dir().join("node1.toml");
    let checked = run(brigade(&["controller", "--check", "--config", &config.to_string_lossy()]));
    assert!(checked.stdout.contains("if either fails, the kitchen stops"), "{}", checked.stdout);
    site.order("open");
    let leader = site.in_charge().expect("a node is in charge of a NORMAL kitchen");
    assert_eq!(site.get(leader, "/v1/cluster")["tolerates"], 0);
    site.cluster.kill(leader);
    let left = 3 - leader;
    wait_for("the remaining node to become unready", || (site.get(left, "/readyz")["ready"] == false).then_some(()));
    let refused = site.ctl(&["orders", "place", "margherita"]);
    assert_ne!(refused.code(), 0, "{}", refused.stdout);
    assert_eq!(site.in_charge(), None);
    site.cluster.start(&[leader]);
    site.wait_until_ready(&["open".to_owned()]);
    site.cook("after");
}

#[test]
fn drained_kitchen_finishes_open_orders_and_refuses_new_ones() {
    let site = Site::open(1, None);
    let ids: Vec<String> = (1..=3).map(|n| format!("open-{n}")).collect();
    ids.iter().for_each(|id| site.order(id));
    let shown = site.ctl_done(&["drain", "--wait", "--reason", "closing time"]);
    assert!(shown.contains("nothing is open"), "{shown}");
    for id in &ids {
        assert_eq!(site.get(1, &format!("/v1/orders/{id}"))["status"], "READY");
    }
    let refused = site.ctl(&["orders", "place", "margherita"]);
    assert_eq!(refused.code(), 1, "{}", refused.stdout);
    assert!(refused.stderr.contains("takes no new orders"), "{}", refused.stderr);
    assert!(site.ctl_done(&["status"]).contains("DRAINING"));
    assert!(site.ctl_done(&["undrain"]).contains("accepts orders"));
    site.cook("after");
}

#[test]
fn node_in_maintenance_is_never_in_charge() {
    let mut site = Site::open(3, None);
    let first = site.in_charge().expect("a node is in charge of a NORMAL kitchen");
    let (node, nodes) = (first.to_string(), [1, 2, 3]);
    site.ctl_done(&["cluster", "maintenance", "--node", &node, "on"]);
    let second = wait_for("another node to take charge", || site.in_charge().filter(|now| *now != first));
    site.cluster.kill(first);
    site.cluster.start_among(first, &nodes);
    site.cook("meanwhile");
    wait_for("the status to show the node in maintenance", || {
        let shown = site.ctl_done(&["cluster", "status"]);
        shown.contains("(maintenance)").then_some(())
    });
    let third = 6 - first - second;
    site.ctl_done(&["cluster", "transfer", "--to", &third.to_string()]);
    let refused = site.ctl(&["cluster", "transfer", "--to", &node]);
    assert_eq!(refused.code(), 1, "{}", refused.stdout);
    assert!(refused.stderr.contains("maintenance"), "{}", refused.stderr);
    site.ctl_done(&["cluster", "maintenance", "--node", &node, "off"]);
    wait_for("the node to take charge after its maintenance", || {
        let moved = site.ctl(&["cluster", "transfer", "--to", &node]);
        (moved.code() == 0 && site.in_charge() == Some(first)).then_some(())
    });
    site.cook("after");
}
