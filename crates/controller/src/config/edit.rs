//! Checks a change of the stored settings, and turns it into a command. No request may make a node read one of its machine's files.

use std::collections::BTreeMap;

use serde_json::Value;

use brigade_api::wording::suggest;
use brigade_kitchen::enrolment::{BACKEND, BackendLink, EnrolmentChange, SettingsChange, Source, UNSET, find_unit};
use brigade_kitchen::{Command, Kitchen, Millis};

use super::Error;
use super::shared::VALUE_BYTES_MAX;
use super::stored::{InForce, StoredConfig, complete_unit, describe_link, list_keys, name_key, select_unit};

/// The keys of the backend that a code does not replace.
const BACKEND_LIMITS: [&str; 3] = ["backend.accept_configuration", "backend.lease_margin_ms", "backend.wait_ms"];

impl InForce {
    /// Returns the command that sets these values. Null restores a key's default, or removes the section `backend`.
    pub(crate) fn plan_change(&self, kitchen: &Kitchen, changes: &BTreeMap<String, Value>) -> Result<Command, String> {
        let mut settings = self.list_settings(kitchen);
        let mut units = Vec::new();
        for (name, value) in changes {
            if name == BACKEND && value.is_null() {
                settings.retain(|key, _| find_unit(key) != BACKEND);
                units.push(BACKEND);
                continue;
            }
            let key = check_value(name, value)?;
            match value {
                Value::Null => settings.remove(key),
                value => settings.insert(key.to_owned(), value.to_string()),
            };
            units.push(find_unit(key));
        }
        let config = StoredConfig::parse(&settings).map_err(|error| match error {
            Error::Form { why, .. } => why,
            other => other.to_string(),
        })?;
        config.faults().into_iter().next().map_or(Ok(()), Err)?;
        if units.contains(&"bake_ms_max") {
            check_menu(kitchen, config.bake_ms_max)?;
        }
        let settings = config.list_settings();
        let values = units.into_iter().flat_map(|unit| complete_unit(&settings, unit, UNSET)).collect();
        Ok(Command::ChangeEnrolment(EnrolmentChange::StoreSettings(SettingsChange { source: Source::Admin, values })))
    }

    /// Returns the command that connects the kitchen to a backend. None ends the connection.
    pub(crate) fn plan_link(&self, kitchen: &Kitchen, link: Option<BackendLink>) -> Command {
        if !kitchen.rules().stores_settings() {
            return Command::ChangeEnrolment(EnrolmentChange::LinkBackend(link));
        }
        let mut settings = select_unit(&self.list_settings(kitchen), BACKEND);
        settings.retain(|key, _| link.is_some() && BACKEND_LIMITS.contains(&key.as_str()));
        settings.extend(link.iter().flat_map(describe_link));
        let change = SettingsChange { source: Source::Connection, values: complete_unit(&settings, BACKEND, UNSET) };
        Command::ChangeEnrolment(EnrolmentChange::StoreSettings(change))
    }
}

/// Returns the key under which the value is stored. The errors quote no value.
fn check_value(name: &str, value: &Value) -> Result<&'static str, String> {
    let Some(key) = list_keys().find(|key| name_key(key) == name) else {
        let known: Vec<&str> = list_keys().map(name_key).collect();
        let hint = suggest(name, known.iter().copied());
        return Err(format!("the kitchen does not store the key {name:?}{hint}: use one of {}", known.join(", ")));
    };
    if value.to_string().len() > VALUE_BYTES_MAX {
        return Err(format!("{name} is too large: use at most {VALUE_BYTES_MAX} bytes"));
    }
    let is_certificate = |pem: &str| pem.contains("-----BEGIN CERTIFICATE") && !pem.contains("PRIVATE KEY");
    if key.ends_with(".ca") && !value.is_null() && !value.as_str().is_some_and(is_certificate) {
        return Err(format!("{name} is invalid: use certificates in PEM format, without a private key"));
    }
    Ok(key)
}

/// A limit below a recipe's time would close the kitchen for that dish.
fn check_menu(kitchen: &Kitchen, ceiling: Millis) -> Result<(), String> {
    let mut times = kitchen.recipes().map(|recipe| (&recipe.id, recipe.bake_ms.max(recipe.window_ms)));
    times.find(|(_, ms)| *ms > ceiling).map_or(Ok(()), |(id, ms)| {
        Err(format!("bake_ms_max is {ceiling}, but recipe {id} needs {ms} ms: change that recipe first"))
    })
}
