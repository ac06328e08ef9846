//! Tests backup and restore with `brigade ctl`. In one test, the devices keep running while the kitchen is restored. They must then accept
//! instructions from the restored kitchen, which must finish the open orders.

use std::fs;
use std::path::{Path, PathBuf};

use brigade_testkit::process;
use process::{Ended, Kitchen, Process, brigade, run, wait_for};
use serde_json::Value;

fn ctl(kitchen: &Kitchen, args: &[&str]) -> Ended {
    let api = kitchen.api();
    run(brigade(&[&["ctl", "--json", "--api", &api], args].concat()))
}

#[track_caller]
fn output_of(ended: &Ended) -> Value {
    assert_eq!(ended.code(), 0, "{}", ended.stderr);
    serde_json::from_str(&ended.stdout).expect("the output is valid JSON")
}

fn path_str(path: &Path) -> &str {
    path.to_str().expect("the path is valid UTF-8")
}

fn start(kitchen: &mut Kitchen) {
    let config = kitchen.dir.path().join("node.toml");
    kitchen.process = Process::start(brigade(&["controller", "--config", path_str(&config)]), &kitchen.log);
    wait_for("the kitchen to be ready", || (kitchen.get("/readyz").status == 200).then_some(()));
}

/// Kills the controller and moves its data directory, as described in docs/operate/recovery.md. Returns the new path.
fn kill_and_move_data(kitchen: &mut Kitchen) -> PathBuf {
    kitchen.process.kill();
    let moved = kitchen.dir.path().join("away");
    fs::rename(&kitchen.node.data_dir, &moved).expect("the data directory can be moved");
    moved
}

#[test]
fn restored_kitchen_controls_devices_and_finishes_orders() {
    let mut kitchen = Kitchen::open().with_devices();
    kitchen.order("before");
    kitchen.wait_until_ready("before");
    assert_eq!(kitchen.post("/v1/kitchen/hold", "{}").status, 200);
    kitchen.order("open");
    let copy = kitchen.dir.path().join("a.backup");
    let taken = output_of(&ctl(&kitchen, &["backup", "--out", path_str(&copy)]));
    assert_eq!((&taken["open_orders"], &taken["archived_orders"]), (&1.into(), &1.into()));
    // The kitchen keeps running after the backup, so the devices see epochs, orders and instructions that the backup does not contain.
    assert_eq!(kitchen.post("/v1/kitchen/resume", "{}").status, 200);
    kitchen.order("after");
    ["open", "after"].iter().for_each(|order| kitchen.wait_until_ready(order));
    assert_eq!(output_of(&ctl(&kitchen, &["verify", path_str(&copy)])), taken);
    kill_and_move_data(&mut kitchen);

    let config = kitchen.dir.path().join("node.toml");
    let made = output_of(&ctl(&kitchen, &["restore", path_str(&copy), "--config", path_str(&config)]));
    assert_eq!(made["incarnation"], 2);
    start(&mut kitchen);
    assert_eq!(kitchen.get("/v1/orders/after").status, 404, "the order was placed after the backup");
    assert_eq!(kitchen.get("/v1/orders/before").body["status"], "READY");
    // The kitchen was on hold when the backup was taken, so the restored kitchen is also on hold.
    wait_for("a leader to take charge", || (kitchen.post("/v1/kitchen/resume", "{}").status == 200).then_some(()));
    kitchen.wait_until_ready("open");
    kitchen.order("new");
    kitchen.wait_until_ready("new");
    let open = kitchen.get("/v1/incidents?open=true").body;
    assert_eq!((open["items"].as_array().map(Vec::len), &open["items"][0]["kind"]), (Some(1), &"menu_restored".into()));
    kitchen.assert_well();
}

