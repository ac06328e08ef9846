//! The backend's configuration. Command-line options override environment variables (`BRIGADE_BACKEND_LEASE_MS=60000`), which override the
//! TOML file.
//!
//! See docs/reference/backend-configuration.md for all keys.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

use brigade_protocol::Millis;
use brigade_web::access::{FAILURES_PER_MIN, REQUESTS_PER_S, token};
use brigade_web::calendar::Calendar;
use brigade_web::languages::{self, LanguageFiles};
use brigade_web::telemetry;

use crate::import::{Mapping, Platform};

/// Configuration of the backend. Durations are in milliseconds unless the name says otherwise.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Options {
    /// Address to listen on.
    pub listen: SocketAddr,
    /// TLS certificate (PEM). Requires `tls_key`. If neither is set, the backend does not use TLS.
    pub tls_cert: Option<PathBuf>,
    /// Private key of the certificate (PEM).
    pub tls_key: Option<PathBuf>,
    /// Directory with the CA that has issued `tls_cert`: `ca.pem`, which codes identify, and optionally `ca.key`, which renews `tls_cert`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tls_authority: Option<PathBuf>,
    /// URLs at which kitchens reach the backend. Codes contain them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub urls: Vec<String>,
    /// CA certificate (PEM) for connections to polled kitchens. If None, the system trust store is used.
    pub ca: Option<PathBuf>,
    /// Database URL: `sqlite://file` or `postgres://user:password@host/name`.
    pub database: String,
    /// An operator token for automated installations. It is valid for as long as it is in the configuration, and is never stored in the
    /// database.
    pub operator_token: Option<String>,
    /// Maximum sustained requests per second for each token.
    pub requests_per_s: u64,
    /// Maximum failed authentications per minute from one client address.
    pub failures_per_min: u64,
    /// Maximum number of event streams for each token. The same limit applies separately to long polls.
    pub streams_per_token: usize,
    /// Assignment lease duration, 5 s to 1 h. A kitchen may start backend orders for this long after its last request.
    pub lease_ms: Millis,
    /// Safety margin between the end of a kitchen's lease and the reassignment of its orders: 1 s to 10 min.
    pub margin_ms: Millis,
    /// A kitchen that is silent for this long gets no new orders. Range: 2 s to 10 min.
    pub unreachable_ms: Millis,
    /// New orders are rejected if they are expected to miss the promised time by more than this.
    pub late_ms_max: Millis,
    /// An accepted order that no working kitchen can take fails this long after its promised time: 1 min to 24 h.
    pub give_up_ms: Millis,
    /// Travel time to a customer, per kilometre of straight-line distance.
    pub travel_ms_per_km: Millis,
    /// How to handle orders that have already been started when their kitchen becomes unreachable.
    pub started_policy: StartedPolicy,
    /// If `started_policy` is `fail`, started orders fail once their kitchen has been silent for this long.
    pub started_fail_ms: Millis,
    /// How long log lines are kept, in hours.
    pub logs_keep_hours: u64,
    /// Closed orders and their history are deleted after this many days. 0 keeps them for ever.
    pub orders_keep_days: u64,
    /// The guest's name, place and notes are erased from closed orders after this many days. 0 keeps them as long as the order. A new
    /// database has 90.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub guests_keep_days: Option<u64>,
    /// Scheduled backups of a SQLite database.
    pub backup: BackupOptions,
    /// Longest time for a database call, including the wait for a connection: 1 s to 1 min.
    pub database_timeout_ms: Millis,
    /// If true, the instance may be frozen or discarded between any two requests. It then needs PostgreSQL and a scheduler.
    pub serverless: bool,
    /// Maximum number of PostgreSQL connections, 2 to 200. Has no effect on SQLite, which uses one writer and four readers.
    pub connections: u32,
    /// Addresses that webhooks may connect to, and the CAs used to verify receivers.
    #[serde(default, skip_serializing_if = "brigade_web::webhook::Options::is_default")]
    pub webhooks: brigade_web::webhook::Options,
    /// Mappings from other platforms' products to menu items.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub imports: BTreeMap<Platform, Mapping>,
    /// The business day that a date in a query means.
    #[serde(skip_serializing_if = "SiteOptions::is_default")]
    pub site: SiteOptions,
    /// Options for the backend's own log.
    pub log: telemetry::Options,
}

/// The head office's business day.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct SiteOptions {
    /// Name of an IANA time zone.
    pub time_zone: String,
    /// Local time at which a business day begins, as `HH:MM`.
    pub day_starts_at: String,
    /// The owner's own languages and texts.
    #[serde(skip_serializing_if = "LanguageFiles::is_empty")]
    pub language_files: LanguageFiles,
}

