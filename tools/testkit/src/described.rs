//! Validates responses against the OpenAPI document: the status must be documented, required headers must be present, and the body must
//! match the schema.

use std::collections::BTreeMap;
use std::sync::OnceLock;

use jsonschema::{Draft, Registry, Resource, Validator};
use serde_json::{Value, json};

/// An OpenAPI document, with a validator for the JSON body of each response.
pub struct Description {
    pub document: Value,
    /// The reference to each schema, and its validator once a test has needed it. Building all of them takes many seconds.
    validators: BTreeMap<String, (String, OnceLock<Validator>)>,
}

pub struct Got<'a> {
    pub status: u16,
    pub headers: &'a reqwest::header::HeaderMap,
    pub text: &'a str,
}

impl Description {
    /// Reads the document from a golden file.
    pub fn read(golden: &str) -> Self {
        let document: Value = serde_json::from_str(&std::fs::read_to_string(golden).unwrap()).unwrap();
        let validators = schemas(&document).into_iter().map(|(name, at)| (name, (at, OnceLock::new()))).collect();
        Self { document, validators }
    }

    /// Asserts that the status, headers and body of a response match the OpenAPI document.
    #[track_caller]
    pub fn check(&self, method: &str, path: &str, got: &Got) {
        let Self { document, validators } = self;
        let (method, status) = (method.to_lowercase(), got.status);
        let Some(described) = described_path(document, path) else {
            assert!(
                status == 404 || status == 204 || is_page_file(path),
                "{method} {path}: status {status}, but the path is not documented"
            );
            return;
        };
        let operation = &document["paths"][&described][&method];
        if operation.is_null() {
            let fine = matches!(status, 405) || matches!(method.as_str(), "head" | "options");
            assert!(fine, "{method} {path}: status {status}, but the method is not documented");
            return;
        }
        let response = resolved(document, &operation["responses"][status.to_string()]);
        assert!(!response.is_null(), "{method} {described}: status {status} is not documented: {}", got.text);
        for (name, header) in response["headers"].as_object().into_iter().flatten() {
            let is_optional = resolved(document, header)["required"] != true;
            assert!(
                is_optional || got.headers.contains_key(name),
                "{method} {described}: the response with status {status} has no header {name}"
            );
        }
        let Some(media) = got.headers.get("content-type").map(|v| v.to_str().unwrap()) else { return };
        if got.text.is_empty() && response["content"].is_null() {
            return;
        }
        let media = media.split(';').next().unwrap();
        let name = format!("{method} {described} {status} {media}");
        assert!(!response["content"][media].is_null(), "{name}: the media type is not documented");
        if media.ends_with("json") && media != "application/x-ndjson" {
            let body: Value = serde_json::from_str(got.text).unwrap();
            let (at, built) = &validators[&name];
            let errors = built.get_or_init(|| validator(document, at)).iter_errors(&body);
            let faults: Vec<String> = errors.map(|e| format!("{}: {e}", e.instance_path())).collect();
            assert!(faults.is_empty(), "{name}: {faults:#?} in {body:#}");
            if media == "application/problem+json" {
                let word = body["type"].as_str().unwrap().rsplit(':').next().unwrap();
                let is_listed = !response["content"][media]["examples"][word].is_null();
                assert!(is_listed && body["status"] == status, "{name}: the problem is not documented: {body:#}");
            }
        }
    }
}

/// Returns true if the path refers to a static file used by the web pages. These files are not part of the API.
fn is_page_file(path: &str) -> bool {
    !path.starts_with("/v1/") && path.contains('.')
}

/// Asserts that the OpenAPI document served by the API matches its golden file. `UPDATE_GOLDEN=1` updates the file.
#[track_caller]
pub fn is_golden(text: &str, golden: &str) {
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        std::fs::write(golden, text).unwrap();
    }
    assert!(text == std::fs::read_to_string(golden).unwrap(), "set UPDATE_GOLDEN=1 to update {golden}");
    let document: Value = serde_json::from_str(text).unwrap();
    assert_eq!(document["openapi"].as_str().map(|v| &v[..3]), Some("3.1"));
}

