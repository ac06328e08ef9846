//! Tests controllers that can't start. They must exit with a non-zero code and print a single clear error message, never a backtrace.

use std::path::Path;

use brigade_testkit::process;
use process::{Ended, Kitchen, Node, brigade, free_address, run, wait_for};

/// Runs `brigade controller` with the given configuration.
fn controller(config: &Path) -> Ended {
    run(brigade(&["controller", "--config", &config.to_string_lossy()]))
}

/// Asserts that the error is a single line that contains all `words`, but no implementation details.
#[track_caller]
fn assert_one_line_error(ended: &Ended, code: i32, words: &[&str]) {
    let said = &ended.stderr;
    assert_eq!((ended.code(), said.lines().count()), (code, 1), "{said}");
    assert!(said.starts_with("brigade: ") && said.len() < 600, "{said}");
    for word in words {
        assert!(said.contains(word), "{word:?} in: {said}");
    }
    for word in ["panicked", "backtrace", "RUST_", "Error {", "Os {", "src/"] {
        assert!(!said.contains(word), "{word:?} in: {said}");
    }
}

#[test]
fn configuration_error_names_invalid_key() {
    let dir = tempfile::tempdir().expect("a temporary directory can be created");
    let good = Node::new(dir.path().join("data"));
    let more = |more: &str| Node { more: more.to_owned(), ..good.clone() }.text();
    let twin = format!("nodes = [{{ id = 1, peer = {:?}, api = {:?} }}, ", free_address(), free_address());
    let cases = [
        (more("heartbeat = 5"), vec!["\"heartbeat\" is unknown", "Known keys", "node"]),
        (more("[raft]\nheart_ms = 5"), vec!["\"raft.heart_ms\" is unknown", "heartbeat_ms"]),
        (more("[settings]\nlease_ms = -1"), vec!["settings.lease_ms"]),
        (more("[raft]\nheartbeat_ms = 9223372036854775807"), vec!["heartbeat_ms"]),
        (
            good.text().replace("access = {", "access = { names = [\"https://k.example/\"],"),
            vec!["access.names", "scheme"],
        ),
        (more("not toml ["), vec!["line 9, column"]),
        (good.text().replace("nodes = [", &twin), vec!["two nodes have the ID 1"]),
        (good.text().replace("node = 1\n", "node = 4\n"), vec!["node = 4 is not among the nodes"]),
        (good.text().replace("node = 1\n", ""), vec!["\"node\" is missing"]),
        (good.text().replace("mqtt://", "http://"), vec!["mqtt://host:port"]),
        (good.text().replace("\"k1\"", "\"k 1\""), vec!["kitchen", "1 to 48 characters"]),
    ];
    for (text, words) in cases {
        let path = dir.path().join("bad.toml");
        std::fs::write(&path, text).expect("the directory is writable");
        assert_one_line_error(&controller(&path), 2, &words);
    }
    assert_one_line_error(&controller(&dir.path().join("none.toml")), 2, &["none.toml", "--config"]);
    assert!(!good.data_dir.exists(), "an invalid configuration must not create a data directory");
}

#[test]
fn environment_error_names_invalid_variable() {
    let dir = tempfile::tempdir().expect("a temporary directory can be created");
    let path = Node::new(dir.path().join("data")).write("node.toml");
    let with = |name: &str, value: &str| {
        let mut command = brigade(&["controller", "--check", "--config", &path.to_string_lossy()]);
        command.env(name, value);
        run(command)
    };
    assert_one_line_error(&with("BRIGADE_NODDE", "1"), 2, &["environment variable BRIGADE_NODDE", "unknown"]);
    assert_one_line_error(&with("BRIGADE_NODE", "one"), 2, &["environment variable BRIGADE_NODE"]);
    assert_one_line_error(&with("BRIGADE_RAFT__HEART", "1"), 2, &["BRIGADE_RAFT__HEART"]);
    let secret = with("BRIGADE_BROKER_USER__PASSWORD", "8151");
    assert_one_line_error(&secret, 2, &["BRIGADE_BROKER_USER__PASSWORD", "double quotes"]);
    assert!(!secret.stderr.contains("8151"), "the error contains a secret: {}", secret.stderr);
    for ctl_variable in ["BRIGADE_ACTOR", "BRIGADE_API", "BRIGADE_CA", "BRIGADE_TOKEN"] {
        assert_eq!(with(ctl_variable, "x").code(), 0, "{ctl_variable} must be ignored");
    }
}

#[test]
fn check_prints_all_errors_or_summary() {
    let dir = tempfile::tempdir().expect("a temporary directory can be created");
    let good = Node::new(dir.path().join("data"));
    let check = |path: &Path| run(brigade(&["controller", "--check", "--config", &path.to_string_lossy()]));
    let ended = check(&good.write("good.toml"));
    assert_eq!(ended.code(), 0, "{}", ended.stderr);
    for word in ["is valid", "k1, node 1 of 1", &good.api, "Note: "] {
        assert!(ended.stdout.contains(word), "{word:?} in: {}", ended.stdout);
    }
    let bad =
        Node { broker: "nothing".to_owned(), more: "incarnation = 0\n[menu]\nspeed = 0".to_owned(), ..good.clone() };
    let ended = check(&bad.write("bad.toml"));
    assert_eq!((ended.code(), ended.stderr.lines().count()), (2, 3), "{}", ended.stderr);
    assert!(!good.data_dir.exists(), "--check must not create a data directory");
}

