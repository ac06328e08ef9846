//! `brigade-conform`: acts as the controller of one device, and checks the device against every rule in docs/devices/protocol.md.
//!
//! It uses the same protocol and MQTT libraries as the controller, but not the device library: like a real controller, it sees only the
//! device's messages. Each rule has either a check or a reason why it can't be checked externally. `coverage` below verifies that no rule
//! is missing.
//!
//! The tool must not interfere with a real controller, so it stops as soon as it detects one.

mod bench;
mod checks;
mod connections;
mod hands;
mod interruptions;
mod lateness;
mod report;
mod rules;
mod seen;
mod watch;
mod work;

use std::collections::BTreeSet;

pub use self::checks::Slot;
pub use self::hands::{Hand, Hands, StepCallback};
pub use self::report::{Finding, Report, Verdict};
pub use self::rules::{Rule, rules};

use self::bench::Bench;
use self::checks::Check;
use brigade_host::clock;
use brigade_mqtt as mqtt;
use brigade_net::tls::Dialer;
use brigade_protocol::signature::SigningKey;
use brigade_protocol::{DeviceId, Epoch, Id, Millis};

/// The device to check, and how to reach it.
#[derive(Clone, Debug)]
pub struct Options {
    /// Broker that the device uses.
    pub broker: String,
    /// User name and password, if the broker requires them.
    pub credentials: Option<(String, String)>,
    /// Key for signing all messages. If None, the signature checks are skipped.
    pub signing_key: Option<SigningKey>,
    /// TLS settings, if the broker uses TLS.
    pub dialer: Dialer,
    pub kitchen: Id,
    pub device: DeviceId,
    /// Rule IDs or prefixes, such as `R4.2`, `R4` or `O`. If empty, all rules are checked.
    pub only: Vec<String>,
    /// Maximum time to wait for the device's first message.
    pub patience_ms: Millis,
}

/// An error that prevents the run from producing a report.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The broker can't be reached, or the connection was lost.
    #[error("can't use the broker: {0}")]
    Broker(#[from] mqtt::Error),
    /// The device did not send the expected messages, or they were malformed.
    #[error("can't test device {device}: expected {expected}; received: {came}")]
    Absent {
        device: DeviceId,
        /// Messages that were expected.
        expected: String,
        /// Messages that were received.
        came: String,
    },
    /// Another controller is active in the kitchen.
    #[error(
        "another controller is active in kitchen {kitchen}, with epoch {epoch}: choose a kitchen name that no other controller uses"
    )]
    Busy {
        kitchen: Id,
        /// Epoch of the other controller.
        epoch: Epoch,
    },
    /// The rule does not exist.
    #[error("unknown rule {0:?}: see `brigade-conform --list`")]
    NoRule(String),
}

/// Reason why a check stopped early.
#[derive(Debug)]
enum Stop {
    /// The device broke the rule.
    Failed { expected: String, came: String },
    /// The rule can't be tested on this device.
    Skipped(String),
    /// The run can't continue.
    Broken(Error),
}

impl From<Error> for Stop {
    fn from(error: Error) -> Self {
        Self::Broken(error)
    }
}

/// Fails the check if `is_so` is false. The `otherwise` closure returns descriptions of the expected and the actual behaviour.
fn expect(is_so: bool, otherwise: impl FnOnce() -> (String, String)) -> Result<(), Stop> {
    if is_so {
        return Ok(());
    }
    let (expected, came) = otherwise();
    Err(Stop::Failed { expected, came })
}

/// Skips the check for the given reason.
fn skip<T>(why: impl Into<String>) -> Result<T, Stop> {
    Err(Stop::Skipped(why.into()))
}

/// Returns all rules. Each rule that can't be checked externally comes with an explanation.
pub fn list() -> Vec<(Rule, Option<&'static str>)> {
    let reason = |rule: &Rule| checks::NOT_CHECKABLE.iter().find(|(id, _)| *id == rule.id).map(|(_, why)| *why);
    rules().into_iter().map(|rule| (rule.clone(), reason(&rule))).collect()
}

/// Checks the device against the selected rules. Calls `tell` with each finding as soon as that finding is available.
/// If a slot is given, a robot also reaches into it.
pub async fn run(
    options: Options,
    hands: Hands,
    slot: Option<Slot>,
    mut tell: impl FnMut(&Finding),
) -> Result<Report, Error> {
    let asked = asked(&options.only)?;
    let begun = clock::boottime_ms();
    let mut bench = Bench::connect(options, hands).await?;
    bench.transfer_slot = slot;
    let mut findings = Vec::new();
    let checked: Vec<&Check> = checks::ALL.iter().filter(|check| asked.iter().any(|r| r.id == check.rule)).collect();
    for check in checked {
        let rule =
            asked.iter().find(|rule| rule.id == check.rule).expect("every selected check belongs to a requested rule");
        let finding = try_rule(&mut bench, check, rule).await?;
        tell(&finding);
        findings.push(finding);
    }
    for rule in &asked {
        if let Some((_, why)) = checks::NOT_CHECKABLE.iter().find(|(id, _)| *id == rule.id) {
            findings.push(Finding::new(rule, Verdict::NotCheckable { reason: (*why).to_owned() }, 0));
        }
    }
    let report = report(&bench, in_order(findings, &asked), clock::boottime_ms() - begun);
    let _ = bench.reset_device().await;
    bench.close().await;
    Ok(report)
}

