//! Applies the rest of a replica's log to a copy of its kitchen, and writes the result as a snapshot. The database is not modified. Used for
//! the backup of a data directory, and by `conversion`.

use std::io::{self, Write};
use std::panic::{AssertUnwindSafe, catch_unwind};

use openraft::EntryPayload;

use brigade_kitchen::{Applied, Command, Entry, Kitchen, Reply, Rules};

use super::archive::Overlay;
use super::log_store::log_key;
use super::store::{ARCHIVE, LOG, Store, key};
use crate::backup::Error;
use crate::codec::{decode, invalid};
use crate::snapshot::file::{Part, SnapshotWriter};
use crate::snapshot::install::load_kitchen;
use crate::types::{LogEntry, LogId, SnapshotMeta, StoredMembership};

fn refuse_entry(index: u64, why: &str) -> io::Error {
    io::Error::other(Error::Entry { index, why: why.to_owned() })
}

/// The kitchen after all log entries have been applied.
pub(crate) struct Replay<'a> {
    store: &'a Store,
    kitchen: Kitchen,
    pub meta: SnapshotMeta,
    archive: Overlay<'a>,
    /// True while the entries are from before `Rules::OLDEST`.
    is_importing: bool,
    /// Number of entries that were not applied, at the operator's request.
    pub omitted: u64,
}

impl<'a> Replay<'a> {
    /// Omits the entry with the index `end`, and all later ones.
    pub(crate) fn run(store: &'a Store, end: Option<u64>) -> io::Result<Self> {
        let (kitchen, applied) = (load_kitchen(store)?, store.meta::<LogId>(key::APPLIED)?);
        if let Some(last) = applied.map(|id| id.index).filter(|last| end.is_some_and(|end| end <= *last)) {
            return Err(invalid(format!("the entries up to {last} have been applied, and can't be omitted")));
        }
        let last_membership = store.meta(key::MEMBERSHIP)?.unwrap_or_default();
        let mut this = Self {
            store,
            is_importing: kitchen.is_outdated(),
            kitchen,
            meta: SnapshotMeta { last_log_id: applied, last_membership },
            archive: Overlay::new(store),
            omitted: 0,
        };
        for row in store.scan(LOG, log_key(applied.map_or(0, |id| id.index + 1)).to_vec(), None) {
            let (key, value) = row?;
            match end.is_some_and(|end| key[..] >= log_key(end)[..]) {
                true => this.omitted += 1,
                false => this.apply(decode(&value)?)?,
            }
        }
        Ok(this)
    }

    /// Ends the log with an entry that switches to `Rules::OLDEST`.
    pub(crate) fn migrate(&mut self, log_id: LogId) -> io::Result<()> {
        self.meta.last_log_id = Some(log_id);
        self.change(log_id.index, |kitchen, archive| kitchen.migrate(log_id.index, archive)).map(drop)
    }

    fn apply(&mut self, entry: LogEntry) -> io::Result<()> {
        let index = entry.log_id.index;
        if self.meta.last_log_id.is_some_and(|last| last.index + 1 != index) {
            return Err(invalid(format!("the log has a gap before entry {index}")));
        }
        self.meta.last_log_id = Some(entry.log_id);
        match entry.payload {
            EntryPayload::Blank => {}
            EntryPayload::Normal(proposal) => self.apply_kitchen(index, &proposal.0)?,
            EntryPayload::Membership(members) => {
                self.meta.last_membership = StoredMembership::new(Some(entry.log_id), members);
            }
        }
        Ok(())
    }

    fn apply_kitchen(&mut self, index: u64, entry: &Entry) -> io::Result<()> {
        if matches!(entry.command, Command::RaiseRules { to } if to > Rules::NEWEST) {
            return Err(refuse_entry(index, "needs a newer release"));
        }
        self.is_importing &= !entry.command.sets_known_rules();
        let apply = if self.is_importing { Kitchen::import } else { Kitchen::apply };
        let reply = self.change(index, |kitchen, archive| apply(kitchen, index, entry, archive))?;
        if let (true, Reply::Refused(refusal)) = (self.is_importing, reply) {
            tracing::warn!("Log entry {index} is from an earlier release, and today's rules refuse it: {refusal}");
        }
        Ok(())
    }

    fn change(&mut self, index: u64, apply: impl FnOnce(&mut Kitchen, &Overlay<'a>) -> Applied) -> io::Result<Reply> {
        // After a panic, the kitchen may be half changed. The error ends the replay, so that state is never written.
        let applied = catch_unwind(AssertUnwindSafe(|| apply(&mut self.kitchen, &self.archive)));
        let applied = applied.map_err(|_| refuse_entry(index, "crashes this release"))?;
        self.archive.failure()?;
        self.archive.add(applied.archive);
        Ok(applied.reply)
    }

    /// Writes the state, followed by the archive with the replayed changes merged in. Both are written in key order.
    pub(crate) fn write<W: Write>(self, cluster: &str, to: W) -> io::Result<W> {
        let mut writer = SnapshotWriter::new(to, cluster, &self.meta, self.kitchen.rules())?;
        for (key, value) in self.kitchen.rows() {
            writer.row(Part::State, &key, &value)?;
        }
        let mut changed = self.archive.into_changes().into_iter().peekable();
        for stored in self.store.scan(ARCHIVE, vec![], None) {
            let (key, value) = stored?;
            while let Some((before, value)) = changed.next_if(|(changed, _)| **changed < *key) {
                value.map_or(Ok(()), |value| writer.row(Part::Archive, &before, &value))?;
            }
            match changed.next_if(|(changed, _)| **changed == *key) {
                Some((key, value)) => value.map_or(Ok(()), |value| writer.row(Part::Archive, &key, &value))?,
                None => writer.row(Part::Archive, &key, &value)?,
            }
        }
        for (key, value) in changed {
            value.map_or(Ok(()), |value| writer.row(Part::Archive, &key, &value))?;
        }
        writer.finish()
    }
}
