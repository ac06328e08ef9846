//! Tests `brigade ctl` against a kitchen of another release.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;
use std::path::Path;
use std::process::Command;

use serde_json::Value;

use crate::releases::process::{Ended, Kitchen, brigade, run};

/// Commands that change nothing. Each runs with and without `--json`.
const READS: &str = "status; orders list; orders show ready; quote margherita; explain; devices list; devices show oven1; menu show; \
    menu export; ingredients list; recipes list; recipes show margherita; settings show; hours show; incidents list; \
    food-safety export; cluster status; tokens list; backend show; webhooks list; audit; top --once";

const WRITES: &str = "orders collect ready; orders uncollect ready; hold; orders place margherita --id new; orders add new funghi; \
    orders edit new --note ring; orders cancel new; resume; drain; undrain; devices hold robot1; devices resume robot1; \
    devices drain oven1; devices resume oven1; devices cleaned oven1; menu sold-out recipe funghi; menu available recipe funghi; \
    hours set mon-sun 11:00-22:00; hours remove; tokens add --name till --role shop; debug-bundle";

#[test]
#[ignore = "needs the last release's program: make long-compatibility"]
fn ctl_of_last_release_works_with_this_kitchen() {
    let program = std::env::var("OLD_PROGRAM").expect("OLD_PROGRAM is set");
    let mut kitchen = Kitchen::open().with_devices();
    kitchen.order("ready");
    kitchen.wait_until_ready("ready");
    let call = |words: &str| {
        let mut command = Command::new(&program);
        command.current_dir(kitchen.dir.path()).args(["ctl", "--api", &kitchen.api()]).args(words.split_whitespace());
        run(command)
    };
    let reads = READS.split(';').flat_map(|words| [words.to_owned(), format!("--json {words}")]);
    let ended = reads.clone().chain(WRITES.split(';').map(Into::into)).chain(reads).map(|words| (call(&words), words));
    let failed =
        ended.filter(|(ended, _)| ended.code() != 0).map(|(ended, words)| format!("{words}: {}", ended.stderr));
    assert_eq!(Vec::from_iter(failed), [""; 0]);
    assert_eq!(kitchen.get("/v1/orders/new").body["status"], "CANCELLED");

    let backup = call("backup --out old.backup");
    assert_eq!(backup.code(), 0, "{}", backup.stderr);
    let verified = run(brigade(&["ctl", "verify", &kitchen.dir.path().join("old.backup").to_string_lossy()]));
    assert_eq!(verified.code(), 0, "{}", verified.stderr);
    kitchen.assert_well();
}

#[test]
fn backup_of_newer_release_is_kept_only_if_intact() {
    let kitchen = Kitchen::open();
    let [own, kept, cut] = ["own", "kept", "cut"].map(|name| kitchen.dir.path().join(name));
    assert_eq!(back_up(&kitchen.api(), &own).code(), 0);
    let newer = raise_rules(std::fs::read(own).unwrap());

    let ended = back_up(&serve_once(newer.clone()), &kept);
    assert!(ended.code() == 0 && ended.stderr.contains("newer release"), "{}", ended.stderr);
    assert_eq!(serde_json::from_str::<Value>(&ended.stdout).unwrap()["rules"], 127);
    assert_eq!(std::fs::read(kept).unwrap(), newer);

    let ended = back_up(&serve_once(newer[..newer.len() - 1].to_vec()), &cut);
    assert!(ended.code() == 1 && ended.stderr.contains("truncated") && !cut.exists(), "{}", ended.stderr);
}

fn back_up(api: &str, file: &Path) -> Ended {
    run(brigade(&["ctl", "--json", "--api", api, "backup", "--out", &file.to_string_lossy()]))
}

/// Sets the rules version to 127. It is the last byte of the header frame (crates/replica/src/snapshot/file.rs).
fn raise_rules(mut backup: Vec<u8>) -> Vec<u8> {
    let end = 17 + u32::from_le_bytes(backup[9..13].try_into().unwrap()) as usize;
    backup[end - 1] = 127;
    let checksum = crc32fast::hash(&[&backup[8..9], &backup[17..end]].concat());
    backup[13..17].copy_from_slice(&checksum.to_le_bytes());
    backup
}

/// Stands in for a kitchen of a release that does not exist yet. Returns its URL.
fn serve_once(body: Vec<u8>) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    std::thread::spawn(move || {
        let (mut stream, _) = listener.accept().unwrap();
        BufReader::new(&stream).lines().map_while(Result::ok).find(String::is_empty);
        write!(stream, "HTTP/1.1 200 OK\r\ncontent-length: {}\r\n\r\n", body.len()).unwrap();
        stream.write_all(&body).unwrap();
    });
    url
}
