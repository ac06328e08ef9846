//! Tests attacks on a running kitchen. The attacker has a stolen device key, a node's broker password, or control of the broker.

use brigade_device_sim::line;
use brigade_device_sim::line::{Line, LineHandle};
use brigade_protocol::signature::sign;
use tokio_util::sync::CancellationToken;

use super::*;

const BROKERS: [BrokerKind; 2] = [BrokerKind::Mosquitto, BrokerKind::Embedded];
const DEVICES: [(&str, &str); 3] = [("oven1", "oven"), ("robot1", "robot.before_oven"), ("robot3", "robot.after_oven")];

impl Site {
    /// Enrols a line of devices, plus a camera named `evil` that never runs.
    pub fn with_line() -> Self {
        let site = Self::new();
        for (id, kind) in DEVICES.into_iter().chain([("evil", "camera")]) {
            site.enrol_successfully(&[id, "--kind", kind]);
        }
        site
    }

    /// Like `with_line`, but simulates a compromised broker by letting `evil` read and write every topic.
    fn with_stolen_broker() -> Self {
        let site = Self::with_line();
        site.write("mosquitto/brigade.acl", &(site.read("mosquitto/brigade.acl") + "user evil\ntopic readwrite #\n"));
        site
    }

    pub fn open_kitchen(&self, kind: BrokerKind) -> (LineHandle, [Process; 2]) {
        let processes = [self.broker(kind), self.start_node()];
        let files = DEVICES.map(|(id, _)| Line::load(Path::new(&self.device_file(id))).unwrap());
        let devices = files.iter().flat_map(|file| file.devices.clone()).collect();
        let line = Line { devices, speed_pct: 6_000, ..files[0].clone() };
        let line = self.cluster.block_on(async { line::start(line, CancellationToken::new()).unwrap() });
        for (id, _) in DEVICES {
            wait_for("the device to be idle", || (self.ask(&["devices", "show", id])["state"] == "IDLE").then_some(()));
        }
        (line, processes)
    }

    fn connect_evil(&self, leaves: &[&str]) -> Client {
        self.subscriber("evil", Some(("evil", &self.key("evil"))), leaves)
    }

    fn direct_kitchen(&self, action: &str) {
        let http = Dialer::trusting(Path::new(&self.path("certs/ca.pem"))).unwrap().http().build().unwrap();
        let request =
            http.post(self.cluster.url(1, &format!("/v1/kitchen/{action}"))).bearer_auth(self.read("admin-token"));
        self.cluster
            .block_on(async { request.json(&json!({ "reason": "test" })).send().await })
            .unwrap()
            .error_for_status()
            .unwrap();
    }

    pub fn complete_order(&self) {
        let place = || self.ctl(&["orders", "place", "margherita", "--id", "a"]).code();
        wait_for("the order to be accepted", || (place() == 0).then_some(()));
        wait_for("the order to be READY", || (self.ask(&["orders", "show", "a"])["status"] == "READY").then_some(()));
    }

    /// Signs a message with the kitchen's real key.
    pub fn sign(&self, leaf: &str, message: &Value) -> Vec<u8> {
        let key = self.read("mosquitto/nodes/signing-key").parse().unwrap();
        sign(&key, &format!("brigade/v1/k1/{leaf}"), message.to_string().as_bytes(), 1)
    }

    /// Publishes a message, and returns true if the broker accepts it.
    pub fn send(&self, from: &Client, leaf: &str, payload: impl Into<bytes::Bytes>) -> bool {
        let publication = Publication::new(format!("brigade/v1/k1/{leaf}"), payload, Qos::AtLeastOnce);
        self.cluster.block_on(from.publisher.publish_acknowledged(publication.retained(leaf == "ctl/leader"))).is_ok()
    }

    /// Returns the next message that matches `wanted`, both parsed and as raw bytes.
    fn wait_for_message(&self, client: &mut Client, wanted: impl Fn(&Value) -> bool) -> (Value, Vec<u8>) {
        let find = async {
            loop {
                let Event::Message(message) = client.events.next().await.expect("the connection is open") else {
                    continue;
                };
                if let Some(value) = serde_json::from_slice(message.payload()).ok().filter(&wanted) {
                    return (value, message.payload().to_vec());
                }
            }
        };
        self.cluster.block_on(async { tokio::time::timeout(process::PATIENCE, find).await }).expect("a message arrives")
    }

