//! Redacts secrets in diagnostics: secret values in configuration files, and API tokens in any text.

use toml::{Table, Value};

use brigade_backend as backend;
use brigade_controller::config;

/// Replacement for a secret.
pub(crate) const REDACTED: &str = "(redacted)";
/// Prefix of an API token. At least `TOKEN_DIGITS` hexadecimal digits follow.
const TOKEN_PREFIX: &str = "brigade_";
const TOKEN_DIGITS: usize = 64;

/// Returns the configuration with secrets redacted. Comments are removed, because they may also contain secrets. Fails if the text is not
/// valid TOML.
pub(crate) fn configuration(text: &str) -> Result<String, String> {
    let mut table: Table = brigade_api::toml_file::parse_untyped(text).map_err(|error| error.to_string())?;
    redact_table(&mut table, &[]);
    toml::to_string(&table).map_err(|error| error.to_string())
}

fn redact_table(table: &mut Table, path: &[&str]) {
    table.iter_mut().for_each(|(name, value)| redact_value(value, &[path, &[name]].concat()));
}

/// A key that is not declared may be a misspelt secret. The path of a secret file is not itself a secret.
fn is_secret(path: &[&str]) -> bool {
    let mut keys = config::declared::DECLARED.iter().chain(backend::declared::DECLARED);
    keys.find(|key| key.covers(path)).is_none_or(|key| key.is_secret && !key.is_file)
}

fn redact_value(value: &mut Value, path: &[&str]) {
    match value {
        Value::Table(table) => redact_table(table, path),
        Value::Array(values) => values.iter_mut().for_each(|value| redact_value(value, path)),
        other if is_secret(path) => *other = Value::from(REDACTED),
        Value::String(text) => *text = without_user(text),
        Value::Integer(_) | Value::Float(_) | Value::Boolean(_) | Value::Datetime(_) => {}
    }
}

/// Removes the user and password from a URL.
fn without_user(text: &str) -> String {
    let Some((scheme, rest)) = text.split_once("://") else { return text.to_owned() };
    let end = rest.find(['/', '?', '#']).unwrap_or(rest.len());
    let host = rest[..end].rsplit_once('@').map(|(_, host)| format!("{REDACTED}@{host}"));
    host.map_or_else(|| text.to_owned(), |host| format!("{scheme}://{host}{}", &rest[end..]))
}

/// Removes the data about guests from a list of orders or incidents.
pub(crate) fn redact_guests(orders: &str) -> String {
    let mut orders = serde_json::from_str(orders).unwrap_or_default();
    redact_guest_fields(&mut orders);
    orders.to_string()
}

fn redact_guest_fields(value: &mut serde_json::Value) {
    value.as_array_mut().into_iter().flatten().for_each(redact_guest_fields);
    // A question's sentence repeats the guest's words or allergens.
    let quotes_guest =
        value["kind"].as_str().is_some_and(|kind| kind.starts_with("allerg")) || value.get("words").is_some();
    // A reason that a person has typed stands beside their name, or in a cancelled order.
    let is_typed = value.get("actor").is_some() || value["status"] == "CANCELLED";
    for (name, field) in value.as_object_mut().into_iter().flatten() {
        match name.as_str() {
            "reason" if is_typed && field.as_str().is_some_and(|text| !text.is_empty()) => *field = REDACTED.into(),
            name if brigade_kitchen::personal::is_personal(name, field) => *field = REDACTED.into(),
            "question" | "message" if quotes_guest => *field = REDACTED.into(),
            _ => redact_guest_fields(field),
        }
    }
}

/// Removes the sentences about guests from events, log lines or audit records.
pub(crate) fn redact_sentences(records: &str) -> String {
    let mut records = serde_json::from_str(records).unwrap_or_default();
    redact_guest_fields(&mut records);
    redact_sentences_in(&mut records);
    records.to_string()
}

