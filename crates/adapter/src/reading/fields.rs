//! Turns a JSON object into a message. A misspelt field is read as the field that was meant, and a broken reading is dropped.

use serde::Deserialize;
use serde::de::value::MapDeserializer;
use serde::de::{Deserializer, MapAccess, Visitor};
use serde_json::{Value, json};

use super::text;
use crate::message::Message;
use brigade_protocol::Verdict;

/// Fields with which a machine says "no". An invalid value is an error, however the name is spelt.
const DECISIVE: [&str; 4] = ["done", "verdict", "failed", "estop"];
/// Fields that are safe to lose. An invalid value is dropped.
const INFORMATIVE: [&str; 5] = ["photo", "pct", "detail", "telem", "clear"];
const OTHER: [&str; 9] = ["job", "temp_dc", "holds", "moved", "occupied", "mode", "stopped", "hoppers", "paused"];

/// Limit that keeps the device's `state` message within its maximum size.
const TELEMETRY_BYTES_MAX: usize = 2_048;

/// The fields of an object. Unlike a map, this list keeps duplicates, so that a second field can't hide the first.
pub(super) struct Fields(Vec<(String, Value)>);

pub(super) fn parse_object(output: &str) -> serde_json::Result<Fields> {
    serde_json::from_str(&text::replace_non_finite(output))
}

/// Returns None if the object is a record of a structured log.
pub(super) fn read_message(Fields(fields): Fields, warn: impl Fn(&str)) -> Result<Option<Message>, String> {
    let names: Vec<_> = fields.iter().filter_map(|(key, _)| find_field(key)).collect();
    let has_level = fields.iter().any(|(key, _)| ["level", "levelname", "severity"].contains(&key.as_str()));
    if has_level && names.iter().all(|name| ["job", "detail", "clear"].contains(name)) {
        return Ok(None);
    }
    let is_open = !names.iter().any(|name| is_explicit(name));
    if let Some((key, _)) = fields.iter().find(|(key, value)| is_open && is_foreign_refusal(key, value)) {
        return Err(format!("report a failure with `failed`, not with {key:?}"));
    }
    let known = fields.into_iter().filter_map(|(key, value)| read_field(&key, value, &warn));
    deserialize(known).map(Some).map_err(|error| error.to_string())
}

/// Returns true if the output starts with an object that reports a failure or an emergency stop.
pub(super) fn starts_with_refusal(output: &str) -> bool {
    let Some(Ok(fields)) = serde_json::Deserializer::from_str(output).into_iter().next() else { return false };
    let refuses = |m: Message| m.failed.is_some() || m.verdict == Some(Verdict::Fail) || m.estop == Some(true);
    read_message(fields, |_| {}).is_ok_and(|message| message.is_some_and(refuses))
}

/// Returns true if a field with this name can keep a task from succeeding, or a machine from working.
pub(super) fn can_refuse(key: &str) -> bool {
    let is_own =
        find_field(key).is_some_and(|name| DECISIVE.contains(&name) || ["occupied", "stopped"].contains(&name));
    is_own || ["ok", "success", "error"].contains(&simplify(key).as_str())
}

/// Recognizes failures in the styles of other APIs, such as `"ok": false` and `"status": "error"`.
fn is_foreign_refusal(key: &str, value: &Value) -> bool {
    match simplify(key).as_str() {
        "ok" | "success" | "succeeded" | "pass" | "passed" => *value == false,
        "status" | "result" | "state" => *value == false || value.as_str().is_some_and(text::mentions_failure),
        "error" | "errors" | "err" | "fail" | "failure" | "fault" => {
            // A fraction is a measurement, such as a position error.
            !value.is_f64() && ![Value::Null, json!(false), json!(0), json!(""), json!([]), json!({})].contains(value)
        }
        _ => false,
    }
}

/// Returns true for a field that states a failure, a verdict or the machine's status. Unknown fields beside it only add details.
fn is_explicit(name: &str) -> bool {
    matches!(name, "failed" | "verdict" | "occupied" | "mode" | "estop" | "stopped" | "hoppers" | "paused" | "telem")
}

/// Returns the field's correct name and its value, or None if the field is ignored.
fn read_field(key: &str, value: Value, warn: impl Fn(&str)) -> Option<(&'static str, Value)> {
    let shown: String = key.chars().take(60).collect();
    let Some(name) = find_field(key) else {
        warn(&format!("sent the unknown field {shown:?}, which is ignored"));
        return None;
    };
    let value = normalize(name, value);
    let is_optional = INFORMATIVE.contains(&name) || (name != key && !DECISIVE.contains(&name));
    if is_optional && !is_valid(name, &value) {
        warn(&format!("sent an invalid or oversized value for {shown:?}, which is ignored"));
        return None;
    }
    if name != key {
        warn(&format!("sent the field {shown:?}, which is read as {name:?}: correct its spelling"));
    }
    Some((name, value))
}

fn normalize(name: &str, value: Value) -> Value {
    match (name, value) {
        ("verdict", Value::String(word)) => text::read_verdict(&word).map_or(json!(word), |verdict| json!(verdict)),
        ("mode", Value::String(word)) => word.trim().to_uppercase().into(),
        ("telem", Value::Object(readings)) => {
            Value::Object(readings.into_iter().filter(|(_, v)| !v.is_null()).collect())
        }
        (_, value) => value,
    }
}

fn is_valid(name: &'static str, value: &Value) -> bool {
    let fits = name != "telem" || value.to_string().len() <= TELEMETRY_BYTES_MAX;
    fits && deserialize([(name, value.clone())].into_iter())
        .is_ok_and(|message| message.photo.is_none_or(|photo| photo.is_valid()))
}

fn deserialize(fields: impl Iterator<Item = (&'static str, Value)>) -> serde_json::Result<Message> {
    Message::deserialize(MapDeserializer::new(fields))
}

fn find_field(key: &str) -> Option<&'static str> {
    let key = simplify(key);
    DECISIVE.into_iter().chain(INFORMATIVE).chain(OTHER).find(|name| simplify(name) == key)
}

/// Removes the differences between `eStop`, `e_stop` and `E-Stop`.
fn simplify(key: &str) -> String {
    key.replace(['_', '-', ' '], "").to_lowercase()
}

impl<'de> Deserialize<'de> for Fields {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(Self(Vec::new()))
    }
}

impl<'de> Visitor<'de> for Fields {
    type Value = Self;

    fn expecting(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut map: A) -> Result<Self, A::Error> {
        while let Some(field) = map.next_entry()? {
            self.0.push(field);
        }
        Ok(self)
    }
}