impl Default for SiteOptions {
    fn default() -> Self {
        Self { time_zone: "UTC".to_owned(), day_starts_at: "00:00".to_owned(), language_files: LanguageFiles::new() }
    }
}

impl SiteOptions {
    fn is_default(&self) -> bool {
        *self == Self::default()
    }

    pub(crate) fn to_calendar(&self) -> Calendar {
        Calendar::new(&self.time_zone, &self.day_starts_at).unwrap_or_default()
    }
}

/// Options for scheduled backups.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct BackupOptions {
    /// Directory for the backups. If None, no backups are made.
    pub dir: Option<PathBuf>,
    /// Interval between backups, in hours.
    pub every_h: u64,
    /// Number of backups to keep.
    pub keep: u64,
    /// Shell command that copies the new backup in `$BACKUP_FILE` to another place.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub copy_command: Option<String>,
}

impl Default for BackupOptions {
    fn default() -> Self {
        Self { dir: None, every_h: 24, keep: 14, copy_command: None }
    }
}

impl BackupOptions {
    /// Returns the scheduled backups and their copies.
    pub fn find_copies(&self) -> Option<brigade_host::backup_copies::Copies> {
        Some(brigade_host::backup_copies::Copies::new(self.dir.clone()?, "backend-", ".db"))
    }
}

/// How to handle orders that have already been started when their kitchen becomes unreachable. These orders are never moved to another
/// kitchen automatically.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum StartedPolicy {
    /// Wait for an operator's decision.
    #[default]
    Wait,
    /// Fail the order after `started_fail_ms`.
    Fail,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            listen: SocketAddr::from(([127, 0, 0, 1], 8080)),
            tls_cert: None,
            tls_key: None,
            tls_authority: None,
            urls: Vec::new(),
            ca: None,
            database: "sqlite://brigade.db".to_owned(),
            operator_token: None,
            requests_per_s: REQUESTS_PER_S,
            failures_per_min: FAILURES_PER_MIN,
            streams_per_token: 1_000,
            lease_ms: 300_000,
            margin_ms: 10_000,
            unreachable_ms: 25_000,
            late_ms_max: 900_000,
            give_up_ms: 900_000,
            travel_ms_per_km: 120_000,
            started_policy: StartedPolicy::Wait,
            started_fail_ms: 3_600_000,
            logs_keep_hours: 168,
            orders_keep_days: 0,
            guests_keep_days: None,
            backup: BackupOptions::default(),
            database_timeout_ms: 10_000,
            serverless: false,
            connections: 16,
            webhooks: Default::default(),
            imports: BTreeMap::new(),
            site: SiteOptions::default(),
            log: telemetry::Options::default(),
        }
    }
}

impl Options {
    /// Returns an error message for each invalid value. Each message names the configuration key.
    pub fn faults(&self) -> Vec<String> {
        let ranges = [
            ("lease_ms", self.lease_ms, 5_000, 3_600_000),
            ("margin_ms", self.margin_ms, 1_000, 600_000),
            ("unreachable_ms", self.unreachable_ms, 2_000, 600_000),
            ("late_ms_max", self.late_ms_max, 0, 86_400_000),
            ("give_up_ms", self.give_up_ms, 60_000, 86_400_000),
            ("travel_ms_per_km", self.travel_ms_per_km, 0, 3_600_000),
            ("started_fail_ms", self.started_fail_ms, 60_000, 604_800_000),
            ("logs_keep_hours", self.logs_keep_hours, 1, 87_600),
            ("orders_keep_days", self.orders_keep_days, 0, 36_500),
            ("guests_keep_days", self.guests_keep_days.unwrap_or(0), 0, 36_500),
            ("backup.every_h", self.backup.every_h, 1, 8_760),
            ("backup.keep", self.backup.keep, 1, 10_000),
            ("database_timeout_ms", self.database_timeout_ms, 1_000, 60_000),
            ("connections", self.connections.into(), 2, 200),
            ("requests_per_s", self.requests_per_s, 1, 1_000_000),
            ("failures_per_min", self.failures_per_min, 1, 1_000_000),
            ("streams_per_token", self.streams_per_token as u64, 1, 5_000),
        ];
        let out = ranges.into_iter().filter(|(_, value, min, max)| !(min..=max).contains(&value));
        let mut faults: Vec<String> =
            out.map(|(key, value, min, max)| format!("{key} is {value}: use {min} to {max}")).collect();
        faults.extend(languages::list_faults(&self.site.language_files));
        faults.extend(Calendar::new(&self.site.time_zone, &self.site.day_starts_at).err());
        faults.extend(self.backup.dir.as_ref().and_then(|dir| brigade_host::input::find_tilde("backup.dir", dir)));
        for (platform, mapping) in &self.imports {
            faults.extend(mapping.secret_files.iter().filter_map(|(shop, path)| {
                let why = check_secret_file(*platform, shop, path).err()?;
                Some(format!("imports.{}.secret_files.{shop}: {why}", platform.as_str()))
            }));
            faults.extend(find_shared_secret(&mapping.secret_files).map(|[first, second]| {
                let key = format!("imports.{}.secret_files", platform.as_str());
                format!("{key}: {first} and {second} have the same secret, so their orders can't be told apart: keep one entry")
            }));
        }
        let zones = self.imports.values().filter_map(|mapping| mapping.time_zone.as_ref());
        for zone in zones.filter(|zone| jiff::tz::TimeZone::get(zone).is_err()) {
            faults.push(format!("imports: time_zone is {zone:?}: use a name such as Europe/Rome"));
        }
        if self.tls_cert.is_some() != self.tls_key.is_some() {
            faults.push("only one of tls_cert and tls_key is set: set both, or neither".to_owned());
        }
        let is_url = |url: &&String| url.starts_with("http") && !url.contains(' ') && reqwest::Url::parse(url).is_ok();
        let wrong = self.urls.iter().filter(|url| !is_url(url));
        faults.extend(wrong.map(|url| format!("urls contains {url:?}: use https://host:port")));
        if !self.database.starts_with("sqlite:") && !self.is_postgres() {
            faults.push("database must begin with sqlite:// or postgres://".to_owned());
        }
        if self.serverless && !self.is_postgres() {
            faults.push("serverless needs PostgreSQL: set database to a postgres:// URL".to_owned());
        }
        if self.backup.dir.is_some() && self.is_postgres() {
            faults.push("backup.dir is only for SQLite: remove it, and back up PostgreSQL with pg_dump".to_owned());
        }
        faults
    }

