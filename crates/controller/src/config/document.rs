//! Parses the TOML of a controller or the main backend, and finds the line of a key in it.

use std::path::Path;

use toml::de::DeValue;
use toml::{Table, Value};

use brigade_api::toml_file;

use super::error::{self, Error};

/// Parses a file. Dates and times become texts, so that they need no quotes.
pub fn parse_table(path: &Path, text: &str) -> Result<Table, Error> {
    let mut table: Table =
        toml_file::parse_untyped(text).map_err(|error| Error::Syntax { path: path.to_owned(), error })?;
    table.iter_mut().for_each(|(_, value)| quote_times(value));
    Ok(table)
}

/// Like `error::form`, but also names the line if the key is in the file.
pub fn locate_error(path: &Path, text: &str, error: &figment::Error) -> Error {
    match (error::form(path, error), find_line(text, &error.path)) {
        (Error::Form { place, why }, Some(line)) if Path::new(&place) == path => {
            Error::Form { place: format!("{place}, line {line}"), why }
        }
        (error, _) => error,
    }
}

fn quote_times(value: &mut Value) {
    match value {
        Value::Datetime(time) => *value = time.to_string().into(),
        Value::Table(table) => table.iter_mut().for_each(|(_, value)| quote_times(value)),
        Value::Array(all) => all.iter_mut().for_each(quote_times),
        Value::String(_) | Value::Integer(_) | Value::Float(_) | Value::Boolean(_) => {}
    }
}

fn find_line(text: &str, keys: &[String]) -> Option<usize> {
    let root = DeValue::Table(toml_file::parse(text).ok()?.into_inner());
    let (first, rest) = keys.split_first()?;
    let value = rest.iter().try_fold(root.get(first.as_str())?, |parent, key| {
        parent.get_ref().get(key.as_str()).or_else(|| parent.get_ref().get(key.parse::<usize>().ok()?))
    })?;
    Some(1 + text.get(..value.span().start)?.matches('\n').count())
}
