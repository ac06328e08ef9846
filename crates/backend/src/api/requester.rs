//! Describes a request for the audit log. The caller's name comes from the token, so it can be trusted. The caller may add a person's name
//! and a reason, which are not verified.

use std::collections::HashMap;

use axum::http::request::Parts;
use axum::http::{HeaderMap, Method};
use utoipa::openapi::{OpenApi, PathItem};

use brigade_web::access::token::format_actor;

use crate::access::Caller;
use crate::store::AuditEntry;
use brigade_types::text::{clean_line, is_control};

use super::extract::key_of;
use super::problems::{Kind, Problem};

pub use brigade_api::backend::audit::Word;

pub fn read_word(headers: &HeaderMap) -> Word {
    let read = |name| headers.get(name).map(|value| String::from_utf8_lossy(value.as_bytes()).into_owned());
    Word { actor: read("brigade-actor"), reason: read("brigade-reason") }
}

pub fn add_word(word: Word, entry: &mut AuditEntry) -> Result<(), Problem> {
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
pub struct Actions(HashMap<String, PathItem>);

impl Actions {
    pub fn of(description: OpenApi) -> Self {
        Self(description.paths.paths.into_iter().collect())
    }

    /// Returns the action name for the audit log, which is the route's operation ID. Equivalent routes share one action name.
    pub fn find(&self, method: &Method, route: &str) -> Option<&str> {
        let item = self.0.get(route)?;
        let operation = match *method {
            Method::GET | Method::HEAD => &item.get,
            Method::PUT => &item.put,
            Method::POST => &item.post,
            Method::PATCH => &item.patch,
            Method::DELETE => &item.delete,
            _ => return None,
        };
        Some(match operation.as_ref()?.operation_id.as_deref()? {
            "place_order_by_key" => "place_order",
            "withdraw_order" => "cancel_order",
            action => action,
        })
    }
}

pub async fn describe_request(caller: &Caller, action: &str, parts: &mut Parts) -> AuditEntry {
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
