//! Tests `brigade ctl devices enrol` as an operator would use it at a real site. The broker (a real mosquitto or the embedded one) is
//! configured with the files that enrolment creates. The controller and the devices connect over TLS with their new keys. The broker must
//! refuse clients without a key, and clients with another device's key.

mod adapter;
mod copies;
mod format;
mod keys;
mod thieves;

use std::path::{Path, PathBuf};
use std::process::Command;

use brigade_mqtt::{Client, Event, Options, Publication, Qos};
use brigade_net::tls::Dialer;
use brigade_protocol::signature::{PublicKey, SigningKey};
use brigade_testkit::cluster::Cluster;
use brigade_testkit::process;
use process::{Ended, Process, brigade, free_address, run, wait_for};
use serde_json::{Value, json};
use tokio::runtime::Runtime;

/// A site that has not been started yet. It consists of a configuration, certificates, and a directory for the enrolment files.
struct Site {
    cluster: Cluster,
    broker: String,
}

impl Site {
    fn new() -> Self {
        let mut site = Self { cluster: Cluster::describe("enrol", 1), broker: free_address() };
        let token_file = site.write("admin-token", "0123456789abcdef0123456789abcdef");
        site.cluster.scheme = "https";
        site.cluster.plan.brokers = vec![format!("mqtts://{}", site.broker)];
        site.cluster.plan.access = format!("admin_token_file = {token_file:?}");
        site.cluster.plan.more = format!(
            "signing_key_file = {:?}\nbroker_user = {{ password_file = {:?} }}\n[tls]\ndir = {:?}\n[menu]\nspeed = 60\n",
            site.path("mosquitto/nodes/signing-key"),
            site.path("mosquitto/nodes/password-1"),
            site.path("certs/node-1"),
        );
        site.cluster.configure(1);
        let config = site.path("node1.toml");
        let certs = run(brigade(&["certs", "issue", "--config", &config, "--out", &site.path("certs")]));
        assert_eq!(certs.code(), 0, "{}", certs.stderr);
        site
    }

    fn path(&self, name: &str) -> String {
        self.cluster.dir().join(name).to_string_lossy().into_owned()
    }

    fn write(&self, name: &str, text: &str) -> String {
        std::fs::write(self.path(name), text).expect("the directory is writable");
        self.path(name)
    }

    fn read(&self, name: &str) -> String {
        std::fs::read_to_string(self.path(name)).unwrap_or_default()
    }

    fn ctl(&self, words: &[&str]) -> Ended {
        let (api, ca, token) = (self.cluster.url(1, ""), self.path("certs/ca.pem"), self.path("admin-token"));
        run(brigade(&[&["ctl", "--api", &api, "--ca", &ca, "--token-file", &token], words].concat()))
    }

    /// Returns the JSON output of a read-only command, or null if it fails.
    fn ask(&self, words: &[&str]) -> Value {
        serde_json::from_str(&self.ctl(&[&["--json"], words].concat()).stdout).unwrap_or_default()
    }

    /// Runs `brigade ctl devices enrol`.
    fn enrol(&self, words: &[&str]) -> Ended {
        let (config, dir) = (self.path("node1.toml"), self.path("mosquitto"));
        let files = ["devices", "enrol", "--config", &config, "--dir", &dir, "--broker-dir", &dir];
        self.ctl(&[&files, words].concat())
    }

    /// Enrols a device, and returns the command's output. Panics if the command fails.
    fn enrol_successfully(&self, words: &[&str]) -> String {
        let ended = self.enrol(words);
        assert_eq!(ended.code(), 0, "{words:?}: {}", ended.stderr);
        ended.stdout
    }

    fn unenrol(&self, id: &str) -> Ended {
        self.ctl(&["devices", "unenrol", id, "--yes", "--dir", &self.path("mosquitto")])
    }

    fn device_file(&self, id: &str) -> String {
        self.path(&format!("mosquitto/devices/{id}/device.toml"))
    }

