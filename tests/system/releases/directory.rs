//! Starts a controller with the data directory of each release. The old orders must still exist, and the controller must accept new ones.

use std::fs::File;
use std::path::Path;

use brigade_kitchen::Rules;
use flate2::Compression;
use flate2::read::GzDecoder;
use flate2::write::GzEncoder;

use crate::releases::process::{Kitchen, wait_for};
use crate::releases::releases;

/// Orders that were ready when the data directory was archived.
const READY: [&str; 3] = ["table-1", "table-2", "table-3"];
/// Orders that had not been started when the data directory was archived.
const OPEN: [&str; 2] = ["table-4", "table-5"];

#[test]
fn controller_opens_data_directories_from_all_releases() {
    // The kitchens spend most of their time waiting for devices, so two run at once.
    for batch in releases().chunks(2) {
        std::thread::scope(|scope| {
            batch.iter().for_each(|release| drop(scope.spawn(|| cook_in_directory_of(release))))
        });
    }
}

fn cook_in_directory_of(release: &Path) {
    let dir = tempfile::tempdir().expect("a temporary directory can be created");
    let data = dir.path().join("data");
    let archive = File::open(release.join("data.tar.gz")).expect("the archived data directory exists");
    tar::Archive::new(GzDecoder::new(archive)).unpack(&data).expect("the archive can be unpacked");
    let mut kitchen = Kitchen::open_with(|node| node.data_dir = data.clone());
    kitchen.start_devices();
    wait_for("the old orders to be READY", || {
        answer_questions(&kitchen);
        let is_ready = |order: &str| kitchen.get(&format!("/v1/orders/{order}")).body["status"] == "READY";
        READY.into_iter().chain(OPEN).all(is_ready).then_some(())
    });
    kitchen.order("table-6");
    wait_for("the new order to be READY", || {
        answer_questions(&kitchen);
        (kitchen.get("/v1/orders/table-6").body["status"] == "READY").then_some(())
    });
    let records = kitchen.get("/v1/food-safety").body;
    assert!(records["items"].as_array().is_some_and(|items| items.len() >= 6), "{records}");
    wait_for("the switch", || {
        (kitchen.post("/v1/upgrade/finish", "{}").body["rules"] == Rules::NEWEST.0).then_some(())
    });
    let version = release.file_name().and_then(|name| name.to_str()?.parse().ok()).map(Rules).expect("it is a number");
    let list_names = |dir: &Path| Vec::from_iter(dir.read_dir().expect("it exists").flatten().map(|it| it.file_name()));
    let copies = list_names(&data).into_iter().filter(|name| name.to_string_lossy().starts_with("rules"));
    assert_eq!(copies.count(), usize::from(version < Rules::OLDEST), "copies of {}", release.display());
    // These logs are too short for a regular snapshot, and a new node must not be sent their first entries.
    if version < Rules::NEWEST {
        wait_for("a snapshot", || list_names(&data.join("snapshots")).pop());
    }
}

/// Confirms the open orders, which have become overdue since the directory was archived, and lets the restarted arms move.
fn answer_questions(kitchen: &Kitchen) {
    let incidents = kitchen.get("/v1/incidents").body;
    let incidents = incidents["items"].as_array().expect("the incidents are listed");
    for incident in incidents.iter().filter(|incident| incident["open"] == true) {
        let decision = match incident["kind"].as_str() {
            Some("order_overdue") => r#"{"decision":"retry","actor":"ann","reason":"the guest is still here"}"#,
            Some("all_clear") => r#"{"decision":"resolved","actor":"ann","reason":"everyone is clear"}"#,
            _ => continue,
        };
        assert_eq!(kitchen.post(&format!("/v1/incidents/{}/decision", incident["id"]), decision).status, 200);
    }
}

#[test]
#[ignore = "not a test: creates the golden data directory for a new release; see docs/develop/rules-versions.md"]
fn create_data_directory_for_this_release() {
    let newest = Rules::NEWEST.to_string();
    let release = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/golden/releases").join(newest);
    let path = release.join("data.tar.gz");
    assert!(!path.exists(), "{} exists, and must not be changed", path.display());
    let mut kitchen = Kitchen::open().with_devices();
    READY.iter().for_each(|order| kitchen.order(order));
    READY.iter().for_each(|order| kitchen.wait_until_ready(order));
    assert_eq!(kitchen.post("/v1/kitchen/hold", "{}").status, 200);
    OPEN.iter().for_each(|order| kitchen.order(order));
    assert_eq!(kitchen.post("/v1/kitchen/resume", "{}").status, 200);
    kitchen.process.kill();
    std::fs::create_dir_all(&release).expect("the directory can be created");
    let file = GzEncoder::new(File::create(&path).expect("the file can be created"), Compression::best());
    let mut tar = tar::Builder::new(file);
    tar.append_dir_all(".", &kitchen.node.data_dir).expect("the directory can be read");
    tar.into_inner().and_then(GzEncoder::finish).expect("the file is writable");
}
