//! The faults of a node's file: each declared key is missing or different. No key is listed here, so a new one is covered by itself.

use std::collections::BTreeSet;
use std::fmt;
use std::path::Path;
use std::process::Command;

use anyhow::{Result, ensure};
use brigade_controller::config::Config;
use brigade_controller::config::declared::{DECLARED, find_key};
use brigade_host::config_keys::{Key, Scope};
use serde::Deserialize;
use serde_json::{Value, json};

use super::values::{list_larger, list_others, list_samples, vary_text};
use crate::chaos::harness::program;

/// Stands for `*` in the name of a key. The base file has a language with this code.
const ANY_NAME: &str = "nl";
const TRIAL_FILE: &str = "trial.toml";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SettingFault {
    /// A declared key, or a section that contains some.
    name: &'static str,
    change: Change,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Change {
    Missing,
    /// For a number, this is a smaller one if possible.
    Different,
    Larger,
}

/// A node's file with a fault.
pub struct FaultyFile {
    pub config: Value,
    /// True if `brigade controller --check` finds an error.
    pub is_refused: bool,
    /// True if the file contradicts those of the other nodes.
    pub is_noticeable: bool,
}

pub fn list_faults(base: &Value) -> Vec<SettingFault> {
    let sections = DECLARED.iter().filter_map(|key| Some(key.name.split_once('.')?.0));
    let mut faults = Vec::new();
    for name in DECLARED.iter().map(|key| key.name).chain(sections).collect::<BTreeSet<_>>() {
        let value = base.pointer(&locate(name));
        let changes = [
            value.map(|_| Change::Missing),
            find_key(name).map(|_| Change::Different),
            value.filter(|value| value.is_u64()).map(|_| Change::Larger),
        ];
        faults.extend(changes.into_iter().flatten().map(|change| SettingFault { name, change }));
    }
    faults
}

impl SettingFault {
    /// Prefers a value that the program accepts, because a node that runs can do more harm than one that does not start.
    pub fn apply(self, base: &Value, dir: &Path) -> Result<FaultyFile> {
        let mut refused = None;
        for value in self.list_values(base, dir)? {
            let config = self.replace_value(base, value);
            if is_accepted(&config, dir)? {
                let is_noticeable = self.contradicts(base, &config)?;
                return Ok(FaultyFile { config, is_refused: false, is_noticeable });
            }
            refused.get_or_insert(config);
        }
        Ok(FaultyFile { config: refused.expect("each change has a value"), is_refused: true, is_noticeable: true })
    }

    /// Compares the files with their defaults filled in, because removing a key that has its default value changes nothing.
    fn contradicts(self, base: &Value, faulty: &Value) -> Result<bool> {
        let base = json!(Config::deserialize(base)?);
        let faulty = json!(Config::deserialize(faulty)?);
        let differs = |key: &Key| key.list_values(&base) != key.list_values(&faulty);
        Ok(DECLARED.iter().any(|key| self.must_match(key) && differs(key)))
    }

    /// The kitchen supplies a shared value that a file lacks.
    fn must_match(self, key: &Key) -> bool {
        match self.change {
            Change::Missing => !key.may_differ && key.scope != Scope::Stored,
            Change::Different | Change::Larger => !key.may_differ,
        }
    }

    /// Returns the values to try, the best first. None removes the key.
    fn list_values(self, base: &Value, dir: &Path) -> Result<Vec<Option<Value>>> {
        let own = base.pointer(&locate(self.name));
        let values = match (self.change, own) {
            (Change::Missing, _) => return Ok(vec![None]),
            (Change::Larger, _) => list_larger(own.and_then(Value::as_u64).expect("the key is a number")),
            (Change::Different, _) if find_key(self.name).is_some_and(|key| key.is_file) => {
                self.write_other_files(own.and_then(Value::as_str), dir)?
            }
            (Change::Different, Some(own)) => [list_others(own), self.list_variants(base), list_samples()].concat(),
            (Change::Different, None) => [self.list_variants(base), list_samples()].concat(),
        };
        Ok(values.into_iter().filter(|value| Some(value) != own).map(Some).collect())
    }

    /// Returns the variants of an enumeration, which serde lists when it refuses an unknown one.
    fn list_variants(self, base: &Value) -> Vec<Value> {
        let error = Config::deserialize(self.replace_value(base, Some(json!("?")))).err();
        let error = error.map(|error| error.to_string()).unwrap_or_default();
        let known = error.strip_prefix("unknown variant `?`").unwrap_or_default();
        known.split('`').skip(1).step_by(2).map(Value::from).collect()
    }

    /// Returns the paths of files whose lines all differ from those of `own`.
    fn write_other_files(self, own: Option<&str>, dir: &Path) -> Result<Vec<Value>> {
        let text = own.map_or(Ok("0".repeat(64)), |path| std::fs::read_to_string(dir.join(path)))?;
        let mut paths = Vec::new();
        for place in 0..2 {
            let path = format!("{}.{place}", self.name);
            std::fs::write(dir.join(&path), String::from_iter(text.lines().map(|it| vary_text(it, place) + "\n")))?;
            paths.push(json!(path));
        }
        Ok(paths)
    }

    fn replace_value(self, base: &Value, value: Option<Value>) -> Value {
        let mut config = base.clone();
        let name = self.name.replace('*', ANY_NAME);
        let mut parts = name.split('.');
        let last = parts.next_back().expect("a name has a part");
        let table = parts.fold(&mut config, |table, part| &mut table[part]);
        match value {
            Some(value) => table[last] = value,
            None => drop(table.as_object_mut().and_then(|table| table.remove(last))),
        }
        config
    }
}

impl fmt::Display for SettingFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "setting {} {:?}", self.name, self.change)
    }
}

fn locate(name: &str) -> String {
    format!("/{}", name.replace('*', ANY_NAME).replace('.', "/"))
}

/// The types are checked here first, which saves the start of a process.
fn is_accepted(config: &Value, dir: &Path) -> Result<bool> {
    if Config::deserialize(config).is_err() {
        return Ok(false);
    }
    std::fs::write(dir.join(TRIAL_FILE), toml::to_string(config)?)?;
    let mut command = Command::new(program());
    let checked =
        command.args(["controller", "--config", TRIAL_FILE, "--check"]).env_clear().current_dir(dir).output()?;
    ensure!(matches!(checked.status.code(), Some(0 | 2)), "the check has failed: {checked:?}");
    Ok(checked.status.success())
}
