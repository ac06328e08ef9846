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
use crate::Backend;
use crate::kitchens::Profile;
use crate::options::Options;
use crate::orders::routing::KitchenState;
use crate::store::{Beat, Error, KitchenRow, group_scope};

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
    /// The profile as of `row.profile_revision`, or a newer one.
    profile: Profile,
    /// Number of assigned pizzas that the kitchen has not confirmed yet.
    unconfirmed: u64,
    /// Number of pizzas recently assigned to the kitchen, halved every `HALF_LIFE_MS`.
    recent: u64,
}

/// A kitchen as the directory knows it.
#[derive(Clone, Copy)]
pub(crate) struct Listing<'a> {
    pub row: &'a KitchenRow,
    pub profile: &'a Profile,
    /// The last report. It is empty before the first one.
    pub report: &'a Report,
    /// The state that the kitchen last reported, or `Unreachable`. It is never `Closed`.
    pub state: KitchenState,
    /// Number of assigned pizzas that the kitchen has not confirmed yet.
    pub unconfirmed: u64,
    /// Number of recently assigned pizzas; decays over time.
    pub recent: u64,
}

impl<'a> Listing<'a> {
    pub fn id(&self) -> &'a Id {
        &self.row.registration.id
    }

    pub fn name(&self) -> &'a str {
        &self.row.registration.name
    }

    pub fn is_working(&self) -> bool {
        matches!(self.state, KitchenState::Normal | KitchenState::Degraded)
    }

    pub fn is_open_at(&self, wall: u64) -> bool {
        self.report.hours.as_ref().is_none_or(|hours| hours.is_open(wall))
    }

    /// Returns the status to show. A kitchen that has nothing to cook outside its hours is `Closed`, even if it is switched off.
    pub fn find_status(&self, wall: u64) -> KitchenState {
        if self.report.open_orders == 0 && !self.is_open_at(wall) { KitchenState::Closed } else { self.state }
    }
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

    /// Returns true if `put` needs the kitchen's profile along with this row.
    fn needs_profile(&self, row: &KitchenRow) -> bool {
        row.profile_revision > self.row(&row.registration.id).map_or(0, |known| known.profile_revision)
    }

    /// Caches a kitchen's row, and its profile if that was read after the row. Returns true if the kitchen is new, or if its state or menu
    /// size has changed.
    pub(crate) fn put(&mut self, row: KitchenRow, profile: Option<Profile>, now: Now) -> bool {
        let id = row.registration.id.clone();
        self.watch.record_beat(&id, row.beat, row.lease_ms, now.ms);
        if profile.is_none() && self.needs_profile(&row) {
            // The kitchen was retired in the meantime. If it returns, the next refresh reads it again.
            return false;
        }
        let Some(entry) = self.kitchens.get_mut(&id) else {
            self.kitchens.insert(id, Entry { row, profile: profile.unwrap_or_default(), unconfirmed: 0, recent: 0 });
            return true;
        };
        if row.beat < entry.row.beat || row.profile_revision < entry.row.profile_revision {
            return false;
        }
        let state = |row: &KitchenRow| row.report.as_ref().map(|r| (r.state.clone(), r.quotes.len()));
        let changed = state(&row) != state(&entry.row);
        entry.row = row;
        if let Some(profile) = profile {
            entry.profile = profile;
        }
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

    /// Undoes `assigned`, for an order that the kitchen did not get after all.
    pub fn withdraw(&mut self, kitchen: &Id, pizzas: u64) {
        if let Some(entry) = self.kitchens.get_mut(kitchen) {
            entry.unconfirmed = entry.unconfirmed.saturating_sub(pizzas);
            entry.recent = entry.recent.saturating_sub(pizzas);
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
        let groups = self.kitchens.get(kitchen).into_iter().flat_map(|entry| &entry.profile.groups);
        groups.map(|group| of(&group_scope(group))).fold(of("").max(of(kitchen.as_str())), u64::max)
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
            let has_it = |report: &Report| report.quotes.contains_key(recipe) || report.menu.contains_key(recipe);
            entry.row.menu.contains(recipe) || entry.row.report.as_ref().is_some_and(has_it)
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

    /// Returns all kitchens, ordered by ID.
    pub(crate) fn list<'a>(&'a self, options: &'a Options, now: Now) -> impl Iterator<Item = Listing<'a>> {
        self.kitchens.values().map(move |entry| self.describe(entry, options, now))
    }

    pub(crate) fn find(&self, kitchen: &Id, options: &Options, now: Now) -> Option<Listing<'_>> {
        self.kitchens.get(kitchen).map(|entry| self.describe(entry, options, now))
    }

    /// Returns true if any kitchen has a location. A chain without any ignores the places of its guests.
    pub(crate) fn has_locations(&self) -> bool {
        self.rows().any(|row| row.registration.place.is_some())
    }

    fn describe<'a>(&self, entry: &'a Entry, options: &Options, now: Now) -> Listing<'a> {
        let Entry { row, profile, unconfirmed, recent } = entry;
        let (report, state) = (row.report.as_ref().unwrap_or(&NO_REPORT), self.state_of(row, options, now));
        Listing { row, profile, report, state, unconfirmed: *unconfirmed, recent: *recent }
    }
}

impl Backend {
    /// Caches a kitchen's row, and reads its profile if that has changed. Returns the result of `Directory::put`.
    pub(crate) async fn cache_kitchen(&self, row: KitchenRow) -> Result<bool, Error> {
        let (id, needs_profile) = (&row.registration.id, self.directory().needs_profile(&row));
        let profile = match needs_profile {
            true => Some(self.store().profiles(Some(id)).await?.remove(id).unwrap_or_default()),
            false => None,
        };
        Ok(self.directory().put(row, profile, self.now()))
    }

    /// Caches all kitchens with three queries.
    pub(crate) async fn cache_all_kitchens(&self) -> Result<(), Error> {
        let rows = self.store().kitchens().await?;
        let mut profiles = self.store().profiles(None).await?;
        let (mut directory, now) = (self.directory(), self.now());
        for row in rows {
            let profile = profiles.remove(&row.registration.id).unwrap_or_default();
            directory.put(row, Some(profile), now);
        }
        Ok(())
    }
}
