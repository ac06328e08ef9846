//! Access control settings for this node's API.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use super::access_options::{Mode, Options};
use crate::address::is_host_and_port;
use crate::token;
use brigade_kitchen::TokenHash;
use brigade_web::access::{FAILURES_PER_MIN, REQUESTS_PER_S};

/// Minimum length of the configured admin token, in characters (128 bits, hex-encoded).
const TOKEN_LENGTH_MIN: usize = 32;

/// API access control settings. They must be the same on every node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct AccessConfig {
    /// Whether requests need a token. `open` is allowed only if the API listens on loopback.
    pub mode: Mode,
    /// Path of a file that contains an admin token. This token is accepted in addition to the tokens stored in the kitchen. If no file is
    /// set, the leader generates the first admin token.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub admin_token_file: Option<PathBuf>,
    /// Maximum number of requests per second for each token.
    pub requests_per_s: u64,
    /// Maximum failed authentications per minute from one client address.
    pub failures_per_min: u64,
    /// Syslog server that receives the audit log over TCP: `host:port`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub audit_syslog: Option<String>,
    /// Public host names at which a reverse proxy serves the web page: `host` or `host:port`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub names: Vec<String>,
}

impl Default for AccessConfig {
    fn default() -> Self {
        let (requests_per_s, failures_per_min) = (REQUESTS_PER_S, FAILURES_PER_MIN);
        Self {
            mode: Mode::Tokens,
            admin_token_file: None,
            requests_per_s,
            failures_per_min,
            audit_syslog: None,
            names: Vec::new(),
        }
    }
}

impl AccessConfig {
    /// Returns a configuration that does not require tokens: every client that can reach the API has full access.
    pub fn open() -> Self {
        Self { mode: Mode::Open, ..Self::default() }
    }

    /// Returns a configuration that requires tokens and reads the admin token from `admin_token_file`.
    pub fn closed(admin_token_file: PathBuf) -> Self {
        Self { admin_token_file: Some(admin_token_file), ..Self::default() }
    }

    /// Returns the options for the API. Fails if the token file can't be used.
    pub fn options(&self, data_dir: &Path) -> Result<Options, String> {
        Ok(Options {
            mode: self.mode,
            names: self.names.clone(),
            admin: self.admin_token_file.as_deref().map(read).transpose()?,
            first_token_dir: Some(data_dir.to_owned()),
            requests_per_s: self.requests_per_s,
            failures_per_min: self.failures_per_min,
        })
    }

    /// Returns all errors in these settings.
    pub(super) fn faults(&self, listens: Option<SocketAddr>) -> Vec<String> {
        let mut faults = Vec::new();
        if let Some(address) = listens.filter(|address| self.mode == Mode::Open && !address.ip().is_loopback()) {
            let why = "anyone who can reach that address has full access";
            faults.push(format!(
                "access.mode is open, and the API listens on {address}: {why}. Use tokens, or listen on loopback"
            ));
        }
        for (name, value) in [("requests_per_s", self.requests_per_s), ("failures_per_min", self.failures_per_min)] {
            if !(1..=1_000_000).contains(&value) {
                faults.push(format!("access.{name} is {value}: use 1 to 1000000"));
            }
        }
        let is_invalid = |address: &&String| address.contains('/') || !is_host_and_port(address);
        if let Some(address) = self.audit_syslog.as_ref().filter(is_invalid) {
            faults.push(format!("access.audit_syslog is {address:?}: use host:port, such as logs.example:514"));
        }
        for name in self.names.iter().filter(|name| !is_public_name(name)) {
            faults.push(format!(
                "access.names contains {name:?}: use host or host:port, without a scheme, path or wildcard"
            ));
        }
        faults.extend(self.admin_token_file.as_deref().and_then(|path| read(path).err()));
        faults
    }
}

fn is_public_name(name: &str) -> bool {
    let has_port = name.contains(':') && !name.ends_with(']');
    name.is_ascii() && is_host_and_port(&if has_port { name.to_owned() } else { format!("{name}:443") })
}

/// Reads a token from a file and returns its hash.
fn read(path: &Path) -> Result<TokenHash, String> {
    let text = brigade_host::input::read_secret(path);
    let text = text.map_err(|error| format!("access.admin_token_file {} can't be read: {error}", path.display()))?;
    if text.len() < TOKEN_LENGTH_MIN || !text.bytes().all(|byte| byte.is_ascii_graphic()) {
        return Err(format!(
            "access.admin_token_file {} does not contain a valid token: use one word of at least {TOKEN_LENGTH_MIN} characters, such as the output of `openssl rand -hex 32`",
            path.display()
        ));
    }
    Ok(token::hash(&text))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(address: &str) -> Option<SocketAddr> {
        Some(address.parse().unwrap())
    }

    #[test]
    fn access_requires_tokens_by_default() {
        let config: AccessConfig = toml::from_str("").unwrap();
        assert_eq!((config.mode, config.faults(at("0.0.0.0:7400"))), (Mode::Tokens, vec![]));
        assert!(toml::from_str::<AccessConfig>("mode = \"closed\"").is_err());
    }

    #[test]
    fn open_access_on_non_loopback_address_is_rejected() {
        let config: AccessConfig = toml::from_str("mode = \"open\"").unwrap();
        assert_eq!(config, AccessConfig::open());
        for address in ["127.0.0.1:7400", "[::1]:7400"] {
            assert_eq!(config.faults(at(address)), Vec::<String>::new());
        }
        for address in ["0.0.0.0:7400", "10.0.0.11:7400", "[::]:7400"] {
            assert!(config.faults(at(address))[0].contains(address), "{address}");
        }
    }

    #[test]
    fn admin_token_is_validated_and_redacted() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("token");
        let config = AccessConfig::closed(path.clone());
        assert!(config.faults(None)[0].contains("can't be read"));
        for wrong in ["", "short", &"two words ".repeat(9)] {
            std::fs::write(&path, wrong).unwrap();
            assert!(config.faults(None)[0].contains("openssl"), "{wrong}");
        }
        std::fs::write(&path, format!("{}\n", "ab".repeat(32))).unwrap();
        let options = config.options(dir.path()).unwrap();
        assert_eq!(options.admin, Some(token::hash(&"ab".repeat(32))));
        assert!(!format!("{config:?} {options:?}").contains(options.admin.as_ref().unwrap().as_str()));
    }

    #[test]
    fn limits_out_of_range_are_rejected() {
        let config = AccessConfig { requests_per_s: 0, failures_per_min: 2_000_000, ..AccessConfig::default() };
        assert_eq!(config.faults(None).len(), 2);
    }
}
