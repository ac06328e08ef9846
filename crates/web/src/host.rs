//! Protection against DNS rebinding, for servers that do not require a token. In this attack, a malicious site points its own host name at
//! the server.

use axum::http::uri::Authority;

/// Returns true if `host` is an IP address or is listed in `names`. IP addresses are safe, because DNS rebinding requires a host name that
/// the attacker controls.
pub fn is_allowed_host(host: &str, names: &[String]) -> bool {
    let Ok(authority) = host.parse::<Authority>() else { return false };
    let name = authority.host();
    let address = name.trim_start_matches('[').trim_end_matches(']');
    let is_address = address.parse::<std::net::IpAddr>().is_ok();
    let is_same_host = |listed: &String| listed.parse().is_ok_and(|at: Authority| at.host().eq_ignore_ascii_case(name));
    is_address || name.eq_ignore_ascii_case("localhost") || names.iter().any(is_same_host)
}

#[cfg(test)]
mod tests {
    use super::is_allowed_host;

    #[test]
    fn only_ip_addresses_and_configured_host_names_are_allowed() {
        let names = ["tablet.local".to_owned()];
        for host in ["127.0.0.1:7480", "10.0.0.9", "[::1]:7480", "localhost:7480", "Tablet.local:7480"] {
            assert!(is_allowed_host(host, &names), "{host}");
        }
        for host in ["evil.example:7480", "", "127.0.0.1.evil.example", "a b"] {
            assert!(!is_allowed_host(host, &names), "{host}");
        }
    }
}
