//! Reads the main backend's configuration from an optional TOML file and from environment variables, such as
//! `BRIGADE_BACKEND_LEASE_MS=60000`. Environment variables take precedence.

use std::path::Path;

use anyhow::Context;
use figment::Figment;
use figment::providers::Serialized;

use brigade_backend::Options;
use brigade_controller::config::environment::read_settings;
use brigade_controller::config::{Error, document};
use brigade_net::tls::{Dialer, Identity};

/// Reads the file and the environment variables. Does not check that values are in range: `Options::faults` does that later, after the
/// command-line arguments have been applied.
pub(crate) fn read(path: Option<&Path>) -> Result<Options, Error> {
    let shown = path.unwrap_or(Path::new("the environment"));
    let unreadable = |why| Error::Value(format!("the configuration file {} can't be read: {why}", shown.display()));
    let text = path.map(brigade_host::input::read_text).transpose().map_err(unreadable)?.unwrap_or_default();
    let file = document::parse_table(shown, &text)?;
    // Ignore variables such as BRIGADE_BACKEND__URL (two underscores), which belong to the controller's configuration.
    let environment = read_settings("BRIGADE_BACKEND_").filter(|key| !key.starts_with("_")).split("__");
    let figment =
        Figment::from(Serialized::defaults(Options::default())).merge(Serialized::defaults(file)).merge(environment);
    figment.extract().map_err(|why: figment::Error| document::locate_error(shown, &text, &why))
}

/// Loads the files that the options name, which a backend does only when it serves.
pub(super) fn check_files(options: Options) -> anyhow::Result<Options> {
    if let (Some(cert), Some(key)) = (&options.tls_cert, &options.tls_key) {
        Identity::load(cert, key).context("tls_cert and tls_key")?;
    }
    options.ca.as_deref().map(Dialer::trusting).transpose().context("ca")?;
    options.webhooks.ca.as_deref().map(Dialer::trusting).transpose().context("webhooks.ca")?;
    Ok(options)
}

/// Checks the values and the files.
pub(crate) fn check_as_start(options: Options) -> anyhow::Result<Options> {
    let options = check_files(options)?;
    options.faults().first().map_or(Ok(options), |fault| Err(anyhow::anyhow!("{fault}")))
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
