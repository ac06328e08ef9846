//! `brigade ctl debug-bundle`: collects diagnostics from all replicas into one archive, with secrets redacted.
//!
//! Each replica is asked for its own view (`consistency=stale`), so that differences between replicas are visible. If a replica does not
//! respond, the error is recorded in the archive.

mod blank;

use std::collections::BTreeSet;
use std::fs::OpenOptions;
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use clap::Args;
use flate2::Compression;
use flate2::write::GzEncoder;
use futures::future::join_all;
use serde_json::{Value, json};

use brigade_api::kitchen::cluster::ClusterView;
use brigade_api::rfc3339;
use brigade_ctl::cluster::members;
use brigade_ctl::output::table::pairs;
use brigade_ctl::{Client, Failure, Out, Session, parse, text};

/// Timeout for each request.
const TIMEOUT: Duration = Duration::from_secs(10);
/// Number of recent Raft log entries whose events are included in the bundle. It equals the API's page size.
const RECENT_ENTRIES: u64 = 1_000;

/// Name of the file that holds a replica's view of the cluster.
const CLUSTER: &str = "cluster.json";

/// Maps each file in the archive to the API path it is fetched from. `AFTER` is a placeholder for a log index.
const REQUESTS: [(&str, &str); 17] = [
    ("livez.txt", "/livez"),
    ("readyz.json", "/readyz"),
    (CLUSTER, "/v1/cluster"),
    ("kitchen.json", "/v1/kitchen?consistency=stale"),
    ("devices.json", "/v1/devices?consistency=stale"),
    ("orders-open.json", "/v1/orders?status=open&order=oldest&limit=500&consistency=stale"),
    ("orders-ended.json", "/v1/orders?status=ended&order=newest&limit=100&consistency=stale"),
    ("incidents.json", "/v1/incidents?consistency=stale"),
    ("escalations.json", "/v1/escalations?consistency=stale"),
    ("statistics.json", "/v1/statistics?consistency=stale"),
    ("settings.json", "/v1/kitchen/settings?consistency=stale"),
    ("recipes.json", "/v1/recipes?consistency=stale"),
    ("access.json", "/v1/access"),
    ("metrics.txt", "/metrics"),
    ("logs.json", "/v1/logs?limit=1000&after=AFTER"),
    ("audit.json", "/v1/audit?limit=500&consistency=stale"),
    ("events.json", "/v1/events?wait=0&limit=1000&after=AFTER"),
];

#[derive(Clone, Debug, Args)]
pub struct DebugBundle {
    /// Output file. [default: brigade-KITCHEN-TIME.tar.gz in the current directory]
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
    /// Node configuration file to include, with secrets redacted; repeatable.
    #[arg(long = "config", value_name = "FILE")]
    configs: Vec<PathBuf>,
}

/// Name and content of a file in the archive.
type File = (String, String);

