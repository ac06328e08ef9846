//! Reads food-safety records from the archive, by record number or by time.

use std::io;

use brigade_kitchen::orders::food_safety::{KeptRecord, archive_key, number_of};
use brigade_replica::RaftNode;

use super::Range;
use crate::http::problems::Problem;
use crate::http::state::Api;

/// A food-safety record.
pub(super) struct Record {
    /// Position in the hash chain, starting at 1.
    pub number: u64,
    /// Time when the record was written, in milliseconds since 1970.
    wall: u64,
    /// Text that the hash chain covers.
    pub line: String,
}

/// Reads records from the archive.
#[derive(Clone)]
pub(super) struct Reader(RaftNode);

impl Reader {
    pub(crate) fn new(api: &Api) -> Self {
        Self(api.node().clone())
    }

    /// Returns the range of records that were written in the time interval `[from, to)`. Only records numbered from `cursor + 1` to
    /// `records` are considered.
    ///
    /// Records are sorted by log index, and both ends of the range are found by binary search. The range therefore has no gaps, even if
    /// clock skew between replicas has left some timestamps slightly out of order.
    pub(crate) async fn range(
        &self,
        from: Option<u64>,
        to: Option<u64>,
        cursor: Option<u64>,
        records: u64,
    ) -> Result<Range, Problem> {
        let reader = self.clone();
        let work = move || -> io::Result<Range> {
            let after = from.map_or(Ok(0), |from| reader.before(from, records))?;
            let last = to.map_or(Ok(records), |to| reader.before(to, records))?;
            Ok(Range { after: after.max(cursor.unwrap_or(0)), last })
        };
        tokio::task::spawn_blocking(work).await.map_err(Problem::storage)?.map_err(Problem::storage)
    }

    /// Returns at most `limit` records of a range, in order.
    pub(crate) async fn page(&self, range: Range, limit: usize) -> Result<Vec<Record>, Problem> {
        let reader = self.clone();
        let work = move || reader.records_after(range.after, limit);
        let records = tokio::task::spawn_blocking(work).await.map_err(Problem::storage)?.map_err(Problem::storage)?;
        Ok(records.into_iter().filter(|record| record.number <= range.last).collect())
    }

    /// Counts the records written before the wall-clock time `wall`, considering only record numbers up to `records`.
    fn before(&self, wall: u64, records: u64) -> io::Result<u64> {
        let (mut low, mut high) = (0, records);
        while low < high {
            let middle = low + (high - low) / 2;
            match self.records_after(middle, 1)?.first() {
                Some(record) if record.wall < wall => low = record.number.min(high),
                Some(_) | None => high = middle,
            }
        }
        Ok(low)
    }

    fn records_after(&self, number: u64, limit: usize) -> io::Result<Vec<Record>> {
        let rows = self.0.archive_page(Some(&archive_key(number)), limit)?;
        let numbered = rows.into_iter().map_while(|(key, value)| Some((number_of(&key)?, value)));
        numbered.map(|(number, value)| record(number, &value)).collect()
    }
}

fn record(number: u64, value: &[u8]) -> io::Result<Record> {
    let kept = KeptRecord::read(value).map_err(|why| io::Error::other(format!("record {number}: {why}")))?;
    Ok(Record { number, wall: kept.wall, line: kept.line })
}
