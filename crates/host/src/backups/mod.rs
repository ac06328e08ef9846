//! Takes the backups of a node or a backend: at intervals, soon after its setup has changed, and on request.
//!
//! A backup must never take the space that orders need, and a wrong clock must never cost the newest one. Each decision follows from the
//! files on disk, so a restart neither skips nor repeats a backup.

mod directory;
mod erased;
mod forecast;
pub mod mounts;
mod room;
mod status;
#[cfg(test)]
mod tests;

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};

use parking_lot::Mutex;
use tokio::sync::watch;
use tracing::{info, warn};

use crate::backup_copies::{Copies, Seal};
use crate::clock::{boottime_ms, wall_ms};
use crate::files;

use directory::Entry;
use status::Memory;

pub use directory::{parse_time, remove_unfinished};
pub use erased::{Kept, list_outdated, remove_outdated};
pub use room::Room;
pub use status::{Backup, Contents, Status};

const CHECK_INTERVAL: Duration = Duration::from_secs(1);
const RETRY_MS: u64 = 60_000;
/// Limits the backups that changes cause to this many bytes per millisecond on average, so that a busy editor wears out no disk.
const CHANGE_BYTES_PER_MS: u64 = 100;
const CHANGE_PAUSE_MS_MIN: u64 = 3_000;
const CHANGE_PAUSE_MS_MAX: u64 = 900_000;

/// The data of a server. Each method may block.
pub trait Source: Send + Sync + 'static {
    /// Returns the contents that a backup would have now, or None if it could be empty or stale.
    fn describe_present(&self) -> io::Result<Option<Contents>>;
    fn describe_backup(&self, path: &Path) -> io::Result<Contents>;
    /// Returns the position that a backup would have now. A later backup has a higher one.
    fn read_position(&self) -> u64;
    /// Returns 0 if the file is damaged.
    fn read_backup_position(&self, path: &Path) -> io::Result<u64>;
    /// Returns a number that changes with each request for a backup. 0 means no request.
    fn read_request(&self) -> u64;
    /// Returns the size of the next backup if it can be known, and otherwise 0.
    fn estimate_bytes(&self) -> u64;
    fn write_backup(&self, path: &Path, room: &mut Room<'_>) -> io::Result<()>;
    fn verify_backup(&self, path: &Path) -> io::Result<()>;
}

/// When a server takes backups, and where it keeps them.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Plan {
    pub copies: Copies,
    /// The directory with the server's own data.
    pub data_dir: PathBuf,
    pub every_ms: u64,
    pub keep: usize,
    /// The free space below which the server refuses orders.
    pub free_min_bytes: u64,
    pub copy_command: Option<String>,
}

impl Plan {
    pub fn new(copies: Copies, data_dir: PathBuf, every_h: u64, keep: usize) -> Self {
        Self { copies, data_dir, every_ms: every_h * 3_600_000, keep, free_min_bytes: 256 << 20, copy_command: None }
    }

    /// Takes one backup that is copied like the others, but not rotated. `label` ends its name. Blocks until it is verified.
    pub fn keep_backup(self, source: impl Source, label: &str) -> io::Result<PathBuf> {
        let wall = wall_ms();
        let path = directory::locate_backup(&self.copies, wall, label);
        let mut schedule = Schedule::new(self, source);
        mounts::prepare_directory(schedule.plan.copies.dir(), &schedule.plan.data_dir, &mut schedule.memory.place)?;
        schedule.take_backup(&path, wall, Vec::new()).map(|_| path)
    }

    /// Takes and copies backups until this future is dropped.
    pub async fn run(self, source: impl Source, seal: Seal, status: &watch::Sender<Status>) {
        metrics::gauge!("brigade_backup_interval_seconds").set((self.every_ms / 1_000) as f64);
        let copying = self.copies.clone().run(self.copy_command.clone(), seal);
        let schedule = Arc::new(Mutex::new(Schedule::new(self, source)));
        let checking = async {
            loop {
                let schedule = schedule.clone();
                match tokio::task::spawn_blocking(move || schedule.lock().check(wall_ms(), boottime_ms())).await {
                    Ok(new) => drop(status.send_replace(new)),
                    Err(error) => status.send_modify(|status| status.failure = Some(error.to_string())),
                }
                tokio::time::sleep(CHECK_INTERVAL).await;
            }
        };
        tokio::join!(copying, checking);
    }
}

struct Schedule<S> {
    plan: Plan,
    source: S,
    memory: Memory,
    /// The contents at the previous check. A backup waits until a series of changes has ended.
    previous: Option<Contents>,
    /// Why the last backup failed.
    failure: Option<String>,
    /// The times before which no failure is retried, and no change is backed up (CLOCK_BOOTTIME).
    retry_at: u64,
    change_at: u64,
    /// The size that a backup had reached when its room ran out.
    reached_bytes: u64,
    positions: directory::Positions,
}

impl<S: Source> Schedule<S> {
    fn new(plan: Plan, source: S) -> Self {
        Self {
            memory: Memory::read(&plan.data_dir),
            plan,
            source,
            previous: None,
            failure: None,
            retry_at: 0,
            change_at: 0,
            reached_bytes: 0,
            positions: directory::Positions::default(),
        }
    }

