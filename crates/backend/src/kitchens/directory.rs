//! An in-memory directory of the kitchens, so that routing needs no database access.
//!
//! The directory is only a hint. It follows this instance's exchanges, the bulletins of the others, and a periodic read of all kitchens.
//! Anything that affects correctness is checked against the database. Stale data here may lead to a worse choice of kitchen, but never to a
//! lost order.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, LazyLock, OnceLock};

use brigade_kitchen::Rules;
use brigade_menu::Menu;
use brigade_protocol::exchange::Report;
use brigade_protocol::{Id, Millis};

use super::nearby::Nearby;
use super::profile::Profile;
use super::watch::Watch;
use crate::configuration::served::find_menu_revision;
use crate::exchange::outdated::is_outdated;
use crate::options::Options;
use crate::orders::new_order::Place;
use crate::orders::routing::KitchenState;
use crate::store::{Beat, KitchenRow, Silence, group_scope};

/// Half-life of the counter that tracks recently assigned pizzas, in milliseconds.
const HALF_LIFE_MS: Millis = 60_000;

static NO_REPORT: LazyLock<Report> = LazyLock::new(Report::default);

#[derive(Clone, Debug, Default)]
pub(crate) struct Directory {
    kitchens: BTreeMap<Id, Entry>,
    /// Tracks the exchange counter of each kitchen, including retired kitchens.
    watch: Watch,
    /// Newest version of each configuration, keyed by kitchen ID; `""` is the configuration for all kitchens.
    versions: BTreeMap<String, u64>,
    newest_version: u64,
    halved_ms: Millis,
    /// Built on first use, and dropped when a kitchen's place or area changes.
    nearby: OnceLock<Nearby>,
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
    /// Time of the last exchange that this instance has handled, or read of in a bulletin.
    heard_ms: Option<Millis>,
    /// The series of the last exchange that this instance has handled itself, and the time of that exchange.
    caller: Option<(Id, Millis)>,
    details: Option<(u64, Arc<Menu>)>,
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
    /// A revision of the menu, and those of its recipes that have details of allergens.
    pub details: Option<&'a (u64, Arc<Menu>)>,
}

impl<'a> Listing<'a> {
    pub(crate) fn id(&self) -> &'a Id {
        &self.row.registration.id
    }

    pub(crate) fn name(&self) -> &'a str {
        &self.row.registration.name
    }

    pub(crate) fn is_working(&self) -> bool {
        matches!(self.state, KitchenState::Normal | KitchenState::Degraded)
    }

    /// Returns true if the backend refuses the kitchen's exchanges until it is upgraded.
    pub(crate) fn is_outdated(&self) -> bool {
        self.row.report.as_ref().is_some_and(is_outdated)
    }

    /// Before the first report, this is the oldest version that the kitchen may have.
    pub(crate) fn find_rules(&self) -> Rules {
        self.report.rules.map_or(Rules::OLDEST, Rules)
    }

    pub(crate) fn is_open_at(&self, wall: u64) -> bool {
        self.report.hours.as_ref().is_none_or(|hours| hours.is_open(wall))
    }

    /// Returns the status to show. A kitchen that has nothing to cook outside its hours is `Closed`, even if it is switched off.
    pub(crate) fn find_status(&self, wall: u64) -> KitchenState {
        if self.report.open_orders == 0 && !self.is_open_at(wall) { KitchenState::Closed } else { self.state }
    }
}

/// The current time, according to this instance's two clocks.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Now {
    /// Monotonic clock, in milliseconds.
    pub ms: Millis,
    /// Wall clock, in milliseconds since 1970. Used for display and to calculate promised times.
    pub wall: u64,
}

