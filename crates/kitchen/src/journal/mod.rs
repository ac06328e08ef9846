//! The journal: facts for reports and timelines that the archived orders lack.
//!
//! Its rows are in the archive, so they survive failovers and restores. They are sorted by wall-clock time, so reading a day costs the same
//! however long the history is. The kitchen never uses the journal to make a decision.

mod availability;
mod ledger;
mod notes;
mod series;
mod waste;

pub use availability::{Availability, Stop};
pub use ledger::LedgerCover;
pub use notes::Note;
pub use series::Series;

// Entry points for other folders.
pub(crate) use availability::{LastAvailability, note_availability};
pub use ledger::Counted;
pub(crate) use ledger::{Ledger, count_closing, count_waste, describe_counted, open_ledger};
pub(crate) use notes::{note_answer, note_closing, note_late_hand_out, note_standstill, note_words};
pub(crate) use waste::{Waste, blame_device, note_waste};

use serde::{Deserialize, Serialize};

use crate::state::clock::Clock;
use crate::state::table::{Table, owns_rows};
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
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    hours: Extent,
}

/// The current entry's additions to the journal.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Draft {
    notes: Vec<Note>,
    availability: Option<Availability>,
    /// The device whose work an inspection has just rejected.
    blamed: Option<DeviceId>,
    /// The node that was in charge before this entry's takeover.
    predecessor: Option<crate::NodeId>,
    has_new_hours: bool,
}

/// Starts the journal. A kitchen that has never had an order has missed nothing.
pub(crate) fn begin_journal(kitchen: &mut Kitchen) {
    let meta = kitchen.meta();
    let since_wall = if kitchen.has_had_orders() { kitchen.wall() } else { 0 };
    kitchen.journal.rows.insert(0, Book { since_wall, earlier_discards: meta.discarded, ..Book::default() });
}

/// Records the opening hours, so that a report judges each day by its own.
pub(crate) fn note_hours(kitchen: &mut Kitchen) {
    kitchen.scratch.journal.has_new_hours = true;
}

/// Must be called before another node takes charge.
pub(crate) fn note_predecessor(kitchen: &mut Kitchen) {
    kitchen.scratch.journal.predecessor = kitchen.in_charge().map(|it| it.node);
}

/// Decodes a row of `Series::Hours`. None means that the kitchen has no opening hours.
pub fn read_hours(bytes: &[u8]) -> Result<Option<crate::hours::Hours>, String> {
    crate::state::rows::decode(bytes)
}

/// Writes the entry's rows. `before` is the clock of the previous entry.
pub(crate) fn record_entry(kitchen: &mut Kitchen, entry: &Entry, before: Clock, archive: &dyn Archive) {
    let Draft { mut notes, availability, predecessor, has_new_hours, .. } =
        std::mem::take(&mut kitchen.scratch.journal);
    let of_event = |event| Note::of_event(event, entry, (before, kitchen.clock), predecessor);
    notes.extend(kitchen.scratch.events.iter().filter_map(of_event));
    let hours = has_new_hours.then(|| crate::state::rows::encode(&kitchen.hours()));
    if notes.is_empty() && availability.is_none() && hours.is_none() {
        return;
    }
    let Some(book) = kitchen.journal.rows.get_mut(&0) else { return };
    let (position, rows) = ((kitchen.clock.wall(), kitchen.clock.index()), &mut kitchen.scratch.archive);
    if !notes.is_empty() {
        rows.extend(book.notes.append(Series::Notes, position, crate::state::rows::encode(&notes), archive));
        book.since_wall = book.since_wall.max(book.notes.find_kept_wall());
    }
    if let Some(hours) = hours {
        rows.extend(book.hours.append(Series::Hours, position, hours, archive));
    }
    if let Some(availability) = availability {
        rows.extend(book.availability.append(
            Series::Availability,
            position,
            crate::state::rows::encode(&availability),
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

    /// Returns the number of pizzas that a device has spoilt.
    pub fn count_waste_of(&self, device: &DeviceId) -> u64 {
        self.waste.get(device).copied().unwrap_or(0)
    }
}
