//! Selects the environment variables that contain settings. Used by both the controller and the main backend.
//!
//! Kubernetes sets variables such as `BRIGADE_PORT=tcp://10.43.0.7:7400` for every Service whose name begins with `brigade`. These service
//! variables are ignored. Any other unknown variable is an error, so that a misspelt setting is noticed.

use figment::providers::Env;

/// Returns the variables that begin with `prefix`, except for service variables.
pub fn read_settings(prefix: &'static str) -> Env {
    let ignored = list_service_variables();
    Env::prefixed(prefix).filter(move |key| !ignored.contains(&format!("{prefix}{key}")))
}

/// Returns the names of the Kubernetes service variables that could be mistaken for settings.
pub(super) fn list_service_variables() -> Vec<String> {
    let all = std::env::vars_os().filter_map(|(name, value)| name.into_string().ok().zip(value.into_string().ok()));
    let found = all.filter(|(name, value)| name.starts_with("BRIGADE_") && is_service_variable(name, value));
    found.map(|(name, _)| name).collect()
}

/// Warns of variables such as `BRIGADE_BACKEND_URLS`. They can't be errors, because a main backend on this machine may need them.
pub(crate) fn list_near_misses() -> impl Iterator<Item = String> {
    let keys = ["MODE", "URLS", "TOKEN", "TOKEN_FILE", "CA", "WAIT_MS", "LEASE_MARGIN_MS", "ACCEPT_CONFIGURATION"];
    std::env::vars_os().filter_map(move |(name, _)| {
        let key = name.to_str()?.strip_prefix("BRIGADE_BACKEND_").filter(|key| !key.starts_with('_'))?;
        let meant = brigade_api::wording::find_similar(key, keys.into_iter(), str::to_uppercase)?;
        Some(format!("a controller ignores BRIGADE_BACKEND_{key}: did you mean BRIGADE_BACKEND__{meant}?"))
    })
}

fn is_service_variable(name: &str, value: &str) -> bool {
    let is_port = |text: &str| text.parse::<u16>().is_ok();
    let is_url = matches!(value.split_once("://"), Some(("tcp" | "udp" | "sctp", _)));
    match name.split('_').collect::<Vec<_>>().as_slice() {
        [.., "SERVICE", "HOST" | "PORT"] => true,
        _ if name.contains("_SERVICE_PORT_") && is_port(value) => true,
        [.., "PORT", port, "TCP" | "UDP" | "SCTP", "PROTO" | "PORT" | "ADDR"] => is_port(port),
        [.., "PORT"] | [.., "PORT", _, "TCP" | "UDP" | "SCTP"] => is_url,
        _ => false,
    }
}
