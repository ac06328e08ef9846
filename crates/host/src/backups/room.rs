//! Keeps backups out of the space that the server's data needs. Old backups make room, but the newest good one is never deleted.

use std::fs;
use std::io::{self, Write};
use std::path::Path;

use super::directory::{Entry, sort_by_value};
use super::mounts::is_same_disk;
use super::{Plan, Source};

/// On a disk without the server's data, at most this part of the space is left to others.
const OTHER_DISK_PARTS: u64 = 20;

/// The space for one backup.
pub struct Room<'a> {
    plan: &'a Plan,
    source: &'a dyn Source,
    /// Oldest first.
    backups: Vec<Entry>,
    /// The backups that may be deleted, the least valuable one last. None until the newest good one has been found.
    spare: Option<Vec<Entry>>,
    shares_disk: bool,
    expected_bytes: u64,
    reached_bytes: u64,
}

impl<'a> Room<'a> {
    pub(super) fn new(plan: &'a Plan, source: &'a dyn Source, backups: Vec<Entry>, estimate: u64) -> Self {
        let expected_bytes = backups.last().map_or(0, |newest| newest.bytes).max(estimate);
        let shares_disk = is_same_disk(plan.copies.dir(), &plan.data_dir);
        Self { plan, source, backups, spare: None, shares_disk, expected_bytes, reached_bytes: 0 }
    }

    /// Makes room before the first byte. Deletes nothing if that would not be enough.
    pub(super) fn prepare(&mut self) -> io::Result<()> {
        let missing = self.measure_missing_bytes(self.expected_bytes).saturating_sub(self.measure_old_bytes());
        if missing > 0 { Err(self.describe_lack(missing)) } else { self.make_room(self.expected_bytes) }
    }

    /// Returns a writer that makes more room as the backup grows, and fails instead of using the reserve.
    pub fn guard<W: Write>(&mut self, file: W) -> Guarded<'_, 'a, W> {
        Guarded { room: self, file }
    }

    /// Deletes old backups if the data has grown into the reserve.
    pub(super) fn protect_data(&mut self) {
        if self.shares_disk && self.backups.len() > 1 {
            // Any remaining lack makes the next backup fail, which is reported.
            let _ = self.make_room(0);
        }
    }

    /// Returns the space into which the data can grow.
    pub(super) fn measure_usable_bytes(&self) -> Option<u64> {
        let (free, _) = measure_disk(&self.plan.data_dir)?;
        Some(free + if self.shares_disk { self.measure_old_bytes() } else { 0 })
    }

    pub(super) fn reached_bytes(&self) -> u64 {
        self.reached_bytes
    }

    fn measure_old_bytes(&self) -> u64 {
        self.backups.iter().rev().skip(1).map(|backup| backup.bytes).sum()
    }

    /// A file system that does not report its space counts as large enough.
    fn measure_missing_bytes(&self, wanted: u64) -> u64 {
        let Some((free, size)) = measure_disk(self.plan.copies.dir()) else { return 0 };
        let free_min = self.plan.free_min_bytes;
        let reserve = match self.shares_disk {
            // The log grows between two checks, and a snapshot is as large as a backup.
            true => free_min + free_min / 2 + self.expected_bytes.max(self.reached_bytes),
            false => free_min.min(size / OTHER_DISK_PARTS),
        };
        (wanted + reserve).saturating_sub(free)
    }

    fn make_room(&mut self, wanted: u64) -> io::Result<()> {
        let mut missing = self.measure_missing_bytes(wanted);
        while missing > 0 {
            let Some(old) = self.take_spare() else { return Err(self.describe_lack(missing)) };
            fs::remove_file(&old.path)?;
            tracing::info!("Deleted the backup {} to make room", old.path.display());
            self.backups.retain(|backup| *backup != old);
            // Some file systems report the freed space only later.
            missing = missing.saturating_sub(old.bytes);
        }
        Ok(())
    }

    fn take_spare(&mut self) -> Option<Entry> {
        let list_spare = || {
            let mut spare = self.backups.clone();
            let good = spare.iter().rposition(|backup| self.source.verify_backup(&backup.path).is_ok());
            if let Some(kept) = good.or(spare.len().checked_sub(1)) {
                spare.remove(kept);
            }
            sort_by_value(&mut spare);
            spare.reverse();
            spare
        };
        self.spare.get_or_insert_with(list_spare).pop()
    }

    fn describe_lack(&self, missing: u64) -> io::Error {
        let dir = self.plan.copies.dir().display();
        let mb = missing.div_ceil(1 << 20);
        let text = format!("{dir} lacks at least {mb} MB: free some space, or move backup.dir to a larger disk");
        io::Error::new(io::ErrorKind::StorageFull, text)
    }
}

/// A backup file that stays within its room.
pub struct Guarded<'r, 'a, W> {
    room: &'r mut Room<'a>,
    file: W,
}

impl<W> Guarded<'_, '_, W> {
    pub fn into_inner(self) -> W {
        self.file
    }
}

impl<W: Write> Write for Guarded<'_, '_, W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.room.reached_bytes += bytes.len() as u64;
        self.room.make_room(bytes.len() as u64)?;
        self.file.write_all(bytes).map(|()| bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.file.flush()
    }
}

/// Returns the free space and the size, in bytes.
fn measure_disk(dir: &Path) -> Option<(u64, u64)> {
    let disk = rustix::fs::statvfs(dir).ok().filter(|disk| disk.f_blocks > 0)?;
    Some((disk.f_bavail.saturating_mul(disk.f_frsize), disk.f_blocks.saturating_mul(disk.f_frsize)))
}
