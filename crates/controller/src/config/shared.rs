//! The settings that all nodes of a kitchen need. The kitchen keeps them, so that a new or a restored node starts with them.

use serde_json::{Value, json};

use brigade_kitchen::enrolment::NodeSettings;

use super::Config;

/// The name under which a new node gets the settings among its files.
pub const FILE: &str = "settings.json";
/// This key runs a command, so a new node must not take it on the word of the API alone.
pub const COPY_COMMAND: &str = "backup.copy_command";
/// The keys that name a file with CA certificates. Their value is that file's content, if it is small enough.
pub const CA_FILES: [&str; 2] = ["traces.ca", "webhooks.ca"];

/// Addresses, paths and secrets belong to one machine, and are not listed. Neither is `access.mode`, which must not spread by itself.
pub const KEYS: [&str; 24] = [
    "access.audit_syslog",
    "access.failures_per_min",
    "access.names",
    "access.requests_per_s",
    "allow_unsigned_devices",
    "backup.copy_command",
    "backup.every_h",
    "backup.keep",
    "bake_ms_max",
    "raft.log_keep",
    "raft.snapshot_every",
    "rules_max",
    "site.day_starts_at",
    "site.guest_url",
    "site.label_dpi",
    "site.label_size",
    "site.language",
    "site.time_zone",
    "site.title",
    "storage.free_min_mb",
    "traces.ca",
    "traces.endpoint",
    "webhooks.allow",
    "webhooks.ca",
];

/// Limits each value, so that all of them fit into one log entry.
const VALUE_BYTES_MAX: usize = 16 << 10;

impl Config {
    /// Returns the shared settings that differ from their defaults.
    pub fn list_shared_settings(&self) -> NodeSettings {
        let bare =
            json!({ "kitchen": "k", "node": 1, "nodes": [], "data_dir": "", "brokers": [], "backup": { "dir": "" } });
        let defaults = json!(serde_json::from_value::<Self>(bare).expect("it has all required keys"));
        let own = json!(self);
        let describe = |key: &str| {
            let value = find_value(&own, key).filter(|value| Some(*value) != find_value(&defaults, key))?;
            let text = read_certificates(key, value).unwrap_or_else(|| value.to_string());
            (text.len() <= VALUE_BYTES_MAX).then(|| (key.to_owned(), text))
        };
        KEYS.into_iter().filter_map(describe).collect()
    }
}

fn find_value<'v>(config: &'v Value, key: &str) -> Option<&'v Value> {
    config.pointer(&format!("/{}", key.replace('.', "/"))).filter(|value| !value.is_null())
}

fn read_certificates(key: &str, path: &Value) -> Option<String> {
    let pem = brigade_net::input::read_text(path.as_str().filter(|_| CA_FILES.contains(&key))?).ok()?;
    // A file that also has a private key must not leave its machine.
    Some(json!(pem).to_string()).filter(|text| text.len() <= VALUE_BYTES_MAX && !text.contains("PRIVATE KEY"))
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
}