    /// Returns true if `operator_token` is short enough to be guessed.
    pub fn has_weak_token(&self) -> bool {
        self.operator_token.as_ref().is_some_and(|secret| secret.len() < token::LENGTH_MIN)
    }

    pub fn is_postgres(&self) -> bool {
        self.database.starts_with("postgres:") || self.database.starts_with("postgresql:")
    }

    /// Returns how long a kitchen's long poll may wait. The poll must end before the kitchen would be considered unreachable, and early
    /// enough for the kitchen to renew its lease.
    pub(crate) fn wait_ms_max(&self) -> Millis {
        30_000.min(self.unreachable_ms / 2).min(self.lease_ms / 3)
    }
}

fn check_secret_file(platform: Platform, shop: &str, path: &Path) -> Result<(), String> {
    if platform == Platform::Square {
        return Err("Square's events list no items, so they need a relay: see examples/square".to_owned());
    }
    token::check_name(shop).map_err(|why| why.to_string())?;
    match brigade_host::input::read_secret(path) {
        Ok(secret) if secret.len() >= 16 => Ok(()),
        Ok(_) => Err("the secret could be guessed: use at least 16 characters".to_owned()),
        Err(error) => Err(format!("{} can't be read: {error}", path.display())),
    }
}

/// Returns two shops whose files hold the same secret.
fn find_shared_secret(files: &BTreeMap<String, PathBuf>) -> Option<[&String; 2]> {
    let mut shops = BTreeMap::new();
    files
        .iter()
        .find_map(|(shop, path)| Some([shops.insert(brigade_host::input::read_secret(path).ok()?, shop)?, shop]))
}

/// Returns true if a database URL contains a password, either after the user's name or as a parameter.
pub fn contains_password(url: &str) -> bool {
    let has_password =
        |url: reqwest::Url| url.password().is_some() || url.query_pairs().any(|(key, _)| key == "password");
    url.parse().is_ok_and(has_password)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn default_options_are_valid() {
        assert_eq!(Options::default().faults(), Vec::<String>::new());
    }

    #[test]
    fn equal_secrets_for_two_shops_are_refused() {
        let dir = tempfile::tempdir().unwrap();
        let list_faults = |second: &str| {
            let files = [("north", "0123456789abcdef"), ("south", second)].map(|(shop, secret)| {
                std::fs::write(dir.path().join(shop), secret).unwrap();
                (shop, dir.path().join(shop))
            });
            let mapping = serde_json::from_value(serde_json::json!({ "secret_files": BTreeMap::from(files) })).unwrap();
            Options { imports: [(Platform::Deliverect, mapping)].into(), ..Options::default() }.faults().join("")
        };
        assert!(list_faults("0123456789abcdef\n").contains("north and south have the same secret"));
        assert_eq!(list_faults("fedcba9876543210"), "");
    }

    #[test]
    fn validation_error_names_invalid_key() {
        let options = Options { lease_ms: 1, database: "mysql://x".to_owned(), ..Options::default() };
        let faults = options.faults();
        assert!(faults[0].contains("lease_ms is 1") && faults[1].contains("database"), "{faults:?}");
    }
}
