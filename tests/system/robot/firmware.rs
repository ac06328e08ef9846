//! Tests the device library's minimal example.

#[path = "../../../crates/device/examples/camera.rs"]
#[expect(dead_code, reason = "the test replaces `main`")]
mod example;

use brigade_device::runtime::{Options, Runtime};
use brigade_mqtt::broker;
use brigade_mqtt::broker::Broker;
use brigade_protocol::Action;
use tokio_util::sync::CancellationToken;

use crate::robot::session_controller::{Controller, task};

#[tokio::test]
async fn example_camera_reads_verdict_from_pin() {
    let (broker, dir) = (Broker::start(broker::Options::loopback()).unwrap(), tempfile::tempdir().unwrap());
    let options = Options::new("k1".parse().unwrap(), "eye".parse().unwrap(), vec![broker.url()]);
    let (mut controller, pin) = (Controller::connect(&broker.url(), &options.kitchen).await, dir.path().join("pin"));
    tokio::spawn(Runtime::new(example::Camera(pin.clone(), vec![]), options).run(CancellationToken::new()));
    assert_eq!(controller.run_action("eye", Action::Inspect).await.code, "UNSURE");
    for (level, verdict) in [("0", "FAIL"), ("1", "PASS")] {
        std::fs::write(&pin, level).unwrap();
        assert_eq!(controller.run_task("eye", task(level, Action::Inspect, 1)).await.code, verdict);
    }
}
