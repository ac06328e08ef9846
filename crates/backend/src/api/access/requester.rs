//! Describes a request for the audit log. The caller's name comes from the token, so it can be trusted. The caller may add a person's name
//! and a reason, which are not verified.

use std::collections::HashMap;

use axum::http::request::Parts;
use axum::http::{HeaderMap, Method};
use serde_json::Value;
use utoipa::openapi::OpenApi;

use brigade_web::access::token::format_actor;

use crate::access::Caller;
use crate::store::AuditEntry;
use brigade_types::text::{clean_line, is_control};

use crate::api::extract::key_of;
use crate::api::problems::{Kind, Problem};

pub(crate) use brigade_api::backend::audit::Word;

pub(crate) fn read_word(headers: &HeaderMap) -> Word {
    let read = |name| headers.get(name).map(|value| String::from_utf8_lossy(value.as_bytes()).into_owned());
    Word { actor: read("brigade-actor"), reason: read("brigade-reason") }
}

pub(crate) fn add_word(word: Word, entry: &mut AuditEntry) -> Result<(), Problem> {
    if let Some(actor) = check_text("actor", word.actor.as_deref().map(clean_line), 100)? {
        entry.actor = format_actor(&entry.name, Some(&actor));
    }
    if let Some(reason) = check_text("reason", word.reason.as_deref().map(clean_line), 200)? {
        entry.reason = reason;
    }
    Ok(())
}

/// Rejects control characters, and truncates the text. Returns None if the text is blank.
fn check_text(name: &str, text: Option<String>, characters_max: usize) -> Result<Option<String>, Problem> {
    if text.as_ref().is_some_and(|text| text.contains(is_control)) {
        return Err(Problem::new(
            Kind::Invalid,
            format!("{name} contains a control character: use one line of plain text"),
        ));
    }
    Ok(text.filter(|text| !text.trim().is_empty()).map(|text| text.chars().take(characters_max).collect()))
}

/// The operations for each route. They are taken from the OpenAPI description, so new routes are audited automatically.
pub(crate) struct Actions(HashMap<String, Vec<(Method, String)>>);

impl Actions {
    /// Looks up the ID of each operation of `outline` in the OpenAPI document. Panics if one is missing, because `guard` would let its
    /// requests pass.
    pub(crate) fn read(document: &[u8], outline: &OpenApi) -> Self {
        let document: Value = serde_json::from_slice(document).expect("a test has generated the document");
        let mut actions = HashMap::<_, Vec<_>>::new();
        for (route, item) in &outline.paths.paths {
            let operations = [
                (Method::GET, &item.get),
                (Method::PUT, &item.put),
                (Method::POST, &item.post),
                (Method::PATCH, &item.patch),
                (Method::DELETE, &item.delete),
            ];
            for (method, _) in operations.into_iter().filter(|(_, operation)| operation.is_some()) {
                let Some(id) = document["paths"][route][method.as_str().to_lowercase()]["operationId"].as_str() else {
                    panic!("the OpenAPI document lacks {method} {route}: run the tests with UPDATE_GOLDEN=1");
                };
                actions.entry(route.clone()).or_default().push((method, id.to_owned()));
            }
        }
        Self(actions)
    }

    /// Returns the action name for the audit log, which is the route's operation ID. Equivalent routes share one action name.
    pub(crate) fn find(&self, method: &Method, route: &str) -> Option<&str> {
        let method = if method == Method::HEAD { &Method::GET } else { method };
        let (_, id) = self.0.get(route)?.iter().find(|(known, _)| known == method)?;
        Some(match id.as_str() {
            "place_order_by_key" => "place_order",
            "withdraw_order" => "cancel_order",
            action => action,
        })
    }
}

pub(crate) async fn describe_request(caller: &Caller, action: &str, parts: &mut Parts) -> AuditEntry {
    // Decode the ID. Otherwise, a caller could use percent-encoding to hide the record from audit log searches.
    let id = match parts.uri.path() {
        "/v1/orders" | "/v1/tokens" => key_of(&parts.headers).map(|id| id.to_string()).unwrap_or_default(),
        _ => brigade_web::extract::id(parts, &()).await.unwrap_or_default(),
    };
    let collection = parts.uri.path().split('/').nth(2).unwrap_or_default();
    let object = if id.is_empty() { collection.to_owned() } else { format!("{collection}/{id}") };
    let (name, role) = (caller.holder.name.clone(), Some(caller.holder.role));
    AuditEntry { actor: name.clone(), name, role, action: action.to_owned(), object, ..AuditEntry::default() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[should_panic(expected = "the OpenAPI document lacks")]
    fn actions_with_outdated_document_panic() {
        Actions::read(br#"{"paths": {}}"#, &crate::api::routes::<false>().into_openapi());
    }
}
