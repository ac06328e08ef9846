//! Checks a node's configuration, files, disk and clock.

use std::path::{Path, PathBuf};

use rustix::fs::{Access, access, statvfs};

use brigade_controller::config::Config;
use brigade_controller::enrolment::timers::{choose_timers, measure_sync_ms};
use brigade_host::files;
use brigade_net::tls::{CA_KEY, NODE_KEY, PEER_KEY, PEERS_CA_KEY};

use super::Finding;

pub(crate) fn check_machine(path: &Path) -> Vec<Finding> {
    let fix = format!("correct {}, and let the service's user read it and the files that it names", path.display());
    let config = match Config::read(path) {
        Ok(config) => config,
        Err(error) => return vec![Finding::fault("configuration", error.to_string(), fix)],
    };
    let faults = config.faults().into_iter().map(|fault| Finding::fault("configuration", fault.to_string(), &fix));
    let notes = config.unsafe_notes().into_iter();
    let notes = notes.map(|note| Finding::warning("configuration", note, format!("change {}", path.display())));
    let mut findings = or_ok(faults.chain(notes).collect(), "configuration", format!("{} is valid", path.display()));
    findings.extend(or_ok(
        check_permissions(&config),
        "permissions",
        "secrets are private, and directories are writable",
    ));
    findings.extend(config.tls.iter().flat_map(|tls| super::keys::check_keys(&tls.dir)));
    findings.extend(check_disk(&config));
    findings
}

fn or_ok(findings: Vec<Finding>, topic: &'static str, text: impl Into<String>) -> Vec<Finding> {
    if findings.is_empty() { vec![Finding::ok(topic, text)] } else { findings }
}

fn check_permissions(config: &Config) -> Vec<Finding> {
    let exposed =
        list_secrets(config).into_iter().chain([config.data_dir.clone()]).filter(|path| files::is_public(path));
    let exposed = exposed.map(|path| {
        Finding::warning(
            "permissions",
            format!("other users can read {}", path.display()),
            format!("chmod o= {}", path.display()),
        )
    });
    let (backups, keys) =
        (config.backup.as_ref().map(|b| &b.dir), config.enrolment.as_ref().map(|options| &options.dir));
    let written = [Some(&config.data_dir), backups, keys].into_iter().flatten();
    let locked =
        written.filter(|dir| access(find_existing(dir), Access::WRITE_OK | Access::EXEC_OK).is_err()).map(|dir| {
            let fix = format!("mkdir -p {0} && chown -R brigade: {0}", dir.display());
            Finding::fault("permissions", format!("the service can't write to {}", dir.display()), fix)
        });
    exposed.chain(locked).collect()
}

fn list_secrets(config: &Config) -> Vec<PathBuf> {
    let keys =
        config.tls.iter().flat_map(|tls| [NODE_KEY, PEER_KEY, CA_KEY, PEERS_CA_KEY].map(|name| tls.dir.join(name)));
    let named = [
        config.signing_key_file.clone(),
        config.access.admin_token_file.clone(),
        config.tls.as_ref().and_then(|tls| tls.cluster_secret_file.clone()),
        config.broker_user.as_ref().and_then(|user| user.password_file.clone()),
        config.backend.as_ref().and_then(|backend| backend.token_file.clone()),
        config.enrolment.as_ref().map(|options| options.dir.join(brigade_controller::enrolment::keys::TOKEN)),
    ];
    keys.chain(named.into_iter().flatten()).collect()
}

/// Returns the directory, or the one in which the node would create it.
fn find_existing(dir: &Path) -> &Path {
    dir.ancestors().find(|path| path.exists()).unwrap_or(Path::new("."))
}

fn check_disk(config: &Config) -> Vec<Finding> {
    let dir = find_existing(&config.data_dir);
    let space = statvfs(dir).ok().map(|disk| match (disk.f_bavail * disk.f_frsize) >> 20 {
        mb if mb < config.storage.free_min_mb => Finding::fault(
            "disk",
            format!("only {mb} MB are free, so this node refuses orders while it leads"),
            "delete old backups or logs",
        ),
        mb => Finding::ok("disk", format!("{mb} MB are free")),
    });
    // A directory that can't be written has been reported above.
    let sync = measure_sync_ms(dir)
        .ok()
        .map(|sync_ms| judge_speed(config, "disk", format!("a sync takes {sync_ms} ms"), (0, sync_ms)));
    space.into_iter().chain(sync).collect()
}

/// Compares a round-trip time and a sync time, in milliseconds, with what the node's timers allow.
pub(crate) fn judge_speed(
    config: &Config,
    topic: &'static str,
    text: String,
    (round_trip_ms, sync_ms): (u64, u64),
) -> Finding {
    let (needed, raft) = (choose_timers(round_trip_ms, sync_ms), config.read_raft());
    if raft.raised_to(needed) == raft {
        return Finding::ok(topic, text);
    }
    let fix = format!(
        "use faster hardware, or set heartbeat_ms = {}, election_min_ms = {} and election_max_ms = {} in [raft] on every node",
        needed.heartbeat_ms, needed.election_min_ms, needed.election_max_ms
    );
    Finding::warning(topic, format!("{text}, which can cause needless elections"), fix)
}
