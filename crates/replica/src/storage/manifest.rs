//! Repairs RocksDB's MANIFEST (its list of database files) if the last record is torn. A power failure during a write can leave zeros at
//! the end of the file.
//!
//! RocksDB refuses to open a database in this state. A single power failure can damage all replicas in this way, because they write at
//! almost the same time. This module finds the torn record, lets the caller inspect the database without that record, and then removes the
//! record. A copy of the original file is kept next to the database.
//!
//! Nothing else is removed. If a record is damaged in any other way, or if any data follows it, the file is left unchanged and the database
//! is not opened. The same applies if the zeros extend beyond one record, because they may have overwritten records that were complete and
//! in use. Without those records, the database would open, but entire tables would be missing. Checking the end of the write-ahead log
//! would not reveal the loss, because the part of the log that covered those tables has already been deleted.
//!
//! The only caller is `open`, which decides whether to remove the record.

use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

use brigade_host::files;

/// RocksDB writes its logs in blocks of this size. No record crosses the end of a block.
const BLOCK: usize = 32 * 1_024;

/// Size of the checksum, length and type that precede each record, in bytes.
const HEADER: usize = 7;

/// A record is considered torn only if it ends in at least this many zero bytes. A shorter run of zeros proves nothing: the record could be
/// complete, happen to end in zeros, and have one corrupt byte elsewhere.
const ZEROS_MIN: usize = 8;

/// A MANIFEST whose last record is incomplete.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct TornManifest {
    /// Directory of the database.
    db: PathBuf,
    /// Name of the MANIFEST.
    name: String,
    /// Contents of the file up to the end of the last complete record.
    whole: Vec<u8>,
    /// Number of bytes after the complete records.
    pub behind: usize,
}

impl TornManifest {
    /// Reads the current MANIFEST. Returns None if the last record is not torn, even if the file is damaged in another way.
    pub(crate) fn find(db: &Path) -> io::Result<Option<Self>> {
        let name = fs::read_to_string(db.join("CURRENT"))?.trim_end().to_owned();
        let mut whole = fs::read(db.join(&name))?;
        let Some(end) = torn_at(&whole) else { return Ok(None) };
        let behind = whole.len() - end;
        whole.truncate(end);
        Ok(Some(Self { db: db.to_owned(), name, whole, behind }))
    }

    /// Makes a copy of the database that omits the torn record, and passes the copy's path to `inspect`. The database itself is not
    /// modified.
    pub(crate) fn inspect_without_torn_record<T>(&self, inspect: impl FnOnce(&Path) -> io::Result<T>) -> io::Result<T> {
        let copy = self.db.with_extension("look");
        remove(&copy)?;
        fs::create_dir(&copy)?;
        for entry in fs::read_dir(&self.db)? {
            let name = entry?.file_name();
            // Don't link the LOCK and LOG files, because RocksDB locks or renames them when it opens the copy.
            let is_its_own = name.to_string_lossy().starts_with("LO");
            if !is_its_own && name.to_str() != Some(&self.name) {
                fs::hard_link(self.db.join(&name), copy.join(&name))?;
            }
        }
        fs::write(copy.join(&self.name), &self.whole)?;
        let seen = inspect(&copy);
        remove(&copy)?;
        seen
    }

    /// Removes the torn record from the MANIFEST, and syncs the change. Returns the path of a copy of the original file.
    pub(crate) fn cut(&self) -> io::Result<PathBuf> {
        let (path, kept) = (self.db.join(&self.name), self.db.with_file_name(format!("{}.torn", self.name)));
        fs::copy(&path, &kept)?;
        File::open(&kept)?.sync_all()?;
        files::replace(&path, &self.whole, files::PUBLIC)?;
        Ok(kept)
    }
}

fn remove(dir: &Path) -> io::Result<()> {
    match fs::remove_dir_all(dir) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}

/// If the last record is torn, returns its position. In a torn record, the beginning was written, but the rest consists of zeros.
fn torn_at(bytes: &[u8]) -> Option<usize> {
    let mut at = 0;
    let claimed = loop {
        let left = BLOCK - at % BLOCK;
        if left < HEADER {
            at += left;
        }
        let header = bytes.get(at..at + HEADER)?;
        let length = HEADER + usize::from(u16::from_le_bytes([header[4], header[5]]));
        let record = bytes.get(at..at + length);
        if !record.is_some_and(has_valid_checksum) {
            break length;
        }
        at += length;
    };
    let written = bytes.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1);
    let is_last = written > at && written < at + claimed && bytes.len() <= at + claimed;
    (is_last && bytes.len() - written >= ZEROS_MIN).then_some(at)
}