/// Responses from one replica.
struct Replica {
    url: String,
    files: Vec<File>,
    /// Files that could not be fetched, each with its error.
    missing: Vec<(&'static str, String)>,
}

/// Collects the diagnostics, writes the archive and prints its path.
pub async fn run(session: &Session, bundle: &DebugBundle, out: Out<'_>) -> Result<(), Failure> {
    let (urls, unreachable) = match session.client.get("/v1/cluster").await {
        Ok(cluster) => (members(session.client.urls(), &parse(&cluster).unwrap_or_default()), None),
        // An archive is useful even if no replica is reachable: it records the connection errors.
        Err(failure @ Failure::Unreachable { .. }) => (session.client.urls().to_vec(), Some(failure)),
        Err(failure) => return Err(failure),
    };
    let replicas = remove_duplicates(join_all(urls.iter().map(|url| ask(&session.client, url))).await);
    let (now, wall) = (now_ms(), rfc3339(now_ms()));
    let mut files: Vec<File> = Vec::new();
    for path in &bundle.configs {
        files.push(configuration(path, files.len() + 1)?);
    }
    let about = about(&wall, &replicas);
    files.push(("about.json".to_owned(), format!("{about:#}\n")));
    for replica in &replicas {
        let folder = folder(&replica.url);
        files.extend(replica.files.iter().map(|(name, text)| (format!("{folder}/{name}"), text.clone())));
    }
    let files: Vec<File> =
        files.into_iter().map(|(name, text)| (name, blank::text(&text, session.token.as_deref()))).collect();
    let path = bundle.out.clone().unwrap_or_else(|| PathBuf::from(default_name(&replicas, &wall)));
    let bytes = archive(&files, now / 1_000).and_then(|archive| write(&path, &archive).map(|()| archive.len()));
    let bytes = bytes.map_err(|why| Failure::File { path: path.clone(), why })?;
    let answer = json!({ "file": path, "bytes": bytes, "files": files.len(), "replicas": about["replicas"] });
    session.print(out, &answer, shown)?;
    unreachable.map_or(Ok(()), Err)
}

/// Removes duplicate responses from replicas that were reached at more than one address.
fn remove_duplicates(replicas: Vec<Replica>) -> Vec<Replica> {
    let mut nodes = BTreeSet::new();
    let is_new = |replica: &Replica| replica.cluster().is_none_or(|cluster| nodes.insert(cluster.seen_by));
    replicas.into_iter().filter(is_new).collect()
}

impl Replica {
    /// Returns the replica's view of the cluster, or None if it is missing.
    fn cluster(&self) -> Option<ClusterView> {
        let file = self.files.iter().find(|(name, _)| name == CLUSTER);
        file.and_then(|(_, text)| serde_json::from_str(text).ok())
    }
}

async fn ask(client: &Client, url: &str) -> Replica {
    let mut replica = Replica { url: url.to_owned(), files: Vec::new(), missing: Vec::new() };
    let mut after = 0;
    for (name, path) in REQUESTS {
        match client.read(url, &path.replace("AFTER", &after.to_string()), TIMEOUT).await {
            Ok(text) => {
                let text = if name.starts_with("orders-") || name.starts_with("incidents") {
                    blank::redact_guests(&text)
                } else if ["logs.json", "audit.json", "events.json"].contains(&name) {
                    blank::redact_sentences(&text)
                } else {
                    text
                };
                replica.files.push((name.to_owned(), text));
                if name == CLUSTER {
                    after = replica.cluster().map_or(0, |cluster| cluster.log.applied.saturating_sub(RECENT_ENTRIES));
                }
            }
            Err(why) => {
                replica.missing.push((name, why));
                // If the first request fails, skip the rest rather than wait for each to time out.
                if replica.files.is_empty() {
                    break;
                }
            }
        }
    }
    replica
}

fn configuration(path: &Path, number: usize) -> Result<File, Failure> {
    let text = brigade_host::input::read_text(path).map_err(|why| Failure::File { path: path.to_owned(), why })?;
    let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
    let text = blank::configuration(&text)
        .unwrap_or_else(|why| format!("# Left out: secrets can only be removed from valid TOML. {why}\n"));
    Ok((format!("config/{number}-{name}"), text))
}

/// Builds the archive's manifest, which lists each replica and any files that could not be fetched from it.
fn about(wall: &str, replicas: &[Replica]) -> Value {
    let replica = |replica: &Replica| {
        let missing: Vec<Value> =
            replica.missing.iter().map(|(name, why)| json!({ "file": name, "why": why })).collect();
        json!({ "url": replica.url, "folder": folder(&replica.url), "files": replica.files.len(), "missing": missing })
    };
    let replicas: Vec<Value> = replicas.iter().map(replica).collect();
    json!({ "made_at": wall, "made_by": concat!("brigade ctl ", env!("CARGO_PKG_VERSION")), "replicas": replicas })
}

/// Returns the name of a replica's directory in the archive, for example `10.0.0.11_7400`.
fn folder(url: &str) -> String {
    let address = url.split_once("://").map_or(url, |(_, address)| address);
    let allowed = if brigade_kitchen::ids::is_dot_segment(address) { "" } else { "._-" };
    address.chars().map(|c| if c.is_ascii_alphanumeric() || allowed.contains(c) { c } else { '_' }).collect()
}

fn default_name(replicas: &[Replica], wall: &str) -> String {
    let kitchen = replicas.iter().find_map(Replica::cluster).map(|cluster| folder(&cluster.kitchen));
    let kitchen = kitchen.unwrap_or_else(|| "unreachable".to_owned());
    let time: String = wall.chars().take_while(|c| *c != '.').filter(|c| !":-Z".contains(*c)).collect();
    format!("brigade-{kitchen}-{time}Z.tar.gz")
}

fn archive(files: &[File], now_s: u64) -> io::Result<Vec<u8>> {
    let mut tar = tar::Builder::new(GzEncoder::new(Vec::new(), Compression::default()));
    for (name, text) in files {
        let mut header = tar::Header::new_gnu();
        header.set_size(text.len() as u64);
        header.set_mode(0o600);
        header.set_mtime(now_s);
        tar.append_data(&mut header, format!("brigade-debug/{name}"), text.as_bytes())?;
    }
    tar.into_inner()?.finish()
}

/// Writes the archive. The file is readable only by its owner, because it contains order IDs and people's names. Existing files are not
/// overwritten.
fn write(path: &Path, archive: &[u8]) -> io::Result<()> {
    let mut file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(path)?;
    file.write_all(archive)?;
    file.sync_all()
}

fn now_ms() -> u64 {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    u64::try_from(since.as_millis()).unwrap_or(u64::MAX)
}

fn shown(answer: &Value) -> String {
    let size = answer["bytes"].as_u64().unwrap_or(0).div_ceil(1_024);
    let mut lines = vec![("bundle", format!("{} ({size} KiB, {} files)", text(&answer["file"]), answer["files"]))];
    for replica in answer["replicas"].as_array().into_iter().flatten() {
        let missing = replica["missing"].as_array().map_or(&[][..], Vec::as_slice);
        let why = missing
            .first()
            .map_or(String::new(), |first| format!("; {} missing: {}", missing.len(), text(&first["why"])));
        lines.push(("replica", format!("{}: {} files{why}", text(&replica["url"]), replica["files"])));
    }
    lines.push(("note", "tokens, passwords and keys were removed; order IDs and people's names remain".to_owned()));
    pairs(&lines)
}