    /// Takes a backup if one is due. `now` is CLOCK_BOOTTIME.
    fn check(&mut self, wall: u64, now: u64) -> Status {
        let before = self.memory.clone();
        let request = self.source.read_request();
        let failure = match self.follow_plan(wall, now, request) {
            Ok(()) => self.failure.clone(),
            Err(error) => {
                self.memory.status.request = request;
                Some(error.to_string())
            }
        };
        if let Some(why) = failure.as_ref().filter(|_| before.status.failure.is_none()) {
            warn!(dir = %self.plan.copies.dir().display(), "The backup failed: {why}");
        }
        self.memory.status.failure = failure;
        self.note_copy(wall);
        let newest_s = self.memory.status.newest.as_ref().map_or(0, |newest| newest.wall / 1_000);
        metrics::gauge!("brigade_backup_last_success_timestamp_seconds").set(newest_s as f64);
        if self.memory != before {
            self.memory.write(&self.plan.data_dir);
        }
        self.memory.status.clone()
    }

    fn follow_plan(&mut self, wall: u64, now: u64, request: u64) -> io::Result<()> {
        mounts::prepare_directory(self.plan.copies.dir(), &self.plan.data_dir, &mut self.memory.place)?;
        let backups = self.survey(wall)?;
        let Some(present) = self.source.describe_present()? else { return Ok(()) };
        let is_settled = self.previous.replace(present.clone()).is_some_and(|old| old.digests == present.digests);
        let is_requested = request != 0 && request != self.memory.status.request;
        let is_behind = self.memory.status.newest.as_ref().is_none_or(|newest| newest.lacks_changes(&present));
        let has_changed = is_behind && is_settled && now >= self.change_at;
        let is_due = directory::is_due(&backups, wall, self.plan.every_ms);
        if !is_requested && (now < self.retry_at || !(is_due || has_changed || self.failure.is_some())) {
            return Ok(());
        }
        let path = directory::locate_backup(&self.plan.copies, wall, if is_due { "" } else { directory::CHANGE });
        // Names have whole seconds, and a copy must never change under its name.
        if backups.iter().any(|backup| backup.path == path && backup.wall / 1_000 == wall / 1_000) {
            return Ok(());
        }
        let written = self.take_backup(&path, wall, backups);
        self.memory.status.request = request;
        self.retry_at = if written.is_ok() { 0 } else { now + RETRY_MS };
        let pause_ms = written.as_ref().map_or(0, |bytes| bytes / CHANGE_BYTES_PER_MS);
        self.change_at = now + pause_ms.clamp(CHANGE_PAUSE_MS_MIN, CHANGE_PAUSE_MS_MAX);
        self.failure = written.err().map(|error| error.to_string());
        self.survey(wall).map(drop)
    }

    /// Gives up old backups if the data needs their space, and updates the status. Returns the remaining ones, oldest first.
    fn survey(&mut self, wall: u64) -> io::Result<Vec<Entry>> {
        let mut backups = self.positions.list_backups(&self.plan.copies, &self.source)?;
        let mut room = Room::new(&self.plan, &self.source, backups.clone(), 0);
        room.protect_data();
        if let Some(usable) = room.measure_usable_bytes() {
            self.memory.status.full_in_days = self.memory.history.predict_days(usable, self.plan.free_min_bytes, wall);
        }
        backups.retain(|backup| backup.path.exists());
        let known = self.memory.status.newest.take();
        self.memory.status.newest = backups.last().map(|newest| self.describe(&newest.path, newest.wall, known));
        Ok(backups)
    }

    /// Reads a backup only once, because a copied one may be deleted here.
    fn describe(&self, path: &Path, wall: u64, known: Option<Backup>) -> Backup {
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        let known = known.filter(|known| known.name == name && known.wall == wall);
        known.unwrap_or_else(|| Backup { name, wall, contents: self.source.describe_backup(path).ok() })
    }

    fn note_copy(&mut self, wall: u64) {
        let copies = &self.plan.copies;
        if let Some((path, written)) = copies.locate_newest_copy(wall) {
            let known = self.memory.status.copy.take();
            self.memory.status.copy = Some(self.describe(&path, written, known));
        }
        let status = &mut self.memory.status;
        status.has_copy_command = self.plan.copy_command.is_some();
        status.is_copying =
            status.has_copy_command && status.newest.as_ref().is_some_and(|newest| copies.is_waiting(&newest.name));
        status.copy_failure = copies.describe_failure();
    }

    /// Returns the size. The file gets its name only after it is complete, on disk and verified.
    fn take_backup(&mut self, path: &Path, wall: u64, earlier: Vec<Entry>) -> io::Result<u64> {
        let part = path.with_added_extension(directory::UNFINISHED);
        let estimate = self.source.estimate_bytes().max(self.reached_bytes);
        let mut room = Room::new(&self.plan, &self.source, earlier.clone(), estimate);
        let written = room.prepare().and_then(|()| self.source.write_backup(&part, &mut room));
        self.reached_bytes = if written.is_err() { room.reached_bytes().max(self.reached_bytes) } else { 0 };
        let finish = |()| {
            self.source.verify_backup(&part)?;
            let file = File::open(&part)?;
            // A network disk has a clock of its own. It may refuse this call, and its time is then the best that is known.
            let _ = file.set_modified(UNIX_EPOCH + Duration::from_millis(wall));
            let bytes = file.metadata()?.len();
            files::rename(&part, path).map(|()| bytes)
        };
        let bytes = written.and_then(finish).inspect_err(|_| drop(fs::remove_file(&part)))?;
        info!(bytes, "Wrote a backup to {}", path.display());
        let earlier = earlier.into_iter().filter(|other| other.path != path && other.path.exists()).collect();
        directory::list_surplus(earlier, self.plan.keep).iter().try_for_each(|old| fs::remove_file(&old.path))?;
        Ok(bytes)
    }
}
