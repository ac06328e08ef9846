//! Stores the audit log in sections, so that a flood of one kind of request can't evict the records of other kinds.
//!
//! Records are numbered in a single sequence across all sections, but each section has its own key prefix and size limit. Before rules
//! version 4, all records went into the first section.

use serde::{Deserialize, Serialize};

use super::audit::{AuditOutcome, AuditRecord, RECORDS_MAX};
use crate::state::meta::keeps_in_meta;
use crate::state::rows::encode;
use crate::{Archive, Reply, Row};

/// A part of the audit log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Section {
    /// Changes to tokens, recipes, settings and the cluster's members.
    Administration,
    /// Actions on devices, zones, pizzas and incidents.
    Operation,
    Orders,
    /// Leadership transfers. Each transfer is recorded before it is attempted, so it appears in this section even if it is then refused.
    Transfers,
    /// Requests that were refused or changed nothing.
    NoEffect,
}

/// Size of a section.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SectionSize {
    pub records: u64,
    /// Sequence number of the most recently deleted record.
    pub deleted_upto: u64,
}

impl Section {
    pub const ALL: [Self; 5] = [Self::Administration, Self::Operation, Self::Orders, Self::Transfers, Self::NoEffect];

    fn of(record: &AuditRecord) -> Self {
        match record.action.as_str() {
            _ if matches!(record.outcome, AuditOutcome::Refused | AuditOutcome::Unchanged) => Self::NoEffect,
            _ if record.object.starts_with("orders/") => Self::Orders,
            "put_webhook" | "remove_webhook" | "put_hours" | "remove_hours" => Self::Administration,
            "add_invitation" | "revoke_invitation" | "use_invitation" | "unpair_device" => Self::Administration,
            "connect_backend" | "disconnect_backend" | "put_menu" | "remove_allergen" => Self::Administration,
            "transfer_leadership" => Self::Transfers,
            "add_token" | "revoke_token" | "put_recipe" | "remove_recipe" | "put_settings" | "join_cluster"
            | "leave_cluster" => Self::Administration,
            _ => Self::Operation,
        }
    }

    /// Returns the maximum number of records in this section. Beyond that, the oldest records are deleted.
    pub fn records_max(self) -> u64 {
        match self {
            Self::Administration | Self::Operation | Self::Orders => RECORDS_MAX,
            Self::Transfers | Self::NoEffect => RECORDS_MAX / 10,
        }
    }

    /// Returns the archive key of a record. Within a section, keys sort by number.
    pub fn archive_key(self, number: u64) -> Vec<u8> {
        [self.prefix(), &number.to_be_bytes()].concat()
    }

    /// Extracts the record number from a key of this section. Returns None for other keys.
    pub fn number_of(self, key: &[u8]) -> Option<u64> {
        Some(u64::from_be_bytes(key.strip_prefix(self.prefix())?.try_into().ok()?))
    }

    fn prefix(self) -> &'static [u8] {
        match self {
            Self::Administration => b"a/",
            Self::Operation => b"a1/",
            Self::Orders => b"a2/",
            Self::Transfers => b"a3/",
            Self::NoEffect => b"a4/",
        }
    }
}

/// The counters of the audit log. Its records are in the archive.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct AuditLog {
    pub(super) last: u64,
    sections: [SectionSize; Section::ALL.len()],
    sent: u64,
}

keeps_in_meta!(AuditLog { last: audited, sections: audit_sections, sent: audit_sent });

impl AuditLog {
    /// Returns the archive rows that append a record, and that delete the oldest one in its section if the section is full.
    pub(super) fn append(&mut self, record: &AuditRecord, archive: &dyn Archive) -> Vec<Row> {
        self.last += 1;
        let section = Section::of(record);
        let displaced = self.make_room_in(section, archive);
        let mut rows = vec![Row { key: section.archive_key(self.last), value: Some(encode(record)) }];
        rows.extend(displaced.map(|oldest| Row { key: section.archive_key(oldest), value: None }));
        rows
    }

    /// Records that the syslog server has received all records up to this number.
    pub(crate) fn note_sent(&mut self, upto: u64) -> Reply {
        self.sent = self.sent.max(upto);
        Reply::Done
    }

    /// Makes room for a new record in a section. If the section is full, returns the sequence number of the record that must be deleted.
    fn make_room_in(&mut self, section: Section, archive: &dyn Archive) -> Option<u64> {
        let size = &mut self.sections[section as usize];
        if size.records < section.records_max() {
            size.records += 1;
            return None;
        }
        let (oldest, _) = archive.next(&section.archive_key(size.deleted_upto))?;
        size.deleted_upto = section.number_of(&oldest)?;
        Some(size.deleted_upto)
    }

    /// Assigns all existing records to the first section. These records were written under earlier rules versions, which had no sections.
    pub(crate) fn begin_sections(&mut self) {
        let records = self.last.min(RECORDS_MAX);
        self.sections[Section::Administration as usize] = SectionSize { records, deleted_upto: self.last - records };
    }
}
