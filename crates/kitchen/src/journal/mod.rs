//! The journal: facts for reports and timelines that the archived orders lack. Since rules version 9.
//!
//! Its rows are in the archive, so they survive failovers and restores. They are sorted by wall-clock time, so reading a day costs the same
//! however long the history is. The kitchen never uses the journal to make a decision.

mod availability;
mod notes;
mod series;
mod waste;

pub use availability::{Availability, Stop};
pub use notes::Note;
pub use series::Series;

// Entry points for other folders.
pub(crate) use availability::{LastAvailability, note_availability};
pub(crate) use notes::{note_answer, note_closing, note_standstill, note_words};
pub(crate) use waste::{Waste, blame_device, note_waste};

use serde::{Deserialize, Serialize};

use crate::state::clock::Clock;
use crate::table::{Table, owns_rows};
use crate::{Archive, DeviceId, Entry, Kitchen};
use series::Extent;

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Journal {
    rows: Table<u8, Book>,
}

owns_rows!(Journal, u8, Book);

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Book {
    /// The notes are complete from this wall-clock time on.
    since_wall: u64,
    /// `Meta::discarded` when the journal began.
    earlier_discards: u64,
    notes: Extent,
    availability: Extent,
}

/// The current entry's additions to the journal.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Draft {
    notes: Vec<Note>,
    availability: Option<Availability>,
    /// The device whose work an inspection has just rejected.
    blamed: Option<DeviceId>,
}

/// Starts the journal. A kitchen that has never had an order has missed nothing.
pub(crate) fn begin_journal(kitchen: &mut Kitchen) {
    let meta = kitchen.meta();
    let has_history = meta.ended != [0; 4] || !kitchen.orders.is_empty();
    let since_wall = if has_history { kitchen.wall() } else { 0 };
    kitchen.journal.rows.insert(0, Book { since_wall, earlier_discards: meta.discarded, ..Book::default() });
}

/// Writes the entry's rows. `before` is the clock of the previous entry.
pub(crate) fn record_entry(kitchen: &mut Kitchen, entry: &Entry, before: Clock, archive: &dyn Archive) {
    if !kitchen.rules().keeps_journal() {
        return;
    }
    let Draft { mut notes, availability, .. } = std::mem::take(&mut kitchen.scratch.journal);
    notes.extend(kitchen.scratch.events.iter().filter_map(|event| Note::of_event(event, entry, before, kitchen.clock)));
    if notes.is_empty() && availability.is_none() {
        return;
    }
    let Some(book) = kitchen.journal.rows.get_mut(&0) else { return };
    let (position, rows) = ((kitchen.clock.wall(), kitchen.clock.index()), &mut kitchen.scratch.archive);
    if !notes.is_empty() {
        rows.extend(book.notes.append(Series::Notes, position, crate::rows::encode(&notes), archive));
        book.since_wall = book.since_wall.max(book.notes.find_kept_wall());
    }
    if let Some(availability) = availability {
        rows.extend(book.availability.append(
            Series::Availability,
            position,
            crate::rows::encode(&availability),
            archive,
        ));
    }
}

impl Kitchen {
    /// Returns the wall-clock time from which the journal is complete. None before rules version 9.
    pub fn journal_since(&self) -> Option<u64> {
        self.journal.get(&0).map(|book| book.since_wall)
    }

    /// Returns the part of `Meta::discarded` that may include pizzas which were never started. None if all of it may.
    pub fn count_earlier_discards(&self) -> Option<u64> {
        self.journal.get(&0).map(|book| book.earlier_discards)
    }

    /// Returns the number of pizzas that a device has spoilt. None before rules version 9.
    pub fn count_waste_of(&self, device: &DeviceId) -> Option<u64> {
        self.rules().keeps_journal().then(|| self.waste.get(device).copied().unwrap_or(0))
    }
}
