//! Tests the commands that manage the main backend's tokens, and how `brigade backend` handles secrets.

use std::path::Path;

use super::process::{Ended, Process, brigade, free_address, run, wait_for};

fn run_backend(dir: &Path, words: &[&str]) -> Ended {
    let mut command = brigade(&[&["backend"], words].concat());
    command.current_dir(dir);
    run(command)
}

#[test]
fn running_backend_rejects_token_revoked_from_command_line() {
    let (dir, address) = (tempfile::tempdir().unwrap(), free_address());
    let token =
        run_backend(dir.path(), &["token", "--role", "operator", "--name", "ann", "--expires-in", "90d"]).stdout;
    let mut server = brigade(&["backend", "--listen", &address]);
    server.current_dir(dir.path());
    let _server = Process::start(server, &dir.path().join("log"));
    let ctl = |words: &[&str]| {
        let mut command = brigade(&[&["ctl", "--api", &address], words].concat());
        command.env("BRIGADE_TOKEN", token.trim());
        run(command)
    };
    wait_for("the backend", || (ctl(&["tokens", "list"]).code() == 0).then_some(()));
    let audit = ctl(&["audit", "--action", "add_token"]).stdout;
    assert!(audit.contains("command line") && audit.contains("operator ann"), "{audit}");
    let list = run_backend(dir.path(), &["tokens"]).stdout;
    let row: Vec<&str> = list.lines().nth(1).unwrap().split_whitespace().collect();
    let in_88_days = brigade_api::rfc3339(brigade_host::clock::wall_ms() + 88 * 86_400_000);
    assert!(row[1] == "ann" && row[4] > in_88_days.as_str() && !list.contains(token.trim()), "{list}");
    assert_eq!(run_backend(dir.path(), &["revoke", row[0], "--yes"]).code(), 0);
    assert_ne!(ctl(&["tokens", "list"]).code(), 0);
    assert_eq!(run_backend(dir.path(), &["revoke", row[0], "--yes"]).code(), 1);
}

#[test]
fn commands_reject_invalid_names_and_shared_tokens() {
    let dir = tempfile::tempdir().unwrap();
    assert_eq!(run_backend(dir.path(), &["register", ".."]).code(), 2);
    assert_eq!(run_backend(dir.path(), &["token", "--role", "client", "--name", "ann: bob"]).code(), 1);
    std::fs::write(dir.path().join("token"), run_backend(dir.path(), &["register", "k1"]).stdout).unwrap();
    let shared = run_backend(dir.path(), &["register", "k2", "--token-file", "token"]);
    assert!(shared.code() == 1 && shared.stderr.contains("someone else"), "{}", shared.stderr);
}

#[test]
fn database_password_on_command_line_is_rejected() {
    let dir = tempfile::tempdir().unwrap();
    for url in ["postgres://ann:hunter2@db/name", "postgresql:///name?user=ann&password=hunter2"] {
        let ended = run_backend(dir.path(), &["tokens", "--database", url]);
        assert!(ended.code() == 2 && !ended.stderr.contains("hunter2"), "{}", ended.stderr);
    }
}

#[test]
fn numeric_operator_token_is_not_printed() {
    let dir = tempfile::tempdir().unwrap();
    let mut command = brigade(&["backend", "tokens"]);
    command.current_dir(dir.path()).env("BRIGADE_BACKEND_OPERATOR_TOKEN", "73519264");
    let from_file = [1, 4, 8].map(|repeats| {
        std::fs::write(dir.path().join("b.toml"), format!("operator_token = {}", "73519264".repeat(repeats))).unwrap();
        run_backend(dir.path(), &["tokens", "--config", "b.toml"])
    });
    for ended in from_file.into_iter().chain([run(command)]) {
        assert!(ended.code() == 2 && !ended.stderr.contains("3519264"), "{}", ended.stderr);
    }
}
