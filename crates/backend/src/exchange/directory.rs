//! An in-memory directory of the kitchens, so that routing needs no database access.
//!
//! The directory is only a hint. It is refreshed every second, and whenever this backend instance handles an exchange with a kitchen.
//! Anything that affects correctness is checked against the database. Stale data here may lead to a worse choice of kitchen, but never to a
//! lost order.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use brigade_protocol::exchange::Report;
use brigade_protocol::{Id, Millis};

use super::watch::Watch;
use crate::options::Options;
use crate::orders::new_order::Place;
use crate::orders::routing::{Candidate, KitchenState};
use crate::store::{Beat, KitchenRow};

/// Half-life of the counter that tracks recently assigned pizzas, in milliseconds.
const HALF_LIFE_MS: Millis = 60_000;

static NO_REPORT: LazyLock<Report> = LazyLock::new(Report::default);

#[derive(Clone, Debug, Default)]
pub struct Directory {
    kitchens: BTreeMap<Id, Entry>,
    /// Tracks the exchange counter of each kitchen, including retired kitchens.
    watch: Watch,
    /// Newest version of each configuration, keyed by kitchen ID; `""` is the configuration for all kitchens.
    versions: BTreeMap<String, u64>,
    halved_ms: Millis,
}

#[derive(Clone, Debug)]
struct Entry {
    row: KitchenRow,
    /// Number of assigned pizzas that the kitchen has not confirmed yet.
    unconfirmed: u64,
    /// Number of pizzas recently assigned to the kitchen, halved every `HALF_LIFE_MS`.
    recent: u64,
}

/// The current time, according to this instance's two clocks.
#[derive(Clone, Copy, Debug)]
pub struct Now {
    /// Monotonic clock, in milliseconds.
    pub ms: Millis,
    /// Wall clock, in milliseconds since 1970. Used for display and to calculate promised times.
    pub wall: u64,
}

impl Directory {
    /// Records each kitchen's exchange counter, and removes kitchens that no longer exist. Returns the kitchens whose cached rows are
    /// stale.
    pub fn record_beats(&mut self, beats: &[Beat], now: Now) -> Vec<Id> {
        let all: BTreeSet<&Id> = beats.iter().map(|b| &b.id).collect();
        self.watch.keep_only(|id| all.contains(id));
        let mut stale = Vec::new();
        for beat in beats {
            self.watch.record_beat(&beat.id, beat.beat, beat.lease_ms, now.ms);
            if beat.is_retired {
                self.kitchens.remove(&beat.id);
                continue;
            }
            match self.kitchens.get_mut(&beat.id) {
                Some(entry) if entry.row.stamp == beat.stamp => {
                    entry.row.contact_wall = entry.row.contact_wall.max(beat.contact_wall);
                }
                Some(_) | None => stale.push(beat.id.clone()),
            }
        }
        self.kitchens.retain(|id, _| all.contains(id));
        self.halve(now.ms);
        stale
    }

    fn halve(&mut self, now_ms: Millis) {
        if now_ms.saturating_sub(self.halved_ms) >= HALF_LIFE_MS {
            self.halved_ms = now_ms;
            self.kitchens.values_mut().for_each(|entry| entry.recent /= 2);
        }
    }

    /// Caches a kitchen's row. Returns true if the kitchen is new, or if its state or menu size has changed.
    pub fn put(&mut self, row: KitchenRow, now: Now) -> bool {
        let id = row.registration.id.clone();
        self.watch.record_beat(&id, row.beat, row.lease_ms, now.ms);
        let Some(entry) = self.kitchens.get_mut(&id) else {
            self.kitchens.insert(id, Entry { row, unconfirmed: 0, recent: 0 });
            return true;
        };
        if row.beat < entry.row.beat {
            return false;
        }
        let state = |row: &KitchenRow| row.report.as_ref().map(|r| (r.state.clone(), r.quotes.len()));
        let changed = state(&row) != state(&entry.row);
        entry.row = row;
        changed
    }

