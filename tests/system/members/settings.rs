//! Tests that all nodes follow the settings that the kitchen stores, and that a file that differs is named.

use super::*;

const CONFIGURATION: &str = "/v1/cluster/configuration";
const OLD_TOKEN: &str = "old-0123456789abcdef0123456789abcdef0123456789abcdef0123456789ab";
const NEW_TOKEN: &str = "new-0123456789abcdef0123456789abcdef0123456789abcdef0123456789ab";

impl Site {
    /// Restarts a node with these keys in its file.
    fn edit_file(&mut self, node: u64, keys: &[(&'static str, &str)]) {
        self.cluster.kill(node);
        self.cluster.node(node).keys = keys.iter().map(|(key, value)| (*key, (*value).to_owned())).collect();
        self.cluster.start(&[node]);
        self.cluster.wait_until_ready(&[node]);
    }

    fn give_lead(&self, node: u64) {
        wait_for(&format!("node {node} to take charge"), || {
            self.cluster.post(node, "/v1/cluster/transfer", json!({ "to": node }));
            (self.in_charge()? == node).then_some(())
        });
    }

    fn wait_for_value(&self, key: &str, value: &Value) {
        for node in ALL {
            let has_value = || (self.get(node, CONFIGURATION)["values"][key] == *value).then_some(());
            wait_for(&format!("node {node} to have {key} = {value}"), has_value);
        }
    }

    fn register(&self, token: &str) {
        std::fs::write(self.cluster.dir().join("token"), token).unwrap();
        let mut command = brigade(&["backend", "register", "k1", "--token-file", "token"]);
        command.current_dir(self.cluster.dir());
        let registered = run(command);
        assert_eq!(registered.code(), 0, "{}", registered.stderr);
    }

    fn wait_for_exchange(&self, leader: u64) {
        wait_for(&format!("node {leader} to reach the backend"), || {
            let report = &self.get(leader, "/v1/cluster/backups")["nodes"][leader as usize - 1];
            (report["reaches_backend"] == true).then_some(())
        });
    }
}

#[test]
fn leader_with_differing_file_follows_the_kitchen_and_is_named() {
    let mut site = Site::open(3, None);
    let before = site.get(1, CONFIGURATION)["values"].clone();
    let keys = [("bake_ms_max", "1000"), ("guests_keep_days", "1"), ("site.time_zone", "'Asia/Tokyo'")];
    site.edit_file(1, &keys);
    site.give_lead(1);
    site.cook("with-low-limit");
    assert_eq!(site.get(1, CONFIGURATION)["values"], before);
    assert_eq!(site.get(1, "/v1/kitchen")["time_zone"], "UTC");
    ALL.into_iter().for_each(|node| site.wait_for_headline(node, "control computer 1 differs in bake_ms_max"));

    site.edit_file(1, &[("raft.election_max_ms", "400")]);
    site.wait_for_headline(2, "control computer 1 differs in raft.election_max_ms");
    site.edit_file(1, &[("backup.dir", &format!("{:?}", site.cluster.dir().join("backups"))), ("backup.keep", "3")]);
    ALL.into_iter().for_each(|node| site.wait_for_headline(node, "All well"));
}

#[test]
fn command_changes_all_nodes_and_refuses_what_a_file_may_not_have() {
    let site = Site::open(3, None);
    let hook = json!({ "url": format!("http://{}/", free_address()) });
    assert_eq!(site.cluster.put(2, "/v1/webhooks/till", hook.clone()).problem(), "webhook-target");
    site.ctl_done(&["config", "set", "site.time_zone=Europe/Rome", r#"webhooks.allow=["127.0.0.1"]"#]);
    for node in ALL {
        wait_for("the new zone", || (site.get(node, "/v1/kitchen")["time_zone"] == "Europe/Rome").then_some(()));
    }
    wait_for("the webhook", || (site.cluster.put(2, "/v1/webhooks/till", hook.clone()).status < 300).then_some(()));
    site.cook("after-change");
    wait_for("the sender to pass its address check", || {
        site.get(2, "/v1/webhooks/till/deliveries").to_string().contains("Connection refused").then_some(())
    });
    assert!(site.ctl_done(&["audit", "--action", "change_configuration"]).contains("Europe/Rome"));

    let before = site.get(1, CONFIGURATION)["values"].clone();
    for (value, words) in [
        ("site.time_zone=Rome", "is unknown"),
        ("bake_ms_max=soon", "bake_ms_max"),
        ("bake_ms_max=1000", "change that recipe first"),
        ("backend.wait_ms=500", "backend.urls is empty"),
        ("backup.copy_command=true", "does not store the key"),
    ] {
        let refused = site.ctl(&["config", "set", "site.title=Roma", value]);
        assert!(refused.code() != 0 && refused.stderr.contains(words), "{value}: {}", refused.stderr);
    }
    for key in ["backend.token_file", "backend.ca", "webhooks.ca"] {
        let body = json!({ "values": { key: site.cluster.nodes[&1].config } });
        let request = site.cluster.client.http.patch(site.cluster.url(1, CONFIGURATION)).json(&body);
        assert_eq!(site.cluster.client.send(request).problem(), "invalid", "{key} must not name a node's file");
    }
    assert_eq!(site.get(1, CONFIGURATION)["values"], before);
}

#[test]
fn backend_comes_from_the_files_once_and_then_changes_only_by_command() {
    let mut site = Site::open(3, None);
    let address = free_address();
    let mut backend = brigade(&["backend", "--listen", &address]);
    backend.current_dir(site.cluster.dir());
    site.register(OLD_TOKEN);
    site.cluster.start_other(backend, "backend.log");
    let section = format!("{{ urls = ['http://{address}'], token = '{OLD_TOKEN}', wait_ms = 200 }}");
    [2, 3].into_iter().for_each(|node| site.edit_file(node, &[("backend", &section)]));
    site.give_lead(1);
    site.wait_for_exchange(1);
    site.wait_for_headline(1, "All well");

    site.register(NEW_TOKEN);
    site.wait_for_headline(1, "the main backend rejects this kitchen");
    let file = format!("backend.token_file={}", site.cluster.dir().join("token").display());
    let mut shown = site.ctl_done(&["config", "set", &file]);
    site.give_lead(2);
    site.wait_for_exchange(2);
    site.wait_for_headline(1, "control computer 2 differs in backend.token");
    for path in [CONFIGURATION, "/v1/audit", "/v1/problems", "/v1/cluster/backups", "/v1/events?wait=0", "/readyz"] {
        shown += &site.get(1, path).to_string();
    }
    shown.extend(ALL.map(|node| site.read_log(node)));
    assert!(!shown.contains(OLD_TOKEN) && !shown.contains(NEW_TOKEN));

    site.ctl_done(&["config", "unset", "backend", "--yes"]);
    site.edit_file(2, &[]);
    site.wait_for_headline(1, "control computer 3 differs");
    site.wait_for_value("backend.urls", &Value::Null);
}

#[test]
fn most_files_decide_until_the_rules_switch() {
    let mut cluster = Cluster::describe("members", 3);
    for node in cluster.nodes.values_mut() {
        node.embedded_broker = Some(free_address());
        node.keys.insert("rules_max", "11".to_owned());
    }
    cluster.start(&ALL);
    cluster.wait_until_ready(&ALL);
    let mut site = Site { cluster };
    let zone = ("site.time_zone", "'Asia/Tokyo'");
    site.edit_file(1, &[("rules_max", "11"), zone]);
    site.give_lead(1);
    wait_for("the problem", || site.get(2, "/v1/problems").to_string().contains("1 differs in site").then_some(()));
    site.wait_for_value("site.time_zone", &json!("UTC"));
    assert!(site.ctl(&["config", "set", "site.time_zone=Asia/Tokyo"]).stderr.contains("rules version 12"));

    site.edit_file(2, &[zone]);
    site.wait_for_value("site.time_zone", &json!("Asia/Tokyo"));
    site.edit_file(1, &[zone]);
    site.edit_file(3, &[]);
    site.finish_upgrade();
    site.edit_file(1, &[]);
    site.edit_file(2, &[]);
    site.give_lead(3);
    site.wait_for_value("site.time_zone", &json!("Asia/Tokyo"));
}