    fn key(&self, id: &str) -> String {
        let text = std::fs::read_to_string(self.device_file(id)).expect("an enrolled device has a file");
        let line = text.lines().find_map(|line| line.strip_prefix("key = ")).expect("the file contains the key");
        line.trim_matches('"').to_owned()
    }

    fn public_key(&self) -> PublicKey {
        self.read("mosquitto/nodes/signing-key").parse::<SigningKey>().expect("the key is valid").public_key()
    }

    /// Replaces text in the node's configuration.
    fn configure(&self, from: &str, to: &str) {
        assert!(self.read("node1.toml").contains(from), "{from}");
        self.write("node1.toml", &self.read("node1.toml").replace(from, to));
    }

    /// Enrols node 2, which never runs, and returns its password.
    fn enrol_second_node(&self) -> String {
        let both = "nodes = [{ id = 2, peer = \"b:1\", api = \"b:2\" }, ";
        self.configure("nodes = [", both);
        self.enrol_successfully(&["--controller"]);
        self.configure(both, "nodes = [");
        self.read("mosquitto/nodes/password-2").trim().to_owned()
    }

    fn wait_for_log(&self, log: &str, text: &str) {
        wait_for(&format!("{text:?} in {log}"), || self.read(log).contains(text).then_some(()));
    }

    /// Starts a broker that uses the files created during enrolment.
    fn broker(&self, kind: BrokerKind) -> Process {
        let command = match kind {
            BrokerKind::Mosquitto => self.mosquitto(),
            BrokerKind::Embedded => brigade(&[
                "broker",
                "--listen",
                &self.broker,
                "--password-file",
                &self.path("mosquitto/brigade.passwd"),
                "--acl-file",
                &self.path("mosquitto/brigade.acl"),
                "--tls-dir",
                &self.path("certs/node-1"),
            ]),
        };
        let process = Process::start(command, Path::new(&self.path("broker.log")));
        wait_for("the broker to accept connections", || std::net::TcpStream::connect(&self.broker).ok());
        process
    }

    fn mosquitto(&self) -> Command {
        let (host, port) = self.broker.split_once(':').expect("an address has a port");
        let text = self.read("mosquitto/brigade.conf");
        assert!(text.contains(&format!("\nlistener {port}\n")), "{text}");
        let text = text.replace(&format!("listener {port}"), &format!("listener {port} {host}"));
        // If started as root, mosquitto would switch to another user that can't read the temporary directory.
        let config = self.write("mosquitto.conf", &format!("{text}user root\n"));
        let path = std::env::var("PATH").unwrap_or_default();
        let mut command = Command::new("mosquitto");
        command.env("PATH", format!("{path}:/usr/sbin:/usr/local/sbin")).arg("-c").arg(config);
        command
    }

    fn start(&self, words: &[&str], log: &str) -> Process {
        Process::start(brigade(words), Path::new(&self.path(log)))
    }

    /// Creates an MQTT client with the given credentials. It connects in the background.
    fn client(&self, id: &str, credentials: Option<(&str, &str)>) -> Client {
        let credentials = credentials.map(|(user, key)| (user.to_owned(), key.to_owned()));
        let dialer =
            Dialer::trusting(&PathBuf::from(self.path("certs/ca.pem"))).expect("`certs issue` has created the CA");
        let options = Options::new(format!("mqtts://{}", self.broker), id);
        self.cluster
            .block_on(async { Client::connect(Options { credentials, dialer, ..options }).expect("the URL is valid") })
    }

    /// Returns true if the broker accepts this client.
    fn accepts(&self, client: &mut Client) -> bool {
        self.cluster.block_on(async { matches!(client.events.next().await, Some(Event::Connected { .. })) })
    }

    /// Waits until the broker has closed the client's connection.
    fn wait_until_ended(&self, client: &mut Client) {
        let ended = async { while !matches!(client.events.next().await, Some(Event::Ended(_)) | None) {} };
        self.cluster
            .block_on(async { tokio::time::timeout(process::PATIENCE, ended).await })
            .expect("the broker closes the connection");
    }

