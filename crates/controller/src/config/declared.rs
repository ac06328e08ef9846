//! Declares each key of a node's configuration. See `brigade_net::config_keys`.

use brigade_net::config_keys::Key;

/// `init` and `join` write the local keys themselves, with the certificates and the secrets that those name.
pub const DECLARED: &[Key] = &[
    Key::equal("access.admin_token_file").file().secret(),
    Key::shared("access.audit_syslog"),
    Key::shared("access.failures_per_min"),
    Key::equal("access.mode"),
    Key::shared("access.names"),
    Key::shared("access.requests_per_s"),
    Key::shared("allow_unsigned_devices"),
    Key::shared("backend.accept_configuration"),
    Key::shared("backend.ca").file(),
    Key::shared("backend.lease_margin_ms"),
    Key::shared("backend.mode"),
    Key::shared("backend.token").secret(),
    Key::shared("backend.token_file").file().secret(),
    Key::shared("backend.urls"),
    Key::shared("backend.wait_ms"),
    // A command may have a password among its arguments.
    Key::shared("backup.copy_command").secret(),
    Key::local("backup.dir"),
    Key::shared("backup.every_h"),
    Key::shared("backup.keep"),
    Key::shared("bake_ms_max"),
    Key::local("broker_user.name"),
    Key::local("broker_user.password").secret(),
    Key::local("broker_user.password_file").file().secret(),
    Key::local("brokers"),
    Key::local("data_dir"),
    Key::local("embedded_broker"),
    Key::local("embedded_broker_access.acl_file").file(),
    Key::local("embedded_broker_access.password_file").file().secret(),
    Key::local("enrolment.dir"),
    Key::local("enrolment.fixed_address"),
    Key::shared("guests_keep_days"),
    Key::local("history"),
    Key::local("incarnation"),
    Key::local("kitchen"),
    Key::local("listen_api"),
    Key::local("listen_peer"),
    Key::local("log.filter"),
    Key::local("log.format"),
    // This table and `settings` only fill a new kitchen, which then stores them.
    Key::local("menu"),
    Key::local("node"),
    Key::local("nodes"),
    Key::equal("peers_trust_network"),
    // Each node gets timers for its own disk and network.
    Key::local("raft.election_max_ms"),
    Key::local("raft.election_min_ms"),
    Key::local("raft.heartbeat_ms"),
    Key::shared("raft.log_keep"),
    Key::shared("raft.snapshot_every"),
    Key::shared("rules_max"),
    Key::local("settings"),
    Key::local("signing_key_file").file().secret(),
    Key::shared("site.day_starts_at"),
    Key::local("site.demo_url"),
    Key::shared("site.guest_url"),
    Key::shared("site.label_dpi"),
    Key::shared("site.label_size"),
    Key::shared("site.language"),
    // A whole language is too large for a log entry.
    Key::local("site.language_files.*").file(),
    Key::shared("site.time_zone"),
    Key::shared("site.title"),
    Key::shared("storage.free_min_mb"),
    Key::local("tls.cluster_secret_file").file().secret(),
    Key::equal("tls.cluster_secret_optional"),
    Key::local("tls.dir"),
    Key::shared("traces.ca").file(),
    Key::shared("traces.endpoint"),
    Key::shared("webhooks.allow"),
    Key::shared("webhooks.ca").file(),
];

/// Returns the declaration with exactly this name.
pub fn find_key(name: &str) -> Option<&'static Key> {
    DECLARED.iter().find(|key| key.name == name)
}