/// Sorts findings by rule, in specification order.
fn in_order(mut findings: Vec<Finding>, asked: &[Rule]) -> Vec<Finding> {
    findings.sort_by_key(|finding| asked.iter().position(|rule| rule.id == finding.rule));
    findings
}

fn asked(only: &[String]) -> Result<Vec<Rule>, Error> {
    let all = rules();
    let is_family = |rule: &Rule, name: &String| name.len() == 1 && rule.id.starts_with(name.as_str());
    let is_named = |rule: &Rule, name: &String| {
        rule.id == *name || rule.id.starts_with(&format!("{name}.")) || is_family(rule, name)
    };
    if let Some(unknown) = only.iter().find(|name| !all.iter().any(|rule| is_named(rule, name))) {
        return Err(Error::NoRule(unknown.clone()));
    }
    Ok(all.into_iter().filter(|rule| only.is_empty() || only.iter().any(|name| is_named(rule, name))).collect())
}

/// Maximum number of attempts per rule. A failed check is retried only if this tool's own timers fired late.
const TRIES: u32 = 6;

/// Checks one rule on an idle device. Retries a failed check if this tool's own timers fired late, because the delay may have caused the
/// failure.
async fn try_rule(bench: &mut Bench, check: &Check, rule: &Rule) -> Result<Finding, Error> {
    let begun = clock::boottime_ms();
    let mut verdict = judge_once(bench, check).await?;
    for _ in 1..TRIES {
        if !(matches!(verdict, Verdict::Failed { .. }) && bench.is_late()) {
            break;
        }
        match judge_once(bench, check).await? {
            // A skipped retry says nothing about the device, so the failure stands.
            Verdict::Skipped { .. } => break,
            retried => verdict = retried,
        }
    }
    Ok(Finding::new(rule, verdict, clock::boottime_ms() - begun))
}

async fn judge_once(bench: &mut Bench, check: &Check) -> Result<Verdict, Error> {
    match try_once(bench, check).await {
        Ok(()) => Ok(Verdict::Passed),
        Err(Stop::Failed { expected, came }) => Ok(Verdict::Failed { expected, came, trace: bench.trace() }),
        Err(Stop::Skipped(reason)) => Ok(Verdict::Skipped { reason }),
        Err(Stop::Broken(error)) => Err(error),
    }
}

async fn try_once(bench: &mut Bench, check: &Check) -> Result<(), Stop> {
    bench.clear_trace();
    match bench.reset_device().await {
        Ok(()) => {
            bench.clear_trace();
            (check.run)(bench).await
        }
        Err(Stop::Failed { expected, came }) => {
            skip(format!("the device could not be reset before this check: expected {expected}; received: {came}"))
        }
        Err(stop) => Err(stop),
    }
}

fn report(bench: &Bench, findings: Vec<Finding>, took_ms: u64) -> Report {
    let facts = bench.facts();
    let kind = serde_json::to_value(facts.kind).ok().and_then(|kind| kind.as_str().map(str::to_owned));
    Report {
        device: bench.options.device.to_string(),
        kind: kind.unwrap_or_default(),
        model: facts.model.clone(),
        firmware: facts.fw.clone(),
        findings,
        took_ms,
    }
}

/// Checks that every rule in the specification is listed exactly once, either with a check or as not checkable. Also checks that no unknown
/// rules are listed.
pub fn coverage() -> Result<(), String> {
    let ids: BTreeSet<String> = rules().into_iter().map(|rule| rule.id).collect();
    let mut covered = BTreeSet::new();
    let names = checks::ALL.iter().map(|check| check.rule).chain(checks::NOT_CHECKABLE.iter().map(|(id, _)| *id));
    for name in names {
        if !covered.insert(name.to_owned()) {
            return Err(format!("{name} is listed twice"));
        }
    }
    let missing: Vec<&String> = ids.difference(&covered).collect();
    let unknown: Vec<&String> = covered.difference(&ids).collect();
    if missing.is_empty() && unknown.is_empty() {
        return Ok(());
    }
    Err(format!("rules without a check: {missing:?}; rules not found in docs/devices/protocol.md: {unknown:?}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_rule_is_checked_or_listed_as_not_checkable() {
        coverage().unwrap_or_else(|why| panic!("{why}"));
    }

    #[test]
    fn rules_are_selected_by_id_or_prefix() {
        let ids = |only: &str| asked(&[only.to_owned()]).map(|rules| rules.len());
        assert_eq!(ids("R4.2").ok(), Some(1));
        assert!(ids("R4").is_ok_and(|count| count > 5));
        assert_eq!(ids("R1").ok(), Some(4), "R10 does not belong to R1");
        assert_eq!(ids("G").ok(), Some(3));
        assert!(ids("R99").is_err() && ids("x").is_err());
    }
}
