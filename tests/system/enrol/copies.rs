//! Starts a second cluster with a complete copy of the configuration: the same node ID, signing key, broker user and client ID.

use super::*;

fn assert_copy_does_not_disrupt_production(kind: BrokerKind) {
    let site = Site::with_line();
    let (line, _processes) = site.open_kitchen(kind);
    let mut command = brigade(&["controller", "--config", &site.path("node1.toml")]);
    command.env("BRIGADE_DATA_DIR", site.path("copy"));
    command.env("BRIGADE_LISTEN_PEER", free_address()).env("BRIGADE_LISTEN_API", free_address());
    let _copy = Process::start(command, Path::new(&site.path("copy.log")));
    site.wait_for_log("copy.log", "so this cluster is not sending instructions");
    site.wait_for_incident("another_cluster");

    let read_boot = || site.ask(&["devices", "show", "robot1"])["boot"].clone();
    let boot = read_boot();
    assert!(site.cluster.block_on(async { line.crash(&"robot1".parse().unwrap()) }));
    wait_for("the robot to return to production", || (read_boot() != boot).then_some(()));
    site.complete_order();
    assert!(site.read("node1.log").matches("Lost the connection").count() <= 6, "the copy must back off");
}

#[test]
fn cloned_cluster_does_not_disrupt_production_with_mosquitto() {
    assert_copy_does_not_disrupt_production(BrokerKind::Mosquitto);
}

#[test]
fn cloned_cluster_does_not_disrupt_production_with_embedded_broker() {
    assert_copy_does_not_disrupt_production(BrokerKind::Embedded);
}
