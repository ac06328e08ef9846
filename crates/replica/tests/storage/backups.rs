//! Tests two kinds of backup: one taken from a running kitchen, and one taken from the only surviving data directory. Each backup is
//! restored as a new cluster. Replicas of the old cluster must not be able to join the new one.

use std::fs::{self, File};
use std::path::{Path, PathBuf};

use brigade_kitchen::orders::order;
use brigade_kitchen::recipe::built_in_menu;
use brigade_kitchen::{Command, NewOrder, OrderId, Reply};
use brigade_replica::RaftNode;
use brigade_replica::backup::{Error, Restored, of_directory, restore, verify};

use super::support::{Cluster, wait_for, with_long_lease};

fn id(name: &str) -> OrderId {
    name.parse().unwrap()
}

fn place(name: &str) -> Command {
    let item = "margherita".parse().unwrap();
    Command::PlaceOrder(NewOrder::new(id(name), vec![item]))
}

async fn propose(cluster: &Cluster, command: Command) -> u64 {
    let done = cluster.leader().await.propose(command, None).await.unwrap();
    assert!(!matches!(done.reply, Reply::Refused(_)), "{:?}", done.reply);
    done.index
}

/// Starts a kitchen with a menu, one cancelled order and one open order.
async fn kitchen() -> Cluster {
    fill(Cluster::start(3, |_| ()).await).await
}

async fn fill(cluster: Cluster) -> Cluster {
    cluster.write().await;
    for recipe in built_in_menu() {
        propose(&cluster, Command::PutRecipe { recipe }).await;
    }
    propose(&cluster, place("cancelled")).await;
    propose(&cluster, Command::CancelOrder { order: id("cancelled"), reason: "a test".to_owned() }).await;
    let last = propose(&cluster, place("open")).await;
    cluster.wait_until_applied(last).await;
    cluster
}

fn copy_of(node: &RaftNode, dir: &Path) -> PathBuf {
    let path = dir.join("copy");
    node.back_up(File::create(&path).unwrap()).unwrap().sync_all().unwrap();
    path
}

/// Restores the backup on the first node of a new cluster.
async fn restored(copy: &Path, incarnation: Option<u32>) -> (Cluster, Restored) {
    let cluster = Cluster::reserve(3, |_| ()).await;
    let restored = restore(copy, &cluster.options(1), incarnation, &[]).unwrap();
    (cluster, restored)
}

