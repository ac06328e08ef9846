//! Shows in an OpenAPI description that a request may send `null` for whatever it may omit. `brigade_api::json` reads both alike.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

const PREFIX: &str = "#/components/schemas/";

/// Allows `null` for the optional fields and the map entries of every JSON request body, at any depth.
///
/// Responses never have these nulls. So a schema that they use too is kept, and requests get a copy whose name ends in `Input`.
pub(crate) fn allow_in_requests(description: &mut Value) {
    let schemas = description["components"]["schemas"].take();
    let items = description["paths"].as_object_mut().into_iter().flat_map(|paths| paths.values_mut());
    let operations: Vec<&mut Value> =
        items.filter_map(Value::as_object_mut).flat_map(|item| item.values_mut()).collect();
    let (mut in_requests, mut in_responses) = (BTreeSet::new(), BTreeSet::new());
    for operation in &operations {
        collect_names(&operation["requestBody"], &schemas, &mut in_requests);
        collect_names(&operation["responses"], &schemas, &mut in_responses);
    }
    // No operation refers to the messages of event streams and webhooks.
    for (_, schema) in schemas.as_object().into_iter().flatten().filter(|(name, _)| !in_requests.contains(*name)) {
        collect_names(schema, &schemas, &mut in_responses);
    }
    let mut requests = Requests { schemas, in_responses, names: BTreeMap::new() };
    for operation in operations {
        if let Some(body) = operation.pointer_mut("/requestBody/content/application~1json/schema") {
            requests.adapt(body);
        }
    }
    description["components"]["schemas"] = requests.schemas;
}

/// Adds the names of all schemas that `value` refers to, also indirectly.
fn collect_names(value: &Value, schemas: &Value, names: &mut BTreeSet<String>) {
    match value {
        Value::Object(members) => members.values().for_each(|inner| collect_names(inner, schemas, names)),
        Value::Array(items) => items.iter().for_each(|inner| collect_names(inner, schemas, names)),
        Value::String(text) => {
            if let Some(name) = text.strip_prefix(PREFIX).filter(|name| names.insert((*name).to_owned())) {
                collect_names(&schemas[name], schemas, names);
            }
        }
        _ => {}
    }
}

struct Requests {
    schemas: Value,
    in_responses: BTreeSet<String>,
    /// For each schema that has been adapted, the name that requests refer to.
    names: BTreeMap<String, String>,
}

impl Requests {
    fn adapt(&mut self, schema: &mut Value) {
        let Some(keywords) = schema.as_object_mut() else { return };
        let required = keywords.get("required").and_then(Value::as_array).cloned().unwrap_or_default();
        for (keyword, value) in keywords {
            match (keyword.as_str(), value) {
                ("$ref", Value::String(target)) => {
                    *target = format!("{PREFIX}{}", self.adapt_named(target.trim_start_matches(PREFIX)));
                }
                ("items", inner) => self.adapt(inner),
                ("oneOf" | "anyOf" | "allOf", Value::Array(forms)) => {
                    forms.iter_mut().for_each(|form| self.adapt(form))
                }
                ("additionalProperties", entry) => {
                    self.adapt(entry);
                    make_nullable(entry);
                }
                ("properties", Value::Object(fields)) => {
                    for (name, field) in fields {
                        self.adapt(field);
                        if !required.iter().any(|required| required == name) {
                            make_nullable(field);
                        }
                    }
                }
                _ => {}
            }
        }
    }

    fn adapt_named(&mut self, name: &str) -> String {
        if !self.names.contains_key(name) {
            self.names.insert(name.to_owned(), name.to_owned());
            let mut schema = self.schemas[name].clone();
            self.adapt(&mut schema);
            if schema != self.schemas[name] && self.in_responses.contains(name) {
                self.names.insert(name.to_owned(), format!("{name}Input"));
            }
            self.schemas[&self.names[name]] = schema;
        }
        self.names[name].clone()
    }
}

fn make_nullable(schema: &mut Value) {
    let Some(keywords) = schema.as_object_mut() else { return };
    let absent = json!({ "type": "null" });
    if let Some(target) = keywords.remove("$ref") {
        keywords.insert("oneOf".to_owned(), json!([absent, { "$ref": target }]));
    } else if let Some(Value::Array(forms)) = keywords.get_mut("oneOf") {
        if !forms.contains(&absent) {
            forms.insert(0, absent);
        }
    } else if let Some(kind @ Value::String(_)) = keywords.get_mut("type") {
        *kind = json!([kind, "null"]);
        if let Some(Value::Array(words)) = keywords.get_mut("enum") {
            words.push(Value::Null);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_optional_parts_of_requests_become_nullable() {
        let text = json!({ "type": "string" });
        let refer = |name: &str| json!({ "$ref": format!("{PREFIX}{name}") });
        let content = |name: &str| json!({ "content": { "application/json": { "schema": refer(name) } } });
        let mut description = json!({
            "paths": { "/": { "put": { "requestBody": content("Body"), "responses": { "200": content("Notes") } } } },
            "components": { "schemas": {
                "Body": { "required": ["id"], "properties": { "id": text, "notes": refer("Notes") } },
                "Notes": { "additionalProperties": text },
            } },
        });
        allow_in_requests(&mut description);
        let notes = json!({ "oneOf": [{ "type": "null" }, refer("NotesInput")] });
        let expected = json!({
            "Body": { "required": ["id"], "properties": { "id": text, "notes": notes } },
            "Notes": { "additionalProperties": text },
            "NotesInput": { "additionalProperties": { "type": ["string", "null"] } },
        });
        assert_eq!(description["components"]["schemas"], expected);
    }
}
