//! The `[traces]` section.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use brigade_net::tls::Dialer;

/// Options for sending traces.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Options {
    /// OTLP/HTTP URL of the collector, for example `http://host:4318`.
    pub endpoint: String,
    /// CA certificate (PEM) for verifying the collector's certificate if `endpoint` begins with `https://`. If None, the system's trust
    /// store is used.
    #[serde(default)]
    pub ca: Option<PathBuf>,
}

impl Options {
    /// Validates the options and returns the error, if any.
    pub fn fault(&self) -> Option<String> {
        let is_url = reqwest::Url::parse(&self.endpoint).is_ok_and(|url| ["http", "https"].contains(&url.scheme()));
        if !is_url {
            return Some(format!("traces.endpoint: {:?} is not a URL: use http://host:4318", self.endpoint));
        }
        self.dialer().err().map(|error| format!("traces.ca: {error}"))
    }

    pub(crate) fn dialer(&self) -> Result<Dialer, brigade_net::tls::Error> {
        Dialer::for_urls([self.endpoint.as_str()], self.ca.as_deref())
    }
}
