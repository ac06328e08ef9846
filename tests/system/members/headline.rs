//! Tests what each replica's headline says about elections, outages, old rules and the main backend.

use super::*;

impl Site {
    fn read_headline(&self, node: u64) -> String {
        self.get(node, "/v1/headline")["text"].as_str().unwrap_or_default().to_owned()
    }

    pub(super) fn finish_upgrade(&self) {
        wait_for("the decision", || (self.ctl(&["upgrade", "finish", "--yes"]).code() == 0).then_some(()));
        wait_for("the switch", || (self.get(3, "/v1/cluster")["rules"] == 12).then_some(()));
    }

    pub(super) fn wait_for_headline(&self, node: u64, words: &str) {
        let mut last = None;
        wait_for(&format!("node {node} to say {words:?}"), || {
            let headline = self.read_headline(node);
            if last.replace(headline.clone()).as_ref() != Some(&headline) {
                eprintln!("node {node} says {headline:?}");
            }
            headline.contains(words).then_some(())
        });
    }

    fn wait_for_warning(&self, node: u64, words: &str) {
        let warns = || self.get(node, "/readyz")["warnings"].to_string().contains(words).then_some(());
        wait_for(&format!("node {node} to warn {words:?}"), warns);
    }
}

#[test]
fn replica_without_majority_reports_election_first_and_names_no_dead_leader() {
    let mut site = Site::open(3, None);
    let leader = wait_for("a leader", || site.in_charge());
    let [survivor, other] = [1, 2].map(|step| (leader + step - 1) % 3 + 1);
    site.wait_for_headline(survivor, "All well");
    site.cluster.kill(other);
    site.cluster.kill(leader);
    // A replica can't tell an outage from an election at first.
    let mut said = Vec::new();
    wait_for("the alarm", || {
        said.push(site.read_headline(survivor));
        said.last()?.contains("by hand").then_some(())
    });
    said.dedup();
    let [.., election, alarm] = &said[..] else { panic!("{said:?}") };
    assert_eq!(election, "Switching to another control computer…");
    // The other two may only be out of reach, and still be cooking.
    assert!(alarm.contains("can't tell whether the kitchen is under control. Look at the robots"), "{alarm}");

    let cluster = site.get(survivor, "/v1/cluster");
    assert!(cluster["leader"].is_null() && !cluster["members"].to_string().contains("leader"), "{cluster}");
    assert_eq!(site.get(survivor, "/v1/kitchen?consistency=stale").get("in_charge"), Some(&Value::Null));
    let url = site.cluster.url(survivor, "/v1/cluster");
    let response = site.cluster.block_on(async { site.cluster.client.http.get(url).send().await }).unwrap();
    assert_eq!(response.headers()["brigade-leader"], "none");
    assert!(site.ctl(&["status"]).stderr.contains(alarm));
}

#[test]
fn kitchen_keeps_old_rules_and_reminds_of_them_until_upgrade_is_finished() {
    let mut site = Site::without_devices(3, None);
    let old = brigade_kitchen::Rules::NEWEST.0 - 1;
    // Start afresh with the old rules. Then upgrade every node but node 3, which stays down.
    site.cluster.kill_all();
    ALL.into_iter().for_each(|node| std::fs::remove_dir_all(&site.cluster.nodes[&node].data_dir).unwrap());
    let limit = vec![("BRIGADE_RULES_MAX".to_owned(), old.to_string().into())];
    site.cluster.nodes.values_mut().for_each(|node| node.environment = limit.clone());
    site.cluster.start(&ALL);
    wait_for("the old rules", || ALL.iter().all(|node| site.get(*node, "/v1/cluster")["rules"] == old).then_some(()));
    site.start_devices();
    site.cluster.kill(3);
    for node in [1, 2] {
        site.cluster.kill(node);
        site.cluster.node(node).environment.clear();
        site.cluster.start(&[node]);
    }
    site.cluster.start(&[3]);
    for node in ALL {
        site.wait_for_warning(node, "These protections are waiting");
        site.wait_for_headline(node, "All well");
    }
    site.cluster.kill(3);
    site.cluster.node(3).environment.clear();
    site.cluster.start(&[3]);
    wait_for("nothing but a decision", || site.get(1, "/v1/upgrade")["finish_waits_for"].is_null().then_some(()));
    assert_eq!(site.get(1, "/v1/cluster")["rules"], old);
    site.finish_upgrade();
    site.ctl_done(&["upgrade", "restarts", "by-hand"]);
    let audit = site.ctl_done(&["audit", "--json"]);
    assert!(audit.contains("is finished") && audit.contains("restarts become"), "{audit}");
}

#[test]
fn every_replica_reports_rejecting_backend_but_not_idle_one() {
    let mut site = Site::open(3, None);
    let (address, dir) = (free_address(), site.cluster.dir().to_owned());
    let backend = |words: &[&str]| {
        let mut command = brigade(&[&["backend"], words].concat());
        command.current_dir(&dir).env("BRIGADE_BACKEND_LEASE_MS", "5000");
        command
    };
    site.cluster.start_other(backend(&["--listen", &address]), "backend.log");
    let token = "0123456789abcdef".repeat(4);
    std::fs::write(dir.join("token"), &token).unwrap();
    site.cluster.plan.more +=
        &format!("[backend]\nurls = [\"http://{address}\"]\ntoken = {token:?}\nlease_margin_ms = 100\n");
    site.cluster.kill_all();
    site.cluster.start(&ALL);
    for node in ALL {
        site.wait_for_headline(node, "the main backend rejects this kitchen");
        site.wait_for_warning(node, "the main backend rejects this kitchen");
    }
    wait_for("ctl to report the rejection", || site.ctl(&["status"]).stdout.contains("it rejects").then_some(()));

    let registered = run(backend(&["register", "k1", "--token-file", "token"]));
    assert_eq!(registered.code(), 0, "{}", registered.stderr);
    wait_for("the idle lease to expire", || {
        (site.get(1, "/v1/kitchen")["backend"]["lease_left_ms"] == 0).then_some(())
    });
    ALL.into_iter().for_each(|node| site.wait_for_headline(node, "All well"));
    wait_for("ctl to report no problem", || site.ctl(&["status"]).stdout.contains("no order to start").then_some(()));
}