impl Directory {
    /// Records each kitchen's exchange counter, and removes kitchens that no longer exist. Returns the kitchens whose cached rows are
    /// stale.
    pub(crate) fn record_beats(&mut self, beats: &[Beat], now: Now) -> Vec<Id> {
        let all: BTreeSet<&Id> = beats.iter().map(|b| &b.id).collect();
        self.watch.keep_only(|id| all.contains(id));
        let (mut stale, count) = (Vec::new(), self.kitchens.len());
        for beat in beats {
            self.watch.record_beat(&beat.id, beat.beat, beat.lease_ms, now.ms);
            if beat.is_retired {
                self.kitchens.remove(&beat.id);
                continue;
            }
            match self.kitchens.get_mut(&beat.id) {
                Some(entry) if entry.row.stamp >= beat.stamp => {
                    entry.row.contact_wall = entry.row.contact_wall.max(beat.contact_wall);
                }
                Some(_) | None => stale.push(beat.id.clone()),
            }
        }
        self.kitchens.retain(|id, _| all.contains(id));
        if self.kitchens.len() != count {
            self.nearby.take();
        }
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
    pub(super) fn needs_profile(&self, row: &KitchenRow) -> bool {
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
            let profile = profile.unwrap_or_default();
            let entry = Entry { row, profile, unconfirmed: 0, recent: 0, heard_ms: None, caller: None, details: None };
            self.kitchens.insert(id, entry);
            self.nearby.take();
            return true;
        };
        entry.row.contact_wall = entry.row.contact_wall.max(row.contact_wall);
        // With the same stamp, the cached report is at least as new as the stored one.
        if row.stamp <= entry.row.stamp {
            return false;
        }
        let state = |row: &KitchenRow| row.report.as_ref().map(|r| (r.state.clone(), r.quotes.len()));
        let changed = state(&row) != state(&entry.row);
        if (row.registration.place, row.profile_revision) != (entry.row.registration.place, entry.row.profile_revision)
        {
            self.nearby.take();
        }
        entry.row = KitchenRow { contact_wall: entry.row.contact_wall, ..row };
        if let Some(profile) = profile {
            entry.profile = profile;
        }
        changed
    }

    /// Replaces all kitchens, even with older rows. Only the times of contact are kept.
    pub(super) fn replace_all(&mut self, rows: Vec<(KitchenRow, Profile)>, now: Now) {
        let old = std::mem::take(self);
        rows.into_iter().for_each(|(row, profile)| _ = self.put(row, Some(profile), now));
        for (id, entry) in &mut self.kitchens {
            entry.heard_ms = old.kitchens.get(id).and_then(|old| old.heard_ms);
            entry.caller = old.kitchens.get(id).and_then(|old| old.caller.clone());
        }
    }

    pub(crate) fn remove(&mut self, kitchen: &Id) {
        if self.kitchens.remove(kitchen).is_some() {
            self.nearby.take();
        }
    }

    pub(crate) fn count(&self) -> usize {
        self.kitchens.len()
    }

    /// Records that a kitchen has made contact.
    pub(crate) fn note_contact(&mut self, kitchen: &Id, now: Now) {
        if let Some(entry) = self.kitchens.get_mut(kitchen) {
            (entry.heard_ms, entry.row.contact_wall) = (Some(now.ms), entry.row.contact_wall.max(now.wall));
        }
    }

    /// Records that a cluster with this series has made contact with this instance.
    pub(crate) fn note_caller(&mut self, kitchen: &Id, series: &Id, now: Now) {
        self.note_contact(kitchen, now);
        if let Some(entry) = self.kitchens.get_mut(kitchen) {
            entry.caller = Some((series.clone(), now.ms));
        }
    }

    /// Returns true if the kitchen has made contact recently, and this instance does not know that it did so with this series.
    pub(crate) fn may_have_other_caller(&self, kitchen: &Id, series: &Id, options: &Options, now: Now) -> bool {
        let is_recent = |ms: Millis| now.ms.saturating_sub(ms) < options.unreachable_ms;
        self.kitchens.get(kitchen).is_some_and(|entry| {
            let is_same = entry.caller.as_ref().is_some_and(|(last, ms)| last == series && is_recent(*ms));
            entry.heard_ms.is_some_and(is_recent) && !is_same
        })
    }

    /// Returns true if the kitchen is in service, but has contacted no instance since this one first read its row.
    pub(crate) fn is_unheard(&self, kitchen: &Id) -> bool {
        self.kitchens.get(kitchen).is_some_and(|entry| entry.heard_ms.is_none() && !self.watch.has_heard(kitchen))
    }

