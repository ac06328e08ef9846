//! Tests two clusters that share a kitchen name, and devices that ignore their cluster's instructions. For similar tests with keys and
//! broker users, see `enrol/copies.rs`.

use std::collections::BTreeSet;

use brigade_mqtt::{Client, Event, Options, Publication, Qos};
use brigade_protocol::signature::SigningKey;
use serde_json::{Value, json};

use crate::sites::process::{Kitchen, PATIENCE, wait_for};

/// The steps that these tests share.
trait ClusterSteps {
    fn open_copy(&self) -> Self;
    fn read_id(&self) -> String;
    fn with_bound_devices(self) -> Self;
    fn list_incidents(&self) -> Vec<Value>;
    fn wait_for_incident(&self, text: &str) -> Value;
    fn decide(&self, incident: &Value, decision: &str);
    fn cook(&self, order: &str);
    fn assert_silent(&self);
    fn wipe(&mut self);
    fn forge_claim(&self, kitchen: &str, epoch: u64);
}

impl ClusterSteps for Kitchen {
    fn open_copy(&self) -> Self {
        Self::open_at(Some(self.node.broker.clone()))
    }

    fn read_id(&self) -> String {
        wait_for("the cluster ID", || self.get("/v1/kitchen").body["cluster_id"].as_str().map(str::to_owned))
    }

    /// Starts the devices, and waits until each one reports this cluster's ID. Until a device receives its first lease, it accepts any
    /// cluster as its controller.
    fn with_bound_devices(self) -> Self {
        let kitchen = self.with_devices();
        let (id, count) = (kitchen.read_id(), kitchen.devices().len());
        let subscriptions = vec![("brigade/v1/k1/+/state".to_owned(), Qos::AtMostOnce)];
        let options = Options { subscriptions, ..Options::new(&kitchen.node.broker, "observer") };
        let watch = async {
            let (mut client, mut bound) = (Client::connect(options).unwrap(), BTreeSet::new());
            while bound.len() < count {
                if let Event::Message(state) = client.events.next().await.unwrap()
                    && String::from_utf8_lossy(state.payload()).contains(&id)
                {
                    bound.insert(state.topic().to_owned());
                }
            }
        };
        kitchen
            .block_on(async { tokio::time::timeout(PATIENCE, watch).await })
            .expect("all devices report the cluster ID");
        kitchen
    }

    fn list_incidents(&self) -> Vec<Value> {
        self.get("/v1/incidents?open=true").body["items"].as_array().cloned().unwrap_or_default()
    }

    #[track_caller]
    fn wait_for_incident(&self, text: &str) -> Value {
        wait_for(text, || self.list_incidents().into_iter().find(|incident| incident.to_string().contains(text)))
    }

    fn decide(&self, incident: &Value, decision: &str) {
        self.ctl(&["incidents", "decide", &incident["id"].to_string(), decision, "--reason", "test"]);
    }

    fn cook(&self, order: &str) {
        self.order(order);
        self.wait_until_ready(order);
    }

    fn assert_silent(&self) {
        let tenure = &self.get("/v1/cluster").body["tenure"];
        assert_eq!((&tenure["instructions_published"], &tenure["leases_answered"]), (&json!(0), &json!(0)));
        assert_eq!(self.get("/v1/kitchen").body["state"], "OUT_OF_ORDER");
    }

    fn wipe(&mut self) {
        self.process.kill();
        std::fs::remove_dir_all(&self.node.data_dir).unwrap();
    }

    /// Impersonates a cluster that does not exist, and publishes a retained message that claims control of the kitchen's devices.
    fn forge_claim(&self, kitchen: &str, epoch: u64) {
        let claim =
            json!({ "v": 1, "epoch": epoch, "node": 9, "st": "UP", "brokers": [], "cluster": "00000000000000ff" });
        let claim = Publication::new(format!("brigade/v1/{kitchen}/ctl/leader"), claim.to_string(), Qos::AtLeastOnce);
        self.block_on(async {
            let client = Client::connect(Options::new(&self.node.broker, "forger")).unwrap();
            client.publisher.publish_acknowledged(claim.retained(true)).await.unwrap();
        });
    }
}

#[test]
fn cloned_cluster_stays_silent_until_operator_confirms_takeover() {
    let mut production = Kitchen::open().with_bound_devices();
    let mut copy = production.open_copy();
    copy.order("test");
    production.wait_for_incident(&copy.read_id());
    let incident = copy.wait_for_incident(&production.read_id());
    assert!(incident["question"].as_str().unwrap().starts_with("Which cluster is meant to run"));
    copy.assert_silent();
    copy.restart_with("incarnation = 5");
    copy.decide(&incident, "resolved");
    let incident = copy.wait_for_incident("instructs no devices");
    production.cook("dinner");
    production.assert_well();
    copy.assert_silent();

    copy.decide(&incident, "take-over");
    copy.wait_until_ready("test");
    production.wait_for_incident("instructs no devices");
    production.wait_for_field("/v1/kitchen", "state", "OUT_OF_ORDER");
}

