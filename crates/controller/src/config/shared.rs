//! Lists the settings that all nodes of a kitchen need, so that the nodes can compare them, and a new or a restored node can inherit them.

use std::sync::LazyLock;

use serde_json::{Value, json};

use brigade_host::config_keys::{Key, Scope};
use brigade_host::{input, secret};
use brigade_kitchen::enrolment::NodeSettings;
use brigade_kitchen::{Kitchen, Rules};
use brigade_web::calendar::parse_day_start;

use super::declared::{DECLARED, find_key};
use super::stored::{self, Recorded};
use super::{Config, SiteConfig};

/// The name under which a new node gets the settings among its files.
pub const FILE: &str = "settings.json";
/// Postpones the switch to newer rules.
pub const RULES_MAX: &str = "rules_max";
/// Tells a new node that the backend calls the kitchen. It is not a key of the configuration.
pub const POLLED: &str = "polled";
/// The keys that `init` and `join` choose for each node, and that the kitchen then keeps right.
const MANAGED: [&str; 4] = ["brokers", "raft.election_max_ms", "raft.election_min_ms", "raft.heartbeat_ms"];

/// Limits each value, so that all of them fit into one log entry.
pub(super) const VALUE_BYTES_MAX: usize = 16 << 10;

static DEFAULTS: LazyLock<NodeSettings> = LazyLock::new(|| {
    let bare = json!({
        "kitchen": "k", "node": 1, "nodes": [], "data_dir": "", "brokers": [],
        "backup": { "dir": "" }, "backend": {}, "tls": { "dir": "" },
    });
    let mut defaults = json!(serde_json::from_value::<Config>(bare).expect("it has all required keys"));
    // A configuration omits these while they have their defaults.
    defaults["site"] = json!(SiteConfig::default());
    defaults["webhooks"] = json!(brigade_web::webhook::Options::default());
    describe_settings(&defaults)
});

impl Config {
    /// Returns the settings that are not local, and differ from their defaults. A key that names a file has that file's content.
    pub fn list_shared_settings(&self) -> NodeSettings {
        let mut settings = normalize_settings(describe_settings(&json!(self)));
        settings.retain(|key, _| self.enrolment.is_none() || !MANAGED.contains(&key.as_str()));
        settings
    }
}

pub(super) fn describe_settings(config: &Value) -> NodeSettings {
    let describe = |key: &Key| describe_setting(key, key.list_values(config).pop()?.1);
    DECLARED.iter().filter(|key| key.scope != Scope::Local).filter_map(describe).collect()
}

/// Gives equal settings equal texts, and drops those that have their defaults.
pub(crate) fn normalize_settings(settings: NodeSettings) -> NodeSettings {
    let respell = |key: &str, text: &str| match key {
        "brokers" => Some(json!(serde_json::from_str::<std::collections::BTreeSet<String>>(text).ok()?)),
        stored::TOKEN_FILE => Some(json!(input::trim_secret(&serde_json::from_str::<String>(text).ok()?))),
        "site.day_starts_at" => {
            let time = parse_day_start(&serde_json::from_str::<String>(text).ok()?).ok()?;
            Some(json!(time.strftime("%H:%M").to_string()))
        }
        _ => None,
    };
    let normalize = |(key, text): (String, String)| {
        let text = respell(&key, &text).map_or(text, |value| value.to_string());
        (DEFAULTS.get(&key) != Some(&text)).then_some((key, text))
    };
    settings.into_iter().filter_map(normalize).collect()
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

/// Returns the settings that a new or a restored node writes into its file. `reported` has those of the running nodes.
pub fn list_inherited(kitchen: &Kitchen, mut reported: NodeSettings) -> NodeSettings {
    let (enrolment, rules) = (kitchen.enrolment(), kitchen.rules());
    reported.extend(enrolment.settings().map(|all| all.kitchen.clone()).unwrap_or_default());
    let mut settings = select_inherited(reported, rules);
    let is_polled =
        Recorded::read(kitchen).resolve(&settings).get("backend.mode").is_some_and(|mode| mode == "\"poll\"");
    for (key, value) in enrolment.list_restored_settings().into_iter().chain(enrolment.list_stored_settings()) {
        // A copy of a stored setting would only become outdated. Under older rules, the files still decide.
        match stored::is_value(&value) && !rules.stores_settings() {
            true => settings.insert(key, value),
            false => settings.remove(&key),
        };
    }
    settings.extend(is_polled.then(|| (POLLED.to_owned(), true.to_string())));
    settings
}

/// Drops the settings that no node inherits under these rules. An ended postponement would keep the node from starting.
pub fn select_inherited(mut settings: NodeSettings, rules: Rules) -> NodeSettings {
    let has_ended = |name: &str, text: &str| name == RULES_MAX && text.parse().is_ok_and(|max| Rules(max) < rules);
    let is_inherited = |key: &Key| matches!(key.scope, Scope::Shared | Scope::Stored);
    settings.retain(|name, text| find_key(name).is_some_and(is_inherited) && !has_ended(name, text));
    settings
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_changed_settings_of_the_whole_kitchen_are_shared() {
        let text = "kitchen = 'k'\nnode = 1\nnodes = []\ndata_dir = '/d'\nbrokers = []\n\
                    backup = { dir = '/b', keep = 3, every_h = 24 }\nwebhooks.allow = ['10.0.0.0/8']\n\
                    site = { time_zone = 'UTC', day_starts_at = '04:00:00' }";
        let settings = toml::from_str::<Config>(text).unwrap().list_shared_settings();
        let changed =
            json!({ "backup.keep": "3", "site.day_starts_at": "\"04:00\"", "webhooks.allow": "[\"10.0.0.0/8\"]" });
        assert_eq!(json!(settings), changed);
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
