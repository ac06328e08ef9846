//! Tests replicas whose disks fill up. They must warn, then stop, and recover once space is freed. The disk is a small tmpfs, and mounting
//! it requires root.

use std::fs::{self, File};
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::Command;

use brigade_testkit::cluster::Cluster;
use brigade_testkit::process::wait_for;

use super::ledger::{Ledger, Load, assert_nothing_lost, wait_for_orders};
use super::site::describe_kitchen;

/// Size of the disk in MB. Nodes report low disk space if fewer than `free_min_mb` MB are free.
const DISK_MB: u64 = 48;
const CONFIG: &str = "[storage]\nfree_min_mb = 16\n";

/// A small disk that is unmounted on drop.
struct SmallDisk(PathBuf);

impl SmallDisk {
    /// Mounts a disk. If this is not permitted, prints the reason and returns None.
    fn mount(at: &Path) -> Option<Self> {
        fs::create_dir_all(at).expect("the directory can be created");
        let mut mount = Command::new("mount");
        mount.args(["-t", "tmpfs", "-o", &format!("size={DISK_MB}m"), "tmpfs"]).arg(at);
        let done = mount.output().expect("`mount` can be run");
        if done.status.success() {
            return Some(Self(at.to_owned()));
        }
        let why = String::from_utf8_lossy(&done.stderr).into_owned();
        assert!(std::env::var_os("BRIGADE_NEEDS_ROOT").is_none(), "mounting is not permitted: {why}");
        println!("skipped, because the test can't mount a small disk: {why}");
        None
    }

    fn ballast(&self) -> PathBuf {
        self.0.join("ballast")
    }

    /// Fills the disk until only `mb` MB are free.
    fn fill_until_free(&self, mb: u64) {
        let _ = fs::remove_file(self.ballast());
        let free = rustix::fs::statvfs(&self.0).map(|s| s.f_bavail * s.f_frsize).expect("the free space can be read");
        let mut file = File::create(self.ballast()).expect("the file can be created");
        let chunk = [7; 4096];
        let chunks = if mb == 0 { u64::MAX } else { free.saturating_sub(mb << 20) / 4096 };
        // Writes are expected to fail once the disk is full.
        let _ = (0..chunks).try_for_each(|_| file.write_all(&chunk));
    }

    /// Fills the disk again, in case the replica has freed space by deleting old files.
    fn top_up(&self) {
        let mut file = File::options().append(true).open(self.ballast()).expect("the ballast file was already created");
        while file.write_all(&[7; 4096]).is_ok() {}
    }

    fn make_room(&self) {
        fs::remove_file(self.ballast()).expect("the file can be removed");
    }
}

impl Drop for SmallDisk {
    fn drop(&mut self) {
        let _ = Command::new("umount").arg("--lazy").arg(&self.0).status();
    }
}

/// Starts a kitchen with three nodes. Node 1 has a small disk.
fn open() -> Option<(Cluster, SmallDisk)> {
    let mut kitchen = describe_kitchen(CONFIG);
    let disk = SmallDisk::mount(&kitchen.node(1).data_dir)?;
    kitchen.start(&[1, 2, 3]);
    kitchen.wait_until_ready(&[1, 2, 3]);
    Some((kitchen, disk))
}

fn make_leader(kitchen: &Cluster, node: u64) {
    wait_for(&format!("node {node} to take charge"), || {
        let answer = kitchen.post(node, "/v1/cluster/transfer", serde_json::json!({ "to": node }));
        (answer.status == 200 && kitchen.leader() == node).then_some(())
    });
}

