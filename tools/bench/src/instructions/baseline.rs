//! The recorded counts, each with the reason for its last change.

use std::collections::BTreeMap;
use std::num::NonZeroU64;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use anyhow::{Context, Result, ensure};
use serde::{Deserialize, Serialize};

pub(super) const TOLERANCE_PERCENT: u64 = 5;

pub(super) struct Baseline(BTreeMap<String, Record>);

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Record {
    instructions: NonZeroU64,
    reason: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Verdict {
    /// Within the tolerance. Such a count is never recorded, so that small rises add up.
    Same,
    Lower,
    Higher,
    Unrecorded,
}

pub(super) fn parse_reason(text: &str) -> Result<String> {
    ensure!(!text.trim().is_empty(), "the reason is empty: say why the count has changed");
    Ok(text.trim().to_owned())
}

impl Baseline {
    pub fn read(file: &Path) -> Result<Self> {
        let read = || Self::parse(brigade_host::input::read_text(file)?.as_bytes());
        read().with_context(|| format!("read the counts in {}", file.display()))
    }

    fn parse(json: &[u8]) -> Result<Self> {
        let records: BTreeMap<String, Record> = brigade_api::json::parse(json)?;
        for (name, record) in &records {
            parse_reason(&record.reason).with_context(|| name.clone())?;
        }
        Ok(Self(records))
    }

    /// Replaces the file in one step.
    pub fn write(&self, file: &Path) -> Result<()> {
        let write = || {
            let json = serde_json::to_string_pretty(&self.0)? + "\n";
            brigade_host::files::replace(&file.canonicalize()?, json, file.metadata()?.permissions().mode())
        };
        write().with_context(|| format!("write the counts to {}", file.display()))
    }

    pub fn judge_count(&self, name: &str, count: u64) -> Verdict {
        match self.0.get(name).map(|record| record.instructions.get()) {
            None => Verdict::Unrecorded,
            Some(recorded) if count.abs_diff(recorded) <= recorded.saturating_mul(TOLERANCE_PERCENT) / 100 => {
                Verdict::Same
            }
            Some(recorded) if count < recorded => Verdict::Lower,
            Some(_) => Verdict::Higher,
        }
    }

    pub fn describe_change(&self, name: &str, count: u64) -> String {
        let Some(Record { instructions, .. }) = self.0.get(name) else { return "not recorded".to_owned() };
        format!("{:+.1}% from {instructions}", (count as f64 / instructions.get() as f64 - 1.0) * 100.0)
    }

    pub fn record_count(&mut self, name: String, count: u64, reason: &str) {
        let instructions = count.try_into().expect("a count of zero has been refused");
        self.0.insert(name, Record { instructions, reason: reason.to_owned() });
    }
}

#[cfg(test)]
mod tests {
    use clap::ValueEnum;

    use super::Verdict::{Higher, Lower, Same, Unrecorded};
    use super::*;

    const JSON: &str = r#"{"entry": {"instructions": 1000, "reason": "first"}}"#;

    #[test]
    fn count_beyond_five_percent_is_a_change() {
        let baseline = Baseline::parse(JSON.as_bytes()).unwrap();
        assert_eq!(
            [949, 950, 1_050, 1_051].map(|count| baseline.judge_count("entry", count)),
            [Lower, Same, Same, Higher]
        );
        assert_eq!(baseline.judge_count("other", 1), Unrecorded);
    }

    #[test]
    fn record_without_reason_or_count_is_refused() {
        for json in [JSON.replace("first", " "), JSON.replace("1000", "0")] {
            assert!(Baseline::parse(json.as_bytes()).is_err(), "{json}");
        }
    }

    #[test]
    fn repository_has_count_for_every_workload() {
        let file = concat!(env!("CARGO_MANIFEST_DIR"), "/../../benches/instructions.json");
        let baseline = Baseline::read(Path::new(file)).unwrap();
        for workload in crate::instructions::Workload::value_variants() {
            assert_ne!(baseline.judge_count(workload.to_possible_value().unwrap().get_name(), 1), Unrecorded);
        }
    }
}
