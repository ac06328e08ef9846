//! The settings that the kitchen stores, so that no single node's file decides them. Code must read them here, and never from `Config`.
//!
//! `upkeep::settings` takes their first values from the nodes' files, and `edit` changes them.

use std::path::PathBuf;
use std::sync::Arc;

use figment::Figment;
use figment::providers::Serialized;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tracing::error;

use brigade_host::config_keys::Scope;
use brigade_kitchen::devices::ceiling::BAKE_MS_MAX;
use brigade_kitchen::enrolment::{BACKEND, BackendLink, NodeSettings, OPEN, UNSET, find_unit};
use brigade_kitchen::recipe::SPAN_MS_MAX;
use brigade_kitchen::{Kitchen, Millis};
use brigade_web::webhook;

use super::declared::DECLARED;
use super::shared::{describe_settings, normalize_settings};
use super::{BackendConfig, Config, Error, Mode, SiteConfig};

pub(crate) const TOKEN: &str = "backend.token";
/// The key under which the token itself is stored, whichever of the two a file uses.
pub(crate) const TOKEN_FILE: &str = "backend.token_file";
/// A kitchen has a value for these keys from its first day, even if no file names them. The others wait for their first value.
pub(crate) const ALWAYS_SET: [&str; 4] = ["bake_ms_max", "guests_keep_days", "site.day_starts_at", "site.time_zone"];

/// The stored part of a configuration. The fields are those of `Config`. A `ca` has the file's content, unless that can't be stored.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct StoredConfig {
    pub backend: Option<BackendConfig>,
    pub bake_ms_max: Millis,
    pub guests_keep_days: Option<u64>,
    pub site: SiteConfig,
    pub webhooks: webhook::Options,
}

impl Default for StoredConfig {
    fn default() -> Self {
        Self {
            backend: None,
            bake_ms_max: BAKE_MS_MAX,
            guests_keep_days: None,
            site: SiteConfig::default(),
            webhooks: webhook::Options::default(),
        }
    }
}

impl Config {
    /// Returns this file's values for the stored settings.
    pub(crate) fn select_stored(&self) -> StoredConfig {
        StoredConfig {
            backend: self.backend.clone(),
            bake_ms_max: self.bake_ms_max,
            guests_keep_days: self.guests_keep_days,
            site: self.site.clone(),
            webhooks: self.webhooks.clone(),
        }
    }
}

impl StoredConfig {
    /// Ignores the keys that are not stored.
    pub(crate) fn parse(settings: &NodeSettings) -> Result<Self, Error> {
        let mut document = json!({});
        for (key, text) in list_keys().filter_map(|key| Some((key, settings.get(key)?))) {
            let place = name_key(key).split('.').fold(&mut document, |table, name| &mut table[name]);
            *place = serde_json::from_str(text).unwrap_or(Value::Null);
        }
        let figment = Figment::from(Serialized::defaults(document));
        figment.extract().map_err(|why: figment::Error| super::error::form("the kitchen's settings".as_ref(), &why))
    }

    /// Returns the settings that differ from their defaults.
    pub fn list_settings(&self) -> NodeSettings {
        normalize_settings(describe_settings(&json!(self)))
    }

    /// Returns all errors in these settings.
    pub(super) fn faults(&self) -> Vec<String> {
        let (ceiling, days) = (self.bake_ms_max, self.guests_keep_days.unwrap_or(0));
        let mut faults = Vec::new();
        if days > 36_500 {
            faults.push(format!("guests_keep_days is {days}: use 0 to 36500"));
        }
        if !(1_000..=SPAN_MS_MAX).contains(&ceiling) {
            faults.push(format!("bake_ms_max is {ceiling}: use 1000 to {SPAN_MS_MAX}"));
        }
        faults.extend(self.site.faults());
        faults.extend(webhook::Sender::new(self.webhooks.clone()).err().map(|error| format!("webhooks.ca: {error}")));
        faults.extend(self.backend.iter().flat_map(BackendConfig::faults));
        faults
    }

