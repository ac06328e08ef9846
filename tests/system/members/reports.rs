//! Tests how replicas report dead peers, reused node IDs and incorrect clocks.

use super::*;
use brigade_testkit::shim;

impl Site {
    fn wait_for_line(&self, node: u64, start: usize, text: &str) -> String {
        wait_for(text, || Some(self.read_log(node).split_off(start)).filter(|log| log.contains(text)))
    }

    fn wait_for_tolerance(&self, count: u64) {
        wait_for("the leader's count", || {
            (self.get(self.in_charge()?, "/v1/cluster")["tolerates"] == count).then_some(())
        });
    }

    fn wait_for_contact_with_node_3(&self) {
        let has_contact = |node| {
            let log = self.read_log(node);
            let is_known = self.get(node, "/v1/cluster")["members"][2]["rules"].is_number();
            is_known && log.rfind("Node 3 is unreachable") <= log.rfind("Node 3 is reachable")
        };
        wait_for("contact with node 3", || (has_contact(1) && has_contact(2)).then_some(()));
    }

    fn join(&self, node: u64) -> Ended {
        let Addresses { peer, api, .. } = self.locate(node);
        self.ctl(&["cluster", "join", "--node", &node.to_string(), "--peer", peer, "--node-api", api])
    }

    fn assert_join_is_refused(&self, node: u64, why: &str, free_id: u64) {
        let error = self.join(node).stderr;
        assert!(error.contains(why) && error.contains(&format!("such as {free_id}")), "{error}");
    }
}

#[test]
fn dead_replica_is_logged_once_and_fault_tolerance_drops_to_zero() {
    let mut site = Site::without_devices(3, None);
    site.wait_for_tolerance(1);
    site.wait_for_contact_with_node_3();
    let starts = [1, 2].map(|node| (node, site.read_log(node).len()));
    site.cluster.kill(3);
    starts.iter().for_each(|(node, start)| drop(site.wait_for_line(*node, *start, "Node 3 is unreachable")));
    site.wait_for_tolerance(0);
    wait_for("the follower to report the fault tolerance as unknown", || {
        let follower = 3 - site.in_charge()?;
        assert_ne!(site.get(follower, "/v1/cluster")["tolerates"], 1);
        let api = &site.locate(follower).api;
        let show = |words: &[&str]| run(brigade(&[&["ctl", "--api", api, "cluster"], words].concat())).stdout;
        let is_honest = show(&["status", "--local"]).contains("unknown: ask the leader");
        (is_honest && show(&[]).contains("the loss of 0 more voters")).then_some(())
    });
    site.cluster.start(&[3]);
    for (node, start) in starts {
        let log = site.wait_for_line(node, start, "Node 3 is reachable again");
        assert_eq!(log.matches("Connection refused").count(), 1, "{log}");
    }
}

#[test]
fn fault_tolerance_is_zero_if_only_one_node_can_take_charge() {
    let site = Site::without_devices(3, Some(3));
    site.wait_for_tolerance(1);
    wait_for("maintenance", || (site.ctl(&["cluster", "maintenance", "--node", "2", "on"]).code() == 0).then_some(()));
    site.wait_for_tolerance(0);
}

#[test]
fn reused_node_id_is_refused_even_by_nodes_that_joined_later() {
    let mut site = Site::without_devices(3, None);
    site.wait_for_tolerance(1);
    site.wait_for_contact_with_node_3();
    site.cluster.kill(3);
    site.assert_join_is_refused(3, "node 3 is already a member", 4);
    wait_for("node 3 to leave", || (site.ctl(&["cluster", "leave", "--yes", "--node", "3"]).code() == 0).then_some(()));
    site.assert_join_is_refused(3, "node 3 is a former member", 4);
    site.cluster.add(4, Addresses::reserve());
    site.cluster.start_among(4, &[1, 2, 4]);
    let joined = wait_for("enough voters to respond", || {
        Some(site.join(4)).filter(|ended| !ended.stderr.contains("can't be reached"))
    });
    assert_eq!(joined.code(), 0, "{}", joined.stderr);
    site.cluster.kill(4);
    site.cluster.start_among(4, &[1, 2, 4]);
    wait_for("node 4 to take charge", || {
        site.ctl(&["cluster", "transfer", "--to", "4"]);
        site.in_charge().filter(|node| *node == 4)
    });
    site.assert_join_is_refused(3, "node 3 is a former member", 5);
}

#[test]
fn incorrect_clock_only_causes_warning() {
    let mut site = Site::without_devices(3, None);
    assert_eq!(site.get(1, "/readyz")["warnings"], json!([]));
    let shim = shim::Shim::compile("clockshift.c", include_str!("../power/clockshift.c"));
    let file = site.cluster.dir().join("clock");
    site.cluster.node(3).environment = vec![shim.preload(), ("CLOCKSHIFT_FILE".to_owned(), file.clone())];
    for (shift_ms, warning) in [(300_000, "differs from 2 of 2"), (73 * 365 * 86_400_000, "implausible year")] {
        site.cluster.kill(3);
        std::fs::write(&file, [shift_ms, 0].map(i64::to_ne_bytes).concat()).unwrap();
        site.cluster.start(&[3]);
        for (node, warning) in [(3, warning), (1, "differs from 1 of 2")] {
            wait_for(warning, || {
                let health = site.get(node, "/readyz");
                (health["ready"] == true && health["warnings"].to_string().contains(warning)).then_some(())
            });
        }
    }
    site.order("meanwhile");
    site.cluster.kill(3);
    wait_for("the warning to clear", || (site.get(1, "/readyz")["warnings"] == json!([])).then_some(()));
}