    /// Records an exchange counter that has been committed.
    pub(crate) fn note_beat(&mut self, kitchen: &Id, beat: u64, lease_ms: u64, now: Now) {
        self.watch.record_beat(kitchen, beat, lease_ms, now.ms);
        if let Some(row) = self.row_mut(kitchen) {
            (row.beat, row.lease_ms) = (row.beat.max(beat), row.lease_ms.max(lease_ms));
        }
    }

    /// Returns a row, in order to change its report.
    pub(crate) fn row_mut(&mut self, kitchen: &Id) -> Option<&mut KitchenRow> {
        self.kitchens.get_mut(kitchen).map(|entry| &mut entry.row)
    }

    /// Returns the kitchens whose present menu may have details of allergens that are not loaded, each with that menu's revision.
    pub(super) fn list_missing_details(&self) -> Vec<(Id, u64)> {
        let check = |(id, entry): (&Id, &Entry)| {
            let report = entry.row.report.as_ref()?;
            let revision = find_menu_revision(report)?;
            let is_loaded = entry.details.as_ref().is_some_and(|(loaded, _)| *loaded == revision);
            (!is_loaded).then(|| (id.clone(), revision))
        };
        self.kitchens.iter().filter_map(check).collect()
    }

    pub(super) fn put_details(&mut self, kitchen: &Id, revision: u64, menu: Arc<Menu>) {
        if let Some(entry) = self.kitchens.get_mut(kitchen) {
            entry.details = Some((revision, menu));
        }
    }

    /// Replaces the counts of unconfirmed pizzas with those from the database.
    pub(crate) fn set_unconfirmed(&mut self, counts: Vec<(Id, u64)>) {
        let counts: BTreeMap<Id, u64> = counts.into_iter().collect();
        for (id, entry) in &mut self.kitchens {
            entry.unconfirmed = counts.get(id).copied().unwrap_or(0);
        }
    }

    /// Adds a newly assigned order's pizzas to the kitchen's counts.
    pub(crate) fn assigned(&mut self, kitchen: &Id, pizzas: u64) {
        if let Some(entry) = self.kitchens.get_mut(kitchen) {
            entry.unconfirmed += pizzas;
            entry.recent += pizzas;
        }
    }

    /// Undoes `assigned`, for an order that the kitchen did not get after all.
    pub(crate) fn withdraw(&mut self, kitchen: &Id, pizzas: u64) {
        if let Some(entry) = self.kitchens.get_mut(kitchen) {
            entry.unconfirmed = entry.unconfirmed.saturating_sub(pizzas);
            entry.recent = entry.recent.saturating_sub(pizzas);
        }
    }

    /// Adds the newest versions of configurations. Returns true if any version is new.
    pub(crate) fn add_versions(&mut self, versions: Vec<(String, u64)>) -> bool {
        let before = self.newest_version;
        for (scope, version) in versions {
            self.newest_version = self.newest_version.max(version);
            self.versions.entry(scope).and_modify(|known| *known = version.max(*known)).or_insert(version);
        }
        self.newest_version > before
    }

    pub(crate) fn newest_version(&self) -> u64 {
        self.newest_version
    }

    /// Returns the configuration version that a kitchen should use.
    pub(crate) fn version_for(&self, kitchen: &Id) -> u64 {
        let of = |name: &str| self.versions.get(name).copied().unwrap_or(0);
        let groups = self.kitchens.get(kitchen).into_iter().flat_map(|entry| &entry.profile.groups);
        groups.map(|group| of(&group_scope(group))).fold(of("").max(of(kitchen.as_str())), u64::max)
    }

    /// Returns the kitchens' rows, ordered by ID.
    pub(crate) fn rows(&self) -> impl Iterator<Item = &KitchenRow> {
        self.kitchens.values().map(|entry| &entry.row)
    }

    pub(crate) fn row(&self, kitchen: &Id) -> Option<&KitchenRow> {
        self.kitchens.get(kitchen).map(|entry| &entry.row)
    }

