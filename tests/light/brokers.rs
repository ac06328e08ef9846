//! Tests a node beside a second broker that can't carry large messages.

use std::io::{Read, Write};
use std::net::TcpListener;

use brigade_mqtt::broker::{Broker, Options};
use brigade_testkit::link::Link;
use brigade_testkit::process::{Kitchen, wait_for};

/// Starts a node with its own broker, and a second one behind the link.
fn open_kitchen(link: &Link) -> Kitchen {
    let mut kitchen = Kitchen::open();
    let path = kitchen.dir.path().join("node.toml");
    let mut config: toml::Table = std::fs::read_to_string(&path).unwrap().parse().unwrap();
    config["brokers"].as_array_mut().unwrap().push(format!("mqtt://127.0.0.1:{}", link.port).into());
    std::fs::write(path, config.to_string()).unwrap();
    kitchen.restart();
    kitchen
}

fn wait_for_second_broker(kitchen: &Kitchen, is_connected: bool) {
    wait_for(&format!("the second broker's `connected` to be {is_connected}"), || {
        (kitchen.get("/v1/cluster").body["tenure"]["brokers"][1]["connected"] == is_connected).then_some(())
    });
}

/// Plays a broker that announces a packet limit of 1,024 bytes, and returns its address.
fn start_small_broker() -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    std::thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            let _ = stream.read_exact(&mut [0]);
            let _ = stream.write_all(&[0x20, 8, 0, 0, 5, 0x27, 0, 0, 4, 0]);
            let _ = stream.read_to_end(&mut Vec::new());
        }
    });
    address
}

#[test]
fn broker_with_low_packet_limit_is_a_problem_until_it_is_corrected() {
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let link = runtime.block_on(Link::to(&start_small_broker()));
    let kitchen = open_kitchen(&link);
    let is_listed = || kitchen.get("/v1/cluster/backups").body["problems"].to_string().contains("upkeep.broker_unfit");
    wait_for("the problem", || is_listed().then_some(()));
    wait_for("the warning", || kitchen.log_text().contains("packets of 65536 bytes instead of 1024").then_some(()));

    let broker = Broker::start(Options::loopback()).unwrap();
    link.redirect(&broker.address().to_string());
    wait_for_second_broker(&kitchen, true);
    wait_for("the end of the problem", || (!is_listed()).then_some(()));
}

#[test]
fn node_stays_away_from_broker_that_has_hung_until_large_packets_pass() {
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let broker = Broker::start(Options::loopback()).unwrap();
    let link = runtime.block_on(Link::to(&broker.address().to_string()));
    let kitchen = open_kitchen(&link);
    wait_for_second_broker(&kitchen, true);

    link.limit_packets(1_400);
    // This stands for the first large instruction.
    link.silence();
    wait_for("the warning", || kitchen.log_text().contains("check the network's MTU").then_some(()));
    wait_for_second_broker(&kitchen, false);

    link.limit_packets(usize::MAX);
    wait_for_second_broker(&kitchen, true);
}
