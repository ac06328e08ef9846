//! Tests the environment variables that Kubernetes sets for each Service.

use super::process::{Node, brigade, run};

const SUFFIXES: [(&str, &str); 9] = [
    ("SERVICE_HOST", "fd00::7"),
    ("SERVICE_PORT", "7400"),
    ("SERVICE_PORT_WEB_PORT", "7400"),
    ("PORT", "tcp://10.43.0.7:7400"),
    ("PORT_7400_TCP", "tcp://10.43.0.7:7400"),
    ("PORT_7400_TCP_PROTO", "tcp"),
    ("PORT_7400_TCP_PORT", "7400"),
    ("PORT_7400_TCP_ADDR", "10.43.0.7"),
    ("PORT_514_UDP", "udp://10.43.0.7:514"),
];

#[test]
fn kubernetes_service_variables_are_ignored_but_unknown_settings_are_rejected() {
    let dir = tempfile::tempdir().unwrap();
    let config = Node::new(dir.path().join("data")).write("node.toml");
    let database = format!("sqlite://{}/backend.db", dir.path().display());
    let controller = ["controller", "--check", "--config", config.to_str().unwrap()];
    let backend = ["backend", "tokens", "--database", &database];
    for (args, mistake) in [(controller, "BRIGADE_PORT"), (backend, "BRIGADE_BACKEND_PORT")] {
        let mut command = brigade(&args);
        for service in ["BRIGADE", "BRIGADE_BROKER_1", "BRIGADE_BACKEND", "BRIGADE_BACKEND_DB", "BRIGADE_LOG__X"] {
            command.envs(SUFFIXES.map(|(suffix, value)| (format!("{service}_{suffix}"), value)));
        }
        let ended = run(command);
        assert_eq!(ended.code(), 0, "{}", ended.stderr);
        let mut command = brigade(&args);
        command.env(mistake, "7400");
        assert!(run(command).stderr.contains("\"port\" is unknown"));
    }
}