#[test]
fn replica_with_full_disk_stops_and_catches_up_later() {
    let Some((mut kitchen, disk)) = open() else { return };
    let ledger = Ledger::default();
    let load = Load::start(&kitchen, &ledger, 4);
    wait_for_orders(&ledger, 20);
    disk.fill_until_free(0);
    let wait_for_exit = |kitchen: &mut Cluster| {
        wait_for("node 1 to exit", || {
            disk.top_up();
            kitchen.node(1).exit_code()
        });
        kitchen.node(1).wait_for_exit()
    };
    let (code, message) = wait_for_exit(&mut kitchen);
    println!("{code}: {message}");
    assert_eq!(code, 1, "a full disk must be reported as a temporary error: {message}");
    assert!(message.contains("No space left on device"), "{message}");
    let before = ledger.len();
    wait_for_orders(&ledger, before + 50);
    // While the disk is still full, the replica must stop again, either during startup or soon afterwards.
    kitchen.node(1).start();
    let (code, message) = wait_for_exit(&mut kitchen);
    println!("{code}: {message}");
    let says_why = ["full: free some space", "No space left on device"].iter().any(|words| message.contains(words));
    assert!(code == 1 && says_why, "{code}: {message}");
    disk.make_room();
    kitchen.start(&[1]);
    load.end(&kitchen);
    kitchen.wait_until_ready(&[1, 2, 3]);
    assert_nothing_lost(&kitchen, &[1, 2, 3], &ledger);
}

#[test]
fn leader_with_nearly_full_disk_hands_over_leadership() {
    let Some((mut kitchen, disk)) = open() else { return };
    make_leader(&kitchen, 1);
    disk.fill_until_free(8);
    let other = wait_for("another node to take charge", || Some(kitchen.leader()).filter(|leader| *leader != 1));
    let own = kitchen.get(1, "/v1/cluster").body;
    assert_eq!(own["storage"]["low"], true, "{own}");
    let ready = kitchen.get(1, "/readyz");
    let warning = ready.body["warnings"][0].as_str().unwrap_or_default().to_owned();
    assert!(ready.status == 200 && warning.contains("nearly full"), "{ready:?}");
    let metrics = kitchen.get(1, "/metrics").body;
    assert!(metrics.as_str().is_some_and(|page| page.contains("brigade_storage_low 1")), "{metrics}");
    wait_for("the node in charge to report the low disk space", || {
        let low = kitchen.get(other, "/v1/cluster").body["tenure"]["storage_low"].clone();
        (low == serde_json::json!([1])).then_some(())
    });
    kitchen.order(1, "forwarded");
    disk.make_room();
    wait_for("free space", || (kitchen.get(1, "/v1/cluster").body["storage"]["low"] == false).then_some(()));
    assert!(kitchen.node(1).exit_code().is_none());
}

/// Uses a single node, so that the leader can't react to low disk space by transferring leadership.
#[test]
fn kitchen_low_on_disk_space_refuses_only_new_orders() {
    let Some((kitchen, disk)) = open_single_node() else { return };
    kitchen.order(1, "before");
    disk.fill_until_free(8);
    let order = |id: &str| kitchen.put(1, &format!("/v1/orders/{id}"), serde_json::json!({ "items": ["margherita"] }));
    let refused = order("after");
    assert_eq!(
        (refused.status, &refused.body["type"]),
        (507, &"urn:brigade:problem:storage-low".into()),
        "{refused:?}"
    );
    assert_eq!(order("before").status, 200, "an existing order can be placed again with the same ID");
    let cancelled = kitchen.post(1, "/v1/orders/before/cancellation", serde_json::json!({}));
    assert_eq!(cancelled.status, 200, "an existing order can be cancelled: {cancelled:?}");
    assert_eq!(kitchen.get(1, "/v1/orders/after").status, 404);
    disk.make_room();
    assert_eq!(order("after").status, 201);
}

/// Starts a kitchen with a single node, which has a small disk.
fn open_single_node() -> Option<(Cluster, SmallDisk)> {
    let mut kitchen = describe_kitchen(CONFIG);
    kitchen.nodes.retain(|id, _| *id == 1);
    let disk = SmallDisk::mount(&kitchen.node(1).data_dir)?;
    kitchen.start(&[1]);
    kitchen.wait_until_ready(&[1]);
    Some((kitchen, disk))
}
