//! Tests `brigade ctl backup` against a kitchen of a newer release.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;
use std::path::Path;

use brigade_testkit::process::{Ended, Kitchen, brigade, run};
use serde_json::Value;

#[test]
fn backup_of_newer_release_is_kept_only_if_intact() {
    let mut kitchen = Kitchen::open();
    let [own, kept, cut] = ["own", "kept", "cut"].map(|name| kitchen.dir.path().join(name));
    kitchen.process.kill();
    kitchen.ctl(&["backup", "--data-dir", &kitchen.node.data_dir.to_string_lossy(), "--out", &own.to_string_lossy()]);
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
