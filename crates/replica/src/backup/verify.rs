//! Reads a whole backup, and checks that its content is consistent.

use std::fs::File;
use std::io;
use std::path::Path;

use brigade_kitchen::orders::food_safety;
use brigade_kitchen::orders::food_safety::{Chain, KeptRecord, text};
use brigade_kitchen::people::audit;
use brigade_kitchen::state::invariants::ClosedOrders;
use brigade_kitchen::state::{invariants, rows};
use brigade_kitchen::{Kitchen, Rules};

use super::{Error, Summary};
use crate::snapshot::file::{Part, SnapshotReader};

/// Checks a backup, and returns a summary of its content. Reads the whole file once.
pub fn verify(path: &Path) -> Result<Summary, Error> {
    let file = |source| Error::File { path: path.to_owned(), source };
    let opened = File::open(path).map_err(file)?;
    let bytes = opened.metadata().map_err(file)?.len();
    let content_error = |error| describe_read_error(path, error);
    let reader = SnapshotReader::open(opened).map_err(content_error)?;
    if reader.rules > Rules::NEWEST {
        return Err(Error::NewerRules { found: reader.rules, known: Rules::NEWEST });
    }
    let (kitchen, index) = (reader.cluster.clone(), reader.meta.last_log_id.map_or(0, |id| id.index));
    let (state, archive) = read(reader).map_err(content_error)?;
    let wrong = |why: String| Error::Damaged { path: path.to_owned(), why };
    let loaded = Kitchen::from_rows(state).map_err(|bad| wrong(bad.to_string()))?;
    archive.agrees_with(&loaded).map_err(wrong)?;
    // The invariants hold only under today's rules, and none of them concerns the archive.
    let mut migrated = loaded.clone();
    if migrated.is_outdated() {
        migrated.migrate(index + 1, &rows::InMemory::new());
    }
    invariants::check(&migrated).map_err(wrong)?;
    let meta = loaded.meta();
    Ok(Summary {
        kitchen,
        index,
        wall: meta.wall,
        rules: loaded.rules(),
        incarnation: loaded.epoch().incarnation(),
        open_orders: loaded.orders().count() as u64,
        archived_orders: archive.closed.rows,
        food_safety_records: archive.records,
        audit_records: archive.audited,
        bytes,
    })
}

/// Checks that a backup is complete and unchanged, and returns the kitchen's name. Unlike [`verify`], this also works for the backup of a
/// newer release, because it does not interpret the rows.
pub fn verify_checksums(path: &Path) -> Result<String, Error> {
    let read = || {
        let reader = SnapshotReader::open(File::open(path)?)?;
        let kitchen = reader.cluster.clone();
        reader.verify().map(|_| kitchen)
    };
    read().map_err(|error| describe_read_error(path, error))
}

fn describe_read_error(path: &Path, error: io::Error) -> Error {
    match error.kind() {
        io::ErrorKind::InvalidData => Error::Damaged { path: path.to_owned(), why: error.to_string() },
        _ => Error::File { path: path.to_owned(), source: error },
    }
}

/// Returns the index of the last log entry that a backup includes. Reads only the beginning of the file.
pub fn read_index(path: &Path) -> io::Result<u64> {
    Ok(SnapshotReader::open(File::open(path)?)?.meta.last_log_id.map_or(0, |id| id.index))
}

type Rows = Vec<(Vec<u8>, Vec<u8>)>;

fn read(mut reader: SnapshotReader) -> io::Result<(Rows, Archive)> {
    let (mut state, mut archive) = (Rows::new(), Archive::default());
    while let Some((part, rows)) = reader.next()? {
        for row in rows {
            let (key, value) = row?;
            match part {
                Part::State => state.push((key, value)),
                Part::Archive => archive.count(&key, &value)?,
            }
        }
    }
    Ok((state, archive))
}

/// Number of rows of each kind in the archive. The rows themselves are not kept in memory.
#[derive(Default)]
struct Archive {
    closed: ClosedOrders,
    records: u64,
    audited: u64,
    /// Sequence number and hash of the last food-safety record.
    last_record: Option<(u64, String)>,
}

impl Archive {
    fn count(&mut self, key: &[u8], value: &[u8]) -> io::Result<()> {
        if let Some(number) = food_safety::number_of(key) {
            return self.count_record(number, value).map_err(super::super::codec::invalid);
        }
        self.closed.count(key);
        self.audited += u64::from(audit::number_of(key).is_some());
        Ok(())
    }

    fn count_record(&mut self, number: u64, value: &[u8]) -> Result<(), String> {
        let line = KeptRecord::read(value).map_err(|why| format!("food-safety record {number}: {why}"))?.line;
        let fields = text::fields(&line).unwrap_or_default();
        let previous = fields.len().checked_sub(2).map(|at| fields[at].as_str()).unwrap_or_default();
        let follows = |(last, hash): &(u64, String)| last + 1 == number && hash == previous;
        if !self.last_record.as_ref().is_none_or(follows) {
            return Err(format!("the chain of food-safety records breaks at record {number}"));
        }
        self.records += 1;
        self.last_record = Some((number, text::hash_of(&line).unwrap_or_default().to_owned()));
        Ok(())
    }

    fn agrees_with(&self, kitchen: &Kitchen) -> Result<(), String> {
        let meta = kitchen.meta();
        self.closed.check(kitchen)?;
        let Chain { records, last, let_go, .. } = &meta.food;
        let (number, hash) = self.last_record.clone().unwrap_or((*let_go, last.clone()));
        if self.records != records - let_go || number != *records || hash != *last {
            return Err(format!(
                "the food-safety records do not match the kitchen: expected {}, found {}",
                records - let_go,
                self.records
            ));
        }
        Ok(())
    }
}
