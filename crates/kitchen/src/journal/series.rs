//! The archive keys of the journal's rows, and the deletion of the oldest rows.

use serde::{Deserialize, Serialize};

use crate::{Archive, Row};

/// Maximum number of rows in a series. At a thousand orders a day, this is enough for more than two years.
const ROWS_MAX: u64 = 1_000_000;

/// A row's wall-clock time and log index.
type Position = (u64, u64);

/// A sequence of rows in the archive, sorted by wall-clock time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Series {
    /// Each row has the `Note`s of one log entry.
    Notes,
    /// Each row has an `Availability`.
    Availability,
    /// Each row has the opening hours from its time on.
    Hours,
}

impl Series {
    /// Returns a key that is just before the rows of this wall-clock time.
    pub fn key_before(self, wall: u64) -> Vec<u8> {
        [self.prefix(), &wall.to_be_bytes()].concat()
    }

    /// Returns the wall-clock time of a row. None if the key belongs to another series.
    pub fn read_wall(self, key: &[u8]) -> Option<u64> {
        self.read_position(key).map(|(wall, _)| wall)
    }

    /// Like `read_wall`, for the log index.
    pub(crate) fn read_index(self, key: &[u8]) -> Option<u64> {
        self.read_position(key).map(|(_, index)| index)
    }

    fn key(self, (wall, index): Position) -> Vec<u8> {
        [self.prefix(), &wall.to_be_bytes(), &index.to_be_bytes()].concat()
    }

    fn read_position(self, key: &[u8]) -> Option<Position> {
        let (wall, index) = key.strip_prefix(self.prefix())?.split_first_chunk()?;
        Some((u64::from_be_bytes(*wall), u64::from_be_bytes(index.try_into().ok()?)))
    }

    fn prefix(self) -> &'static [u8] {
        match self {
            Self::Notes => b"j/",
            Self::Availability => b"v/",
            Self::Hours => b"h/",
        }
    }
}

/// The size of a series.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Extent {
    rows: u64,
    /// All rows are after this position. The search for the oldest row starts here, so that it passes no deleted rows.
    deleted_upto: Position,
}

impl Extent {
    /// Returns the new row, and the deletion of the oldest one if the series is full.
    pub(crate) fn append(
        &mut self,
        series: Series,
        position: Position,
        value: Vec<u8>,
        archive: &dyn Archive,
    ) -> Vec<Row> {
        let mut rows = vec![Row { key: series.key(position), value: Some(value) }];
        if self.rows < ROWS_MAX {
            self.rows += 1;
        } else if let Some(oldest) = self.find_oldest(series, archive) {
            self.deleted_upto = oldest;
            rows.push(Row { key: series.key(oldest), value: None });
        }
        // A clock that was set back can put a row before all others.
        if position <= self.deleted_upto {
            self.deleted_upto = Position::default();
        }
        rows
    }

    /// Returns the wall-clock time from which no row has been deleted.
    pub(crate) fn find_kept_wall(&self) -> u64 {
        if self.deleted_upto == Position::default() { 0 } else { self.deleted_upto.0.saturating_add(1) }
    }

    fn find_oldest(&self, series: Series, archive: &dyn Archive) -> Option<Position> {
        series.read_position(&archive.next(&series.key(self.deleted_upto))?.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::rows::{InMemory, write};

    #[test]
    fn full_series_loses_oldest_row_even_after_clock_was_set_back() {
        let (mut extent, mut archive) = (Extent { rows: ROWS_MAX - 2, ..Extent::default() }, InMemory::new());
        let mut append = |position| {
            let rows = extent.append(Series::Notes, position, Vec::new(), &archive);
            write(&mut archive, &rows);
            archive.keys().filter_map(|key| Series::Notes.read_wall(key)).collect::<Vec<_>>()
        };
        let kept = [(10, 1), (20, 2), (30, 3), (5, 4), (40, 5)].map(&mut append);
        assert_eq!(kept, [vec![10], vec![10, 20], vec![20, 30], vec![5, 30], vec![30, 40]]);
    }
}