#[test]
fn cloned_cluster_never_contacts_backend() {
    let backend = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    backend.set_nonblocking(true).unwrap();
    let production = Kitchen::open();
    let copy = Kitchen::open_with(|node| {
        (node.broker, node.embedded_broker) = (production.node.broker.clone(), None);
        node.more = format!(
            "backend = {{ urls = ['http://{}'], token = '{}' }}",
            backend.local_addr().unwrap(),
            "a".repeat(32)
        );
    });
    let incident = copy.wait_for_incident("instructs no devices");
    assert!(backend.accept().is_err());
    copy.decide(&incident, "take-over");
    wait_for("a request to the backend", || backend.accept().ok());
}

#[test]
fn restored_backup_does_not_take_devices_from_running_original() {
    let production = Kitchen::open().with_bound_devices();
    let mut copy = Kitchen::open();
    copy.wipe();
    (copy.node.broker, copy.node.embedded_broker) = (production.node.broker.clone(), None);
    let [backup, key, config] =
        [copy.dir.path().join("backup"), copy.dir.path().join("key"), copy.node.write("node.toml")]
            .map(|path| path.display().to_string());
    std::fs::write(&key, production.ctl(&["backup", "--show-key"])).unwrap();
    production.ctl(&["backup", "--out", &backup]);
    copy.ctl(&["restore", &backup, "--config", &config, "--recovery-key-file", &key]);
    copy.restart();
    copy.wait_for_incident("instructs no devices");
    production.cook("dinner");
    copy.assert_silent();
}

#[test]
fn cloned_cluster_stops_instructing_devices_when_pointed_at_production_broker() {
    let production = Kitchen::open().with_bound_devices();
    let mut copy = Kitchen::open().with_bound_devices();
    (copy.node.broker, copy.node.embedded_broker) = (production.node.broker.clone(), None);
    copy.restart_with("");
    copy.wait_for_incident("instructs no devices");
    production.wait_for_incident("keeps cooking");
    production.cook("dinner");
}

#[test]
fn forged_claim_does_not_stop_production() {
    let production = Kitchen::open().with_bound_devices();
    production.cook("lunch");
    let read_epoch = || production.get("/v1/kitchen").body["in_charge"]["epoch"].as_u64().unwrap();
    let epoch = read_epoch();
    production.forge_claim("k1", epoch);
    production.wait_for_incident("00000000000000ff, node 9");
    wait_for("an epoch that differs from the rival's", || (read_epoch() > epoch).then_some(()));
    production.forge_claim("k1", 9 << 40);
    production.cook("dinner");
    assert_eq!(production.list_incidents().len(), 1);
}

#[test]
fn retained_claim_of_former_installation_is_ignored() {
    let host = Kitchen::open_with(|node| node.kitchen = "other".to_owned());
    host.forge_claim("k1", 9 << 40);
    assert!(host.open_copy().with_devices().list_incidents().is_empty());
}

#[test]
fn reinstalled_cluster_raises_one_incident_and_cannot_cook_until_it_takes_over() {
    let mut kitchen = Kitchen::open().with_bound_devices();
    for is_cured_by_decision in [false, true] {
        kitchen.cook("before");
        kitchen.wipe();
        kitchen.restart();
        let is_uncontrolled = |device: &&Value| device["state"] == "UNCONTROLLED";
        wait_for("all devices", || (kitchen.devices().iter().filter(is_uncontrolled).count() == 11).then_some(()));
        assert_eq!(kitchen.get("/v1/kitchen").body["status"], "OUT_OF_ORDER(prep, bake, finish)");
        let [incident] = &kitchen.list_incidents()[..] else { panic!("{:?}", kitchen.list_incidents()) };
        if is_cured_by_decision {
            kitchen.decide(incident, "take-over")
        } else {
            kitchen.restart_with("incarnation = 2")
        }
        kitchen.wait_for_field("/v1/kitchen", "state", "NORMAL");
        assert!(kitchen.list_incidents().is_empty());
    }
}

#[test]
fn device_that_trusts_another_key_is_considered_down() {
    let kitchen = Kitchen::open();
    let key = "01".repeat(32).parse::<SigningKey>().unwrap().public_key();
    let oven = kitchen.start_device("oven", &format!("controller_keys = ['{key}']"));
    assert_eq!(kitchen.wait_for_incident("ignores_instructions")["devices"], json!(["x1"]));
    assert_eq!(kitchen.get("/v1/kitchen").body["capacity"]["bake"], json!({ "up": 0, "of": 1 }));
    drop(oven);
    let _oven = kitchen.start_device("oven", "");
    kitchen.wait_for_field("/v1/devices/x1", "state", "IDLE");
    assert!(kitchen.list_incidents().is_empty());
}