async fn wait_until_archived(node: &RaftNode, name: &str) {
    let found = || node.archive_get(&order::archive_key(&id(name))).unwrap();
    wait_for("the archived order", found).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn kitchen_is_restored_from_backup_on_three_replicas() {
    let (dir, mut old) = (tempfile::tempdir().unwrap(), kitchen().await);
    let copy = copy_of(&old.follower().await, dir.path());
    let epoch = old.leader().await.with_kitchen(|k| k.epoch());
    // This order is placed after the backup was taken, so the restored kitchen does not have it. Even so, that kitchen must not reuse the
    // order's number.
    let lost = propose(&old, place("lost")).await;
    old.stop_all().await;

    let summary = verify(&copy).unwrap();
    assert_eq!((summary.open_orders, summary.archived_orders, summary.kitchen.as_str()), (1, 1, "test"));
    let (mut new, made) = restored(&copy, None).await;
    assert_eq!((made.copy, made.incarnation), (summary, epoch.incarnation() + 1));
    for node in 1..=3 {
        new.run(node).await.unwrap();
    }
    let charge = new.write().await;
    let Reply::InCharge { epoch: raised } = charge.reply else { panic!("{:?}", charge.reply) };
    assert!(raised > epoch && raised.incarnation() == made.incarnation);
    assert!(charge.index > lost + 1_000_000, "IDs assigned after the backup must not be reused");
    propose(&new, place("new")).await;
    let last = propose(&new, Command::CancelOrder { order: id("open"), reason: "a test".to_owned() }).await;
    new.wait_until_applied(last).await;
    let leader = new.leader().await;
    for node in 1..=3 {
        let node = new.node(node);
        assert_eq!(*node.kitchen(), *leader.kitchen());
        wait_until_archived(node, "cancelled").await;
        wait_until_archived(node, "open").await;
        assert!(node.with_kitchen(|k| k.order(&id("lost")).is_none() && k.order(&id("new")).is_some()));
    }
    new.stop_all().await;
    // The restored kitchen can be stopped and started like any other.
    for node in 1..=3 {
        new.run(node).await.unwrap();
    }
    new.write().await;
    new.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn directory_from_before_restore_is_rejected() {
    let (dir, mut old) = (tempfile::tempdir().unwrap(), kitchen().await);
    let copy = copy_of(&old.leader().await, dir.path());
    for n in 0..20 {
        propose(&old, place(&format!("after-{n}"))).await;
    }
    old.stop_all().await;
    let (mut new, _) = restored(&copy, None).await;
    // Simulates an operator who forgot to empty the directory of the third node.
    copy_directory(&old.dir(3), &new.dir(3));
    // An empty node adopts the cluster lineage of the first replica that contacts it. Node 3 still has its old data, so it must not be
    // started until node 2 has joined the new cluster.
    new.run(1).await.unwrap();
    new.run(2).await.unwrap();
    new.write().await;
    new.run(3).await.unwrap();
    let rejection = || new.node(3).is_member_missing().then_some(());
    wait_for("the other nodes to reject node 3", rejection).await;
    let last = new.write().await;
    assert_ne!(new.leader().await.node_id(), 3);
    assert!(new.node(3).applied_index() < last.index && !new.node(3).is_leading());
    new.stop(3).await;
    fs::remove_dir_all(new.dir(3)).unwrap();
    new.run(3).await.unwrap();
    new.wait_until_applied(last.index).await;
    new.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn kitchen_is_restored_from_single_surviving_data_directory() {
    let (dir, mut old) = (tempfile::tempdir().unwrap(), kitchen().await);
    for n in 0..50 {
        // A proposal needs only a majority, and the survivor might not be part of it.
        old.wait_until_applied(propose(&old, place(&format!("late-{n}"))).await).await;
    }
    old.stop_all().await;
    let (left, copy) = (old.dir(2), dir.path().join("copy"));
    let before = files(&left);
    let notes = of_directory(&left, &copy, None).unwrap();
    assert_eq!((notes, files(&left)), (vec![], before), "the directory is not modified");
    assert_eq!(verify(&copy).unwrap().open_orders, 51);
    let (mut new, _) = restored(&copy, Some(40)).await;
    for node in 1..=3 {
        new.run(node).await.unwrap();
    }
    let Reply::InCharge { epoch } = new.write().await.reply else { panic!("no node is in charge") };
    assert_eq!(epoch.incarnation(), 40);
    assert!(new.leader().await.with_kitchen(|k| k.order(&id("late-49")).is_some()));
    new.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn backup_of_directory_includes_unapplied_entries() {
    let (dir, mut old) = (tempfile::tempdir().unwrap(), fill(Cluster::start_killable(3, with_long_lease).await).await);
    let leader = old.leader().await;
    let (node, applied) = (leader.node_id(), leader.applied_index());
    for id in (1..=3).filter(|id| *id != node) {
        old.stop(id).await;
    }
    // The leader still has its lease, so it stores the next entry. No other replica will acknowledge it.
    let alone = leader.clone();
    let lost = tokio::spawn(async move { alone.propose(place("stored"), None).await });
    wait_for("the entry to be stored", || leader.status().last_log.filter(|last| *last > applied)).await;
    assert_eq!(leader.applied_index(), applied);
    drop(leader);
    old.stop_all().await;
    let _ = lost.await;
    let copy = dir.path().join("copy");
    of_directory(&old.dir(node), &copy, None).unwrap();
    assert_eq!(verify(&copy).unwrap().open_orders, 2);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn invalid_restore_is_rejected_and_writes_nothing() {
    let (dir, mut old) = (tempfile::tempdir().unwrap(), kitchen().await);
    let copy = copy_of(&old.leader().await, dir.path());
    old.stop_all().await;
    let new = Cluster::reserve(3, |_| ()).await;
    let good = new.options(1);
    let refusal =
        |options: &brigade_replica::Options, incarnation| restore(&copy, options, incarnation, &[]).unwrap_err();
    assert!(matches!(refusal(&new.options(2), None), Error::NotFirst { node: 2, first: 1 }));
    assert!(matches!(refusal(&good, Some(1)), Error::Incarnation { given: 1, above: 1 }));
    let foreign = brigade_replica::Options { cluster: "other".to_owned(), ..good.clone() };
    assert!(matches!(refusal(&foreign, None), Error::OtherKitchen { .. }));
    assert!(!good.data_dir.exists());
    assert!(matches!(refusal(&old.options(1), None), Error::NotEmpty { .. }));
    let bytes = fs::read(&copy).unwrap();
    for at in (0..bytes.len()).step_by(61) {
        let mut bad = bytes.clone();
        bad[at] ^= 4;
        fs::write(&copy, &bad).unwrap();
        assert!(matches!(refusal(&good, None), Error::Damaged { .. }), "byte {at}");
        fs::write(&copy, &bytes[..at]).unwrap();
        assert!(matches!(refusal(&good, None), Error::Damaged { .. }), "cut at {at}");
    }
    assert!(!good.data_dir.exists());
    fs::write(&copy, &bytes).unwrap();
    fs::create_dir_all(good.data_dir.join("lost+found")).unwrap();
    restore(&copy, &good, None, &[]).expect("a new volume counts as empty");
}

fn files(dir: &Path) -> Vec<(PathBuf, u64)> {
    let mut found = Vec::new();
    for entry in fs::read_dir(dir).unwrap() {
        let entry = entry.unwrap();
        match entry.file_type().unwrap().is_dir() {
            true => found.extend(files(&entry.path())),
            false => found.push((entry.path(), entry.metadata().unwrap().len())),
        }
    }
    found.sort();
    found
}

fn copy_directory(from: &Path, to: &Path) {
    fs::create_dir_all(to).unwrap();
    for entry in fs::read_dir(from).unwrap() {
        let entry = entry.unwrap();
        let target = to.join(entry.file_name());
        match entry.file_type().unwrap().is_dir() {
            true => copy_directory(&entry.path(), &target),
            false => drop(fs::copy(entry.path(), target).unwrap()),
        }
    }
}
