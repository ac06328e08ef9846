//! Tests a replica whose files are damaged, missing or outdated. Unless it can safely continue, it must refuse to start and tell the
//! operator what to do. The other replicas must stay available, and the recovery described in docs/operate/replicas.md must work.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use brigade_testkit::cluster::{Addresses, Cluster};
use brigade_testkit::process::wait_for;

use super::ledger::{Ledger, Load, assert_nothing_lost, orders_at, wait_for_orders};
use super::site::{add_node, describe_kitchen};

/// Settings that trigger snapshots and log purging after only a few dozen orders.
const CONFIG: &str = "[raft]\nsnapshot_every = 60\nlog_keep = 10\n";

/// Recovery hint expected in every error about damaged storage.
const NEXT_STEP: &str = "under a new node ID";

pub fn copy_dir(from: &Path, to: &Path) {
    fs::create_dir_all(to).expect("the directory can be created");
    for entry in fs::read_dir(from).expect("the directory is readable") {
        let path = entry.expect("the directory is readable").path();
        let target = to.join(path.file_name().expect("the path has a file name"));
        if path.is_dir() {
            copy_dir(&path, &target);
        } else {
            fs::copy(&path, &target).expect("the file can be copied");
        }
    }
}

/// Returns the files in a directory that have the given suffix, largest first.
fn files(dir: &Path, suffix: &str) -> Vec<PathBuf> {
    let all = fs::read_dir(dir)
        .expect("the directory is readable")
        .map(|entry| entry.expect("the directory is readable").path());
    let mut files: Vec<PathBuf> = all.filter(|path| path.to_string_lossy().ends_with(suffix)).collect();
    files.sort_by_key(|path| std::cmp::Reverse(path.metadata().map(|m| m.len()).unwrap_or(0)));
    assert!(!files.is_empty(), "{} contains no {suffix} file to damage", dir.display());
    files
}

fn flip_bit(path: &Path, at: impl Fn(usize) -> usize) {
    let mut bytes = fs::read(path).expect("the file is readable");
    let at = at(bytes.len());
    bytes[at] ^= 0x10;
    fs::write(path, bytes).expect("the file is writable");
}

fn truncate(path: &Path) {
    let bytes = fs::read(path).expect("the file is readable");
    fs::write(path, &bytes[..bytes.len() / 2]).expect("the file is writable");
}

/// Returns the path of the current MANIFEST, in which RocksDB records its files.
fn manifest(dir: &Path) -> PathBuf {
    let name = fs::read_to_string(dir.join("db/CURRENT")).expect("a database has a CURRENT file");
    dir.join("db").join(name.trim())
}

/// Simulates a torn write during a power cut: the file has its new size, but the end of the appended record is missing.
fn append_incomplete_record(manifest: &Path) {
    let mut bytes = fs::read(manifest).expect("the file is readable");
    let header = [0x5a, 0x5a, 0x5a, 0x5a, 60, 0, 1];
    bytes.extend([&header[..], &[7; 20], &[0; 40]].concat());
    fs::write(manifest, bytes).expect("the file is writable");
}

/// Replaces the second half of the file with zeros.
fn zero_second_half(manifest: &Path) {
    let mut bytes = fs::read(manifest).expect("the file is readable");
    let half = bytes.len() / 2;
    bytes[half..].fill(0);
    fs::write(manifest, bytes).expect("the file is writable");
}

/// A kitchen that has some orders, and in which one replica has been killed. That replica's data directory contains every kind of file that
/// a replica writes. A copy of the directory is kept so that tests can restore it.
struct Damaged {
    kitchen: Cluster,
    ledger: Ledger,
    victim: u64,
    dir: PathBuf,
    copy: PathBuf,
}

impl Damaged {
    fn new() -> Self {
        let mut kitchen = describe_kitchen(CONFIG);
        kitchen.start(&[1, 2, 3]);
        kitchen.wait_until_ready(&[1, 2, 3]);
        let (ledger, victim) = (Ledger::default(), kitchen.follower());
        let (dir, copy) = (kitchen.nodes[&victim].data_dir.clone(), kitchen.dir().join("copy"));
        let mut test = Self { kitchen, ledger, victim, dir, copy };
        test.orders(150);
        // Restart the replica, so that RocksDB flushes its log to table files.
        test.kitchen.node(victim).kill();
        test.kitchen.start(&[victim]);
        test.kitchen.wait_until_ready(&[victim]);
        test.orders(40);
        test.wait_for_identity();
        test.kitchen.node(victim).kill();
        copy_dir(&test.dir, &test.copy);
        test
    }

    fn orders(&self, count: usize) {
        let load = Load::start(&self.kitchen, &self.ledger, 4);
        wait_for_orders(&self.ledger, self.ledger.len() + count);
        load.end(&self.kitchen);
    }

