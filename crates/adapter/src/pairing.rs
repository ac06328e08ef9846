//! Pairs a machine's devices with a kitchen, for `--join CODE`. The result is stored, so the same command works after every restart, even
//! when the code has expired.

use std::fs::{self, File};
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result};
use tokio_util::sync::CancellationToken;

pub use crate::removal::RemovalWatch;
use brigade_api::kitchen::enrolment::{DevicesGrant, DevicesRequest};
use brigade_device::Device;
use brigade_device::runtime::{Options, Runtime};
use brigade_host::{files, secret};
use brigade_line_file::Line;
use brigade_net::tls::Dialer;
use brigade_protocol::{DeviceId, HEARTBEAT_MS};
use brigade_web::invitation::{Code, Kind};

/// How long to wait for a kitchen that has no leader.
const PATIENCE: Duration = Duration::from_secs(20);

/// Name of the file in a device's state directory that lists the brokers that the kitchen last announced.
pub(crate) const BROKERS_FILE: &str = "brokers";

/// Name of the directory with a machine's pairings. No kitchen's name contains `@`, so this can't be the directory of a kitchen.
pub const PAIRINGS: &str = "@pairings";

/// Returns the file in which the pairing of these devices is stored. `devices` must be sorted.
pub(crate) fn locate_pairing(code: &Code, devices: &[String], state_dir: &Path) -> PathBuf {
    state_dir.join(PAIRINGS).join(format!("{}.json", &secret::digest(&format!("{} {devices:?}", code.secret))[..16]))
}

/// Returns the directory in which this user's programs keep their state.
pub fn find_state_dir() -> Option<PathBuf> {
    let base = std::env::var_os("XDG_STATE_HOME").map(PathBuf::from).filter(|dir| dir.is_absolute());
    base.or_else(|| Some(std::env::home_dir()?.join(".local/state"))).map(|dir| dir.join("brigade"))
}

/// The access of a machine's devices to a kitchen.
pub struct Pairing {
    pub grant: DevicesGrant,
    /// The kitchen's CA certificate.
    pub ca: PathBuf,
}

impl Pairing {
    /// Loads the pairing that this code has made for these devices, or pairs them now.
    pub async fn establish(code: &Code, devices: &[DeviceId], state_dir: &Path) -> Result<Self> {
        let mut devices: Vec<String> = devices.iter().map(ToString::to_string).collect();
        devices.sort();
        let (dir, path) = (state_dir.join(PAIRINGS), locate_pairing(code, &devices, state_dir));
        let ca = path.with_extension("pem");
        let unusable = || format!("can't use {}. Choose another directory with --state-dir", dir.display());
        if !path.try_exists().with_context(unusable)? {
            let key = read_machine_key(&dir).with_context(unusable)?;
            // Each kitchen gets its own key, so that none can derive the passwords for another.
            let request = DevicesRequest { key: secret::digest(&format!("{key} {:?}", code.fingerprint)), devices };
            let server = code.find_server().await?;
            let grant: DevicesGrant = server.send("/v1/enrolment/devices", &request, PATIENCE).await?;
            files::replace(&ca, server.authority.unwrap_or_default(), files::PUBLIC).with_context(unusable)?;
            files::replace(&path, serde_json::to_vec(&grant)?, files::PRIVATE).with_context(unusable)?;
            tracing::info!("Paired {} with kitchen {}", request.devices.join(", "), grant.kitchen);
        }
        let damaged = || format!("{} is damaged: delete it, and pair again", path.display());
        let mut grant: DevicesGrant = serde_json::from_slice(&fs::read(&path)?).with_context(damaged)?;
        grant.brokers = recall_brokers(&grant, state_dir).unwrap_or(grant.brokers);
        Ok(Self { grant, ca })
    }