    /// Returns the kitchens that this instance has not heard of for `unreachable_ms`, including retired ones.
    pub(crate) fn list_silent(&self, options: &Options, now: Now) -> Vec<Silence> {
        let describe = |(kitchen, beat): (&Id, u64)| {
            let silent_ms = self
                .watch
                .silent_ms(kitchen, now.ms)
                .filter(|ms| *ms >= options.unreachable_ms.min(options.lease_ms))?;
            let heard_ms = self.kitchens.get(kitchen).and_then(|entry| entry.heard_ms).unwrap_or(0);
            let silent_ms = silent_ms.min(now.ms.saturating_sub(heard_ms));
            let is_lease_over = self.watch.lease_over(kitchen, options.margin_ms, now.ms).is_some();
            let is_silent = silent_ms >= options.unreachable_ms.min(options.lease_ms);
            is_silent.then(|| Silence { kitchen: kitchen.clone(), beat, silent_ms, is_lease_over })
        };
        self.watch.list_beats().filter_map(describe).collect()
    }

    /// Returns true if any kitchen currently offers the recipe, or if the recipe is on any kitchen's last known menu.
    pub(crate) fn knows(&self, recipe: &Id) -> bool {
        self.rows().any(|row| row.knows(recipe))
    }

    /// Returns the state that a kitchen last reported, or `Unreachable` if it has not made contact recently.
    pub(crate) fn state_of(&self, row: &KitchenRow, options: &Options, now: Now) -> KitchenState {
        let Some(report) = &row.report else { return KitchenState::Unknown };
        if self.is_reachable(row, options, now) {
            KitchenState::reported(&report.state)
        } else {
            KitchenState::Unreachable
        }
    }

    /// Returns true if a kitchen has made contact recently. A new or serverless instance relies on the wall-clock time in the kitchen's
    /// row. At worst, an inaccurate wall clock leads to a poorer choice of kitchen.
    fn is_reachable(&self, row: &KitchenRow, options: &Options, now: Now) -> bool {
        let (id, age_ms) = (&row.registration.id, now.wall.abs_diff(row.contact_wall));
        if options.serverless {
            return age_ms < options.unreachable_ms;
        }
        let heard_ms = self.kitchens.get(id).and_then(|entry| entry.heard_ms);
        if heard_ms.is_some_and(|ms| now.ms.saturating_sub(ms) < options.unreachable_ms) {
            return true;
        }
        // Exchanges that renew no lease are not stored.
        let known = self.watch.has_heard(id) || age_ms < 2 * options.unreachable_ms + options.lease_ms / 3;
        known && self.watch.silent_ms(id, now.ms).is_some_and(|ms| ms < options.unreachable_ms)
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
        self.nearby().has_locations()
    }

    /// Returns the kitchens that may deliver to a guest. `metres` is the reach of a kitchen without an area.
    pub(crate) fn list_near(&self, guest: &Place, metres: u64, options: &Options, now: Now) -> Vec<Listing<'_>> {
        self.nearby().find(guest, metres).into_iter().filter_map(|id| self.find(id, options, now)).collect()
    }

    fn nearby(&self) -> &Nearby {
        let locate = |entry: &Entry| {
            let place = entry.row.registration.place?;
            Some((place, entry.profile.area.as_ref().map_or(0, |area| area.measure_reach_m(&place))))
        };
        self.nearby.get_or_init(|| Nearby::of(self.kitchens.iter().map(|(id, entry)| (id, locate(entry)))))
    }

    fn describe<'a>(&self, entry: &'a Entry, options: &Options, now: Now) -> Listing<'a> {
        let Entry { row, profile, unconfirmed, recent, details, heard_ms: _, caller: _ } = entry;
        let (report, state) = (row.report.as_ref().unwrap_or(&NO_REPORT), self.state_of(row, options, now));
        Listing { row, profile, report, state, unconfirmed: *unconfirmed, recent: *recent, details: details.as_ref() }
    }
}

impl KitchenRow {
    /// Returns true if the kitchen offers the recipe now, or did so in its last known menu.
    pub(crate) fn knows(&self, recipe: &Id) -> bool {
        let has_it = |report: &Report| report.quotes.contains_key(recipe) || report.menu.contains_key(recipe);
        self.menu.contains(recipe) || self.report.as_ref().is_some_and(has_it)
    }
}