#[test]
fn downloaded_backup_opens_elsewhere_only_with_recovery_key() {
    let mut kitchen = Kitchen::open();
    kitchen.put("/v1/orders/o1", r#"{ "items": ["margherita"], "guest_name": "Ada Lovelace" }"#);
    let [copy, key, config] = ["a.backup", "key", "node.toml"].map(|name| kitchen.dir.path().join(name));
    kitchen.ctl(&["backup", "--out", path_str(&copy)]);
    assert!(!String::from_utf8_lossy(&fs::read(&copy).unwrap()).contains("Lovelace"));
    let right = kitchen.ctl(&["backup", "--show-key"]);
    let rehearse = ["restore", path_str(&copy), "--rehearse", "--recovery-key-file", path_str(&key)];
    let is_rehearsed = |kitchen: &Kitchen| kitchen.get("/v1/cluster/backups").body["recovery_key_rehearsed"].clone();
    assert_eq!((ctl(&kitchen, &rehearse[..3]).code(), is_rehearsed(&kitchen)), (1, false.into()));
    fs::write(&key, format!("\u{feff}{}\r\n", right.trim().to_uppercase())).unwrap();
    kitchen.ctl(&rehearse);
    assert_eq!(is_rehearsed(&kitchen), true);

    fs::remove_dir_all(kill_and_move_data(&mut kitchen)).unwrap();
    let restore = ["restore", path_str(&copy), "--config", path_str(&config), "--recovery-key-file", path_str(&key)];
    fs::write(&key, "0".repeat(32)).unwrap();
    let refused = ctl(&kitchen, &restore);
    assert!(refused.stderr.contains("does not open") && !kitchen.node.data_dir.exists(), "{}", refused.stderr);
    fs::write(&key, &right).unwrap();
    output_of(&ctl(&kitchen, &restore));
    start(&mut kitchen);
    assert_eq!(kitchen.get("/v1/orders/o1").body["guest_name"], "Ada Lovelace");
    assert_eq!(kitchen.ctl(&["backup", "--show-key"]), right, "the recovery sheet stays right");
}

#[test]
fn backend_names_backup_of_kitchen() {
    let kitchen = Kitchen::open();
    let [copy, key] = ["kitchen.backup", "key"].map(|name| kitchen.dir.path().join(name));
    kitchen.ctl(&["backup", "--out", path_str(&copy)]);
    fs::write(&key, kitchen.ctl(&["backup", "--show-key"])).unwrap();
    let ended =
        run(brigade(&["backend", "restore", path_str(&copy), "--rehearse", "--recovery-key-file", path_str(&key)]));
    assert!(ended.code() != 0 && ended.stderr.contains("is the backup of a kitchen"), "{}", ended.stderr);
}

#[test]
fn offline_backup_works_after_controller_crash() {
    let mut kitchen = Kitchen::open();
    kitchen.order("taken");
    let dir = kitchen.node.data_dir.clone();
    let copy = kitchen.dir.path().join("left.backup");
    let in_use = ctl(&kitchen, &["backup", "--data-dir", path_str(&dir), "--out", path_str(&copy)]);
    assert!(in_use.code() == 1 && in_use.stderr.contains("another process uses"), "{}", in_use.stderr);
    let moved = kill_and_move_data(&mut kitchen);
    let taken = output_of(&ctl(&kitchen, &["backup", "--data-dir", path_str(&moved), "--out", path_str(&copy)]));
    assert_eq!(taken["open_orders"], 1);
    let config = kitchen.dir.path().join("node.toml");
    output_of(&ctl(&kitchen, &["restore", path_str(&copy), "--config", path_str(&config), "--incarnation", "9"]));
    start(&mut kitchen);
    assert_eq!(kitchen.get("/v1/orders/taken").status, 200);
    let again = ctl(&kitchen, &["restore", path_str(&copy), "--config", path_str(&config)]);
    assert!(again.code() == 1 && again.stderr.contains("is not empty"), "{}", again.stderr);
}

#[test]
fn scheduled_backup_deletes_oldest_backups() {
    let backups = tempfile::tempdir().expect("a temporary directory can be created");
    let old = ["20200101T000000Z", "20200102T000000Z", "20200103T000000Z"];
    for time in old {
        let path = backups.path().join(format!("k1-node1-{time}.backup"));
        let file = fs::File::create(path).expect("the directory is writable");
        file.set_modified(std::time::SystemTime::now() - std::time::Duration::from_secs(3 * 86_400))
            .expect("the modification time can be set");
    }
    let kitchen = Kitchen::open_with(|node| {
        node.more = format!("[backup]\ndir = {:?}\nkeep = 2\n", backups.path());
    });
    let files = || {
        let files = fs::read_dir(backups.path())
            .expect("the directory is readable")
            .filter_map(|entry| Some(entry.ok()?.path()));
        let mut files: Vec<PathBuf> = files.collect();
        files.sort();
        files
    };
    wait_for("a new backup, and the deletion of old ones", || {
        let files = files();
        (files.len() == 2 && files.iter().all(|f| f.extension().is_some_and(|e| e == "backup"))).then_some(())
    });
    let newest = files().pop().expect("there are two backups");
    assert_eq!(output_of(&ctl(&kitchen, &["verify", path_str(&newest)]))["kitchen"], "k1");
    let damaged = backups.path().join("damaged");
    let bytes = fs::read(&newest).expect("the backup is readable");
    fs::write(&damaged, &bytes[..bytes.len() - 1]).expect("the directory is writable");
    let refused = ctl(&kitchen, &["verify", path_str(&damaged)]);
    assert!(refused.code() == 1 && refused.stderr.contains("can't be trusted"), "{}", refused.stderr);
}

#[test]
fn scheduled_backup_survives_backups_from_future() {
    let backups = tempfile::tempdir().expect("a temporary directory can be created");
    let mut kitchen = Kitchen::open();
    let future = backups.path().join("k1-node1-20990101T000000Z.backup");
    output_of(&ctl(&kitchen, &["backup", "--out", path_str(&future)]));
    let in_a_year = std::time::SystemTime::now() + std::time::Duration::from_secs(365 * 86_400);
    fs::File::open(&future).and_then(|file| file.set_modified(in_a_year)).expect("the modification time can be set");
    kitchen.node.more = format!("[backup]\ndir = {:?}\nkeep = 1\n", backups.path());
    kitchen.node.write("node.toml");
    kitchen.restart();
    wait_for("the older backup to be deleted", || (!future.exists()).then_some(()));
    let kept: Vec<_> = fs::read_dir(backups.path()).unwrap().map(|entry| entry.unwrap().path()).collect();
    assert_eq!(kept.len(), 1);
    output_of(&ctl(&kitchen, &["verify", path_str(&kept[0])]));
}

#[test]
fn restored_token_works_only_once_it_is_kept() {
    let mut kitchen = Kitchen::open_with(|node| node.access = "mode = \"tokens\"".to_owned());
    let (api, root) = (kitchen.api(), kitchen.token.clone().expect("the kitchen requires tokens"));
    let run_as = |token: &str, args: &[&str]| {
        let mut command = brigade(&[&["ctl", "--api", &api], args].concat());
        command.env("BRIGADE_TOKEN", token);
        let ended = run(command);
        assert_eq!(ended.code(), 0, "{}", ended.stderr);
        ended.stdout
    };
    let as_root = |args: &[&str]| run_as(&root, args);
    let (copy, config) = (kitchen.dir.path().join("a.backup"), kitchen.dir.path().join("node.toml"));
    let [leaked, wanted] = [("leaked", "admin"), ("wanted", "viewer")].map(|(id, role)| {
        let added = as_root(&["--json", "tokens", "add", "--id", id, "--name", "till", "--role", role]);
        serde_json::from_str::<Value>(&added).unwrap()["token"].as_str().map(str::to_owned)
    });
    as_root(&["backup", "--out", path_str(&copy)]);
    as_root(&["tokens", "revoke", "leaked", "--yes"]);
    kill_and_move_data(&mut kitchen);
    let said = as_root(&["restore", path_str(&copy), "--config", path_str(&config)]);
    let is_listed = said.lines().any(|line| line.split_whitespace().take(3).eq(["leaked", "till", "admin"]));
    assert!(is_listed && said.contains("tokens keep --all"), "{said}");
    start(&mut kitchen);
    let new_root = wait_for("a new first token", || {
        kitchen.token = Some(fs::read_to_string(kitchen.node.data_dir.join("admin-token")).ok()?.trim().to_owned());
        kitchen.token.clone().filter(|_| kitchen.get("/v1/tokens").status == 200)
    });
    let mut try_both = || {
        [&leaked, &wanted].map(|token| {
            kitchen.token.clone_from(token);
            kitchen.get("/v1/kitchen").status
        })
    };
    assert_eq!(try_both(), [401, 401]);
    run_as(&new_root, &["tokens", "revoke", "leaked", "--yes"]);
    run_as(&new_root, &["tokens", "keep", "--all"]);
    assert_eq!(try_both(), [401, 200]);
    assert!(run_as(&new_root, &["--json", "audit"]).contains("till, kept after a restore"));
}

/// Makes an archived order in a backup unreadable, and corrects the checksum. The kitchen panics on each entry that refers to this order.
fn spoil_archived_order(backup: &Path, key: &[u8]) {
    let mut bytes = fs::read(backup).expect("the backup is readable");
    // After the magic number, each frame has its kind, length and checksum, followed by the payload.
    let mut frame = 8;
    let find_end =
        |bytes: &[u8], at: usize| at + 9 + u32::from_le_bytes(bytes[at + 1..at + 5].try_into().unwrap()) as usize;
    while bytes[frame] != b'A' {
        frame = find_end(&bytes, frame);
    }
    let key_at = frame + bytes[frame..].windows(key.len()).position(|part| part == key).expect("the order is archived");
    bytes[key_at + key.len() + 4] = 0xc1; // MessagePack never uses this byte.
    let mut checksum = flate2::Crc::new();
    checksum.update(b"A");
    checksum.update(&bytes[frame + 9..find_end(&bytes, frame)]);
    bytes[frame + 5..frame + 9].copy_from_slice(&checksum.sum().to_le_bytes());
    fs::write(backup, bytes).expect("the backup is writable");
}

#[test]
fn everything_before_entry_that_crashes_replica_is_recovered() {
    let mut kitchen = Kitchen::open();
    let (copy, config) = (kitchen.dir.path().join("a.backup"), kitchen.dir.path().join("node.toml"));
    kitchen.order("spoilt");
    output_of(&ctl(&kitchen, &["orders", "cancel", "spoilt", "--yes"]));
    let moved = kill_and_move_data(&mut kitchen);
    output_of(&ctl(&kitchen, &["backup", "--data-dir", path_str(&moved), "--out", path_str(&copy)]));
    spoil_archived_order(&copy, b"o/spoilt");
    fs::remove_dir_all(moved).expect("the directory can be deleted");
    output_of(&ctl(&kitchen, &["restore", path_str(&copy), "--config", path_str(&config)]));
    fs::remove_file(&copy).expect("the backup can be deleted");
    start(&mut kitchen);
    kitchen.order("accepted");

    assert_ne!(ctl(&kitchen, &["orders", "cancel", "spoilt", "--yes"]).code(), 0);
    wait_for("the replica to crash", || (!kitchen.process.is_running()).then_some(()));
    assert!(kitchen.log_text().contains("A log entry crashes every node"), "{}", kitchen.log_end());
    let restarted = run(brigade(&["controller", "--config", path_str(&config)]));
    assert!(restarted.code() == 70 && restarted.stderr.contains("panicked"), "{}", restarted.stderr);

    let moved = kill_and_move_data(&mut kitchen);
    let back_up = |more: &[&str]| {
        ctl(&kitchen, &[&["backup", "--data-dir", path_str(&moved), "--out", path_str(&copy)], more].concat())
    };
    let refused = back_up(&[]);
    assert!(refused.code() == 1 && !copy.exists(), "{}", refused.stderr);
    let (_, advice) = refused.stderr.split_once("--before-entry ").expect("the error names the entry");
    let index = advice.split(' ').next().unwrap();
    assert!(back_up(&["--before-entry", "1"]).stderr.contains("can't be omitted"));
    let taken = output_of(&back_up(&["--before-entry", index]));
    assert_eq!(taken["index"], index.parse::<u64>().unwrap() - 1);
    output_of(&ctl(&kitchen, &["restore", path_str(&copy), "--config", path_str(&config)]));
    start(&mut kitchen);
    kitchen.with_devices().wait_until_ready("accepted");
}
