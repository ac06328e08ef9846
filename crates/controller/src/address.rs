//! Checks the form of network addresses, for the configuration and the API.

pub(crate) fn is_host_and_port(address: &str) -> bool {
    let parts = address.rsplit_once(':').map(|(host, port)| (host, port.parse::<u16>()));
    matches!(parts, Some((host, Ok(port))) if port != 0 && is_host(host))
}

pub(crate) fn is_host(host: &str) -> bool {
    !host.is_empty() && host.chars().all(|c| c.is_alphanumeric() || "-._:[]%".contains(c))
}
