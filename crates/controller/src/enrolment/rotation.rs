//! A node's part in `brigade rotate-keys`, which replaces both CAs, the signing key and the cluster secret in three phases.
//!
//! A phase changes several files, so the node stores them all in one file, restarts, and unpacks that file before it reads any key. Nodes
//! in neighbouring phases accept each other, and the command starts a phase only when all nodes have completed the one before.

use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::{Context, Result, ensure};
use axum::http::StatusCode;
use axum::routing::get;
use axum::{Json, Router};
use serde::{Deserialize, Serialize};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use brigade_host::files;
use brigade_kitchen::{Kitchen, Life, Standing};
use brigade_net::tls::bundle::{join_bundles, list_foreign};
use brigade_net::tls::{CA, CA_KEY, ClusterSecret, NODE, PEER, PEERS_CA, PEERS_CA_KEY, PEERS_CRL};
use brigade_replica::RaftNode;

use super::keys::{CLUSTER_SECRET, SIGNING_KEY};
use crate::config::{Config, Error};
use crate::leader::Status;

/// Path of the route on the peer port.
pub const PATH: &str = "/keys";

/// The files that the next start must write. A null means that the file is deleted.
const PENDING: &str = "rotation-pending.json";
/// The last step that the node has completed.
const DONE: &str = "rotation-step.json";
/// Public keys that devices must obey besides the node's own, one on each line.
const OTHER_KEYS: &str = "other-controller-keys";

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Phase {
    /// Uses the old keys, and accepts the new ones too.
    Accept,
    /// Uses the new keys, and still accepts the old ones.
    Use,
    /// Accepts only the new keys.
    Retire,
}

/// One phase of the rotation to the new signing key with this public key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Step(pub String, pub Phase);

/// A step, and the node's new files by name.
#[derive(Serialize, Deserialize)]
pub struct Request(pub Step, pub BTreeMap<String, String>);

/// A node's report to the command.
#[derive(Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Report {
    /// The step with which the running process has started.
    pub step: Option<Step>,
    pub is_witness: bool,
    /// The node's two certificates, by file name.
    pub certificates: BTreeMap<String, String>,
    pub devices: BTreeMap<String, DeviceReport>,
}

#[derive(Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct DeviceReport {
    pub is_online: bool,
    /// The public keys that the device has reported to this node, joined by commas.
    pub keys: String,
}

type Changes = BTreeMap<String, Option<String>>;

/// Returns the public keys that a device must obey.
pub(crate) fn list_controller_keys(config: &Config) -> Result<Vec<String>, Error> {
    let others = config.enrolment.as_ref().map(|options| read(&options.dir, OTHER_KEYS)).unwrap_or_default();
    let own = config.read_signing_key()?.map(|key| key.public_key().to_string());
    let others = others.lines().filter(|key| Some(*key) != own.as_deref()).map(str::to_owned);
    Ok(own.iter().cloned().chain(others).collect())
}

/// Returns true between the first and the last phase of a rotation.
pub fn is_unfinished(dir: &Path) -> bool {
    read_step(dir).is_some_and(|Step(_, phase)| phase != Phase::Retire)
}

/// Writes the files of a step that was stored before the last stop. It can be repeated after a crash.
pub fn complete_pending(dir: &Path) -> io::Result<()> {
    let changes: Changes = match std::fs::read(dir.join(PENDING)) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
        bytes => serde_json::from_slice(&bytes?)?,
    };
    for (name, text) in changes {
        match (text, dir.join(&name)) {
            (Some(text), path) => {
                files::replace(&path, text, if name.ends_with(".pem") { files::PUBLIC } else { files::PRIVATE })?
            }
            (None, path) if path.exists() => std::fs::remove_file(path)?,
            (None, _) => {}
        }
    }
    std::fs::remove_file(dir.join(PENDING)).and_then(|()| files::sync_directory(dir))
}

