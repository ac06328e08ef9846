//! Checks that each configuration key declares what it is, and that each declaration has a key.

use brigade_backend::Options;
use brigade_controller::config;
use brigade_controller::config::Config;
use brigade_host::config_keys::Key;
use serde::de::DeserializeOwned;
use serde_json::json;

/// A valid name in each table whose names the owner chooses.
const ANY_NAME: &str = "deliverect";

/// Returns the keys of the table at `path`, which serde lists when it refuses an unknown one.
fn list_keys<T: DeserializeOwned>(path: &[&str]) -> Vec<String> {
    let document = path.iter().rev().fold(json!({ "?": 0 }), |inner, name| json!({ *name: inner }));
    let error = serde_json::from_value::<T>(document).err().expect("no table has this key").to_string();
    let known = error.strip_prefix("unknown field `?`").unwrap_or_default();
    known.split('`').skip(1).step_by(2).map(str::to_owned).collect()
}

/// Returns the declarations that cover the keys at and below `path`.
fn find_declarations<T: DeserializeOwned>(declared: &[Key], path: &[&str]) -> Vec<&'static str> {
    if let Some(key) = declared.iter().find(|key| key.covers(path)) {
        return vec![key.name];
    }
    let has_any_name = |key: &Key| {
        let parts: Vec<&str> = key.name.split('.').collect();
        parts.get(path.len()) == Some(&"*") && path.iter().zip(&parts).all(|(name, part)| name == part || *part == "*")
    };
    let below = if declared.iter().any(has_any_name) { vec![ANY_NAME.to_owned()] } else { list_keys::<T>(path) };
    assert!(!below.is_empty(), "declare the key {} in declared.rs", path.join("."));
    below.iter().flat_map(|name| find_declarations::<T>(declared, &[path, &[name]].concat())).collect()
}

fn check<T: DeserializeOwned>(declared: &[Key]) {
    let mut found = find_declarations::<T>(declared, &[]);
    found.sort_unstable();
    assert_eq!(found, declared.iter().map(|key| key.name).collect::<Vec<_>>());
}

#[test]
fn each_key_of_a_node_and_of_the_backend_is_declared() {
    check::<Config>(config::declared::DECLARED);
    check::<Options>(brigade_backend::declared::DECLARED);
}

#[test]
#[should_panic(expected = "declare the key backend.mode")]
fn undeclared_key_is_found() {
    let others = config::declared::DECLARED.iter().filter(|key| key.name != "backend.mode");
    check::<Config>(&others.copied().collect::<Vec<_>>());
}