    /// Asserts that forged messages can't make robot1 start a task while it is on hold, and can't lock out the controllers. `thief` must be
    /// subscribed to the robot's heartbeats.
    fn assert_forgeries_have_no_effect(&self, line: &LineHandle, thief: &mut Client) {
        self.direct_kitchen("hold");
        let (beat, _) = self.wait_for_message(thief, |_| true);
        let (epoch, own_key) = (1_u64 << 50, "01".repeat(32).parse().unwrap());
        let task = json!({ "id": "forged", "att": 1, "pizza": "p", "act": "prep" });
        let forgeries = [
            ("ctl/leader", json!({ "v": 1, "epoch": epoch, "node": 2, "st": "UP", "brokers": ["mqtts://evil"] })),
            ("all/cmd", json!({ "v": 1, "id": "9-0", "epoch": epoch, "idx": epoch, "op": "resume" })),
            (
                "robot1/cmd",
                json!({ "v": 1, "id": "9-1", "boot": beat["b"], "epoch": epoch, "idx": 9, "ttl_ms": 5000, "op": "task.start", "task": task }),
            ),
            (
                "robot1/lease",
                json!({ "b": beat["b"], "s": beat["s"].as_u64().unwrap() + 1, "epoch": epoch, "l_ms": 60_000, "held": false, "open": ["9-1"] }),
            ),
        ];
        for (leaf, message) in forgeries {
            self.send(thief, leaf, message.to_string());
            self.send(
                thief,
                leaf,
                sign(&own_key, &format!("brigade/v1/k1/{leaf}"), message.to_string().as_bytes(), u64::MAX),
            );
        }
        // This message exceeds the clients' maximum packet size, but must not cause them to disconnect.
        self.send(thief, "ctl/leader", vec![b' '; 100_000]);
        self.wait_for_log("node1.log", "Ignored a ctl/leader message");
        self.direct_kitchen("resume");
        self.complete_order();
        assert!(line.world().record().kept().iter().all(|fact| fact.task.as_deref() != Some("forged")));
    }

    pub fn wait_for_incident(&self, kind: &str) {
        wait_for(kind, || self.ask(&["incidents", "list"]).to_string().contains(kind).then_some(()));
    }
}

fn forge_state(rev: u64, epoch: u64, estop: bool) -> String {
    let state = json!({
        "v": 1, "boot": "0000000000000001", "rev": rev, "mode": "AUTOMATIC", "cond": "IDLE", "estop": estop,
        "fence": { "epoch": epoch }, "holds": [], "tasks": [], "cmds": [], "errors": [],
    });
    state.to_string()
}

#[test]
fn stolen_key_or_password_cannot_disconnect_other_users() {
    for kind in BROKERS {
        let site = Site::new();
        // Each attacker's user name is identical to a victim's client ID, or is a prefix or suffix of it.
        let names = ["arm.left", "left", "arm", "k1", "k1.arm.left", "brigade-k1-1"];
        names.iter().for_each(|id| drop(site.enrol_successfully(&[id, "--kind", "camera"])));
        let second_node = ("controller@2", site.enrol_second_node());
        let _broker = site.broker(kind);
        let password = site.read("mosquitto/nodes/password-1");
        let mut node = site.subscriber("brigade-k1-1", Some(("controller@1", password.trim())), &["+/state"]);
        let arm = site.subscriber("k1.arm.left", Some(("arm.left", &site.key("arm.left"))), &[]);
        for (user, key) in names[1..].iter().map(|id| (*id, site.key(id))).chain([second_node]) {
            for id in ["k1.arm.left", "arm.left", "brigade-k1-1", "controller@1"] {
                // If a client presents another user's client ID, the embedded broker rejects the connection. mosquitto accepts it, but
                // replaces the client ID with the user name.
                let is_accepted = site.accepts(&mut site.client(id, Some((user, &key))));
                assert_eq!(is_accepted, matches!(kind, BrokerKind::Mosquitto), "{user} as {id}");
            }
        }
        site.publish(&arm, "arm.left/state");
        assert_eq!(site.received(&mut node, 1), ["arm.left/state"]);
    }
}

#[test]
fn stolen_device_key_cannot_lock_kitchen_out_but_can_report_emergency_stop() {
    let site = Site::with_line();
    let _kitchen = site.open_kitchen(BrokerKind::Embedded);
    let thief = site.connect_evil(&[]);
    site.publish_facts(&thief, "evil");
    wait_for("the thief's device to appear", || (site.device_ids().len() == 4).then_some(()));
    site.send(&thief, "evil/state", forge_state(1, u64::MAX, false));
    site.wait_for_incident("obeys_another_controller");
    site.complete_order();
    site.send(&thief, "evil/state", forge_state(2, 0, true));
    site.wait_for_incident("emergency_stop");
}

#[test]
fn stolen_node_password_allows_eavesdropping_but_not_control_or_impersonation() {
    for kind in BROKERS {
        let site = Site::with_line();
        let password = site.enrol_second_node();
        let (line, _processes) = site.open_kitchen(kind);
        let mut thief = site.subscriber("brigade-k1-2", Some(("controller@2", &password)), &["robot1/hb"]);
        assert!(!site.send(&thief, "robot1/state", forge_state(1, 0, true)));
        site.publish_facts(&thief, "controller@2");
        site.assert_forgeries_have_no_effect(&line, &mut thief);
        assert_eq!(site.device_ids(), DEVICES.map(|(id, _)| id));
    }
}