    /// Connects a client, and waits until the broker either confirms the subscription or refuses it by closing the connection.
    fn subscriber(&self, id: &str, credentials: Option<(&str, &str)>, leaves: &[&str]) -> Client {
        let credentials = credentials.map(|(user, key)| (user.to_owned(), key.to_owned()));
        let dialer =
            Dialer::trusting(&PathBuf::from(self.path("certs/ca.pem"))).expect("`certs issue` has created the CA");
        let subscriptions = leaves.iter().map(|leaf| (format!("brigade/v1/k1/{leaf}"), Qos::AtLeastOnce)).collect();
        let options = Options::new(format!("mqtts://{}", self.broker), id);
        let options = Options { credentials, dialer, subscriptions, ..options };
        let mut client = self.cluster.block_on(async { Client::connect(options).expect("the URL is valid") });
        assert!(self.accepts(&mut client), "{id}");
        if !leaves.is_empty() {
            let next = self.cluster.block_on(client.events.next());
            assert!(matches!(next, Some(Event::Subscribed | Event::Ended(_))), "{id}: {next:?}");
        }
        client
    }

    fn publish(&self, from: &Client, leaf: &str) {
        let publication = Publication::new(format!("brigade/v1/k1/{leaf}"), "{}", Qos::AtLeastOnce);
        // Ignore the error that an MQTT 5 broker returns for a forbidden topic. The test checks only what other clients receive.
        let _ = self.cluster.block_on(from.publisher.publish_acknowledged(publication));
    }

    /// Returns the topics of the next `count` messages, or fewer if the broker closes the connection.
    fn received(&self, client: &mut Client, count: usize) -> Vec<String> {
        let receive = async {
            let mut received = Vec::new();
            while received.len() < count {
                match client.events.next().await {
                    Some(Event::Message(message)) => received.push(message.topic().replace("brigade/v1/k1/", "")),
                    Some(Event::Ended(_)) | None => break,
                    Some(_) => {}
                }
            }
            received
        };
        self.cluster
            .block_on(async { tokio::time::timeout(process::PATIENCE, receive).await })
            .expect("the messages arrive within the time limit")
    }

    fn publish_facts(&self, from: &Client, device: &str) {
        let keys = [self.public_key()];
        let facts = json!({ "v": 1, "kind": "oven", "fw": "1", "proto": 1, "lanes": [0], "actions": [], "controller_keys": keys }).to_string();
        let publication = Publication::new(format!("brigade/v1/k1/{device}/facts"), facts, Qos::AtLeastOnce);
        // Ignore the error that an MQTT 5 broker returns for a forbidden topic. The test checks only what the kitchen receives.
        let _ = self.cluster.block_on(from.publisher.publish_acknowledged(publication));
    }

    fn device_ids(&self) -> Vec<String> {
        let answer = self.ask(&["devices", "list"]);
        let items = answer["items"].as_array().cloned().unwrap_or_default();
        items.iter().filter_map(|d| Some(d["id"].as_str()?.to_owned())).collect()
    }
}

/// Kind of broker. Both kinds use the same files.
#[derive(Clone, Copy)]
enum BrokerKind {
    Mosquitto,
    Embedded,
}

/// Tells a broker to reload its files. The embedded broker does not need to be told, because it detects changes automatically.
fn reload(kind: BrokerKind, broker: &Process) {
    match kind {
        BrokerKind::Mosquitto => send_sighup(broker),
        BrokerKind::Embedded => {}
    }
}

fn send_sighup(mosquitto: &Process) {
    let signalled = Command::new("kill").arg("-HUP").arg(mosquitto.id().to_string()).status();
    assert!(signalled.is_ok_and(|status| status.success()), "can't send SIGHUP to the broker");
}

