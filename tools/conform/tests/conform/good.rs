//! Tests devices that follow every rule: simulated devices of every kind, and a Python robot written from the documentation alone.

use std::sync::Arc;

use brigade_conform::{Hand, Hands, Report};
use brigade_device_sim::line::{self, DeviceLine, Line, LineHandle};
use brigade_device_sim::sim::{Faults, Place};
use brigade_mqtt::broker::testing::AnyBroker;
use brigade_protocol::{DeviceId, DeviceKind};
use tokio_util::sync::CancellationToken;

use crate::python::Robot;
use crate::support::{failures, judge, judge_signed, reasons, signing_key};

/// Every kind of device, with the rules that must be skipped because they apply only to other kinds.
const KINDS: [(&str, DeviceKind, &[&str]); 5] = [
    ("before", DeviceKind::BeforeOven, &["O1", "O2", "O3", "O4", "R9.4", "R9.5", "R9.7", "R9.8", "R9.9"]),
    (
        "after",
        DeviceKind::AfterOven,
        &["G1", "G2", "O1", "O2", "O3", "O4", "R10.1", "R9.4", "R9.5", "R9.7", "R9.8", "R9.9"],
    ),
    ("oven", DeviceKind::Oven, &["G1", "G2", "O4", "R10.1", "R9.1", "R9.2", "R9.3"]),
    (
        "camera",
        DeviceKind::Camera,
        &["G1", "G2", "O1", "O2", "O3", "O4", "R10.2", "R10.3", "R5.6", "R9.4", "R9.5", "R9.7", "R9.8", "R9.9"],
    ),
    ("human", DeviceKind::Human, &["O1", "O2", "O3", "O4", "R5.6", "R9.4", "R9.5", "R9.7", "R9.8", "R9.9"]),
];

/// Rules that apply only to devices with programs or a reach.
const LAYOUT_RULES: [&str; 4] = ["G3", "O5", "O6", "O7"];

/// Rules that apply only to robots that declare `home`.
const HOME_RULES: [&str; 2] = ["R13.2", "R13.3"];

/// Starts a single simulated device.
fn start_device(kitchen: &str, broker: &str, kind: DeviceKind) -> LineHandle {
    let mut line = Line::built_in(kitchen.parse().unwrap(), vec![broker.to_owned()]);
    (line.hb_ms, line.speed_pct) = (200, 5_000);
    line.controller_keys = vec![signing_key().public_key()];
    let zone = Some("line-a".parse().unwrap());
    let id: DeviceId = "device1".parse().unwrap();
    let (lanes, stages, faults) = (vec![0], vec![], Faults::default());
    line.devices = vec![DeviceLine { id, kind, lanes, stages, zone, faults, ..line.devices.remove(0) }];
    line::start(line, CancellationToken::new()).unwrap()
}

/// Returns callbacks that perform the manual steps, such as power cycling, on a simulated device.
fn hands(line: &Arc<LineHandle>) -> Hands {
    let id: DeviceId = "device1".parse().unwrap();
    let call = |deed: fn(&LineHandle, &DeviceId) -> Result<(), String>| {
        let (line, id) = (line.clone(), id.clone());
        Hand::Call(Box::new(move || deed(&line, &id)))
    };
    Hands {
        power_cycle: call(|line, id| line.crash(id).then_some(()).ok_or("it has no power".to_owned())),
        load: call(|line, id| {
            let put = line.world().put(Place::new(id.clone(), 0), "something".parse().unwrap());
            put.map_err(|mishap| format!("{mishap:?}"))
        }),
        clear: call(|line, id| line.clear(id, 0).map(drop).ok_or("the slot was already empty".to_owned())),
        still: call(|_, _| Ok(())),
    }
}

fn assert_conforms(name: &str, report: &Report, other_kinds: &[&str]) {
    assert!(report.failed().is_empty(), "{name}:\n{}", failures(report));
    let mut skipped = report.skipped();
    skipped.sort_unstable();
    let mut expected = other_kinds.to_vec();
    expected.sort_unstable();
    assert_eq!(skipped, expected, "{name}:\n{}", reasons(report));
}

/// The simulated devices and the Python robot share one test, so that they run in parallel even with only two cores. The test takes 90 s,
/// most of which is spent waiting to confirm that forbidden events don't occur.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "takes 90 s and may fail on a busy machine; `make long-conform` runs it"]
async fn simulated_devices_and_python_robot_follow_every_rule() {
    futures::future::join(judge_simulated_devices(), judge_robot()).await;
}

#[tokio::test]
async fn device_with_keys_ignores_forgeries_and_replays() {
    for broker in AnyBroker::all() {
        let _line = start_device("signed", &broker.url(), DeviceKind::Camera);
        let report = judge_signed(&broker.url(), "signed", "device1", Hands::default(), &["R12", "R2.11"]).await;
        assert_conforms(broker.name(), &report, &[]);
    }
}

async fn judge_simulated_devices() {
    let brokers = AnyBroker::all();
    let pairs = brokers.iter().flat_map(|broker| KINDS.map(|kind| (broker, kind)));
    let judged = pairs.map(|(broker, (name, kind, other_kinds))| async move {
        let line = Arc::new(start_device(name, &broker.url(), kind));
        let report = judge_signed(&broker.url(), name, "device1", hands(&line), &[]).await;
        (
            format!("{name} over {}", broker.name()),
            report,
            [other_kinds, if kind.is_robot() { &[] } else { &HOME_RULES }].concat(),
        )
    });
    for (name, report, other_kinds) in futures::future::join_all(judged).await {
        eprintln!("{name}: {}", report.summary());
        assert_conforms(&name, &report, &[&other_kinds[..], &LAYOUT_RULES].concat());
    }
}

async fn judge_robot() {
    let brokers = AnyBroker::all();
    let judged = brokers.iter().map(|broker| async {
        let url = broker.url();
        let hands =
            Hands { power_cycle: power_cycle_robot(&url), still: Hand::Call(Box::new(|| Ok(()))), ..Hands::default() };
        judge(&url, "python", "robot9", hands).await
    });
    let reports = futures::future::join_all(judged).await;
    for (broker, report) in brokers.iter().zip(&reports) {
        // The robot does not verify signatures or cluster IDs.
        assert_conforms(
            broker.name(),
            report,
            &[KINDS[0].2, &LAYOUT_RULES, &HOME_RULES, &["R2.12", "R12.1", "R12.2", "R12.3", "R12.4"]].concat(),
        );
    }
}

/// Starts the Python robot, and returns a callback that restarts it.
fn power_cycle_robot(url: &str) -> Hand {
    let url = url.to_owned();
    let mut robot = Some(Robot::start(&url, "python", "robot9"));
    Hand::Call(Box::new(move || {
        drop(robot.take());
        robot = Some(Robot::start(&url, "python", "robot9"));
        Ok(())
    }))
}