    /// Waits until the replica has written its last log index to its identity file. From then on, the replica can tell if any entry is
    /// missing from its log.
    fn wait_for_identity(&self) {
        let file = self.dir.join("identity.json");
        wait_for("the identity file to record the end of the log", || {
            let identity: serde_json::Value = serde_json::from_slice(&fs::read(&file).ok()?).ok()?;
            let last = self.kitchen.get(self.victim, "/v1/cluster").body["log"]["last"].as_u64()?;
            (identity["floor"].as_u64()? >= last).then_some(())
        });
    }

    /// Restores the data directory from the copy.
    fn restore(&mut self) {
        let _ = fs::remove_dir_all(&self.dir);
        copy_dir(&self.copy, &self.dir);
    }

    /// Damages the restored data directory. Asserts that the replica refuses to start, with an error message that contains all `words`.
    #[track_caller]
    fn assert_refused(&mut self, what: &str, words: &[&str], damage: impl Fn(&Path)) {
        self.restore();
        damage(&self.dir);
        let error = self.expect_refusal();
        println!("{what}: {error}");
        for word in words {
            assert!(error.contains(word), "{what}: {word:?} in: {error}");
        }
    }

    /// Starts the victim, and asserts that it exits with code 70 and a clear error message. Returns the message.
    #[track_caller]
    fn expect_refusal(&mut self) -> String {
        let node = self.kitchen.node(self.victim);
        node.start();
        let (code, said) = node.wait_for_exit();
        assert_eq!(code, 70, "{said}\n{}", node.log_end());
        for word in ["panicked", "backtrace", "Error {", "Os {", "src/"] {
            assert!(!said.contains(word), "{word:?} in: {said}");
        }
        said
    }

    /// Runs `brigade ctl` against the other replicas.
    fn ctl(&self, words: &[&str]) {
        let mut command = Command::new(env!("CARGO_BIN_EXE_brigade"));
        command.arg("ctl");
        for node in self.kitchen.nodes.values().filter(|n| n.id != self.victim) {
            command.args(["--api", &self.kitchen.url(node.id, "")]);
        }
        let done = command.args(words).output().expect("the program was built");
        assert!(done.status.success(), "{words:?}: {}", String::from_utf8_lossy(&done.stderr));
    }

    /// Replaces the damaged replica as described in docs/operate/replicas.md. The procedure needs an empty directory, a new node ID, and
    /// one command.
    fn replace_replica(&mut self) {
        let (old, new) = (self.victim, 4);
        fs::remove_dir_all(&self.dir).expect("the directory can be removed");
        add_node(&mut self.kitchen, new);
        self.kitchen.start(&[new]);
        let Addresses { peer, api, .. } = self.kitchen.nodes[&new].addresses.clone();
        let (old_id, new_id) = (old.to_string(), new.to_string());
        let who = ["--node", &old_id, "--with", &new_id, "--peer", &peer, "--node-api", &api];
        self.ctl(&[&["cluster", "replace", "--yes"], &who[..]].concat());
        self.kitchen.nodes.remove(&old);
        let all: Vec<u64> = self.kitchen.nodes.keys().copied().collect();
        self.kitchen.wait_until_ready(&all);
        let cluster = self.kitchen.get(new, "/v1/cluster").body;
        let members: Vec<u64> = cluster["members"]
            .as_array()
            .expect("the response lists the members")
            .iter()
            .filter_map(|m| m["node"].as_u64())
            .collect();
        assert_eq!(members, all, "{cluster}");
        assert!(cluster["log"]["snapshot"].is_u64(), "the new replica must have a snapshot: {cluster}");
        assert_nothing_lost(&self.kitchen, &all, &self.ledger);
    }
}

#[test]
fn replica_with_damaged_files_refuses_to_start_and_can_be_replaced() {
    let mut test = Damaged::new();
    let log = |dir: &Path| files(&dir.join("db"), ".log").remove(0);
    let table = |dir: &Path| files(&dir.join("db"), ".sst").remove(0);
    let remove = |path: PathBuf| fs::remove_file(path).expect("the file can be removed");
    test.assert_refused("damaged log", &["Corruption", NEXT_STEP], |dir| flip_bit(&log(dir), |len| len / 2));
    test.assert_refused("truncated log", &["lost synced writes", NEXT_STEP], |dir| truncate(&log(dir)));
    test.assert_refused("deleted log", &[NEXT_STEP], |dir| remove(log(dir)));
    test.assert_refused("damaged MANIFEST", &["Corruption", NEXT_STEP], |dir| flip_bit(&manifest(dir), |_| 20));
    test.assert_refused("damaged MANIFEST with an incomplete last record", &["Corruption", NEXT_STEP], |dir| {
        flip_bit(&manifest(dir), |_| 20);
        append_incomplete_record(&manifest(dir));
    });
    test.assert_refused("MANIFEST without synced records", &[NEXT_STEP], |dir| zero_second_half(&manifest(dir)));
    test.assert_refused("deleted table file", &[NEXT_STEP], |dir| remove(table(dir)));
    test.assert_refused("no identity", &["identity.json is missing", NEXT_STEP], |dir| {
        remove(dir.join("identity.json"))
    });
    test.assert_refused("deleted database", &["the database is missing", NEXT_STEP], |dir| {
        fs::remove_dir_all(dir.join("db")).expect("the database can be removed");
    });
    test.orders(20);
    test.replace_replica();
}