#[test]
fn enrolled_devices_complete_order_over_tls_with_mosquitto() {
    assert_enrolled_devices_complete_order(BrokerKind::Mosquitto);
}

#[test]
fn enrolled_devices_complete_order_over_tls_with_embedded_broker() {
    assert_enrolled_devices_complete_order(BrokerKind::Embedded);
}

fn assert_enrolled_devices_complete_order(kind: BrokerKind) {
    let site = Site::new();
    site.enrol_successfully(&["robot1", "--kind", "robot.before_oven"]);
    site.enrol_successfully(&["oven1", "--kind", "oven", "--lane", "0,1", "--zone", "line-a"]);
    site.enrol_successfully(&["robot3", "--kind", "robot.after_oven"]);
    site.enrol_successfully(&["camera1", "--kind", "camera", "--stage", "prep"]);
    site.enrol_successfully(&["spare", "--kind", "oven"]);
    let broker = site.broker(kind);
    let _node = site.start_node();
    // Simulated pizzas can't move between processes, so the two robots and the oven must run in one process. Merge their line files, and
    // increase the simulation speed. The camera's file is used unchanged.
    let line =
        ["robot1", "oven1", "robot3"].map(|id| std::fs::read_to_string(site.device_file(id)).unwrap_or_default());
    let devices: String =
        line.iter().map(|text| &text[text.find("[[device]]").expect("the file contains a device")..]).collect();
    let head = &line[0][..line[0].find("[[device]]").expect("the file contains a device")];
    let line = site.write("mosquitto/devices/robot1/line.toml", &format!("{head}speed_pct = 6000\n{devices}"));
    let _line = site.start(&["device", "--line", &line], "line.log");
    let camera = site.start(&["device", "--line", &site.device_file("camera1")], "camera.log");
    wait_for("all four devices to connect", || (site.device_ids().len() == 4).then_some(()));

    let key = site.key("spare");
    let spare = site.client("spare", Some(("spare", &key)));
    site.publish_facts(&spare, "oven9");
    let placed = wait_for("the order to be accepted", || {
        let placed = site.ctl(&["orders", "place", "margherita", "--id", "a"]);
        (placed.code() == 0).then_some(placed)
    });
    assert_eq!(placed.stderr, "");
    wait_for("the order to be READY", || (site.ask(&["orders", "show", "a"])["status"] == "READY").then_some(()));
    assert_eq!(
        site.device_ids(),
        ["camera1", "oven1", "robot1", "robot3"],
        "the broker must refuse facts sent on behalf of another device"
    );

    assert!(!site.accepts(&mut site.client("nobody", None)), "a client without a key must be refused");
    assert!(!site.accepts(&mut site.client("robot3", Some(("robot3", &key)))), "another device's key must be refused");
    // Stop the camera before connecting with its credentials, because mosquitto allows only one connection per user.
    drop(camera);
    let mut before = site.client("camera1", Some(("camera1", &site.key("camera1"))));
    assert!(site.accepts(&mut before));
    let old = site.key("camera1");
    site.enrol_successfully(&["camera1", "--kind", "camera", "--stage", "prep", "--rotate"]);
    reload(kind, &broker);
    site.wait_until_ended(&mut before);
    assert!(!site.accepts(&mut site.client("camera1", Some(("camera1", &old)))), "the old key must be refused");
    let mut now = site.client("camera1", Some(("camera1", &site.key("camera1"))));
    assert!(site.accepts(&mut now), "the new key must be accepted");
    assert_eq!(site.unenrol("camera1").code(), 0);
    reload(kind, &broker);
    site.wait_until_ended(&mut now);
}

#[test]
fn broker_limits_each_user_to_its_topics() {
    for kind in [BrokerKind::Mosquitto, BrokerKind::Embedded] {
        assert_users_are_limited_to_their_topics(kind);
    }
}

