//! Runs checks with the rights of the service's user. Root can read every file, so its own checks would prove nothing.

use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::process::Command;

use rustix::process::{Gid, Uid, geteuid};
use rustix::thread::{set_thread_groups, set_thread_res_gid, set_thread_res_uid};

use brigade_controller::config::Config;

use super::Finding;
use crate::home::{Home, Server};

/// Runs `check` in a thread that has given up root's rights. Other users run it as themselves.
pub(crate) fn run_as_service(
    config: &Path,
    named: Option<String>,
    check: impl FnOnce() -> Vec<Finding> + Send,
) -> Vec<Finding> {
    let Some(user) = named.or_else(|| find_service_user(config)).filter(|_| geteuid().is_root()) else {
        return check();
    };
    let Some((uid, groups)) = ask_ids("-u", &user).and_then(|ids| ids.first().copied()).zip(ask_ids("-G", &user))
    else {
        let fix = format!("adduser --system --group {user}");
        return vec![Finding::fault("user", format!("there is no user {user}"), fix)];
    };
    let as_user = || match become_user(uid, &groups) {
        Ok(()) => [Finding::ok("user", format!("files are checked as {user}"))].into_iter().chain(check()).collect(),
        Err(error) => {
            vec![Finding::fault("user", format!("can't act as {user}: {error}"), "run this command as that user")]
        }
    };
    std::thread::scope(|scope| scope.spawn(as_user).join().expect("a check does not panic"))
}

/// Returns the systemd service's user for the service's configuration, and otherwise the owner of the data directory.
fn find_service_user(config: &Path) -> Option<String> {
    if config == Home::of_system(Server::Node).config && Path::new("/run/systemd/system").exists() {
        return Some(Server::Node.service().to_owned());
    }
    let owner = std::fs::metadata(Config::read(config).ok()?.data_dir).ok()?.uid();
    (owner != 0).then(|| owner.to_string())
}

fn ask_ids(flag: &str, user: &str) -> Option<Vec<u32>> {
    let output = Command::new("id").args([flag, "--", user]).output().ok().filter(|output| output.status.success())?;
    String::from_utf8_lossy(&output.stdout).split_whitespace().map(|id| id.parse().ok()).collect()
}

/// The first group is the primary one.
fn become_user(uid: u32, groups: &[u32]) -> std::io::Result<()> {
    let (uid, groups) = (Uid::from_raw(uid), groups.iter().copied().map(Gid::from_raw).collect::<Vec<_>>());
    set_thread_groups(&groups)?;
    groups.iter().take(1).try_for_each(|gid| set_thread_res_gid(*gid, *gid, *gid))?;
    Ok(set_thread_res_uid(uid, uid, uid)?)
}
