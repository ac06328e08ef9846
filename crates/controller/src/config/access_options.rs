//! API access control options.

use std::path::PathBuf;

use serde::{Deserialize, Serialize};

use brigade_kitchen::TokenHash;
use brigade_web::access::{FAILURES_PER_MIN, REQUESTS_PER_S};

/// Whether the API requires tokens.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Mode {
    /// Every request needs a token with sufficient permissions.
    #[default]
    Tokens,
    /// Every caller has full access. Intended for the demo and for tests on loopback.
    Open,
}

/// Access settings and rate limits.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Options {
    pub mode: Mode,
    /// Hash of the admin token from the configuration, if there is one.
    pub admin: Option<TokenHash>,
    /// Directory where the first admin token is written (the node's data directory). If None, this node does not create the
    /// token.
    pub first_token_dir: Option<PathBuf>,
    /// Maximum sustained requests per second for each token.
    pub requests_per_s: u64,
    /// Maximum failed authentications per minute from one client address. Beyond this limit, the status is 429 instead of 401.
    pub failures_per_min: u64,
    /// Public names of reverse proxies: `host` or `host:port`.
    pub names: Vec<String>,
}

impl Options {
    /// Returns options that give every caller full access.
    pub fn open() -> Self {
        Self { mode: Mode::Open, ..Self::default() }
    }
}

impl Default for Options {
    fn default() -> Self {
        let (requests_per_s, failures_per_min) = (REQUESTS_PER_S, FAILURES_PER_MIN);
        Self {
            mode: Mode::Tokens,
            admin: None,
            first_token_dir: None,
            requests_per_s,
            failures_per_min,
            names: Vec::new(),
        }
    }
}