fn assert_users_are_limited_to_their_topics(kind: BrokerKind) {
    let site = Site::new();
    for id in ["robot1", "robot2"] {
        site.enrol_successfully(&[id, "--kind", "robot.before_oven"]);
    }
    let _broker = site.broker(kind);
    // A client that connects and sends nothing must not block other clients.
    let _silent = std::net::TcpStream::connect(&site.broker).expect("the broker's port is open");
    let health = |scheme: &str| {
        run(brigade(&["health", &format!("{scheme}://{}", site.broker), "--ca", &site.path("certs/ca.pem")]))
    };
    assert_eq!(health("mqtts").code(), 0, "a broker that refuses the login is healthy: {}", health("mqtts").stderr);
    assert_eq!(health("mqtt").code(), 1, "the broker must not respond without TLS");
    let key = site.key("robot2");
    assert!(!site.accepts(&mut site.client("x", None)), "no credentials");
    assert!(!site.accepts(&mut site.client("robot2", Some(("robot2", "")))), "an empty key");
    assert!(!site.accepts(&mut site.client("robot2", Some(("robot2", &key[1..])))), "a wrong key");
    assert!(!site.accepts(&mut site.client("robot1", Some(("robot1", &key)))), "another device's key");
    assert!(!site.accepts(&mut site.client("robot9", Some(("robot9", &key)))), "a user that is not enrolled");

    let password = site.read("mosquitto/nodes/password-1");
    let controller = Some(("controller@1", password.trim()));
    let mut kitchen = site.subscriber("controller@1", controller, &["+/conn", "+/facts", "+/state", "+/hb", "+/obs"]);
    let mut robot1 =
        site.subscriber("robot1", Some(("robot1", &site.key("robot1"))), &["robot1/cmd", "all/cmd", "ctl/leader"]);
    let robot2 = site.subscriber("robot2", Some(("robot2", &key)), &["robot2/cmd"]);
    for foreign in ["robot1/facts", "robot1/cmd", "robot2/cmd", "robot1/lease", "all/cmd", "ctl/leader", "robot9/obs"] {
        site.publish(&robot2, foreign);
    }
    for own in ["conn", "facts", "state", "hb", "obs"] {
        site.publish(&robot2, &format!("robot2/{own}"));
    }
    assert_eq!(
        site.received(&mut kitchen, 5),
        ["robot2/conn", "robot2/facts", "robot2/state", "robot2/hb", "robot2/obs"]
    );

    // Only controllers may publish to `ctl/leader` and to the command topics. A device that subscribes to another device's topics must not
    // receive messages for that device.
    let mut eavesdropper = site.subscriber("robot2:nosy", Some(("robot2", &key)), &["robot1/cmd", "+/cmd", "all/cmd"]);
    let speaker = site.subscriber("controller@1:speaker", controller, &[]);
    for controller_topic in ["robot1/cmd", "ctl/leader", "all/cmd"] {
        site.publish(&speaker, controller_topic);
    }
    assert_eq!(site.received(&mut robot1, 3), ["robot1/cmd", "ctl/leader", "all/cmd"]);
    let received = site.received(&mut eavesdropper, 1);
    assert!(received.is_empty() || received == ["all/cmd"], "{received:?}");
}

#[test]
fn conformance_kit_works_over_tls() {
    let site = Site::new();
    site.enrol_successfully(&["camera1", "--kind", "camera", "--stage", "prep"]);
    let _broker = site.broker(BrokerKind::Mosquitto);
    let _camera = site.start(&["device", "--line", &site.device_file("camera1")], "camera.log");
    let (broker, ca) = (format!("mqtts://{}", site.broker), site.path("certs/ca.pem"));
    let password = site.read("mosquitto/nodes/password-1").trim().to_owned();
    let judge = |ca: Option<&Path>| {
        let options = brigade_conform::Options {
            broker: broker.clone(),
            signing_key: site.read("mosquitto/nodes/signing-key").parse().ok(),
            credentials: Some(("controller@1".to_owned(), password.clone())),
            dialer: Dialer::for_urls([broker.as_str()], ca).expect("the CA can be read"),
            kitchen: "k1".parse().expect("the ID is valid"),
            device: "camera1".parse().expect("the ID is valid"),
            only: vec!["M5".to_owned()],
            patience_ms: 15_000,
        };
        let judged = brigade_conform::run(options, brigade_conform::Hands::default(), None, |_| {});
        Runtime::new().expect("the runtime can be created").block_on(judged)
    };
    let report = judge(Some(Path::new(&ca))).expect("the broker and the device respond");
    assert!(report.failed().is_empty() && report.summary().contains("1 passed"), "{}", report.summary());
    let error = judge(None).map(|_| ()).expect_err("the CA is not trusted").to_string();
    assert!(error.contains("UnknownIssuer"), "{error}");
}

