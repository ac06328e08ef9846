//! Declares each key of a node's configuration. See `brigade_host::config_keys`.

use brigade_host::config_keys::Key;

/// `init` and `join` write the local keys themselves, with the certificates and the secrets that those name.
pub const DECLARED: &[Key] = &[
    Key::equal("access.admin_token_file").file().secret(),
    Key::shared("access.audit_syslog"),
    Key::shared("access.failures_per_min").advisory(),
    Key::equal("access.mode"),
    Key::shared("access.names"),
    Key::shared("access.requests_per_s").advisory(),
    // `ctl devices enrol` reads it without a node, and removing the line must end the exception.
    Key::shared("allow_unsigned_devices"),
    Key::stored("backend.accept_configuration"),
    Key::stored("backend.ca").file(),
    Key::stored("backend.lease_margin_ms"),
    Key::stored("backend.mode"),
    Key::stored("backend.token").secret(),
    Key::stored("backend.token_file").file().secret(),
    Key::stored("backend.urls"),
    Key::stored("backend.wait_ms"),
    // A command may have a password among its arguments.
    Key::shared("backup.copy_command").secret().advisory(),
    Key::local("backup.dir"),
    Key::shared("backup.every_h").advisory(),
    Key::shared("backup.keep").advisory(),
    Key::stored("bake_ms_max"),
    Key::local("broker_user.name"),
    Key::local("broker_user.password").secret(),
    Key::local("broker_user.password_file").file().secret(),
    Key::equal("brokers"),
    Key::local("data_dir"),
    Key::local("embedded_broker"),
    Key::local("embedded_broker_access.acl_file").file(),
    Key::local("embedded_broker_access.password_file").file().secret(),
    Key::local("enrolment.dir"),
    Key::local("enrolment.fixed_address"),
    Key::stored("guests_keep_days"),
    Key::local("history"),
    // The kitchen keeps the highest one.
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
    Key::equal("raft.election_max_ms"),
    Key::equal("raft.election_min_ms"),
    Key::equal("raft.heartbeat_ms"),
    Key::shared("raft.log_keep").advisory(),
    Key::shared("raft.snapshot_every").advisory(),
    // One node is enough to postpone an upgrade.
    Key::shared("rules_max").advisory(),
    Key::local("settings"),
    Key::equal("signing_key_file").file().secret(),
    Key::stored("site.day_starts_at"),
    Key::local("site.demo_url"),
    Key::stored("site.guest_url"),
    Key::stored("site.label_dpi"),
    Key::stored("site.label_size"),
    Key::stored("site.language"),
    // A whole language is too large for a log entry.
    Key::local("site.language_files.*").file(),
    Key::stored("site.time_zone"),
    Key::stored("site.title"),
    Key::shared("storage.free_min_mb").advisory(),
    Key::local("tls.cluster_secret_file").file().secret(),
    Key::equal("tls.cluster_secret_optional"),
    Key::local("tls.dir"),
    Key::shared("traces.ca").file(),
    Key::shared("traces.endpoint"),
    Key::stored("webhooks.allow"),
    Key::stored("webhooks.ca").file(),
];

/// Returns the declaration with exactly this name.
pub fn find_key(name: &str) -> Option<&'static Key> {
    DECLARED.iter().find(|key| key.name == name)
}
