//! A kitchen's connection to the main backend.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use brigade_kitchen::Millis;
use brigade_net::tls::{self, Dialer};

/// The side that opens the connection.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Mode {
    /// The kitchen connects to the backend, so the backend does not need to reach the kitchen.
    #[default]
    Pull,
    /// The backend connects to the API of any replica.
    Poll,
}

/// Settings for a kitchen's connection to the main backend.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct BackendConfig {
    /// The side that opens the connection.
    #[serde(default)]
    pub mode: Mode,
    /// URLs of the backend's instances (`http://host:port`), tried in turn. Pull mode needs at least one.
    #[serde(default)]
    pub urls: Vec<String>,
    /// Bearer token for authenticating to the backend.
    #[serde(default)]
    pub token: Option<String>,
    /// File that contains the token. Use either this or `token`.
    #[serde(default)]
    pub token_file: Option<PathBuf>,
    /// CA certificate (PEM) for verifying the backend's certificate, if its URLs begin with `https://`. If None, the system trust store is
    /// used.
    #[serde(default)]
    pub ca: Option<PathBuf>,
    /// Long-poll timeout when requesting orders from the backend, in milliseconds: 100 to 30,000.
    #[serde(default = "wait_ms")]
    pub wait_ms: Millis,
    /// Safety margin at the end of the assignment lease, in milliseconds. During this time, the kitchen starts no
    /// backend orders.
    #[serde(default = "lease_margin_ms")]
    pub lease_margin_ms: Millis,
    /// Whether the backend may change recipes and settings. Defaults to true in pull mode, where the kitchen connects only to the
    /// configured backend. Defaults to false in poll mode, where any client with a `backend` token can act as the backend.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub accept_configuration: Option<bool>,
}

/// Omits the token.
impl std::fmt::Debug for BackendConfig {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "BackendConfig({:?} {:?})", self.mode, self.urls)
    }
}

fn wait_ms() -> Millis {
    10_000
}

fn lease_margin_ms() -> Millis {
    10_000
}

impl BackendConfig {
    /// Returns pull-mode settings for the backend at `urls`, with default timing.
    pub fn pull(urls: Vec<String>, token: String) -> Self {
        Self { mode: Mode::Pull, urls, token: Some(token), ..Self::poll() }
    }

    /// Returns poll-mode settings with default timing.
    pub fn poll() -> Self {
        let (wait_ms, lease_margin_ms) = (wait_ms(), lease_margin_ms());
        Self {
            mode: Mode::Poll,
            urls: Vec::new(),
            token: None,
            token_file: None,
            ca: None,
            wait_ms,
            lease_margin_ms,
            accept_configuration: None,
        }
    }

    pub(crate) fn dialer(&self) -> Result<Dialer, tls::Error> {
        Dialer::for_urls(self.urls.iter().map(String::as_str), self.ca.as_deref())
    }

    pub(crate) fn read_token(&self) -> Result<String, String> {
        match (&self.token, &self.token_file) {
            (Some(token), None) => Ok(brigade_host::input::trim_secret(token).to_owned()),
            (None, Some(path)) => brigade_host::input::read_secret(path)
                .map_err(|error| format!("backend.token_file {} can't be read: {error}", path.display())),
            (Some(_), Some(_)) => Err("backend: use token or token_file, not both".to_owned()),
            (None, None) if self.mode == Mode::Pull => {
                Err("backend.token is missing: `brigade backend register` prints it".to_owned())
            }
            (None, None) => Ok(String::new()),
        }
    }

    /// Returns all errors in these settings.
    pub(super) fn faults(&self) -> Vec<String> {
        let mut faults = Vec::new();
        if self.mode == Mode::Pull && self.urls.is_empty() {
            faults.push("backend.urls is empty: add at least one, such as http://host:port".to_owned());
        }
        let wrong = self
            .urls
            .iter()
            .filter(|url| !reqwest::Url::parse(url).is_ok_and(|url| ["http", "https"].contains(&url.scheme())));
        faults.extend(wrong.map(|url| format!("backend.urls: {url:?} is not an HTTP URL: use http://host:port")));
        if !(100..=30_000).contains(&self.wait_ms) {
            faults.push(format!("backend.wait_ms is {}: use 100 to 30000", self.wait_ms));
        }
        if self.lease_margin_ms > 600_000 {
            faults.push(format!("backend.lease_margin_ms is {}: use at most 600000", self.lease_margin_ms));
        }
        let is_empty = self.mode == Mode::Pull && self.read_token().is_ok_and(|token| token.is_empty());
        faults
            .extend(is_empty.then(|| "the backend's token is empty: `brigade backend register` prints it".to_owned()));
        faults.extend(self.read_token().err());
        faults.extend(self.dialer().err().map(|error| format!("backend.ca: {error}")));
        faults
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn config(text: &str) -> BackendConfig {
        toml::from_str(text).unwrap()
    }

    #[test]
    fn only_url_and_token_are_required() {
        let config = config("urls = [\"http://127.0.0.1:8080\"]\ntoken = \"t\"");
        assert_eq!(config.faults(), Vec::<String>::new());
        assert_eq!((config.options().wait_ms, config.options().token.as_str()), (10_000, "t"));
    }

    #[test]
    fn missing_and_conflicting_keys_are_rejected() {
        assert_eq!(config("").faults().len(), 2);
        assert!(config("mode = \"poll\"").faults().is_empty());
        let both = config("urls = [\"http://x\"]\ntoken = \"t\"\ntoken_file = \"/no/such\"");
        assert!(both.faults()[0].contains("not both"));
        let unreadable = config("urls = [\"nothing\"]\ntoken_file = \"/no/such\"\nwait_ms = 5");
        assert_eq!(unreadable.faults().len(), 3);
        assert_eq!(config("urls = [\"ftp://x\"]\ntoken = \" \"").faults().len(), 2);
    }

    #[test]
    fn debug_output_omits_token() {
        let config = config("urls = [\"http://x\"]\ntoken = \"secret\"");
        assert!(!format!("{config:?} {:?}", config.options()).contains("secret"));
    }
}
