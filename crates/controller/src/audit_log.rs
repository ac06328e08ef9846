//! Reads the audit log from a replica's archive, and merges its sections by record number. These functions block.

use std::collections::BTreeMap;
use std::io;

use brigade_kitchen::AuditRecord;
use brigade_kitchen::people::audit::Section;
use brigade_replica::{ArchiveRow, RaftNode};

/// Returns at most `limit` records with numbers below `before`, newest first.
pub(crate) fn records_before(node: &RaftNode, before: u64, limit: usize) -> io::Result<Vec<(u64, AuditRecord)>> {
    let rows = merge_sections(|section| node.archive_page_back(Some(&section.archive_key(before)), limit))?;
    rows.into_iter().rev().take(limit).map(decode).collect()
}

/// Returns at most `limit` records, oldest first. Their numbers are greater than `after` and no greater than `upto`.
///
/// Record `upto` must already be in the archive. Otherwise, the result could have gaps, because the sections are read one at a time and new
/// records can be added in between.
pub(crate) fn records_between(
    node: &RaftNode,
    after: u64,
    upto: u64,
    limit: u64,
) -> io::Result<Vec<(u64, AuditRecord)>> {
    let limit = limit.min(upto.saturating_sub(after)) as usize;
    let rows = merge_sections(|section| node.archive_page(Some(&section.archive_key(after)), limit))?;
    rows.into_iter().take_while(|(number, _)| *number <= upto).take(limit).map(decode).collect()
}

fn merge_sections(read: impl Fn(Section) -> io::Result<Vec<ArchiveRow>>) -> io::Result<BTreeMap<u64, Vec<u8>>> {
    let mut rows = BTreeMap::new();
    for section in Section::ALL {
        rows.extend(read(section)?.into_iter().map_while(|(key, value)| Some((section.number_of(&key)?, value))));
    }
    Ok(rows)
}

fn decode((number, value): (u64, Vec<u8>)) -> io::Result<(u64, AuditRecord)> {
    let record = AuditRecord::read(&value).map_err(|why| io::Error::other(format!("audit record {number}: {why}")))?;
    Ok((number, record))
}