    /// Replaces the counts of unconfirmed pizzas with those from the database.
    pub fn set_unconfirmed(&mut self, counts: Vec<(Id, u64)>) {
        let counts: BTreeMap<Id, u64> = counts.into_iter().collect();
        for (id, entry) in &mut self.kitchens {
            entry.unconfirmed = counts.get(id).copied().unwrap_or(0);
        }
    }

    /// Adds a newly assigned order's pizzas to the kitchen's counts.
    pub fn assigned(&mut self, kitchen: &Id, pizzas: u64) {
        if let Some(entry) = self.kitchens.get_mut(kitchen) {
            entry.unconfirmed += pizzas;
            entry.recent += pizzas;
        }
    }

    /// Stores the newest version of each configuration. Returns true if any version has changed.
    pub fn set_versions(&mut self, versions: Vec<(String, u64)>) -> bool {
        let before = std::mem::replace(&mut self.versions, versions.into_iter().collect());
        before != self.versions
    }

    /// Returns the configuration version that a kitchen should use.
    pub fn version_for(&self, kitchen: &Id) -> u64 {
        let of = |name: &str| self.versions.get(name).copied().unwrap_or(0);
        of("").max(of(kitchen.as_str()))
    }

    /// Returns the kitchens' rows, ordered by ID.
    pub fn rows(&self) -> impl Iterator<Item = &KitchenRow> {
        self.kitchens.values().map(|entry| &entry.row)
    }

    pub fn row(&self, kitchen: &Id) -> Option<&KitchenRow> {
        self.kitchens.get(kitchen).map(|entry| &entry.row)
    }

    pub fn watch(&self) -> &Watch {
        &self.watch
    }

    /// Returns true if any kitchen currently offers the recipe, or if the recipe is on any kitchen's last known menu.
    pub fn knows(&self, recipe: &Id) -> bool {
        let of = |entry: &Entry| {
            entry.row.menu.contains(recipe) || entry.row.report.as_ref().is_some_and(|r| r.quotes.contains_key(recipe))
        };
        self.kitchens.values().any(of)
    }

    /// Returns the state that a kitchen last reported, or `Unreachable` if it has not made contact recently.
    pub fn state_of(&self, row: &KitchenRow, options: &Options, now: Now) -> KitchenState {
        let Some(report) = &row.report else { return KitchenState::Unknown };
        if self.is_reachable(row, options, now) {
            KitchenState::reported(&report.state)
        } else {
            KitchenState::Unreachable
        }
    }

    /// Returns true if a kitchen has made contact recently. A newly started backend instance has not heard from any kitchen yet, so it
    /// relies on the wall-clock time stored in the kitchen's row. At worst, an inaccurate wall clock leads to a poorer choice of kitchen.
    fn is_reachable(&self, row: &KitchenRow, options: &Options, now: Now) -> bool {
        let id = &row.registration.id;
        let silent_ms = self.watch.silent_ms(id, now.ms).unwrap_or(u64::MAX);
        let known = self.watch.has_heard(id) || now.wall.abs_diff(row.contact_wall) < 2 * options.unreachable_ms;
        known && silent_ms < options.unreachable_ms
    }

    /// Returns all kitchens as candidates for routing.
    pub fn candidates(&self, place: Option<&Place>, options: &Options, now: Now) -> Vec<Candidate<'_>> {
        let one = |(id, entry)| self.candidate(id, entry, place, options, now);
        self.kitchens.iter().map(one).collect()
    }

    fn candidate<'a>(
        &'a self,
        id: &'a Id,
        entry: &'a Entry,
        place: Option<&Place>,
        options: &Options,
        now: Now,
    ) -> Candidate<'a> {
        let metres = place.zip(entry.row.registration.place.as_ref()).map_or(0, |(a, b)| a.metres_to(b));
        Candidate {
            id,
            state: self.state_of(&entry.row, options, now),
            report: entry.row.report.as_ref().unwrap_or(&NO_REPORT),
            unreported_pizzas: entry.unconfirmed,
            recent_pizzas: entry.recent,
            travel_ms: metres.saturating_mul(options.travel_ms_per_km) / 1_000,
        }
    }
}
