//! Tests `brigade reset` on machines that `init` did not set up, and the copies of the backend's backups.

use std::fs;
use std::path::Path;

use super::process::{Ended, Kitchen, Process, brigade, free_address, run, wait_for};

fn reset(dir: &Path) -> Ended {
    run(brigade(&["reset", "--yes", "--dir", dir.to_str().unwrap()]))
}

#[test]
fn reset_of_node_installed_by_hand_moves_its_data_and_keeps_its_configuration() {
    let mut kitchen = Kitchen::open();
    let (dir, data) = (kitchen.dir.path().to_owned(), kitchen.node.data_dir.clone());
    assert!(reset(&dir).stderr.contains("stop the node first"));
    kitchen.process.kill();
    let configuration = fs::read_to_string(dir.join("node.toml")).unwrap();
    fs::write(dir.join("node.toml"), "not TOML").unwrap();
    assert!(reset(&dir).stderr.contains("nothing was changed"));
    fs::write(dir.join("node.toml"), configuration).unwrap();
    assert_eq!(reset(&dir).code(), 0);
    assert!(data.with_added_extension("old-1").join("identity.json").exists());
    assert!(!data.exists() && dir.join("node.toml").exists());
}

#[test]
fn reset_leaves_directory_of_backend_alone() {
    let dir = tempfile::tempdir().unwrap();
    fs::write(dir.path().join("backend.toml"), "").unwrap();
    fs::create_dir(dir.path().join("keys")).unwrap();
    assert!(reset(dir.path()).stderr.contains("holds a backend"));
    assert!(dir.path().join("keys").exists());
}

#[test]
fn backend_runs_copy_command_for_its_backup() {
    let dir = tempfile::tempdir().unwrap();
    let text = "[backup]\ndir = 'backups'\ncopy_command = 'cp \"$BACKUP_FILE\" part && mv part copy.db'";
    fs::write(dir.path().join("backend.toml"), text).unwrap();
    let command = |words: &[&str]| {
        let mut command = brigade(&[&["backend", "--config", "backend.toml"], words].concat());
        command.current_dir(dir.path());
        command
    };
    let _server = Process::start(command(&["--listen", &free_address()]), &dir.path().join("log"));
    wait_for("the copy", || dir.path().join("copy.db").exists().then_some(()));
    let restored = run(command(&["restore", "copy.db", "--yes"]));
    assert_eq!(restored.code(), 0, "{}", restored.stderr);
}
