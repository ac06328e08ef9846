//! Tests the life cycle of node keys: upgrading an older site, rotating keys, and diagnosing incorrect keys.

use super::*;

impl Site {
    fn check_node(&self) -> Ended {
        run(brigade(&["controller", "--check", "--config", &self.path("node1.toml")]))
    }

    pub fn start_node(&self) -> Process {
        self.cluster.nodes[&1].spawn(brigade(&[]))
    }

    fn start_device(&self, id: &str) -> Process {
        self.start(&["device", "--line", &self.device_file(id)], &format!("{id}.log"))
    }

    /// Waits until the device has adopted an epoch higher than `before`, and returns that epoch.
    fn wait_for_fence(&self, id: &str, before: u64) -> u64 {
        wait_for("a new epoch", || self.ask(&["devices", "show", id])["fence"].as_u64().filter(|fence| *fence > before))
    }
}

#[test]
fn unsigned_device_joins_only_if_allowed_and_survives_upgrade() {
    let site = Site::new();
    site.configure("signing_key_file", "#signing_key_file");
    site.configure("broker_user = {", "broker_user = { name = \"controller\",");
    site.configure("nodes/password-1", "controller-password");
    assert!(site.enrol(&["old", "--kind", "oven"]).stderr.contains("allow_unsigned_devices"));
    site.configure("node = 1", "node = 1\nallow_unsigned_devices = true");
    for id in ["old", "late"] {
        assert!(site.enrol_successfully(&[id, "--kind", "oven"]).contains("devices disconnect each other"));
    }
    site.configure("devices = true", "devices = false");
    let notes = site.check_node().stdout;
    assert!(notes.contains("not signed") && notes.contains("share a broker user"), "{notes}");
    let (_broker, node, _old) = (site.broker(BrokerKind::Embedded), site.start_node(), site.start_device("old"));
    let epoch = site.wait_for_fence("old", 0);
    site.wait_for_log("old.log", "UNSAFE");

    drop(node);
    site.configure("#signing_key_file", "signing_key_file");
    site.configure("name = \"controller\",", "");
    site.configure("controller-password", "nodes/password-1");
    site.configure("[tls]", &format!("[tls]\ncluster_secret_file = {:?}", site.path("certs/cluster-secret")));
    assert!(!site.check_node().stdout.contains("UNSAFE"));
    let (node, _late) = (site.start_node(), site.start_device("late"));
    site.wait_for_fence("old", epoch);
    site.wait_for_log("node1.log", "Device late was refused");
    assert_eq!(site.device_ids(), ["old"]);

    drop(node);
    site.configure("devices = false", "devices = true");
    let _node = site.start_node();
    site.wait_for_fence("late", 0);
}

#[test]
fn key_rotation_keeps_updated_device_working_and_reports_outdated_device() {
    let site = Site::new();
    site.enrol_successfully(&["outdated", "--kind", "oven"]);
    std::fs::rename(site.path("mosquitto/nodes/signing-key"), site.path("mosquitto/nodes/signing-key.old")).unwrap();
    site.enrol_successfully(&["updated", "--kind", "oven"]);
    site.configure("signing-key", "signing-key.old");
    let (_broker, node, _updated) =
        (site.broker(BrokerKind::Mosquitto), site.start_node(), site.start_device("updated"));
    let epoch = site.wait_for_fence("updated", 0);

    drop(node);
    site.configure("signing-key.old", "signing-key");
    assert!(site.check_node().stdout.contains(&site.public_key().to_string()));
    let _node = site.start_node();
    site.wait_for_fence("updated", epoch);
    site.wait_for_log("node1.log", "signing_key_file differs between the nodes");
    let _outdated = site.start_device("outdated");
    site.wait_for_log("node1.log", "Device outdated will ignore this node");
    site.wait_for_log("outdated.log", "matches no trusted key");
}

#[test]
fn password_rotation_affects_only_one_node() {
    let site = Site::new();
    site.enrol_second_node();
    let read = || ["password-1", "password-2", "signing-key"].map(|name| site.read(&format!("mosquitto/nodes/{name}")));
    let before = read();
    site.configure("nodes = [", "nodes = [{ id = 2, peer = \"b:1\", api = \"b:2\" }, ");
    site.enrol_successfully(&["--controller", "--rotate"]);
    assert!(before[0] != before[1] && before[0] != read()[0] && before[1..] == read()[1..]);
}

#[test]
fn invalid_signing_key_is_refused_and_not_printed() {
    let site = Site::new();
    site.enrol_successfully(&["--controller"]);
    site.write("mosquitto/nodes/signing-key", "hunter2");
    for ended in [site.check_node(), site.enrol(&["--controller"])] {
        assert!(ended.code() != 0 && ended.stderr.contains("64 lowercase hex digits"), "{}", ended.stderr);
        assert!(!ended.stderr.contains("hunter2"));
    }
}

#[test]
fn tablet_rejects_messages_signed_with_untrusted_key() {
    let site = Site::new();
    site.enrol_successfully(&["ann", "--kind", "human"]);
    let (_broker, _node) = (site.broker(BrokerKind::Mosquitto), site.start_node());
    let other = "01".repeat(32).parse::<SigningKey>().unwrap().public_key();
    let mut command = brigade(&["human", "--id", "ann", "--kitchen", "k1", "--listen", "127.0.0.1:0"]);
    command.args(["--broker", &format!("mqtts://{}", site.broker), "--ca", &site.path("certs/ca.pem")]);
    command.args(["--key-file", &site.write("key", &site.key("ann")), "--controller-key", &other.to_string()]);
    let _tablet = Process::start(command, Path::new(&site.path("ann.log")));
    site.wait_for_log("ann.log", "matches no trusted key");
}

/// The device tries its brokers in order, and the unencrypted broker is listed first. The device would therefore connect to that broker if
/// it allowed unencrypted connections.
#[test]
fn device_with_tls_never_uses_plain_broker() {
    let site = Site::new();
    site.enrol_successfully(&["oven1", "--kind", "oven"]);
    let [plain, last] = [(); 2].map(|()| std::net::TcpListener::bind("127.0.0.1:0").unwrap());
    [&plain, &last].iter().for_each(|listener| listener.set_nonblocking(true).unwrap());
    let brokers =
        [format!("mqtt://{}", plain.local_addr().unwrap()), format!("mqtts://{}", last.local_addr().unwrap())];
    let file = "mosquitto/devices/oven1/device.toml";
    site.write(file, &site.read(file).replace("brokers = [", &format!("hb_ms = 200\nbrokers = [{:?}, ", brokers[0])));
    let _broker = site.broker(BrokerKind::Mosquitto);
    let node = site.client("controller@1", Some(("controller@1", site.read("mosquitto/nodes/password-1").trim())));
    let leader = json!({ "v": 1, "epoch": 1, "node": 1, "st": "UP", "brokers": brokers });
    site.send(&node, "ctl/leader", site.sign("ctl/leader", &leader));
    let _oven = site.start_device("oven1");
    wait_for("the device to try the last broker", || last.accept().ok());
    assert!(plain.accept().is_err(), "the device connected without TLS");
}
