//! Tests the example files in cluster/: the node configurations are valid, and the broker limits each user to its own topics.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use brigade_mqtt::{Client, Options, Publication, Qos};
use brigade_testkit::process;
use process::{Kitchen, Process, brigade, free_address, run, wait_for};
use serde_json::json;

fn file(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("cluster").join(name)
}

/// Only evictions respect the disruption budget, so Kubernetes must never replace a pod by itself.
#[test]
fn kubernetes_update_keeps_the_majority() {
    let manifest = std::fs::read_to_string(file("kubernetes/statefulset.yaml")).expect("the file exists");
    for setting in ["\n  updateStrategy: { type: OnDelete", "\n  replicas: 3\n", "\n  maxUnavailable: 1\n"] {
        assert!(manifest.contains(setting), "the manifest lacks {setting}");
    }
}

#[test]
fn every_shipped_configuration_takes_backups() {
    for name in ["node1.toml", "compose/kitchen.toml", "kubernetes/kitchen.toml"] {
        let config: toml::Table = std::fs::read_to_string(file(name)).expect("the file exists").parse().unwrap();
        assert!(config.get("backup").is_some_and(|backup| backup.get("dir").is_some()), "{name} lacks backup.dir");
    }
}

#[test]
fn node_configs_differ_only_in_node_id() {
    let text = |n: u32| std::fs::read_to_string(file(&format!("node{n}.toml"))).expect("the file exists");
    let dir = tempfile::tempdir().expect("a temporary directory can be created");
    let mut issue = brigade(&["certs", "issue", "--config", &file("node1.toml").to_string_lossy()]);
    issue.arg("--out").arg(dir.path());
    let issued = run(issue);
    assert_eq!(issued.code(), 0, "{}", issued.stderr);
    std::fs::write(dir.path().join("controller-password"), "0123456789abcdef").expect("the directory is writable");
    std::fs::write(dir.path().join("signing-key"), "01".repeat(32)).expect("the directory is writable");
    for n in 1..=3 {
        let certs = dir.path().join(format!("node-{n}"));
        let here = text(n).replace("/etc/brigade/certs", &certs.to_string_lossy());
        let path = dir.path().join(format!("node{n}.toml"));
        std::fs::write(&path, here.replace("/etc/brigade", &dir.path().to_string_lossy()))
            .expect("the directory is writable");
        let ended = run(brigade(&["controller", "--check", "--config", &path.to_string_lossy()]));
        assert_eq!(ended.code(), 0, "{}", ended.stderr);
        assert!(!ended.stdout.contains("Note:"), "{}", ended.stdout);
        let as_first =
            text(n).replace(&format!("node = {n}\n"), "node = 1\n").replace(&format!("# Node {n} "), "# Node 1 ");
        assert_eq!(as_first, text(1));
    }
}

#[test]
fn compose_kitchen_file_is_valid_for_each_node() {
    for n in 1..=3 {
        let path = file("compose/kitchen.toml");
        let mut command = brigade(&["certs", "issue", "--config", &path.to_string_lossy(), "--service", "mosquitto1"]);
        let dir = tempfile::tempdir().expect("a temporary directory can be created");
        command.env("BRIGADE_NODE", n.to_string()).arg("--out").arg(dir.path());
        let ended = run(command);
        assert_eq!(ended.code(), 0, "{}", ended.stderr);
        let secret = |name: &str| dir.path().join(name);
        for name in ["admin-token", "controller-password", "kitchen-token", "signing-key"] {
            std::fs::write(secret(name), "0123456789abcdef".repeat(4)).expect("the directory is writable");
        }
        // Rewrite the paths to point into the test's directory, keeping the layout that `first-start` creates.
        let text = std::fs::read_to_string(&path).expect("the file exists");
        let certs = secret(&format!("node-{n}"));
        let text = text.replace("/run/brigade/certs", &certs.to_string_lossy());
        std::fs::write(secret("kitchen.toml"), text.replace("/run/brigade", &dir.path().to_string_lossy()))
            .expect("the directory is writable");
        let config = secret("kitchen.toml");
        let mut command = brigade(&["controller", "--check", "--config", &config.to_string_lossy()]);
        command.env("BRIGADE_NODE", n.to_string());
        let ended = run(command);
        assert_eq!(ended.code(), 0, "{}{}", ended.stdout, ended.stderr);
        assert!(secret("mosquitto1/node.key").exists() && !secret("mosquitto1/peer.key").exists());
    }
}

#[test]
fn compose_mounts_exist_and_systemd_units_are_hardened() {
    let read = |name: &str| std::fs::read_to_string(file(name)).expect("the file exists");
    let compose = read("../docker-compose.yml");
    let mounted = compose.split_whitespace().filter_map(|word| word.trim_matches(['"', '[', ',']).strip_prefix("./"));
    let mounted: Vec<&str> = mounted.filter_map(|word| word.split(':').next()).collect();
    assert!(mounted.len() >= 6, "{mounted:?}");
    for name in mounted {
        assert!(file("..").join(name).exists(), "docker-compose.yml mounts {name}");
    }
    for (unit, command) in [("brigade.service", "controller"), ("brigade-backend.service", "backend")] {
        let text = read(unit);
        for line in ["NoNewPrivileges=yes", "ProtectSystem=strict", "CapabilityBoundingSet=", "StartLimitIntervalSec=0"]
        {
            assert!(text.lines().any(|l| l == line), "{unit} lacks {line}");
        }
        assert!(text.contains(&format!("/usr/bin/brigade {command} --config /etc/brigade/")), "{unit}");
    }
}

