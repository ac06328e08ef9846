//! Tests a real controller process that requires tokens. Covers the initial admin token, `brigade ctl` with and without a token, and
//! restarts. Also checks that no token leaks into logs or data.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use brigade_testkit::process;
use process::{Ended, Kitchen, Node, brigade, run};
use serde_json::Value;

/// Starts a kitchen that requires tokens and logs at trace level.
fn start_kitchen_with_tokens() -> Kitchen {
    Kitchen::open_with(|node| {
        node.access = "mode = \"tokens\"".to_owned();
        node.more.push_str("[log]\nfilter = \"trace\"\n");
    })
}

/// Runs `brigade ctl`, passing `token` (if any) in the environment.
fn ctl(kitchen: &Kitchen, token: Option<&str>, words: &[&str]) -> Ended {
    let api = kitchen.api();
    let args: Vec<&str> = ["ctl", "--api", &api].into_iter().chain(words.iter().copied()).collect();
    let mut command = brigade(&args);
    if let Some(token) = token {
        command.env("BRIGADE_TOKEN", token);
    }
    run(command)
}

/// Adds a token with `brigade ctl`, and returns it.
fn add(kitchen: &Kitchen, name: &str, role: &str) -> String {
    let words = ["tokens", "add", "--name", name, "--role", role, "--id", name, "--json"];
    let added = ctl(kitchen, kitchen.token.as_deref(), &words);
    assert_eq!(added.code(), 0, "{}", added.stderr);
    let added: Value = serde_json::from_str(&added.stdout).expect("the output is JSON");
    added["token"].as_str().expect("the response contains the token").to_owned()
}

#[test]
fn first_token_file_is_private_and_valid() {
    let mut kitchen = start_kitchen_with_tokens();
    let path = kitchen.node.data_dir.join("admin-token");
    let token = fs::read_to_string(&path).expect("the file exists");
    assert_eq!(fs::metadata(&path).expect("the file exists").permissions().mode() & 0o777, 0o600);
    let shown = format!("first admin token is in {}", path.display());
    process::wait_for("the log to contain the path of the token file", || {
        kitchen.log_text().contains(&shown).then_some(())
    });
    let denied = ctl(&kitchen, None, &["status"]);
    assert_eq!(denied.code(), 1);
    for word in ["BRIGADE_TOKEN", "--token-file", "admin-token"] {
        assert!(denied.stderr.contains(word), "{}", denied.stderr);
    }
    let file = path.to_string_lossy().into_owned();
    assert_eq!(ctl(&kitchen, None, &["status", "--token-file", &file]).code(), 0);
    assert_eq!(ctl(&kitchen, Some(token.trim()), &["status"]).code(), 0);
    let wrong = ctl(&kitchen, Some("brigade_nobodys"), &["status"]);
    assert!(wrong.code() == 1 && wrong.stderr.contains("Hint:"), "{}", wrong.stderr);
    let unreadable = ctl(&kitchen, None, &["status", "--token-file", "/no/such/file"]);
    assert!(unreadable.code() == 1 && unreadable.stderr.contains("/no/such/file"), "{}", unreadable.stderr);
    kitchen.assert_well();
}

#[test]
fn tokens_can_be_added_listed_used_and_revoked() {
    let kitchen = start_kitchen_with_tokens();
    let admin = kitchen.token.clone();
    let words = ["tokens", "add", "--name", "ann", "--role", "operator", "--expires-in", "90d", "--id", "ann"];
    let added = ctl(&kitchen, admin.as_deref(), &words);
    let token =
        added.stdout.lines().find_map(|line| line.strip_prefix("token  ")).expect("the token is printed").to_owned();
    assert!(added.stdout.contains("can't be shown again"), "{}", added.stdout);
    let again = ctl(&kitchen, admin.as_deref(), &words);
    assert!(
        again.code() == 0 && !again.stdout.contains(&token) && again.stdout.contains("already existed"),
        "{}",
        again.stdout
    );
    assert_eq!(ctl(&kitchen, Some(&token), &["orders", "place", "margherita", "--id", "t7"]).code(), 0);
    let forbidden = ctl(&kitchen, Some(&token), &["tokens", "list"]);
    assert!(forbidden.code() == 1 && forbidden.stderr.contains("operator"), "{}", forbidden.stderr);
    let listed = ctl(&kitchen, admin.as_deref(), &["tokens", "list"]).stdout;
    assert!(listed.contains("ann") && listed.contains("operator") && !listed.contains(&token), "{listed}");
    // The actor in the event log is the token's name, followed by the name that the client claims.
    let cancelled = ctl(&kitchen, Some(&token), &["orders", "cancel", "t7", "--yes"]);
    assert!(cancelled.stdout.contains("cancelled by ann: ctl"), "{}", cancelled.stdout);
    let events = ctl(&kitchen, Some(&token), &["events"]).stdout;
    assert!(events.contains("token_added") && events.contains("by admin"), "{events}");
    assert_eq!(ctl(&kitchen, admin.as_deref(), &["tokens", "revoke", "ann", "--yes"]).code(), 0);
    assert_eq!(ctl(&kitchen, Some(&token), &["status"]).code(), 1);
    let last = kitchen.get("/v1/tokens").body["items"][0]["id"].as_str().expect("there is a token").to_owned();
    let refused = ctl(&kitchen, admin.as_deref(), &["tokens", "revoke", &last, "--yes"]);
    assert!(refused.code() == 1 && refused.stderr.contains("add another one first"), "{}", refused.stderr);
}