    /// Returns the stored pairings, except those whose devices have all been paired again since.
    pub fn list_current(state_dir: &Path) -> Vec<Self> {
        let read = |entry: fs::DirEntry| {
            let mut grant: DevicesGrant = serde_json::from_slice(&fs::read(entry.path()).ok()?).ok()?;
            grant.brokers = recall_brokers(&grant, state_dir).unwrap_or(grant.brokers);
            Some((entry.metadata().ok()?.modified().ok()?, Self { grant, ca: entry.path().with_extension("pem") }))
        };
        let mut all: Vec<_> =
            fs::read_dir(state_dir.join(PAIRINGS)).into_iter().flatten().flatten().filter_map(read).collect();
        all.sort_by_key(|(written, _)| std::cmp::Reverse(*written));
        let mut seen = std::collections::BTreeSet::new();
        let is_current =
            |pairing: &Self| pairing.grant.passwords.keys().filter(|id| seen.insert((*id).clone())).count() > 0;
        all.into_iter().map(|(_, pairing)| pairing).filter(is_current).collect()
    }

    /// Pairs the devices of a line, and gives the line its kitchen, brokers and keys. Returns the watch for the removal of its devices.
    pub async fn join_and_watch(code: &Code, line: &mut Line, state_dir: &Path) -> Result<RemovalWatch> {
        let devices: Vec<DeviceId> = line.devices.iter().map(|device| device.id.clone()).collect();
        let pairing = Self::establish(code, &devices, state_dir).await?;
        let (watch, Self { mut grant, ca }) = (RemovalWatch::new(code, &pairing)?, pairing);
        line.controller_keys = grant.controller_keys.iter().map(|key| key.parse()).collect::<Result<_, _>>()?;
        (line.kitchen, line.brokers, line.ca) = (grant.kitchen.parse()?, grant.brokers, Some(ca));
        if line.hb_ms == HEARTBEAT_MS {
            line.hb_ms = grant.hb_ms;
        }
        line.devices.iter_mut().for_each(|device| device.key = grant.passwords.remove(device.id.as_str()));
        Ok(watch)
    }
}

/// Pairs a device with the code from `brigade ctl invite device`, and runs it until `stop` is cancelled or the kitchen removes it. The
/// pairing is stored in `state_dir`, so later calls succeed even after the code has expired.
pub async fn run_paired(
    device: impl Device,
    id: DeviceId,
    code: &str,
    state_dir: &Path,
    stop: &CancellationToken,
) -> Result<()> {
    let code = Code::parse_as(code, Kind::Device)?;
    let pairing = Pairing::establish(&code, std::slice::from_ref(&id), state_dir).await?;
    let Pairing { grant, ca } = &pairing;
    let options = Options {
        password: grant.passwords.get(id.as_str()).cloned(),
        controller_keys: grant.controller_keys.iter().map(|key| key.parse()).collect::<Result<_, _>>()?,
        dialer: Dialer::for_urls(grant.brokers.iter().map(String::as_str), Some(ca))?,
        ..Options::new(grant.kitchen.parse()?, id, grant.brokers.clone())
    };
    let work = async {
        Runtime::new(device, options).run(stop.clone()).await;
        Ok(())
    };
    RemovalWatch::guard(Some(RemovalWatch::new(&code, &pairing)?), stop, work).await
}

/// Returns the secret that identifies this machine. The first call creates it.
fn read_machine_key(dir: &Path) -> std::io::Result<String> {
    files::create_private_directory(dir)?;
    let (lock, path) = (File::open(dir)?, dir.join("key"));
    lock.lock()?;
    match fs::read_to_string(&path) {
        Err(error) if error.kind() == ErrorKind::NotFound => {
            let key = secret::draw("");
            files::replace(&path, &key, files::PRIVATE).map(|()| key)
        }
        read => read,
    }
}

/// Returns the brokers that the kitchen last announced. Those from the time of pairing may all have been replaced.
fn recall_brokers(grant: &DevicesGrant, state_dir: &Path) -> Option<Vec<String>> {
    let path = state_dir.join(&grant.kitchen).join(grant.passwords.keys().next()?).join(BROKERS_FILE);
    let announced: Vec<String> = fs::read_to_string(path).ok()?.lines().map(str::to_owned).collect();
    // The file may be older than the pairing, so keep the other brokers as a fallback.
    let others = grant.brokers.iter().filter(|url| !announced.contains(url));
    Some(announced.iter().chain(others).cloned().collect())
}
