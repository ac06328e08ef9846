//! Configuration errors. Each message is one line that names the file or the key, and says how to correct it.
//!
//! `form` converts figment's errors. This module reads no files.

use std::path::{Path, PathBuf};

use figment::error::Kind;

use brigade_api::toml_file;
use brigade_api::wording::{name_type, name_value, suggest};
use brigade_kitchen::NodeId;

/// Names of the configuration tables that contain a secret. A user may mistakenly write `table = "secret"` instead of setting a key inside
/// the table. Errors must therefore never show a value that is assigned directly to one of these names.
const TABLES_WITH_SECRETS: [&str; 3] = ["access", "backend", "broker_user"];

/// A configuration error.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The file does not exist or can't be read.
    #[error(
        "the configuration file {path} can't be read: {source}. Use --config to specify another file; see cluster/node1.toml for an example"
    )]
    File { path: PathBuf, source: std::io::Error },
    /// The file is not valid TOML.
    #[error("{path}, {error}. The file must be valid TOML")]
    Syntax { path: PathBuf, error: toml_file::Error },
    /// A key is unknown or missing, or its value has the wrong type.
    #[error("{place}: {why}")]
    Form {
        /// File or environment variable.
        place: String,
        /// Message that names the key and suggests a fix.
        why: String,
    },
    /// Two nodes share an ID.
    #[error("nodes: two nodes have the ID {id}. Give each its own ID, and never reuse an old ID with a new disk")]
    SameId { id: NodeId },
    /// Two listeners share an address.
    #[error("{address} is used twice, as {first} and as {second}: give each its own port")]
    SameAddress {
        address: String,
        /// First listener with this address.
        first: String,
        /// Second listener with this address.
        second: String,
    },
    /// This node is not in the list of nodes.
    #[error("node = {node} is not among the nodes: add a [[nodes]] entry with id = {node}, or correct `node`")]
    UnknownNode { node: NodeId },
    /// An address is not valid.
    #[error("{what} is {address:?}: use {form}")]
    Address {
        /// Configuration key that contains the invalid address.
        what: String,
        /// Value of the key.
        address: String,
        /// Expected format.
        form: &'static str,
    },
    /// A value is invalid, or contradicts another value.
    #[error("{0}")]
    Value(String),
}

/// Converts a deserialization error: an unknown key, a missing key or a type mismatch.
pub fn form(path: &Path, error: &figment::Error) -> Error {
    let keys = &error.path;
    let within = |last: &str| match keys.last() {
        Some(key) if key == last => keys.join("."),
        Some(_) => format!("{}.{last}", keys.join(".")),
        None => last.to_owned(),
    };
    let why = match &error.kind {
        Kind::UnknownField(name, known) => {
            let hint = suggest(name, known.iter().copied());
            format!(
                "the key {:?} is unknown{hint}: correct or remove it. Known keys: {}",
                within(name),
                known.join(", ")
            )
        }
        Kind::MissingField(name) => {
            format!("the key {:?} is missing: add it (see docs/reference/configuration.md)", within(name))
        }
        Kind::UnknownVariant(name, known) => {
            format!("{:?} is {name:?}: use one of {}", keys.join("."), known.join(", "))
        }
        // The value may be a secret, so the error must not show it. This case occurs when an environment variable contains only digits and
        // is parsed as a number.
        Kind::InvalidType(..) if keys.last().is_some_and(|key| is_secret(key)) => {
            format!("{:?} is not a string: put it in double quotes", keys.join("."))
        }
        Kind::InvalidType(..) if matches!(keys.as_slice(), [key] if TABLES_WITH_SECRETS.contains(&key.as_str())) => {
            format!("{:?} is not a table: docs/reference/configuration.md lists its keys", keys.join("."))
        }
        Kind::InvalidType(found, expected) | Kind::InvalidValue(found, expected) => {
            format!("{:?} is {}: use {}", keys.join("."), name_value(&found.to_string()), name_type(expected))
        }
        Kind::Message(why) => format!("{:?}: {}", keys.join("."), why.lines().collect::<Vec<_>>().join(" ")),
        other => format!("{:?}: {other}", keys.join(".")),
    };
    // A table that both the file and the environment contribute to is reported as the file's.
    let source = error.origins().iter().map(|origin| &*origin.metadata.name).min_by_key(|name| is_environment(name));
    let place = match (&error.kind, source.filter(|name| is_environment(name))) {
        (Kind::UnknownField(name, _), Some(source)) => variable(source, &within(name)),
        (_, Some(source)) => variable(source, &keys.join(".")),
        (_, None) => path.display().to_string(),
    };
    Error::Form { place, why }
}

fn is_secret(key: &str) -> bool {
    let words = ["password", "token", "secret", "key", "database"];
    !key.ends_with("_per_token") && words.iter().any(|word| key.trim_end_matches("_file").ends_with(word))
}

fn is_environment(source: &str) -> bool {
    source.contains("environment variable")
}

/// Returns the name of a key's environment variable, for error messages.
fn variable(source: &str, key: &str) -> String {
    // The name of the source has the variables' prefix in backticks.
    let prefix = source.split('`').nth(1).unwrap_or("BRIGADE_");
    format!("environment variable {prefix}{}", key.replace('.', "__").to_uppercase())
}