#[test]
fn enrolling_again_preserves_keys_and_edited_files() {
    let site = Site::new();
    let first = site.enrol_successfully(&["robot1", "--kind", "robot.before_oven"]);
    for word in ["its key is new", "broker_user.password_file", "restart mosquitto", "devices/robot1"] {
        assert!(first.contains(word), "{word}: {first}");
    }
    let files = [
        "brigade.passwd",
        "brigade.acl",
        "brigade.conf",
        "nodes/password-1",
        "nodes/signing-key",
        "devices/robot1/device.toml",
    ];
    let all = || files.map(|name| site.read(&format!("mosquitto/{name}")));
    let before = all();
    let again = site.enrol_successfully(&["robot1", "--kind", "robot.before_oven"]);
    assert!(again.contains("no reload is needed") && again.contains("its key was kept"), "{again}");
    assert_eq!(all(), before);
    let second = site.enrol_successfully(&["oven1", "--kind", "oven"]);
    assert!(second.contains("SIGHUP"), "{second}");
    let [passwords, ..] = all();
    assert!(passwords.starts_with(&before[0]) && passwords.lines().count() == 3, "{passwords}");

    site.write("mosquitto/brigade.acl", "# ours\n");
    let stays = site.enrol_successfully(&["robot1", "--kind", "robot.before_oven", "--rotate"]);
    assert!(stays.contains("brigade.acl has been edited") && stays.contains("its key is new"), "{stays}");
    assert_eq!(site.read("mosquitto/brigade.acl"), "# ours\n");
    assert!(!site.read("mosquitto/brigade.passwd").contains(before[0].lines().last().unwrap_or_default()));
    let controllers = site.read("mosquitto/nodes/password-1");
    assert!(site.enrol_successfully(&["--controller"]).contains("its key was kept"));
    site.enrol_successfully(&["--controller", "--rotate"]);
    assert_ne!(site.read("mosquitto/nodes/password-1"), controllers);

    std::fs::remove_dir_all(site.path("mosquitto/devices/oven1")).expect("the directory exists");
    let refused: [(&[&str], &str); 5] = [
        (&["oven1", "--kind", "oven"], "create a new key with --rotate"),
        (&["a:b", "--kind", "oven"], "does not allow colons"),
        (&["ctl", "--kind", "oven"], "reserved for the protocol"),
        (&["controller", "--kind", "oven"], "the controllers' user"),
        (&["robot9"], "--kind"),
    ];
    for (words, why) in refused {
        let ended = site.enrol(words);
        assert!(ended.code() != 0 && ended.stderr.contains(why), "{words:?}: {}", ended.stderr);
    }
    assert_eq!(site.unenrol("oven1").code(), 0);
    assert!(site.unenrol("oven1").stderr.contains("nothing was changed"));
    assert_eq!(site.read("mosquitto/brigade.passwd").lines().count(), 2);
    let (config, dir) = (site.path("node1.toml"), site.path("mosquitto"));
    let without =
        run(brigade(&["ctl", "devices", "enrol", "robot1", "--kind", "oven", "--config", &config, "--dir", &dir]));
    assert!(without.stderr.contains("--ca certs/ca.pem"), "{}", without.stderr);
}
