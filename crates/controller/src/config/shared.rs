//! The settings that all nodes of a kitchen need. The kitchen keeps them, so that a new or a restored node starts with them.

use serde_json::{Value, json};

use brigade_kitchen::Rules;
use brigade_kitchen::enrolment::NodeSettings;
use brigade_net::config_keys::{Key, Scope};
use brigade_net::{input, secret};

use super::Config;
use super::declared::{DECLARED, find_key};

/// The name under which a new node gets the settings among its files.
pub const FILE: &str = "settings.json";
/// Postpones the switch to newer rules.
pub const RULES_MAX: &str = "rules_max";

/// Limits each value, so that all of them fit into one log entry.
const VALUE_BYTES_MAX: usize = 16 << 10;

impl Config {
    /// Returns the settings that are not local, and differ from their defaults. A key that names a file has that file's content.
    pub fn list_shared_settings(&self) -> NodeSettings {
        let bare = json!({
            "kitchen": "k", "node": 1, "nodes": [], "data_dir": "", "brokers": [],
            "backup": { "dir": "" }, "backend": {}, "tls": { "dir": "" },
        });
        let defaults = json!(serde_json::from_value::<Self>(bare).expect("it has all required keys"));
        let own = json!(self);
        let describe = |key: &Key| {
            let (pointer, value) = key.list_values(&own).pop()?;
            (defaults.pointer(&pointer) != Some(value)).then(|| describe_setting(key, value))?
        };
        DECLARED.iter().filter(|key| key.scope != Scope::Local).filter_map(describe).collect()
    }
}

/// A secret travels as the content of its twin with `_file`, because other users may read a new node's configuration.
fn describe_setting(key: &Key, value: &Value) -> Option<(String, String)> {
    let path = value.as_str().filter(|_| key.is_file);
    let value = match path {
        Some(path) if key.is_secret => json!(input::read_secret(path).ok()?),
        Some(path) => read_certificates(path).unwrap_or_else(|| value.clone()),
        None => value.clone(),
    };
    let name = find_key(&format!("{}_file", key.name)).unwrap_or(key).name;
    let text = if key.is_secret && key.scope == Scope::Equal { mask(&value.to_string()) } else { value.to_string() };
    (text.len() <= VALUE_BYTES_MAX).then(|| (name.to_owned(), text))
}

/// Returns None for a file that is too large, or that also has a private key, which must not leave its machine.
fn read_certificates(path: &str) -> Option<Value> {
    let pem = input::read_text(path).ok().filter(|pem| !pem.contains("PRIVATE KEY"))?;
    Some(json!(pem)).filter(|value| value.to_string().len() <= VALUE_BYTES_MAX)
}

fn mask(text: &str) -> String {
    json!(secret::digest(text)).to_string()
}

/// Replaces the content of each secret file with its hash, which is enough to compare nodes.
pub fn mask_secret_files(mut settings: NodeSettings) -> NodeSettings {
    for (name, text) in &mut settings {
        if find_key(name).is_some_and(|key| key.is_secret && key.is_file) {
            *text = mask(text);
        }
    }
    settings
}

/// Returns the settings that a new node of a kitchen with these rules inherits. An ended postponement would keep it from starting.
pub fn select_inherited(mut settings: NodeSettings, rules: Rules) -> NodeSettings {
    let has_ended = |name: &str, text: &str| name == RULES_MAX && text.parse().is_ok_and(|max| Rules(max) < rules);
    settings
        .retain(|name, text| find_key(name).is_some_and(|key| key.scope == Scope::Shared) && !has_ended(name, text));
    settings
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_changed_settings_of_the_whole_kitchen_are_shared() {
        let text = "kitchen = 'k'\nnode = 1\nnodes = []\ndata_dir = '/d'\nbrokers = []\n\
                    backup = { dir = '/b', keep = 3, every_h = 24 }\nwebhooks.allow = ['10.0.0.0/8']";
        let settings = toml::from_str::<Config>(text).unwrap().list_shared_settings();
        assert_eq!(json!(settings), json!({ "backup.keep": "3", "webhooks.allow": "[\"10.0.0.0/8\"]" }));
    }

    #[test]
    fn backend_is_inherited_and_access_is_only_compared() {
        let text = "kitchen = 'k'\nnode = 1\nnodes = []\ndata_dir = '/d'\nbrokers = []\nrules_max = 9\n\
                    access.mode = 'open'\nbackend = { mode = 'poll', token = 'hunter2' }";
        let settings = toml::from_str::<Config>(text).unwrap().list_shared_settings();
        let shown = mask_secret_files(settings.clone());
        assert!(shown.contains_key("access.mode") && !json!(shown).to_string().contains("hunter2"), "{shown:?}");
        assert!(select_inherited(settings.clone(), Rules(9)).contains_key(RULES_MAX));
        let inherited = json!({ "backend.mode": "\"poll\"", "backend.token_file": "\"hunter2\"" });
        assert_eq!(json!(select_inherited(settings, Rules(10))), inherited);
    }
}
