//! Runs the conformance checks against the adapter. The `--still` hook asks the machine whether it has stopped.

use brigade_conform::{Finding, Hand, Hands, Options, Report};
use brigade_net::tls::Dialer;
use brigade_protocol::signature::SigningKey;
use futures::future::join_all;

use crate::robot::arm::{Arm, FORMS};
use crate::robot::rig::Rig;

const STANDSTILL_RULES: [&str; 3] = ["R1.4", "R9.2", "R10.1"];

#[tokio::test]
async fn every_adapter_interface_reports_only_after_machine_has_stopped() {
    for report in join_all(FORMS.map(|form| check_adapter("robot.before_oven", form, "", &STANDSTILL_RULES))).await {
        assert!(report.failed().is_empty() && report.skipped().is_empty(), "{}", describe_report(&report));
    }
}

#[tokio::test]
async fn reporting_before_machine_stops_fails_conformance() {
    let rules = ["R9.2", "R10.1"];
    let report = check_adapter("robot.before_oven", "http", "stop = 'true'", &rules).await;
    assert_eq!(report.failed(), rules, "{}", describe_report(&report));
}

#[tokio::test]
async fn conveyor_rejects_wrong_travel_time_and_messages_from_other_clusters() {
    let belt =
        "status = 'cat sensor'\nlanes = [0, 1]\nconveyor = { travel_ms = 9000, spacing_ms = 9000, exit_ms = 9000 }";
    let report = check_adapter("oven", "http", belt, &["O4", "R2.12"]).await;
    assert!(report.failed().is_empty() && report.skipped().is_empty(), "{}", describe_report(&report));
}

#[tokio::test]
async fn oven_keeps_to_its_programs_and_arm_to_its_reach() {
    let oven = "status = 'cat sensor'\nlanes = [0, 1]\nprograms = ['450C', '320C']\nchangeover_ms = 3000";
    let checks = [
        check_adapter("oven", "http", oven, &["O5", "O6", "O7"]),
        check_adapter("robot.both", "lines", "reach = ['oven1']", &["M5", "G1", "G3"]),
    ];
    for report in join_all(checks).await {
        assert!(report.failed().is_empty() && report.skipped().is_empty(), "{}", describe_report(&report));
    }
}

#[tokio::test]
#[ignore = "takes minutes; `make long-adapter` runs it"]
async fn adapter_follows_every_rule_for_each_device_kind_and_interface() {
    let kinds =
        [("robot.before_oven", ""), ("robot.after_oven", ""), ("oven", "status = 'cat sensor'"), ("camera", "")];
    let check = async |(kind, more), form| {
        let report = check_adapter(kind, form, more, &[]).await;
        eprint!("{kind} --{form}, skipped {:?}\n{}", report.skipped(), report.summary());
        report
    };
    for report in join_all(kinds.into_iter().flat_map(|kind| FORMS.map(|form| check(kind, form)))).await {
        assert!(report.failed().is_empty(), "{}", describe_report(&report));
    }
}

fn describe_report(report: &Report) -> String {
    report.findings.iter().map(Finding::lines).collect()
}

async fn check_adapter(kind: &str, form: &str, more: &str, only: &[&str]) -> Report {
    let (arm, key) = (Arm::start(), "01".repeat(32).parse::<SigningKey>().unwrap());
    let device = format!("[[device]]\nid = 'arm'\nkind = '{kind}'\n{}{more}", arm.describe_form(form));
    let rig = Rig::start(&format!("hb_ms = 400\ncontroller_keys = ['{}']\n{device}", key.public_key()), "");
    rig.write_file("sensor", r#"{"occupied": []}"#);
    let options = Options {
        broker: rig.broker.url(),
        credentials: None,
        signing_key: Some(key),
        dialer: Dialer::plain(),
        kitchen: "k1".parse().unwrap(),
        device: "arm".parse().unwrap(),
        only: only.iter().map(ToString::to_string).collect(),
        patience_ms: 30_000,
    };
    brigade_conform::run(options, create_hands(rig, kind.starts_with("robot").then_some(arm)), None, |_| {})
        .await
        .unwrap()
}

fn create_hands(mut rig: Rig, arm: Option<Arm>) -> Hands {
    let sense = |lanes| Hand::Command(format!(r#"echo '{{"occupied": {lanes}}}' >{:?}"#, rig.path("sensor")));
    let (load, clear) = (sense("[0]"), sense("[]"));
    // Assume that the arm may be moving until it has received its first stop request. Checking `is_moving` is not enough, because a task
    // can be cancelled before the adapter has sent it to the arm.
    let may_move = |arm: &Arm| arm.is_moving() || arm.read_record().stops == 0;
    let watch = |arm: Arm| Hand::Call(Box::new(move || if may_move(&arm) { Err("moving".to_owned()) } else { Ok(()) }));
    let power_cycle = Hand::Call(Box::new(move || {
        rig.restart_adapter();
        Ok(())
    }));
    Hands { power_cycle, load, clear, still: arm.map(watch).unwrap_or_default() }
}