/// Returns true if a record's stored checksum matches its type and contents. RocksDB stores checksums in masked form.
fn has_valid_checksum(record: &[u8]) -> bool {
    let stored = u32::from_le_bytes([record[0], record[1], record[2], record[3]]);
    stored == crc32c(&record[HEADER - 1..]).rotate_right(15).wrapping_add(0xa282_ead8)
}

/// Computes a CRC-32C (Castagnoli, reflected) bit by bit, which is fast enough for the few kilobytes of a MANIFEST.
fn crc32c(bytes: &[u8]) -> u32 {
    let step = |crc: u32, _| if crc & 1 == 1 { (crc >> 1) ^ 0x82f6_3b78 } else { crc >> 1 };
    !bytes.iter().fold(!0, |crc, byte| (0..8).fold(crc ^ u32::from(*byte), step))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn record(content: &[u8]) -> Vec<u8> {
        let mut typed = vec![1];
        typed.extend(content);
        let sum = crc32c(&typed).rotate_right(15).wrapping_add(0xa282_ead8);
        let mut record = sum.to_le_bytes().to_vec();
        record.extend(u16::try_from(content.len()).unwrap().to_le_bytes());
        record.extend(typed);
        record
    }

    /// Returns two records, and the position of the second one. The second record is zeroed from byte `kept` onwards.
    fn torn(kept: usize) -> (Vec<u8>, usize) {
        let (mut bytes, last) = (record(b"the first edit"), record(&[7; 60]));
        let at = bytes.len();
        bytes.extend(&last[..kept]);
        bytes.resize(at + last.len(), 0);
        (bytes, at)
    }

    #[test]
    fn crc32c_matches_known_value() {
        assert_eq!(crc32c(b"123456789"), 0xe306_9283);
    }

    #[test]
    fn last_record_ending_in_zeros_is_recognized_as_torn() {
        for kept in 5..=58 {
            let (bytes, at) = torn(kept);
            assert_eq!(torn_at(&bytes), Some(at), "{kept} bytes of the record were written");
        }
    }

    #[test]
    fn record_is_not_torn_if_zeros_extend_past_its_end() {
        let (mut bytes, _) = torn(20);
        bytes.push(0);
        assert_eq!(torn_at(&bytes), None, "the records that were lost may have been in use");
        for kept in 1..5 {
            assert_eq!(torn_at(&torn(kept).0), None, "{kept} bytes are too few to determine the record's length");
        }
    }

    #[test]
    fn intact_files_and_other_corruption_are_not_considered_torn() {
        let (whole, at) = torn(67);
        assert_eq!(torn_at(&whole), None, "nothing is damaged");
        assert_eq!(torn_at(&whole[..whole.len() - 5]), None, "the file is truncated, which RocksDB handles itself");
        for at in 0..whole.len() {
            let mut flipped = whole.clone();
            flipped[at] ^= 0x10;
            assert_eq!(torn_at(&flipped), None, "byte {at} is wrong, but nothing was replaced with zeros");
        }
        let (mut followed, _) = torn(20);
        followed.extend(record(b"a later edit"));
        assert_eq!(torn_at(&followed), None, "another record follows");
        let mut hole = whole.clone();
        hole[4..at].fill(0);
        assert_eq!(torn_at(&hole), None, "zeros in the middle");
        assert_eq!(torn_at(&[]), None);
        assert_eq!(torn_at(&[0; 100]), None, "no part of the record is left");
    }

    #[test]
    fn torn_record_in_second_block_is_found() {
        let filler = BLOCK - 2 * HEADER - 3;
        let mut bytes = record(&vec![1; filler]);
        bytes.extend(record(&[]));
        bytes.extend([0; 3]);
        assert_eq!(bytes.len(), BLOCK);
        let (torn, at) = torn(30);
        bytes.extend(torn);
        assert_eq!(torn_at(&bytes), Some(BLOCK + at));
    }
}