#[test]
fn tokens_survive_crash_and_first_token_is_not_recreated() {
    let mut kitchen = start_kitchen_with_tokens();
    let token = add(&kitchen, "ann", "viewer");
    let path = kitchen.node.data_dir.join("admin-token");
    let before = fs::read_to_string(&path).expect("the file exists");
    kitchen.restart();
    assert_eq!(kitchen.get("/v1/kitchen").status, 200, "the admin token is still valid");
    assert_eq!(ctl(&kitchen, Some(&token), &["status"]).code(), 0);
    assert_eq!(fs::read_to_string(&path).expect("the file exists"), before);
    assert_eq!(kitchen.get("/v1/tokens").body["items"].as_array().map(Vec::len), Some(2));
}

#[test]
fn token_file_left_by_crash_is_replaced() {
    let left = "brigade_left-by-a-crash-before-it-was-proposed";
    let mut kitchen = Kitchen::open_with(|node| {
        node.access = "mode = \"tokens\"".to_owned();
        fs::create_dir(&node.data_dir).expect("the directory can be created");
        fs::write(node.data_dir.join("admin-token"), left).expect("the directory is writable");
    });
    assert_ne!(kitchen.token.as_deref(), Some(left));
    assert_eq!(kitchen.get("/v1/tokens").body["items"].as_array().map(Vec::len), Some(1));
    kitchen.token = Some(left.to_owned());
    assert_eq!(kitchen.get("/v1/kitchen").problem(), "unauthenticated");
}

/// Returns the names of all files in a directory tree that contain the given text.
fn files_with(dir: &Path, text: &str) -> Vec<String> {
    let mut found = Vec::new();
    for entry in fs::read_dir(dir).expect("the directory is readable") {
        let path = entry.expect("the directory is readable").path();
        if path.is_dir() {
            found.extend(files_with(&path, text));
        } else if fs::read(&path).is_ok_and(|bytes| bytes.windows(text.len()).any(|part| part == text.as_bytes())) {
            found.push(path.file_name().expect("a file has a name").to_string_lossy().into_owned());
        }
    }
    found
}

#[test]
fn tokens_never_appear_in_log_or_data() {
    let mut kitchen = start_kitchen_with_tokens();
    let admin = kitchen.token.clone().expect("a kitchen in token mode has an initial token");
    let token = add(&kitchen, "ann", "viewer");
    let wrong = "brigade_a-token-that-was-mistyped";
    for shown in [&token, wrong] {
        kitchen.token = Some(shown.to_owned());
        kitchen.get("/v1/kitchen");
        kitchen.get("/v1/tokens");
        kitchen.post("/v1/kitchen/drain", "{}");
        kitchen.get("/v1/nothing");
    }
    kitchen.token = Some(admin.clone());
    // Restart the controller, so that any leaked token is written to the database or a snapshot, where the test can find it.
    kitchen.restart();
    let log = kitchen.log_text();
    assert!(log.contains("TRACE") && log.contains("does not allow it"), "the log is not detailed enough for this test");
    for (secret, files) in [(&*admin, vec!["admin-token"]), (&*token, vec![]), (wrong, vec![])] {
        assert!(!log.contains(secret), "the log contains a token");
        assert_eq!(files_with(&kitchen.node.data_dir, secret), files);
    }
}

#[test]
fn configured_admin_token_prevents_creation_of_initial_token() {
    let dir = tempfile::tempdir().expect("a temporary directory can be created");
    let path = dir.path().join("token");
    let token = "0123456789abcdef0123456789abcdef";
    fs::write(&path, format!("{token}\n")).expect("the directory is writable");
    let mut node = Node::new(dir.path().join("data"));
    node.access = format!("admin_token_file = {path:?}");
    let config = node.write("node.toml");
    let checked = run(brigade(&["controller", "--check", "--config", &config.to_string_lossy()]));
    assert!(checked.code() == 0 && checked.stdout.contains("the admin's token is configured"), "{}", checked.stdout);
    assert!(!checked.stdout.contains(token));
    let command = brigade(&["controller", "--config", &config.to_string_lossy()]);
    let _process = process::Process::start(command, &dir.path().join("log"));
    let api = format!("http://{}", node.api);
    process::wait_for("the API to accept the configured token", || {
        let mut command = brigade(&["ctl", "--api", &api, "status"]);
        (run({
            command.env("BRIGADE_TOKEN", token);
            command
        })
        .code()
            == 0)
            .then_some(())
    });
    assert!(!node.data_dir.join("admin-token").exists());
}

#[test]
fn open_access_is_refused_on_non_loopback_address() {
    let dir = tempfile::tempdir().expect("a temporary directory can be created");
    let mut node = Node::new(dir.path().join("data"));
    for access in ["mode = \"open\"", "mode = \"tokens\""] {
        node.access = access.to_owned();
        node.more = String::new();
        let port = node.api.rsplit_once(':').expect("the address has a port").1;
        let text = format!("listen_api = \"0.0.0.0:{port}\"\n{}", node.text());
        let path = dir.path().join("node.toml");
        fs::write(&path, text).expect("the directory is writable");
        let ended = run(brigade(&["controller", "--check", "--config", &path.to_string_lossy()]));
        let is_open = access.contains("open");
        assert_eq!(ended.code(), if is_open { 2 } else { 0 }, "{}", ended.stderr);
        assert_eq!(ended.stderr.contains("access.mode is open"), is_open, "{}", ended.stderr);
    }
}