#[test]
fn non_loopback_peer_address_requires_tls() {
    let dir = tempfile::tempdir().expect("a temporary directory can be created");
    let (peer, api) = ("10.0.0.1:7300".to_owned(), "10.0.0.1:7400".to_owned());
    let plain = Node { peer, api, access: String::new(), ..Node::new(dir.path().join("data")) };
    let check =
        |node: &Node| run(brigade(&["controller", "--check", "--config", &node.write("node.toml").to_string_lossy()]));
    assert_one_line_error(&check(&plain), 2, &["10.0.0.1:7300", "tls.dir", "peers_trust_network"]);
    let accepted = check(&Node { more: "peers_trust_network = true\n".to_owned(), ..plain });
    assert_eq!(accepted.code(), 0, "{}", accepted.stderr);
    assert_eq!(
        accepted.stdout.matches("UNSAFE").count(),
        2,
        "there must be a warning for the peer address and one for the API: {}",
        accepted.stdout
    );
}

#[test]
fn placeholder_password_and_invalid_bake_limit_are_refused() {
    let dir = tempfile::tempdir().expect("a temporary directory can be created");
    let with = |more: &str| {
        let node = Node { more: more.to_owned(), ..Node::new(dir.path().join("data")) };
        run(brigade(&["controller", "--check", "--config", &node.write("node.toml").to_string_lossy()]))
    };
    let password = with("broker_user = { name = \"controller\", password = \"change-me\" }\n");
    assert_one_line_error(&password, 2, &["broker_user", "placeholder", "openssl rand"]);
    assert_one_line_error(&with("bake_ms_max = 0\n"), 2, &["bake_ms_max"]);
}

#[test]
fn new_kitchen_applies_settings_that_require_newest_rules_version() {
    let kitchen = Kitchen::open_with(|node| node.more = "[settings]\narchive_orders_max = 500\n".to_owned());
    wait_for("the configured settings to be applied", || {
        (kitchen.get("/v1/kitchen/settings").body["archive_orders_max"] == 500).then_some(())
    });
}

#[test]
fn file_descriptor_exhaustion_exits_with_code_1() {
    let dir = tempfile::tempdir().expect("a temporary directory can be created");
    let config = Node::new(dir.path().join("data")).write("node.toml");
    let program = brigade(&["controller", "--config", &config.to_string_lossy()]);
    let mut limited = std::process::Command::new("sh");
    limited.args(["-c", "ulimit -n 24; exec \"$@\"", "sh"]).arg(program.get_program()).args(program.get_args());
    let ended = run(limited);
    assert_eq!(ended.code(), 1, "{}", ended.stderr);
    assert!(ended.stderr.contains("oo many") && !ended.stderr.contains("panicked"), "{}", ended.stderr);
}

#[test]
fn foreign_data_directory_is_rejected_and_left_untouched() {
    let kitchen = Kitchen::open();
    kitchen.order("t1");
    let Kitchen { node, dir, process, .. } = kitchen;
    drop(process);
    let identity = || std::fs::read(node.data_dir.join("identity.json")).expect("the identity file exists");
    let before = identity();
    let fresh = Node::new(node.data_dir.clone());
    let other_node = Node { id: 2, ..fresh.clone() }.write("other_node.toml");
    assert_one_line_error(&controller(&other_node), 70, &["node 1", "\"k1\"", "data_dir", "own directory"]);
    let other_kitchen = Node { kitchen: "k2".to_owned(), ..fresh }.write("other_kitchen.toml");
    assert_one_line_error(&controller(&other_kitchen), 70, &["node 1", "\"k1\"", "data_dir"]);
    assert_eq!(identity(), before);
    drop(dir);
}

#[test]
fn data_directory_in_use_is_refused() {
    let mut kitchen = Kitchen::open();
    let data_dir = kitchen.node.data_dir.clone();
    let words = ["another process uses data_dir", &*data_dir.to_string_lossy()];
    assert_one_line_error(&controller(&Node::new(data_dir.clone()).write("second.toml")), 1, &words);
    assert_one_line_error(&controller(&kitchen.node.write("same.toml")), 1, &words);
    kitchen.order("t1");
    kitchen.assert_well();
}

#[test]
fn port_conflict_error_names_configuration_key() {
    let dir = tempfile::tempdir().expect("a temporary directory can be created");
    let good = Node::new(dir.path().join("data"));
    let taken = std::net::TcpListener::bind("127.0.0.1:0").expect("loopback has free ports");
    let address = taken.local_addr().expect("a bound listener has an address").to_string();
    let cases = [
        (Node { peer: address.clone(), ..good.clone() }, "listen_peer"),
        (Node { api: address.clone(), ..good.clone() }, "listen_api"),
        (Node { embedded_broker: Some(address.clone()), ..good.clone() }, "embedded_broker"),
    ];
    for (node, key) in cases {
        assert_one_line_error(&controller(&node.write("taken.toml")), 1, &[&address, key, "stop the process"]);
    }
}

#[test]
fn subcommands_print_startup_errors_on_one_line() {
    let taken = std::net::TcpListener::bind("127.0.0.1:0").expect("loopback has free ports");
    let address = taken.local_addr().expect("a bound listener has an address").to_string();
    assert_one_line_error(&run(brigade(&["broker", "--listen", &address])), 1, &[&address, "use"]);
    assert_one_line_error(&run(brigade(&["device", "--line", "/no/line.toml"])), 1, &["/no/line.toml"]);
    assert_one_line_error(&run(brigade(&["demo", "--line", "/no/line.toml", "--exit"])), 1, &["/no/line.toml"]);
}
