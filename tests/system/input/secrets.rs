//! Tests that secrets do not leak through configuration errors or file permissions.

use std::os::unix::fs::PermissionsExt;

use brigade_device_sim::line::Line;

use crate::input::process::{Node, brigade, run};

#[test]
fn configuration_errors_do_not_show_secrets() {
    let dir = tempfile::tempdir().unwrap();
    let valid = Node::new(dir.path().join("data"));
    let assert_hidden = |node: Node| {
        let ended = run(brigade(&["controller", "--check", "--config", &node.write("node.toml").to_string_lossy()]));
        assert!(ended.code() == 2 && !ended.stderr.contains("918273"), "{}", ended.stderr);
    };
    for secret in ["918273", "918273.5", "9991827300000000000", &"918273".repeat(5), &"918273".repeat(9)] {
        for key in ["backend.token", "backend.token_file", "broker_user.password", "broker_user"] {
            assert_hidden(Node { more: format!("{key} = {secret}"), ..valid.clone() });
        }
        let error = Line::parse(&format!("[[device]]\nid = \"oven1\"\nkey = {secret}")).unwrap_err().to_string();
        assert!(error.contains("line 3") && !error.contains("918273"), "{error}");
    }
    assert_hidden(Node { broker: "mqtts://controller:918273@localhost".to_owned(), ..valid });
}

#[test]
fn new_or_empty_data_directory_becomes_private() {
    let dir = tempfile::tempdir().unwrap();
    std::fs::create_dir(dir.path().join("empty")).unwrap();
    for name in ["new/data", "empty"] {
        let claimed = brigade_controller::node::claim(&dir.path().join(name)).unwrap();
        assert_eq!(claimed.metadata().unwrap().permissions().mode() & 0o777, 0o700, "{name}");
    }
}