#[derive(Clone, Copy)]
enum BrokerKind {
    Mosquitto,
    Embedded,
}

/// Starts a broker that listens on a free port and enforces the example access rules. A mosquitto broker also uses the example
/// configuration.
fn broker(kind: BrokerKind, dir: &Path) -> (Process, String) {
    let address = free_address();
    let passwords = dir.join("passwd");
    for (n, user) in ["controller@1", "robot1", "robot2"].iter().enumerate() {
        let mut command = Command::new("mosquitto_passwd");
        command.args(if n == 0 { &["-c", "-b"][..] } else { &["-b"] }).arg(&passwords).args([user, "secret"]);
        assert!(
            command.stderr(Stdio::null()).status().is_ok_and(|s| s.success()),
            "mosquitto_passwd is installed with mosquitto"
        );
    }
    let command = match kind {
        BrokerKind::Mosquitto => mosquitto(dir, &address, &passwords),
        BrokerKind::Embedded => {
            let (passwords, rules) = (passwords.to_string_lossy(), file("mosquitto.acl"));
            let rules = rules.to_string_lossy();
            brigade(&["broker", "--listen", &address, "--password-file", &passwords, "--acl-file", &rules])
        }
    };
    let process = Process::start(command, &dir.join("broker.log"));
    wait_for("the broker to accept connections", || std::net::TcpStream::connect(&address).ok());
    (process, format!("mqtt://{address}"))
}

fn mosquitto(dir: &Path, address: &str, passwords: &Path) -> Command {
    let (host, port) = address.split_once(':').expect("an address has a port");
    let text = std::fs::read_to_string(file("mosquitto.conf")).expect("the file exists");
    // Leave out the TLS listeners, which `tests/system/enrol` covers.
    let common = text.find("use_username_as_clientid").expect("the example sets use_username_as_clientid");
    let text = format!("listener {port} {host}\n{}", &text[common..]);
    let text = text.replace("/etc/mosquitto/brigade.passwd", &passwords.to_string_lossy());
    let text = text.replace("/etc/mosquitto/brigade.acl", &file("mosquitto.acl").to_string_lossy());
    let config = dir.join("mosquitto.conf");
    // If started as root, mosquitto would switch to another user that can't read the temporary directory.
    std::fs::write(&config, format!("{text}user root\n")).expect("the directory is writable");
    let path = std::env::var("PATH").unwrap_or_default();
    let mut command = Command::new("mosquitto");
    command.env("PATH", format!("{path}:/usr/sbin:/usr/local/sbin")).arg("-c").arg(config);
    command
}

/// Connects to the broker as a device, using the given user name.
fn device(kitchen: &Kitchen, user: &str) -> Client {
    let credentials = Some((user.to_owned(), "secret".to_owned()));
    kitchen.block_on(async {
        Client::connect(Options { credentials, ..Options::new(&kitchen.node.broker, user) }).expect("the URL is valid")
    })
}

fn publish_facts(kitchen: &Kitchen, from: &Client, device: &str) {
    let facts = json!({ "v": 1, "kind": "oven", "fw": "1", "proto": 1, "lanes": [0], "actions": [] }).to_string();
    let publication = Publication::new(format!("brigade/v1/main-street/{device}/facts"), facts, Qos::AtLeastOnce);
    // Ignore the error that an MQTT 5 broker returns for a forbidden topic. The test checks only which devices the kitchen has registered.
    let _ = kitchen.block_on(from.publisher.publish_acknowledged(publication));
}

#[test]
fn example_broker_limits_device_to_its_own_topics() {
    assert_device_is_limited_to_its_topics(BrokerKind::Mosquitto);
}

#[test]
fn embedded_broker_limits_device_to_its_own_topics() {
    assert_device_is_limited_to_its_topics(BrokerKind::Embedded);
}

fn assert_device_is_limited_to_its_topics(kind: BrokerKind) {
    let dir = tempfile::tempdir().expect("a temporary directory can be created");
    let (_broker, url) = broker(kind, dir.path());
    let mut kitchen = Kitchen::open_with(|node| {
        (node.kitchen, node.broker, node.embedded_broker) = ("main-street".to_owned(), url, None);
        node.more = "broker_user = { password = \"secret\" }\n".to_owned();
    });
    let (robot1, robot2) = (device(&kitchen, "robot1"), device(&kitchen, "robot2"));
    publish_facts(&kitchen, &robot2, "robot1");
    publish_facts(&kitchen, &robot2, "oven9");
    publish_facts(&kitchen, &robot2, "robot2");
    wait_for("robot2 to appear in the kitchen", || (!kitchen.devices().is_empty()).then_some(()));
    let ids: Vec<String> = kitchen.devices().iter().filter_map(|d| Some(d["id"].as_str()?.to_owned())).collect();
    assert_eq!(ids, ["robot2"], "the broker must refuse messages sent on behalf of another device");
    publish_facts(&kitchen, &robot1, "robot1");
    wait_for("robot1 to appear in the kitchen", || (kitchen.devices().len() == 2).then_some(()));
    kitchen.assert_well();
}