#[test]
fn stolen_broker_cannot_forge_instructions() {
    let site = Site::with_stolen_broker();
    let (line, _processes) = site.open_kitchen(BrokerKind::Embedded);
    site.assert_forgeries_have_no_effect(&line, &mut site.connect_evil(&["robot1/hb"]));
}

#[test]
fn stolen_broker_cannot_end_hold_by_replay_after_reboot() {
    let site = Site::with_stolen_broker();
    let (line, _processes) = site.open_kitchen(BrokerKind::Mosquitto);
    let mut thief = site.connect_evil(&["all/cmd", "robot1/state"]);
    let (state, _) = site.wait_for_message(&mut thief, |m| m["boot"].is_string());
    let [_, (resume, replay), _] = ["hold", "resume", "hold"].map(|op| {
        site.direct_kitchen(op);
        site.wait_for_message(&mut thief, |m| m["op"] == op)
    });
    assert!(site.cluster.block_on(async { line.crash(&"robot1".parse().unwrap()) }));
    site.wait_for_message(&mut thief, |m| m["cond"] == "HELD" && m["boot"] != state["boot"]);
    assert!(site.send(&thief, "all/cmd", replay));
    // Announce a new epoch with a valid signature. By the time the robot adopts that epoch, it must also have processed the replayed
    // message.
    let epoch = resume["epoch"].as_u64().unwrap() + 1;
    let leader =
        json!({ "v": 1, "epoch": epoch, "node": 1, "st": "DOWN", "brokers": [], "cluster": resume["cluster"] });
    site.send(&thief, "ctl/leader", site.sign("ctl/leader", &leader));
    let (state, _) = site.wait_for_message(&mut thief, |m| m["cond"] == "IDLE" || m["fence"]["epoch"] == epoch);
    assert_eq!(state["cond"], "HELD");
}

/// Documents a limitation: messages from devices are not signed.
#[test]
fn stolen_broker_can_forge_reports_and_collect_leases_in_advance() {
    let site = Site::with_stolen_broker();
    let _kitchen = site.open_kitchen(BrokerKind::Mosquitto);
    let mut thief = site.connect_evil(&["robot1/lease"]);
    let boot = wait_for("a lease for a future heartbeat", || {
        let (lease, _) = site.wait_for_message(&mut thief, |_| true);
        site.send(&thief, "robot1/hb", json!({ "b": lease["b"], "s": 9_999, "r": 1, "up": 1 }).to_string());
        (lease["s"] == 9_999).then(|| lease["b"].clone())
    });
    let mut state: serde_json::Value = serde_json::from_str(&forge_state(1_000_000, 0, true)).unwrap();
    state["boot"] = boot;
    site.send(&thief, "robot1/state", state.to_string());
    site.wait_for_incident("emergency_stop");
}

/// Python script that connects over MQTT 5 as user `controller@2`, sends one PUBLISH packet, and waits until the broker closes the
/// connection. The script's `will` argument is the topic of its last-will message.
const RAW_CLIENT: &str = r#"
import socket, ssl, sys
ca, address, password, will, properties = sys.argv[1:]
text = lambda s: len(s).to_bytes(2, "big") + s.encode()
def packet(kind, body):
    n = len(body)
    return bytes([kind, n] if n < 128 else [kind, n & 127 | 128, n >> 7]) + body
host, port = address.rsplit(":", 1)
link = ssl.create_default_context(cafile=ca).wrap_socket(socket.create_connection((host, int(port)), 30), server_hostname=host)
login = text("brigade-k1-2") + b"\0" + text(will) + text("x") + text("controller@2") + text(password)
link.sendall(packet(0x10, text("MQTT") + bytes([5, 0xC6, 0, 60, 0]) + login))
try:
    if link.recv(4096):
        link.sendall(packet(0x30, text("brigade/v1/k1/all/cmd") + bytes.fromhex(properties)))
        while link.recv(4096): pass
        print("disconnected")
except (ConnectionError, ssl.SSLEOFError): pass
"#;

#[test]
fn malformed_message_disconnects_only_its_sender() {
    let site = Site::with_line();
    let password = site.enrol_second_node();
    let _broker = site.broker(BrokerKind::Embedded);
    let mut victim = site.connect_evil(&["all/cmd", "evil/cmd"]);
    let send = |will: &str, properties: &str| {
        let arguments = [&site.path("certs/ca.pem"), &site.broker, password.trim(), will, properties];
        let output = std::process::Command::new("python3").args(["-c", RAW_CLIENT]).args(arguments).output().unwrap();
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stdout).unwrap()
    };
    // These bytes encode two MQTT properties that are not allowed in a PUBLISH packet: a reason string and a session expiry interval. The
    // victim must receive only the sender's last-will message.
    for properties in ["041f000161", "051100000001"] {
        assert_eq!(send("brigade/v1/k1/evil/cmd", properties), "disconnected\n");
        assert_eq!(site.received(&mut victim, 1), ["evil/cmd"]);
    }
    assert_eq!(send("brigade/v1/k1/+/cmd", "00"), "", "a will topic with a wildcard must be refused");
}