    /// Returns the backend, if it is the side that opens the connection.
    pub(crate) fn find_polling_backend(&self) -> Option<&BackendConfig> {
        self.backend.as_ref().filter(|backend| backend.mode == Mode::Poll)
    }

    /// Returns the backend, if the kitchen is the side that opens the connection.
    pub fn find_link(&self) -> Option<BackendLink> {
        let backend = self.backend.clone().filter(|backend| backend.mode == Mode::Pull)?;
        let ca = backend.ca.map(|ca| ca.to_string_lossy().into_owned());
        Some(BackendLink { urls: backend.urls, token: backend.token?, ca })
    }

    /// Returns the keys that name a file of a node's machine, because its content is too large or has a private key.
    pub fn list_unstored_files(&self) -> impl Iterator<Item = String> {
        let backend = self.backend.as_ref().and_then(|backend| backend.ca.as_ref());
        let is_path = |ca: &PathBuf| !ca.to_string_lossy().contains("-----BEGIN");
        let files = [("backend.ca", backend), ("webhooks.ca", self.webhooks.ca.as_ref())];
        files.into_iter().filter(move |(_, ca)| ca.is_some_and(is_path)).map(|(key, _)| key.to_owned())
    }

    /// Returns the settings that a kitchen has stored, for a reader that is none of its nodes.
    pub fn read(kitchen: &Kitchen) -> Result<Self, Error> {
        let noted = kitchen.enrolment().settings().map(|all| all.kitchen.clone()).unwrap_or_default();
        Self::parse(&Recorded::read(kitchen).resolve(&noted))
    }
}

/// Returns the keys under which settings are stored.
pub(crate) fn list_keys() -> impl Iterator<Item = &'static str> {
    DECLARED.iter().filter(|key| key.scope == Scope::Stored && key.name != TOKEN).map(|key| key.name)
}

/// Returns the name by which people know a stored key.
pub(crate) fn name_key(key: &str) -> &str {
    if key == TOKEN_FILE { TOKEN } else { key }
}

/// Returns false for the stored texts that stand for no value.
pub(crate) fn is_value(text: &str) -> bool {
    text != UNSET && text != OPEN
}

/// Returns the settings that belong to a unit. See `find_unit`.
pub(crate) fn select_unit(settings: &NodeSettings, unit: &str) -> NodeSettings {
    settings.iter().filter(|(key, _)| find_unit(key) == unit).map(|(key, text)| (key.clone(), text.clone())).collect()
}

/// Returns a value for every key of a unit. A key that `settings` lacks gets `missing`.
pub(crate) fn complete_unit(settings: &NodeSettings, unit: &str, missing: &str) -> NodeSettings {
    let complete = |key: &str| (key.to_owned(), settings.get(key).map_or(missing, String::as_str).to_owned());
    list_keys().filter(|key| find_unit(key) == unit).map(complete).collect()
}

pub(crate) fn describe_link(link: &BackendLink) -> NodeSettings {
    let values = [("backend.urls", json!(link.urls)), (TOKEN_FILE, json!(link.token)), ("backend.ca", json!(link.ca))];
    let set = values.into_iter().filter(|(_, value)| !value.is_null());
    set.map(|(key, value)| (key.to_owned(), value.to_string())).collect()
}

/// All that the replicated state says about the stored settings.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Recorded {
    values: Hidden,
    link: Option<BackendLink>,
}

/// Settings that must not appear in a log.
#[derive(Clone, PartialEq, Eq)]
struct Hidden(NodeSettings);

impl std::fmt::Debug for Hidden {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.0.keys().fmt(f)
    }
}

impl Recorded {
    pub(crate) fn read(kitchen: &Kitchen) -> Self {
        let mut values = list_present_values(kitchen);
        values.extend(kitchen.enrolment().list_restored_settings());
        values.extend(kitchen.enrolment().list_stored_settings());
        let default_days = kitchen.guest_retention().default_keep_days;
        if let Some(days) = values.get_mut("guests_keep_days").filter(|days| !is_value(days) && default_days > 0) {
            *days = default_days.to_string();
        }
        Self { values: Hidden(values), link: kitchen.enrolment().backend().cloned() }
    }