#[test]
fn manifest_with_incomplete_last_record_is_repaired() {
    let mut test = Damaged::new();
    let name = manifest(&test.dir).file_name().expect("the path has a file name").to_string_lossy().into_owned();
    append_incomplete_record(&manifest(&test.dir));
    let torn = fs::read(manifest(&test.dir)).expect("the file is readable");
    test.kitchen.start(&[test.victim]);
    test.kitchen.wait_until_ready(&[1, 2, 3]);
    let error = test.kitchen.nodes[&test.victim].log_text();
    assert!(error.contains("The MANIFEST ends in zeros"), "{error}");
    let kept = test.dir.join(format!("{name}.torn"));
    assert_eq!(fs::read(kept).expect("the damaged MANIFEST is kept"), torn);
    assert!(!test.dir.join("db.look").exists(), "the temporary copy must be deleted");
    test.orders(20);
    assert_nothing_lost(&test.kitchen, &[1, 2, 3], &test.ledger);
}

#[test]
fn damaged_snapshot_is_discarded_and_replica_continues() {
    let mut test = Damaged::new();
    flip_bit(&files(&test.dir.join("snapshots"), ".snapshot")[0], |len| len / 2);
    test.kitchen.start(&[test.victim]);
    test.kitchen.wait_until_ready(&[1, 2, 3]);
    // The snapshot is checked in the background, so that a large one does not delay startup.
    wait_for("the damage to be detected", || {
        let error = test.kitchen.nodes[&test.victim].log_text();
        error.contains("The current snapshot is damaged and will be replaced").then_some(())
    });
    test.orders(20);
    assert_nothing_lost(&test.kitchen, &[1, 2, 3], &test.ledger);
}

/// The replica reads some table files at startup (the kitchen's rows) and others later (the log and the archive). Either way, it must stop
/// if a file is damaged, and must never return corrupt data.
#[test]
fn bit_flip_in_table_file_never_yields_corrupt_data() {
    let mut test = Damaged::new();
    let names: Vec<PathBuf> = files(&test.dir.join("db"), ".sst")
        .iter()
        .map(|p| p.file_name().expect("the path has a file name").into())
        .collect();
    let mut refused = 0;
    for name in &names {
        test.restore();
        flip_bit(&test.dir.join("db").join(name), |_| 20);
        test.kitchen.start(&[test.victim]);
        let (victim, kitchen) = (test.victim, &mut test.kitchen);
        let ended =
            wait_for("the replica to stop or to return all orders", || match kitchen.node(victim).exit_code() {
                Some(code) => Some(Some(code)),
                None => orders_at(kitchen, victim).filter(|o| test.ledger.missing_in(o).is_empty()).map(|_| None),
            });
        let log = kitchen.nodes[&victim].log_text();
        match ended {
            Some(code) => assert!(code == 70 && log.contains("Corruption"), "{name:?}: {code}, {log}"),
            None => kitchen.node(victim).kill(),
        }
        refused += usize::from(ended.is_some());
    }
    println!("{refused} of {} damaged files were detected", names.len());
    assert!(refused > 0, "no damaged file was read");
    test.replace_replica();
}

#[test]
fn outdated_data_directory_or_database_is_refused() {
    let mut test = Damaged::new();
    let victim = test.victim;
    test.kitchen.start(&[victim]);
    test.kitchen.wait_until_ready(&[1, 2, 3]);
    test.orders(30);
    test.wait_for_identity();
    test.kitchen.node(victim).kill();
    let newer = test.kitchen.dir().join("newer");
    copy_dir(&test.dir, &newer);
    // Only the database is stale. The replica detects this from the identity file.
    fs::remove_dir_all(test.dir.join("db")).expect("the database can be removed");
    copy_dir(&test.copy.join("db"), &test.dir.join("db"));
    let error = test.expect_refusal();
    assert!(error.contains("old copy") && error.contains(NEXT_STEP), "{error}");
    // The whole directory is stale. The other replicas detect this because they have newer entries.
    test.restore();
    let error = test.expect_refusal();
    assert!(error.contains("old copy") && error.contains(NEXT_STEP), "{error}");
    // The latest copy must be accepted.
    fs::remove_dir_all(&test.dir).expect("the directory can be removed");
    copy_dir(&newer, &test.dir);
    test.kitchen.start(&[victim]);
    test.kitchen.wait_until_ready(&[1, 2, 3]);
    assert_nothing_lost(&test.kitchen, &[1, 2, 3], &test.ledger);
}
