//! Reads the main backend's configuration from an optional TOML file and from environment variables, such as
//! `BRIGADE_BACKEND_LEASE_MS=60000`. Environment variables take precedence.

use std::path::Path;

use figment::Figment;
use figment::providers::Serialized;

use crate::backend::Options;

use crate::config::environment::read_settings;
use crate::config::error::{self, Error};

/// Reads the file and the environment variables. Does not check that values are in range: `Options::faults` does that later, after the
/// command-line arguments have been applied.
pub fn read(path: Option<&Path>) -> Result<Options, Error> {
    let text = path.map(std::fs::read_to_string).transpose();
    let shown = path.unwrap_or(Path::new("the environment"));
    let text = text.map_err(|source| Error::File { path: shown.to_owned(), source })?.unwrap_or_default();
    let file: toml::Table = toml::from_str(&text).map_err(|why| error::syntax(shown, &text, &why))?;
    // Ignore variables such as BRIGADE_BACKEND__URL (two underscores), which belong to the controller's configuration.
    let environment = read_settings("BRIGADE_BACKEND_").filter(|key| !key.starts_with("_")).split("__");
    let figment =
        Figment::from(Serialized::defaults(Options::default())).merge(Serialized::defaults(file)).merge(environment);
    figment.extract().map_err(|why: figment::Error| error::form(shown, &why))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn read_applies_file_and_reports_unknown_key() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("backend.toml");
        std::fs::write(&path, "lease_ms = 60000\nstarted_policy = \"fail\"\n").unwrap();
        let options = read(Some(&path)).unwrap();
        assert_eq!((options.lease_ms, options.margin_ms), (60_000, Options::default().margin_ms));
        std::fs::write(&path, "leese_ms = 60000\n").unwrap();
        let error = read(Some(&path)).unwrap_err().to_string();
        assert!(error.contains("leese_ms"), "{error}");
    }
}