    /// Returns the settings in force. `own` applies to the keys about which the state says nothing yet.
    pub(crate) fn resolve(&self, own: &NodeSettings) -> NodeSettings {
        let mut settings = self.resolve_without_link(own);
        if select_unit(&settings, BACKEND).is_empty() {
            settings.extend(self.link.iter().flat_map(describe_link));
        }
        settings
    }

    pub(crate) fn resolve_without_link(&self, own: &NodeSettings) -> NodeSettings {
        let find = |key: &str| Some((key.to_owned(), self.values.0.get(key).or(own.get(key))?.clone()));
        normalize_settings(list_keys().filter_map(find).filter(|(_, text)| is_value(text)).collect())
    }
}

/// Returns the values that last until the nodes' files have been compared. No guest is erased meanwhile, because that can't be undone.
fn list_present_values(kitchen: &Kitchen) -> NodeSettings {
    let mut values = vec![("guests_keep_days", Value::Null)];
    // The first leader records the limit after the business day, which it omits if that is the default.
    if let Some(bake_ms_max) = kitchen.meta().bake_ms_max {
        let day = kitchen.business_day();
        let start = day.map(|day| format!("{:02}:{:02}", day.starts_minute / 60, day.starts_minute % 60));
        values.push(("bake_ms_max", json!(bake_ms_max)));
        values.push(("site.time_zone", json!(day.map(|day| &day.zone.name))));
        values.push(("site.day_starts_at", json!(start)));
    }
    values.into_iter().map(|(key, value)| (key.to_owned(), value.to_string())).collect()
}

/// The stored settings as one node follows them. Clones share their state.
#[derive(Clone, Debug)]
pub struct InForce(Arc<Inner>);

#[derive(Debug)]
struct Inner {
    file: StoredConfig,
    /// The settings of `file`, with the contents of the files that it names.
    own: Hidden,
    current: Mutex<(Option<Recorded>, Arc<StoredConfig>)>,
}

impl InForce {
    /// `file` has the values in the node's own file.
    pub fn new(file: StoredConfig) -> Self {
        let current = Mutex::new((None, Arc::new(file.clone())));
        Self(Arc::new(Inner { own: Hidden(file.list_settings()), file, current }))
    }

    /// Returns the result of the last `refresh`, without locking the kitchen.
    pub(crate) fn get(&self) -> Arc<StoredConfig> {
        self.0.current.lock().1.clone()
    }

    pub(crate) fn refresh(&self, kitchen: &Kitchen) -> Arc<StoredConfig> {
        let recorded = Recorded::read(kitchen);
        if self.0.current.lock().0.as_ref() != Some(&recorded) {
            let config = Arc::new(self.resolve(&recorded));
            *self.0.current.lock() = (Some(recorded), config);
        }
        self.get()
    }

    pub(crate) fn resolve(&self, recorded: &Recorded) -> StoredConfig {
        let config = StoredConfig::parse(&recorded.resolve(&self.0.own.0)).unwrap_or_else(|why| {
            error!("This node follows its own file, because it can't read {why}");
            self.0.file.clone()
        });
        let SiteConfig { demo_url, language, language_files, .. } = self.0.file.site.clone();
        StoredConfig { site: SiteConfig { demo_url, language, language_files, ..config.site }, ..config }
    }

    pub(crate) fn list_settings(&self, kitchen: &Kitchen) -> NodeSettings {
        Recorded::read(kitchen).resolve(&self.0.own.0)
    }

    /// Returns true if the kitchen has a backend that only the nodes' files can change, because its rules are too old.
    pub(crate) fn is_backend_in_files(&self, kitchen: &Kitchen) -> bool {
        let settings = Recorded::read(kitchen).resolve_without_link(&self.0.own.0);
        !kitchen.rules().stores_settings() && !select_unit(&settings, BACKEND).is_empty()
    }
}
