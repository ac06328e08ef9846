//! The APIs of the other replicas: their addresses, and the client that calls them.

use std::time::Duration;

use brigade_net::tls::Dialer;
use brigade_replica::LeaderInfo;

use super::Api;

/// Timeout for a forwarded request. Must exceed the proposal timeout.
const FORWARD_TIMEOUT: Duration = Duration::from_secs(8);

/// Shortest timeout for connecting.
const CONNECT_TIMEOUT_MIN: Duration = Duration::from_millis(500);

/// Builds the HTTP client for forwarding. The client closes idle connections before the remote replica would.
///
/// Connecting may take a whole election timeout, because a leader that responds that late can still keep its place.
pub(crate) fn client(dialer: &Dialer, election_max_ms: u64) -> reqwest::Client {
    let builder = dialer.http().redirect(reqwest::redirect::Policy::none());
    let connect_timeout = CONNECT_TIMEOUT_MIN.max(Duration::from_millis(election_max_ms));
    let builder = builder.connect_timeout(connect_timeout).timeout(FORWARD_TIMEOUT);
    builder.pool_idle_timeout(Duration::from_secs(5)).build().expect("the options of the HTTP client are valid")
}

/// Returns the URL of a path on the leader.
pub(crate) fn url_at(api: &Api, leader: &LeaderInfo, path: &str) -> String {
    format!("{}{path}", api.sources().dialer.url(&leader.api))
}

/// Returns the API address of each member: `host:port`.
pub(crate) fn addresses(api: &Api) -> Vec<String> {
    let peers = api.node().peers().into_values();
    peers.map(|peer| host_of(&peer.api).unwrap_or(&peer.api).to_owned()).collect()
}

/// Returns the part after the scheme. None for an origin without an HTTP scheme, such as `null`.
pub(crate) fn host_of(origin: &str) -> Option<&str> {
    let host = origin.strip_prefix("http://").or_else(|| origin.strip_prefix("https://"));
    host.map(|host| host.trim_end_matches('/'))
}

#[cfg(test)]
mod tests {
    use super::host_of;

    #[test]
    fn host_of_origin_includes_port() {
        assert_eq!(host_of("http://10.0.0.11:7400"), Some("10.0.0.11:7400"));
        assert_eq!(host_of("https://k1.example:7400/"), Some("k1.example:7400"));
        assert_eq!(host_of("null"), None);
        assert_eq!(host_of("file:///etc"), None);
    }
}
