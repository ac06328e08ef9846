//! Post-processes the OpenAPI description that is generated from an API's handlers. Adds the parts that are common to several routes.
//!
//! Each handler lists its own error responses (problems) in the `x-problems` extension, for example `json!([Kind::NotReady])`. The API's
//! `Conventions` add further problems, depending on the route's `Shape`. For each status code, the final description contains a problem
//! document, an example of each possible problem type, and the response headers.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Map, Value, json};
use utoipa::openapi::{ObjectBuilder, OpenApi, RefOr, Schema, Type};

use super::problem::{ProblemKind, TYPE_PREFIX};

/// Properties of a route, taken from its OpenAPI description.
#[derive(Debug)]
pub struct Shape {
    /// Path, with `{id}` as the placeholder for an ID.
    pub path: String,
    /// True if the method is GET.
    pub is_read: bool,
    /// True if the request has a body.
    pub has_body: bool,
    /// True if the route can be used without a token.
    pub is_open: bool,
    parameters: BTreeSet<(String, String)>,
}

/// A response header, as a tuple of name, predicate and OpenAPI header object. The predicate decides whether the header applies to a given
/// route and status.
pub type Header = (&'static str, fn(&Shape, u16) -> bool, Value);

/// The error responses, headers and parameters that an API's routes have in common.
pub struct Conventions<K> {
    /// Returns the problem kinds that every route with the given `Shape` can return.
    pub problems: fn(&Shape) -> Vec<K>,
    /// Response headers.
    pub headers: Vec<Header>,
    /// Returns the parameters common to all routes of the given shape, as OpenAPI parameter objects.
    pub parameters: fn(&Shape) -> Vec<Value>,
}

impl Shape {
    fn of(path: &str, method: &str, operation: &Value) -> Self {
        let text = |parameter: &Value, name: &str| parameter[name].as_str().unwrap_or_default().to_owned();
        let parameters = operation["parameters"].as_array().into_iter().flatten();
        Self {
            path: path.to_owned(),
            is_read: method == "get",
            has_body: operation.get("requestBody").is_some(),
            is_open: operation["security"] == json!([{}]),
            parameters: parameters.map(|p| (text(p, "in"), text(p, "name"))).collect(),
        }
    }

    /// Returns true if the route has query parameters.
    pub fn has_query(&self) -> bool {
        self.parameters.iter().any(|(place, _)| place == "query")
    }

    /// Returns true if the route has this parameter. `place` is `path`, `query` or `header`.
    pub fn takes(&self, place: &str, name: &str) -> bool {
        self.parameters.contains(&(place.to_owned(), name.to_owned()))
    }
}

/// Returns the API's description, with `conventions` applied.
/// `amend` adds the schemas and constraints that can't be derived. Nothing that it adds is made nullable.
pub fn complete<K: ProblemKind>(description: &OpenApi, conventions: &Conventions<K>, amend: fn(&mut Value)) -> Value {
    let mut description = serde_json::to_value(description).expect("every OpenAPI description can be serialized");
    for (path, item) in description["paths"].as_object_mut().into_iter().flatten() {
        for (method, operation) in item.as_object_mut().into_iter().flatten() {
            add_parameters(operation, (conventions.parameters)(&Shape::of(path, method, operation)));
            let shape = Shape::of(path, method, operation);
            clean_summary(operation);
            remove_null_from_body(operation);
            remove_null_from_parameters(operation);
            add_problems(operation, &shape, conventions);
            add_headers(operation, &shape, conventions);
        }
    }
    crate::nulls::allow_in_requests(&mut description);
    amend(&mut description);
    correct_unsigned_integers(&mut description);
    remove_object_defaults(&mut description["components"]["schemas"]);
    distribute_shared_fields(&mut description["components"]["schemas"]);
    share_problem_responses(&mut description);
    remove_unnamed_licence(&mut description);
    let components = &mut description["components"];
    components["schemas"]["Problem"] = problem_schema();
    components["examples"] = K::ALL.iter().map(|kind| (kind.spec().1.to_owned(), example(*kind))).collect();
    components["headers"] =
        conventions.headers.iter().map(|(n, _, header)| ((*n).to_owned(), header.clone())).collect();
    description
}

fn add_parameters(operation: &mut Value, parameters: Vec<Value>) {
    if !parameters.is_empty() {
        let all = operation["parameters"].as_array().cloned().unwrap_or_default();
        operation["parameters"] = all.into_iter().chain(parameters).collect();
    }
}

/// Strips the method and path from the start of a summary. Handler comments include them for people reading the code, but the OpenAPI
/// description already shows them separately.
fn clean_summary(operation: &mut Value) {
    let Some(summary) = operation["summary"].as_str() else { return };
    let Some((_, said)) = summary.strip_prefix('`').and_then(|rest| rest.split_once("`: ")) else { return };
    let said = said.trim_end_matches('.');
    let (first, rest) = said.split_at(said.chars().next().map_or(0, char::len_utf8));
    operation["summary"] = format!("{}{rest}", first.to_uppercase()).into();
}

/// Removes `null` from the schema of an optional request body, because the body can be omitted but can't be `null`.
fn remove_null_from_body(operation: &mut Value) {
    let contents = operation.pointer_mut("/requestBody/content").and_then(Value::as_object_mut);
    for (_, content) in contents.into_iter().flatten() {
        let present = content["schema"]["oneOf"].as_array().and_then(|of| of.iter().find(|s| s["type"] != "null"));
        if let Some(present) = present.cloned() {
            content["schema"] = present;
        }
    }
}

/// Removes `null` from the schemas of optional parameters. A parameter can be omitted, but it can't be `null`, because parameter values are
/// always sent as text.
fn remove_null_from_parameters(operation: &mut Value) {
    let parameters = operation.pointer_mut("/parameters").and_then(Value::as_array_mut);
    for parameter in parameters.into_iter().flatten() {
        if let Some([present, _]) = parameter["schema"]["type"].as_array().map(Vec::as_slice) {
            parameter["schema"]["type"] = present.clone();
        }
        let of =
            parameter["schema"]["oneOf"].as_array().and_then(|of| of.iter().find(|s| s["type"] != "null")).cloned();
        if let Some(present) = of {
            parameter["schema"] = present;
        }
    }
}

fn add_problems<K: ProblemKind>(operation: &mut Value, shape: &Shape, conventions: &Conventions<K>) {
    let named = operation.as_object_mut().and_then(|operation| operation.remove("x-problems")).unwrap_or_default();
    let shared = (conventions.problems)(shape);
    let is_possible = |kind: &&K| shared.contains(kind) || named.as_array().is_some_and(|n| n.contains(&json!(kind)));
    let mut possible: Vec<K> = K::ALL.iter().filter(is_possible).copied().collect();
    possible.sort_by_key(|kind| kind.spec().1);
    let mut by_status: BTreeMap<u16, Vec<K>> = BTreeMap::new();
    for kind in possible {
        by_status.entry(kind.spec().0).or_default().push(kind);
    }
    let responses = operation["responses"].as_object_mut().expect("every handler describes its responses");
    for (status, kinds) in by_status {
        let response = responses.entry(status.to_string()).or_insert_with(|| json!({}));
        add_problem_document(response, &kinds);
    }
    for (status, response) in responses {
        if response["description"].is_null() {
            response["description"] = if status == "201" { "Created." } else { "Success." }.into();
        }
    }
}

fn add_problem_document<K: ProblemKind>(response: &mut Value, kinds: &[K]) {
    let lines = kinds.iter().map(|kind| format!("`{}`: {}", kind.spec().1, kind.when()));
    let before = response["description"].as_str().filter(|text| !text.is_empty()).map(ToOwned::to_owned);
    response["description"] = before.into_iter().chain(lines).collect::<Vec<_>>().join("\n\n").into();
    let reference = |kind: &K| {
        let word = kind.spec().1;
        (word.to_owned(), json!({ "$ref": format!("#/components/examples/{word}") }))
    };
    response["content"]["application/problem+json"] = json!({
        // Use the plain `Problem` schema, and list the possible problem types only in the examples. Some client generators drop a response
        // if its schema is a subtype of `Problem`.
        "schema": { "$ref": "#/components/schemas/Problem" },
        "examples": kinds.iter().map(reference).collect::<Map<_, _>>(),
    });
}

fn add_headers<K>(operation: &mut Value, shape: &Shape, conventions: &Conventions<K>) {
    for (status, response) in operation["responses"].as_object_mut().into_iter().flatten() {
        let status = status.parse().unwrap_or_default();
        for (name, _, _) in conventions.headers.iter().filter(|(_, has, _)| has(shape, status)) {
            response["headers"][*name] = json!({ "$ref": format!("#/components/headers/{name}") });
        }
    }
}

/// Fixes the `format` and `maximum` of unsigned integers. The generated schemas for `u64` and `usize` specify a signed format or omit the
/// maximum.
fn correct_unsigned_integers(schema: &mut Value) {
    if let Value::Object(members) = schema {
        let is_whole = members.get("type").is_some_and(|t| t == "integer" || t[0] == "integer");
        if is_whole && members.get("minimum") == Some(&json!(0)) && !members.contains_key("maximum") {
            let is_32 = members.get("format") == Some(&json!("int32"));
            let (format, maximum) = if is_32 { ("uint32", u64::from(u32::MAX)) } else { ("uint64", u64::MAX) };
            members.extend([("format".to_owned(), format.into()), ("maximum".to_owned(), maximum.into())]);
        }
        members.values_mut().for_each(correct_unsigned_integers);
    } else if let Value::Array(items) = schema {
        items.iter_mut().for_each(correct_unsigned_integers);
    }
}

/// Removes the default of a nullable or referenced field if it is an object, because openapi-python-client omits a schema with such a field.
fn remove_object_defaults(schema: &mut Value) {
    if let Value::Object(members) = schema {
        let is_nullable = members.contains_key("oneOf") || members.get("type").is_some_and(Value::is_array);
        if (is_nullable || members.contains_key("$ref")) && members.get("default").is_some_and(Value::is_object) {
            members.remove("default");
        }
        members.values_mut().for_each(remove_object_defaults);
    } else if let Value::Array(items) = schema {
        items.iter_mut().for_each(remove_object_defaults);
    }
}

/// Rewrites the schemas of structs that contain a flattened enum. Each schema becomes a `oneOf` in which every variant repeats the shared
/// fields. Some client generators can't handle a union inside `allOf`.
fn distribute_shared_fields(schemas: &mut Value) {
    let all = schemas.clone();
    for schema in schemas.as_object_mut().into_iter().flat_map(Map::values_mut) {
        let Some([union, shared]) = schema["allOf"].as_array().map(Vec::as_slice) else { continue };
        let name = union["$ref"].as_str().and_then(|path| path.rsplit('/').next()).unwrap_or_default();
        let Some(variants) = all[name]["oneOf"].as_array() else { continue };
        let variants: Vec<Value> = variants.iter().map(|variant| json!({ "allOf": [variant, shared] })).collect();
        *schema = json!({ "description": schema["description"], "oneOf": variants });
    }
}

/// Deduplicates responses that contain only a problem document, by moving them to the shared components.
fn share_problem_responses(description: &mut Value) {
    let mut shared: Map<String, Value> = Map::new();
    for (_, item) in description["paths"].as_object_mut().into_iter().flatten() {
        for (_, operation) in item.as_object_mut().into_iter().flatten() {
            for (status, response) in operation["responses"].as_object_mut().into_iter().flatten() {
                let problem = response.pointer("/content/application~1problem+json/examples");
                let Some(words) = problem.and_then(Value::as_object) else { continue };
                let name =
                    [status.as_str()].into_iter().chain(words.keys().map(String::as_str)).collect::<Vec<_>>().join(".");
                let is_alone = response["content"].as_object().is_some_and(|content| content.len() == 1);
                // Keep this response inline if its name is already taken by a shared response with different headers.
                if is_alone && shared.get(&name).is_none_or(|known| known == response) {
                    let reference = json!({ "$ref": format!("#/components/responses/{name}") });
                    shared.insert(name, std::mem::replace(response, reference));
                }
            }
        }
    }
    description["components"]["responses"] = shared.into();
}

/// Removes the licence if it has no name, because OpenAPI requires a name.
fn remove_unnamed_licence(description: &mut Value) {
    if description["info"]["license"]["name"] == "" {
        description["info"].as_object_mut().map(|info| info.remove("license"));
    }
}

/// Returns the schema of a message in an event stream. The message's `data` field is a JSON document that matches the schema `component`.
pub fn stream_message(component: impl AsRef<str>, id_description: &str) -> RefOr<Schema> {
    let text = || ObjectBuilder::new().schema_type(Type::String);
    let data = text().description(Some(format!("One `{}` as JSON.", component.as_ref())));
    let data = data.content_media_type("application/json");
    let message =
        ObjectBuilder::new().schema_type(Type::Object).property("id", text().description(Some(id_description)));
    let message = message.property("event", text().description(Some("Type of the message. Default: `message`.")));
    message.property("data", data).into()
}

fn problem_schema() -> Value {
    json!({
        "type": "object",
        "description": "A problem document (RFC 9457). Some types have additional members.",
        "required": ["type", "title", "status", "detail"],
        "properties": {
            "type": { "type": "string", "pattern": format!("^{TYPE_PREFIX}[a-z-]+$"), "description": "Problem type. It is stable, so programs can rely on it." },
            "title": { "type": "string", "description": "Title of the problem type." },
            "status": { "type": "integer", "description": "HTTP status of the response." },
            "detail": { "type": "string", "description": "Human-readable explanation: the cause, and what to do." },
        },
    })
}

fn example<K: ProblemKind>(kind: K) -> Value {
    let (status, word, title) = kind.spec();
    let value =
        json!({ "type": format!("{TYPE_PREFIX}{word}"), "title": title, "status": status, "detail": kind.when() });
    json!({ "summary": title, "value": value })
}
