//! Cuts an API's OpenAPI description down to what a shop needs, in a form that suits generators of clients.

use std::collections::BTreeSet;

use axum::body::Bytes;
use serde_json::{Value, json};

const OPERATIONS: [&str; 8] = [
    "show_menu",
    "quote_order",
    "place_order",
    "show_order",
    "edit_order",
    "cancel_order",
    "collect_order",
    "issue_guest_link",
];

/// Returns the description that the query `audience=shop` selects, or else `whole`.
pub fn select_description(whole: Bytes, query: Option<&str>) -> Bytes {
    if !query.unwrap_or_default().split('&').any(|part| part == "audience=shop") {
        return whole;
    }
    let mut description: Value = serde_json::from_slice(&whole).expect("the server has written it");
    let is_wanted = |operation: &Value| OPERATIONS.iter().any(|id| operation["operationId"] == *id);
    if let Some(paths) = description["paths"].as_object_mut() {
        paths.retain(|_, methods| {
            methods.as_object_mut().is_some_and(|methods| {
                methods.retain(|_, operation| is_wanted(operation));
                // A generator makes one class for each tag.
                methods.values_mut().for_each(|operation| operation["tags"] = json!(["orders"]));
                !methods.is_empty()
            })
        });
    }
    description["tags"] = json!([{ "name": "orders", "description": "Read the menu, and place and track orders." }]);
    let mut used = BTreeSet::new();
    collect_references(&description["paths"], &description, &mut used);
    let components = description["components"].as_object_mut().into_iter().flatten();
    for (kind, parts) in components.filter(|(kind, _)| *kind != "securitySchemes") {
        let is_used = |name: &String, _: &mut Value| used.contains(&format!("/components/{kind}/{name}"));
        parts.as_object_mut().into_iter().for_each(|parts| parts.retain(is_used));
    }
    // A generated client sends null for a nullable field that its caller has left out, and that would start a pre-order at once.
    let time = &mut description["components"]["schemas"]["EditBody"]["properties"]["ready_at"];
    *time = json!({
        "type": "string",
        "format": "date-time",
        "description": "Time at which the order should be ready, at most 30 days ahead. See also `asap`.",
    });
    format!("{description:#}\n").into()
}

/// Collects the JSON pointers of the components that a part uses, also through other components.
fn collect_references(part: &Value, description: &Value, used: &mut BTreeSet<String>) {
    let pointer = part["$ref"].as_str().and_then(|reference| reference.strip_prefix('#'));
    if let Some(component) = pointer.filter(|it| used.insert((*it).to_owned())).and_then(|it| description.pointer(it)) {
        collect_references(component, description, used);
    }
    let members = part.as_object().into_iter().flat_map(|object| object.values());
    members.chain(part.as_array().into_iter().flatten()).for_each(|inner| collect_references(inner, description, used));
}
