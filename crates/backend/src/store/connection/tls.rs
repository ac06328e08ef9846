//! Decides how a PostgreSQL server is verified. sqlx's default would give the password and the guests' data to any server that answers.

use std::net::IpAddr;

use reqwest::Url;
use sqlx::ConnectOptions;
use sqlx::postgres::{PgConnectOptions, PgSslMode};

/// Returns the URL with `sslmode=verify-full`, unless the server is on this machine or the operator has chosen a mode.
pub(super) fn require_verification(database: &str) -> Result<String, sqlx::Error> {
    let mut url = Url::parse(database).map_err(|error| sqlx::Error::Configuration(error.into()))?;
    let options = PgConnectOptions::from_url(&url)?;
    let has_parameter = |name: &str| url.query_pairs().any(|(key, _)| key == name);
    let has_mode =
        has_parameter("sslmode") || has_parameter("ssl-mode") || !matches!(options.get_ssl_mode(), PgSslMode::Prefer);
    // With an address, the host's name no longer says where the connection leads.
    let has_address = has_parameter("hostaddr") || std::env::var_os("PGHOSTADDR").is_some();
    let is_local = !has_address && (options.get_socket().is_some() || is_this_machine(options.get_host()));
    if !has_mode && !is_local {
        url.query_pairs_mut().append_pair("sslmode", "verify-full");
    }
    Ok(url.into())
}

/// A host that begins with a slash is the directory of a Unix socket.
fn is_this_machine(host: &str) -> bool {
    let address = host.trim_matches(['[', ']']).parse::<IpAddr>();
    host.starts_with('/') || host == "localhost" || address.is_ok_and(|address| address.is_loopback())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_other_machines_are_verified_by_default() {
        let is_verified = |rest: &str| {
            let url = require_verification(&format!("postgres://{rest}")).unwrap();
            matches!(url.parse::<PgConnectOptions>().unwrap().get_ssl_mode(), PgSslMode::VerifyFull)
        };
        for rest in ["ann:p%40ss@db/name", "10.0.0.2", "localhost.example/x", "localhost?host=db", "?hostaddr=10.0.0.2"]
        {
            assert!(is_verified(rest), "{rest}");
        }
        for rest in ["localhost/x", "127.0.0.2:5433", "[::1]/x", "/x?host=/run/pg", "%2Frun/x", "db?sslmode=prefer"] {
            assert!(!is_verified(rest), "{rest}");
        }
    }
}