/// Returns the route on the peer port. `restart` is cancelled once a step has been stored.
pub(crate) fn route(
    (node, config, dir): (RaftNode, Arc<Config>, PathBuf),
    status: watch::Receiver<Status>,
    restart: CancellationToken,
) -> Router {
    let (step, own_dir) = (read_step(&dir), dir.clone());
    let report = async move || {
        let certificates = [NODE, PEER].map(|name| (name.to_owned(), read(&own_dir, name))).into();
        let reported = status.borrow().clone();
        let devices = node.with_kitchen(|kitchen| describe_devices(kitchen, &reported));
        Json(Report { step: step.clone(), is_witness: node.options().witness, certificates, devices })
    };
    let take = async move |Json(request): Json<Request>| {
        store_step(&config, &dir, &request).map_err(|error| (StatusCode::CONFLICT, format!("{error:#}")))?;
        tracing::warn!("This node restarts for the phase {:?} of `brigade rotate-keys`", request.0.1);
        restart.cancel();
        Ok::<(), (StatusCode, String)>(())
    };
    Router::new().route(PATH, get(report).post(take))
}

fn describe_devices(kitchen: &Kitchen, status: &Status) -> BTreeMap<String, DeviceReport> {
    let describe = |id| {
        let is_online =
            kitchen.device(id).is_some_and(|device| device.life != Life::Lost && device.standing != Standing::Retired);
        (format!("{id}"), DeviceReport { is_online, keys: status.device_keys.get(id).cloned().unwrap_or_default() })
    };
    kitchen.enrolment().pairings().map(|(id, _)| describe(id)).collect()
}

fn store_step(config: &Config, dir: &Path, Request(step, new): &Request) -> Result<()> {
    let follows = read_step(dir).is_some_and(|done| done.0 == step.0 && done.1 <= step.1);
    ensure!(step.1 == Phase::Accept || follows, "this node has not accepted these keys: another rotation has begun");
    let mut changes = plan_changes(config, dir, step, new)?;
    changes.insert(DONE.to_owned(), Some(serde_json::to_string(step)?));
    Ok(files::replace(&dir.join(PENDING), serde_json::to_vec(&changes)?, files::PRIVATE)?)
}

/// The first two phases only add to what is accepted, so a rotation can also start in the middle of an abandoned one.
fn plan_changes(
    config: &Config,
    dir: &Path,
    Step(public_key, phase): &Step,
    new: &BTreeMap<String, String>,
) -> Result<Changes> {
    let find = |name: &str| new.get(name).map(String::as_str).with_context(|| format!("the request lacks {name}"));
    let accepted = format!("{CLUSTER_SECRET}.{}", ClusterSecret::ACCEPTED);
    let mut changes = Changes::new();
    for name in [CA, PEERS_CA] {
        let (own, new) = (read(dir, name), find(name)?);
        let bundle = match phase {
            Phase::Accept => join_bundles(&[&own, new]),
            Phase::Use => join_bundles(&[new, &own]),
            Phase::Retire => join_bundles(&[new, &list_foreign(&own)]),
        };
        changes.insert(name.to_owned(), Some(bundle));
    }
    if *phase == Phase::Retire {
        changes.extend([&accepted, OTHER_KEYS, PEERS_CRL].map(|name| (name.to_owned(), None)));
        return Ok(changes);
    }
    let secrets = [read(dir, &accepted), read(dir, CLUSTER_SECRET), find(CLUSTER_SECRET)?.to_owned()];
    let keys = [list_controller_keys(config)?.join("\n"), public_key.clone()];
    changes.extend([(accepted, Some(join_lines(&secrets))), (OTHER_KEYS.to_owned(), Some(join_lines(&keys)))]);
    let replaced = [NODE, PEER, CLUSTER_SECRET, CA_KEY, PEERS_CA_KEY, SIGNING_KEY];
    for name in replaced.into_iter().filter(|name| *phase == Phase::Use && dir.join(name).exists()) {
        changes.insert(name.to_owned(), Some(find(name)?.to_owned()));
    }
    Ok(changes)
}

fn join_lines(texts: &[String]) -> String {
    let lines: std::collections::BTreeSet<&str> = texts.iter().flat_map(|text| text.lines()).collect();
    lines.into_iter().map(|line| format!("{line}\n")).collect()
}

fn read_step(dir: &Path) -> Option<Step> {
    serde_json::from_str(&read(dir, DONE)).ok()
}

fn read(dir: &Path, name: &str) -> String {
    brigade_host::input::read_text(dir.join(name)).unwrap_or_default()
}