fn redact_sentences_in(value: &mut serde_json::Value) {
    use serde_json::Value::{Array, Object, String};
    if value["action"] == "accept_allergen_conflicts" || value["action"] == "cancel_order" {
        value["detail"] = REDACTED.into();
    }
    match value {
        String(text) if text.contains(' ') && ["allerg", "guest"].iter().any(|word| text.contains(word)) => {
            REDACTED.clone_into(text);
        }
        Array(values) => values.iter_mut().for_each(redact_sentences_in),
        Object(fields) => fields.values_mut().for_each(redact_sentences_in),
        _ => {}
    }
}

/// Redacts `token`, and anything else that looks like an API token.
pub(crate) fn text(text: &str, token: Option<&str>) -> String {
    let mut redacted = String::with_capacity(text.len());
    let mut rest = text;
    while let Some(at) = rest.find(TOKEN_PREFIX) {
        let behind = at + TOKEN_PREFIX.len();
        let digits = rest[behind..].bytes().take_while(u8::is_ascii_hexdigit).count();
        redacted.push_str(&rest[..at]);
        redacted.push_str(if digits >= TOKEN_DIGITS { REDACTED } else { &rest[at..behind + digits] });
        rest = &rest[behind + digits..];
    }
    redacted.push_str(rest);
    token.filter(|token| !token.is_empty()).map_or(redacted.clone(), |token| redacted.replace(token, REDACTED))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn notes_are_removed_from_orders() {
        assert_eq!(
            redact_guests(r#"{"items":[{"id":"a","note":"code 1234"}]}"#),
            r#"{"items":[{"id":"a","note":"(redacted)"}]}"#
        );
        assert!(
            !redact_guests(r#"[{"question":"kiwi","words":["kiwi"]},{"allergy":{"unread":["kiwi"]}}]"#)
                .contains("kiwi")
        );
        let allergy =
            r#"[{"phone":"lupin","allergy":{"avoid":["lupin"]}},{"kind":"allergy_conflict","question":"lupin"}]"#;
        assert!(!redact_guests(allergy).contains("lupin"));
        let records =
            r#"[{"text":"The guest has an allergy: lupin"},{"action":"accept_allergen_conflicts","detail":"lupin"}]"#;
        assert!(!redact_sentences(records).contains("lupin"));
        let typed = r#"[{"action":"cancel_order","actor":"ann","reason":"Ada","detail":"Ada"},{"status":"CANCELLED","reason":"Ada"}]"#;
        assert!(!redact_sentences(typed).contains("Ada"));
    }

    #[test]
    fn only_secrets_are_removed_from_configuration() {
        let text = r#"
            kitchen = "k1"   # the password is hunter2
            brokers = ["mqtt://ann:hunter2@10.0.0.11:1883"]
            broker_user = { name = "controller", password = "hunter2" }
            database = "postgres://db/brigade?password=hunter2"
            pasword = "hunter2"
            access = { admin_token_file = "/etc/token" }
            [backend]
            token = "hunter2"
            urls = ["https://backend:8000/a@b"]
            [traces]
            endpoint = "https://x:hunter2@collector/v1?y=1"
            [raft]
            heartbeat_ms = 50
        "#;
        let redacted = configuration(text).unwrap();
        assert!(!redacted.contains("hunter2"), "{redacted}");
        for kept in [
            "\"controller\"",
            "/etc/token",
            "heartbeat_ms = 50",
            "@10.0.0.11:1883",
            "https://backend:8000/a@b",
            "@collector/v1?y=1",
        ] {
            assert!(redacted.contains(kept), "{kept}: {redacted}");
        }
        assert!(configuration("password = hunter2").is_err(), "invalid TOML is rejected");
    }

    #[test]
    fn only_tokens_are_removed_from_text() {
        let token = format!("brigade_{}", "ab".repeat(32));
        let said = format!("brigade_orders_open 3\nsomebody pasted {token}, and my-own-token\nbrigade_");
        let redacted = text(&said, Some("my-own-token"));
        assert_eq!(redacted, "brigade_orders_open 3\nsomebody pasted (redacted), and (redacted)\nbrigade_");
    }
}
