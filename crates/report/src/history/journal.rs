//! Reads the journal's rows for a span of time.

use std::collections::BTreeMap;
use std::ops::Range;

use brigade_kitchen::journal::{Availability, Note, Series, Stop};
use brigade_kitchen::{DeviceId, OrderId};

use crate::spans::Spans;
use crate::{Error, Source};

/// A takeover is followed by a few rows about spoilt pizzas, and then by the note of its standstill.
const FIRST_ROWS: usize = 16;

/// Notes with their wall-clock times, oldest first.
pub(crate) struct Notes(Vec<(u64, Note)>);

impl Notes {
    pub(crate) fn read(source: &dyn Source, span: Range<u64>) -> Result<Self, Error> {
        let rows = read_series(source, Series::Notes, span, Note::read)?;
        let notes = rows.into_iter().flat_map(|(wall, notes)| notes.into_iter().map(move |note| (wall, note)));
        Ok(Self::without_opening(source, notes.collect()))
    }

    /// A new kitchen's first tenure interrupts nothing. Only notes from before the ledger lack a predecessor for another reason.
    fn without_opening(source: &dyn Source, mut notes: Vec<(u64, Note)>) -> Self {
        let since = source.read_kitchen(|kitchen| kitchen.ledger_cover()).map_or(u64::MAX, |cover| cover.since_wall);
        notes.retain(|(wall, note)| *wall < since || !matches!(note, Note::TookCharge { predecessor: None, .. }));
        Self(notes)
    }

    /// Reads the first notes from this time on. An interruption is noted at its end, so they have any that reaches back across it.
    pub(crate) fn read_first(source: &dyn Source, wall: u64) -> Result<Self, Error> {
        let mut notes = Vec::new();
        for (key, value) in source.list_rows_after(&Series::Notes.key_before(wall), FIRST_ROWS)? {
            let Some(wall) = Series::Notes.read_wall(&key) else { break };
            notes.extend(Note::read(&value).map_err(Error::Row)?.into_iter().map(|note| (wall, note)));
        }
        Ok(Self::without_opening(source, notes))
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (u64, &Note)> {
        self.0.iter().map(|(wall, note)| (*wall, note))
    }

    pub(crate) fn count_failures(&self, of: &DeviceId) -> u64 {
        self.iter().filter(|(_, note)| matches!(note, Note::Failed { device } if device == of)).count() as u64
    }
}

/// Returns the notes about each order's pizzas.
pub(crate) fn group_by_order<'a>(notes: impl Iterator<Item = &'a Note>) -> BTreeMap<&'a OrderId, Vec<&'a Note>> {
    let mut groups: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for note in notes {
        if let Note::Wasted { order, .. } | Note::Said { order, .. } = note {
            groups.entry(order).or_default().push(note);
        }
    }
    groups
}

/// The states of the devices, each with the time for which it lasted.
#[derive(Default)]
pub(crate) struct States(Vec<(Range<u64>, Availability)>);

impl States {
    pub(crate) fn read(source: &dyn Source, span: Range<u64>) -> Result<Self, Error> {
        read_states(source, Series::Availability, span, Availability::read).map(Self)
    }

    pub(crate) fn select(&self, holds: impl Fn(&Availability) -> bool) -> Spans {
        self.0.iter().filter(|(_, state)| holds(state)).map(|(span, _)| span.clone()).collect()
    }

    /// Returns the times in which an installed device was available, or was not.
    pub(crate) fn select_device(&self, device: &DeviceId, is_available: bool) -> Spans {
        self.select(|state| state.devices.get(device) == Some(&is_available))
    }

    pub(crate) fn list_devices(&self) -> impl Iterator<Item = &DeviceId> {
        self.0.iter().flat_map(|(_, state)| state.devices.keys())
    }

    /// Returns the times in which the kitchen could not cook, each with its first cause.
    pub(crate) fn list_stops(&self) -> Vec<(Range<u64>, Stop)> {
        let find_cause = |wall: u64| self.0.iter().find(|(span, _)| span.contains(&wall))?.1.stop;
        let stopped = self.select(|state| state.stop.is_some());
        stopped.iter().filter_map(|span| Some((span.clone(), find_cause(span.start)?))).collect()
    }
}

/// Reads a series whose rows each last until the next. The first state is cut off at the start of `span`, and the last one at its end.
pub(super) fn read_states<T>(
    source: &dyn Source,
    series: Series,
    span: Range<u64>,
    decode: fn(&[u8]) -> Result<T, String>,
) -> Result<Vec<(Range<u64>, T)>, Error> {
    let before =
        source.find_row_before(&series.key_before(span.start))?.filter(|(key, _)| series.read_wall(key).is_some());
    let first = before.map(|(_, value)| decode(&value)).transpose().map_err(Error::Row)?;
    let changes = read_series(source, series, span.clone(), decode)?;
    let rows: Vec<_> = first.map(|state| (span.start, state)).into_iter().chain(changes).collect();
    let ends: Vec<u64> = rows.iter().skip(1).map(|(wall, _)| *wall).chain([span.end]).collect();
    Ok(rows.into_iter().zip(ends).map(|((start, state), end)| (start..end, state)).collect())
}

fn read_series<T>(
    source: &dyn Source,
    series: Series,
    span: Range<u64>,
    decode: fn(&[u8]) -> Result<T, String>,
) -> Result<Vec<(u64, T)>, Error> {
    let mut rows = Vec::new();
    if !span.is_empty() {
        source.scan(series.key_before(span.start), |key, value| {
            let Some(wall) = series.read_wall(key).filter(|wall| *wall < span.end) else { return Ok(false) };
            rows.push((wall, decode(value).map_err(Error::Row)?));
            Ok(true)
        })?;
    }
    Ok(rows)
}
