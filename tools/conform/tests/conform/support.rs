//! Helpers that run the conformance checks through the test broker.

use brigade_conform::{Error, Finding, Hands, Options, Report, Verdict, run};
use brigade_net::tls::Dialer;
use brigade_protocol::signature::SigningKey;
use brigade_protocol::{DeviceId, Id};

/// Checks a device against all rules.
pub async fn judge(broker: &str, kitchen: &str, device: &str, hands: Hands) -> Report {
    let judged = try_to_judge(broker, kitchen, device, hands, &[]).await;
    judged.unwrap_or_else(|error| panic!("{device} of {kitchen}: {error}"))
}

/// Checks a device against the given rules, or against all rules if the list is empty.
pub async fn try_to_judge(
    broker: &str,
    kitchen: &str,
    device: &str,
    hands: Hands,
    only: &[&str],
) -> Result<Report, Error> {
    run(options(broker, kitchen, device, only), hands, None, |_: &Finding| {}).await
}

pub fn signing_key() -> SigningKey {
    "01".repeat(32).parse().unwrap()
}

/// Like `try_to_judge`, but signs all messages with `signing_key`.
pub async fn judge_signed(broker: &str, kitchen: &str, device: &str, hands: Hands, only: &[&str]) -> Report {
    let options = Options { signing_key: Some(signing_key()), ..options(broker, kitchen, device, only) };
    run(options, hands, None, |_: &Finding| {}).await.unwrap_or_else(|error| panic!("{device} of {kitchen}: {error}"))
}

fn options(broker: &str, kitchen: &str, device: &str, only: &[&str]) -> Options {
    Options {
        broker: broker.to_owned(),
        credentials: None,
        signing_key: None,
        dialer: Dialer::plain(),
        kitchen: kitchen.parse::<Id>().unwrap(),
        device: device.parse::<DeviceId>().unwrap(),
        only: only.iter().map(|id| (*id).to_owned()).collect(),
        patience_ms: 30_000,
    }
}

/// Returns the findings for failed rules as text.
pub fn failures(report: &Report) -> String {
    let is_failed = |finding: &&Finding| matches!(finding.verdict, Verdict::Failed { .. });
    report.findings.iter().filter(is_failed).map(Finding::lines).collect()
}

/// Returns the findings for skipped rules as text, including the reasons.
pub fn reasons(report: &Report) -> String {
    let is_skipped = |finding: &&Finding| matches!(finding.verdict, Verdict::Skipped { .. });
    report.findings.iter().filter(is_skipped).map(Finding::lines).collect()
}