/// Returns a reference to each response's schema, keyed by method, path, status and media type.
fn schemas(document: &Value) -> BTreeMap<String, String> {
    let mut found = BTreeMap::new();
    for (path, method, operation) in operations(document) {
        for (status, response) in operation["responses"].as_object().unwrap() {
            let at = match response["$ref"].as_str() {
                Some(shared) => shared.to_owned(),
                None => format!("#/paths/{}", [&path, &method, "responses", status].map(escape).join("/")),
            };
            let content = resolved(document, response)["content"].as_object().into_iter().flatten();
            for media in content.map(|(media, _)| media).filter(|media| media.ends_with("json")) {
                let at = format!("{at}/content/{}/schema", escape(media));
                found.insert(format!("{method} {path} {status} {media}"), at);
            }
        }
    }
    found
}

/// Resolves a `$ref`. Returns any other value unchanged.
pub fn resolved<'a>(document: &'a Value, thing: &'a Value) -> &'a Value {
    thing["$ref"].as_str().map_or(thing, |at| document.pointer(&at[1..]).unwrap())
}

fn escape(part: &str) -> String {
    part.replace('~', "~0").replace('/', "~1").replace('{', "%7B").replace('}', "%7D")
}

/// Returns a validator for a schema in the document. The schema may refer to other schemas in the document.
pub fn validator(document: &Value, at: &str) -> Validator {
    let whole = Registry::new().add("urn:api", Resource::from_contents(document.clone())).unwrap().prepare().unwrap();
    let options = jsonschema::options().with_draft(Draft::Draft202012).with_registry(&whole);
    options.build(&json!({ "$ref": format!("urn:api{at}") })).unwrap_or_else(|e| panic!("{at}: {e}"))
}

/// Returns the path, method and definition of every operation.
pub fn operations(document: &Value) -> Vec<(String, String, Value)> {
    let paths = document["paths"].as_object().unwrap().iter();
    let each = paths.flat_map(|(path, item)| {
        item.as_object().unwrap().iter().map(|(method, operation)| (path.clone(), method.clone(), operation.clone()))
    });
    each.collect()
}

/// Returns the OpenAPI path template that matches a request path. A literal segment takes precedence over `{id}`.
fn described_path(document: &Value, path: &str) -> Option<String> {
    let asked: Vec<&str> = path.split('/').collect();
    let matches = |described: &str| {
        let parts: Vec<&str> = described.split('/').collect();
        parts.len() == asked.len()
            && parts.iter().zip(&asked).all(|(d, a)| d == a || (d.starts_with('{') && !a.is_empty()))
    };
    let paths = document["paths"].as_object().unwrap().keys();
    paths.filter(|described| matches(described)).min_by_key(|described| described.matches('{').count()).cloned()
}

/// Asserts that every operation has a unique ID, a summary and a successful response, that all references are valid, and that all examples
/// match their schemas.
pub fn check_document(document: &Value) {
    let mut names = std::collections::BTreeSet::new();
    for (path, method, operation) in operations(document) {
        let name = operation["operationId"].as_str().unwrap_or_default().to_owned();
        assert!(!name.is_empty() && names.insert(name), "{method} {path}: missing or duplicate operation ID");
        let summary = operation["summary"].as_str().unwrap_or_default();
        assert!(!summary.is_empty() && !summary.starts_with('`'), "{method} {path}: {summary:?}");
        assert!(
            operation["responses"].as_object().is_some_and(|r| r.keys().any(|status| status.as_str() < "400")),
            "{method} {path}"
        );
        for parameter in operation["parameters"].as_array().into_iter().flatten() {
            assert!(parameter["description"].is_string(), "{method} {path}: {parameter}");
        }
    }
    check_references(document, document);
    for (name, schema) in document["components"]["schemas"].as_object().unwrap() {
        for example in schema["examples"].as_array().into_iter().flatten() {
            let validator = validator(document, &format!("#/components/schemas/{name}"));
            validator.validate(example).unwrap_or_else(|e| panic!("{name}: {e} in {example}"));
        }
    }
}

/// Asserts that every `$ref` resolves.
fn check_references(document: &Value, part: &Value) {
    match part {
        Value::Object(members) => {
            if let Some(at) = members.get("$ref").and_then(Value::as_str) {
                assert!(document.pointer(&at[1..]).is_some(), "{at} does not exist");
            }
            members.values().for_each(|part| check_references(document, part));
        }
        Value::Array(items) => items.iter().for_each(|part| check_references(document, part)),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
    }
}
