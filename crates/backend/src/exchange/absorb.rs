//! Stores a kitchen's request in one transaction, which first increments the kitchen's exchange counter (`beat`).
//!
//! The steps are: notice what the database has forgotten (`recalling`), apply the outcomes (`outcomes`), and store log lines and report.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use brigade_protocol::exchange::{ExchangeRequest, Held, Report};
use brigade_protocol::recall::Recall;
use brigade_protocol::{Id, Millis};

use super::answer::{VERSION_STEP_MAX, as_held};
use super::reports::{self, Weight};
use super::{Exchange, ExchangeError, outcomes, recalling};
use crate::health::Priority;
use crate::kitchens::session::Grant;
use crate::signals::Subscription;
use crate::store::{self, Connection, Error, Ledger, OrderRow, ReportRow, Tally};

/// Forecasts and quotes are stored at most this often, for the benefit of a new instance.
pub(super) const STORE_PASSING_MS: Millis = 120_000;

/// Result of taking in a request.
#[derive(Debug, Default)]
pub(super) struct Absorbed {
    pub lease_ms: Millis,
    pub acknowledged: u64,
    pub logs_acknowledged: Option<u64>,
    /// The kitchen's orders that were read, and the count of its signal before they were read.
    pub own: Option<(Vec<OrderRow>, u64)>,
    /// Assignments that the kitchen holds or has mentioned, but that are no longer valid.
    pub revoked: BTreeSet<Held>,
    /// While this is set, the kitchen gets no instructions, and its outcomes wait.
    pub recall: Option<Recall>,
    /// True if a start was left unacknowledged, because starts are on hold.
    pub is_held_back: bool,
}

/// A request that is being stored.
pub(super) struct Intake {
    pub exchange: Arc<Exchange>,
    pub kitchen: Id,
    pub request: ExchangeRequest,
    pub wall: u64,
    pub ledger: Ledger,
    /// The kitchen's open orders, and those that the request mentions.
    pub orders: BTreeMap<Id, OrderRow>,
    pub changed: BTreeSet<Id>,
    /// How much of the report has changed so far.
    pub weight: Weight,
    pub is_held_back: bool,
    /// True if an order was returned, or the kitchen may now be able to accept a waiting order.
    pub wakes_keeper: bool,
}

/// The transaction changes the cached report before it commits. If it fails or is cancelled, this makes the next one read the row again.
struct Undo<'a>(&'a Exchange, &'a Id);

impl Drop for Undo<'_> {
    fn drop(&mut self) {
        self.0.mark_stale(self.1);
        self.0.sessions.end(self.1);
    }
}

impl Exchange {
    pub(super) async fn absorb_durably(
        self: &Arc<Self>,
        kitchen: &Id,
        request: &ExchangeRequest,
        signal: &Subscription,
    ) -> Result<Absorbed, ExchangeError> {
        self.core.admit(prioritize(request))?;
        let (since_ms, signals, undo) = (self.core.now().ms, *signal.borrow(), Undo(self, kitchen));
        let (exchange, id, copy) = (self.clone(), kitchen.clone(), request.clone());
        let intake = self.core.store().write(move |c| Box::pin(absorb(c, exchange, id, copy))).await?;
        let intake = intake.ok_or_else(|| ExchangeError::Unknown(kitchen.clone()))?;
        std::mem::forget(undo);
        self.kitchens.directory().note_beat(kitchen, intake.ledger.beat, intake.ledger.lease_ms, self.core.now());
        self.announce(kitchen, intake.weight > Weight::Nothing);
        match intake.ledger.recall {
            Some(_) => self.sessions.end(kitchen),
            None => {
                let grant = Grant {
                    since_ms,
                    beat: intake.ledger.beat,
                    series: request.series.clone(),
                    allergies: request.allergies.clone().unwrap_or_default(),
                };
                self.sessions.note_grant(kitchen, grant, signal);
            }
        }
        intake.changed.iter().for_each(|order| self.signals.signal_order(order.as_str()));
        // An allergy can arrive from a kitchen that has lost the order.
        let edited =
            intake.changed.iter().filter_map(|order| intake.orders.get(order)).filter(|row| row.has_pending_change());
        for other in edited.filter_map(|row| row.standing.kitchen.as_ref()).filter(|other| *other != kitchen) {
            self.signals.signal_kitchen(other.as_str());
        }
        if intake.wakes_keeper || intake.weight >= Weight::State {
            self.keeper.wake_keeper().await;
        }
        Ok(intake.conclude(signals))
    }

    fn mark_stale(&self, kitchen: &Id) {
        if let Some(row) = self.kitchens.directory().row_mut(kitchen) {
            row.stamp = 0;
        }
    }

    /// Makes the cached row that of the ledger, if another instance has changed it.
    async fn match_ledger(&self, connection: &mut Connection, kitchen: &Id, ledger: &Ledger) -> Result<(), Error> {
        if self.kitchens.directory().row(kitchen).is_some_and(|row| row.stamp == ledger.stamp) {
            return Ok(());
        }
        let row = store::kitchen_in(connection, kitchen).await?.ok_or(Error::Contention)?;
        let profile = match row.profile_revision {
            0 => Default::default(),
            _ => store::profiles_in(connection, Some(kitchen)).await?.remove(kitchen).unwrap_or_default(),
        };
        self.mark_stale(kitchen);
        self.kitchens.directory().put(row, Some(profile), self.core.now());
        Ok(())
    }
}

pub(super) fn prioritize(request: &ExchangeRequest) -> Priority {
    match request.logs.is_empty() && request.report.is_none() && request.update.is_none() {
        _ if !request.outcomes.is_empty() || request.recalled.is_some() => Priority::Outcome,
        true => Priority::Poll,
        false => Priority::Report,
    }
}

/// Returns None if the kitchen is not registered.
async fn absorb(
    connection: &mut Connection,
    exchange: Arc<Exchange>,
    kitchen: Id,
    request: ExchangeRequest,
) -> Result<Option<Intake>, Error> {
    let (wall, last_beat) = (exchange.core.now().wall, exchange.sessions.find_beat(&kitchen));
    let Some(before) = store::open_ledger(connection, &kitchen, exchange.core.options().lease_ms, wall).await? else {
        return Ok(None);
    };
    if last_beat.is_some_and(|beat| beat >= before.beat) {
        store::begin_recovery(connection, "it has gone back in time", Some(wall.saturating_sub(5_000)), wall).await?;
    }
    exchange.match_ledger(connection, &kitchen, &before).await?;
    let count = |report: &Report| (Tally::of(report), Tally::find_day(Some(report), exchange.core.now().wall));
    let counted = exchange.kitchens.directory().row(&kitchen).and_then(|row| row.report.as_ref().map(count));
    let (ledger, orders, changed) = (before.clone(), BTreeMap::new(), BTreeSet::new());
    let (weight, is_held_back, wakes_keeper) = (Weight::Nothing, false, false);
    let mut intake =
        Intake { exchange, kitchen, request, wall, ledger, orders, changed, weight, is_held_back, wakes_keeper };
    recalling::reconcile(connection, &mut intake).await?;
    if intake.ledger.recall.is_none() {
        intake.take_allergies(connection).await?;
        intake.release_stranded(connection).await?;
        outcomes::apply_all(connection, &mut intake).await?;
    }
    intake.take_erasures(connection).await?;
    intake.store_logs(connection).await?;
    intake.tally_day(connection, counted).await?;
    intake.note_configuration(connection).await?;
    let report = intake.take_report();
    if intake.take_fulfilled_order() {
        store::end_switch_order(connection, &intake.kitchen).await?;
    }
    if let Some(days) = intake.request.days.as_ref().filter(|_| intake.weight == Weight::Catalogue) {
        store::put_kitchen_days(connection, &intake.kitchen, days).await?;
    }
    if intake.ledger != before || report != ReportRow::Unchanged {
        store::save_ledger(connection, &intake.kitchen, &intake.ledger, &report).await?;
    }
    Ok(Some(intake))
}

impl Intake {
    async fn store_logs(&mut self, connection: &mut Connection) -> Result<(), Error> {
        let upto = self.ledger.logs_cursor;
        self.ledger.logs_cursor = self.request.logs.iter().map(|line| line.index).max().unwrap_or(0).max(upto);
        let lines = self.request.logs.iter().filter(|line| line.index > upto);
        store::add_logs(connection, &self.kitchen, lines, self.wall).await
    }

    /// Records the kitchen's counters as they were before its first exchange of a business day. `counted` includes that day.
    async fn tally_day(&mut self, connection: &mut Connection, counted: Option<(Tally, u64)>) -> Result<(), Error> {
        let first =
            self.request.report.as_ref().map(|report| (Tally::of(report), Tally::find_day(Some(report), self.wall)));
        if let Some((tally, day)) = counted.or(first).filter(|(_, day)| self.ledger.tallied_day < *day) {
            store::add_tally(connection, &self.kitchen, day, tally).await?;
            self.ledger.tallied_day = day;
        }
        Ok(())
    }

    async fn note_configuration(&mut self, connection: &mut Connection) -> Result<(), Error> {
        let (version, refused) =
            (self.request.configuration, self.request.configuration_refused.clone().unwrap_or_default());
        if (self.ledger.configuration, &self.ledger.configuration_refused) == (version, &refused) {
            return Ok(());
        }
        (self.ledger.configuration, self.ledger.configuration_refused) = (version, refused);
        self.ledger.stamp += 1;
        // The kitchen would ignore every version up to its own.
        let newest = self.exchange.kitchens.directory().newest_version();
        if version > newest {
            store::raise_version_floor(connection, version.min(newest + VERSION_STEP_MAX)).await?;
        }
        Ok(())
    }

    /// Brings the cached row up to date. Returns what to store of the report.
    fn take_report(&mut self) -> ReportRow {
        let (stores_all, now_ms) = (self.exchange.core.options().serverless, self.exchange.core.now().ms);
        let mut directory = self.exchange.kitchens.directory();
        let Some(row) = directory.row_mut(&self.kitchen) else { return ReportRow::Unchanged };
        let weight = reports::weigh(row, &self.request, !stores_all);
        reports::apply(row, &self.request, weight);
        self.weight = self.weight.max(weight);
        if reports::has_other_health(row, &self.request) {
            row.health.clone_from(&self.request.health);
            self.weight = self.weight.max(Weight::State);
        }
        let stored = match self.weight {
            Weight::Nothing => Weight::Nothing,
            _ if stores_all => Weight::Catalogue,
            Weight::Passing if self.exchange.sessions.take_report_turn(&self.kitchen, STORE_PASSING_MS, now_ms) => {
                Weight::Promise
            }
            weight => weight,
        };
        if stored == Weight::Catalogue {
            row.catalogue = if stores_all { String::new() } else { format!("{:016x}", rand::random::<u64>()) };
        }
        self.ledger.stamp += u64::from(stored >= Weight::State);
        (row.stamp, row.tallied_day, row.configuration) =
            (self.ledger.stamp, self.ledger.tallied_day, self.ledger.configuration);
        row.configuration_refused.clone_from(&self.ledger.configuration_refused);
        reports::encode(row, stored)
    }

    /// Returns true if the kitchen now has the rules that head office has ordered. Removes the order from the cached row.
    fn take_fulfilled_order(&self) -> bool {
        let mut directory = self.exchange.kitchens.directory();
        let Some(row) = directory.row_mut(&self.kitchen) else { return false };
        let reported = row.report.as_ref().and_then(|report| report.rules);
        row.ordered_rules.take_if(|ordered| reported >= Some(*ordered)).is_some()
    }

    fn conclude(self, signals: u64) -> Absorbed {
        let find = |held: &Held| {
            let is_it = |row: &&OrderRow| row.standing.kitchen.as_ref() == Some(&self.kitchen) && as_held(row) == *held;
            self.orders.get(&held.order).filter(is_it)
        };
        // An order that this kitchen has closed needs no revocation, unless the kitchen still holds it.
        let held =
            self.request.held.iter().filter(|held| find(held).is_none_or(|row| !row.standing.state.is_open())).cloned();
        let revoked = held
            .chain(outcomes::list_mentioned(&self.request).map(|(held, _)| held).filter(|held| find(held).is_none()))
            .collect();
        let mut own: Vec<OrderRow> =
            self.orders.into_values().filter(|row| row.standing.kitchen.as_ref() == Some(&self.kitchen)).collect();
        own.sort_by_key(|row| row.placed_wall);
        Absorbed {
            lease_ms: self.exchange.core.options().lease_ms,
            // During a recall, the answer revokes nothing, so it must not acknowledge a start either.
            acknowledged: if self.ledger.recall.is_some() { self.request.first - 1 } else { self.ledger.cursor },
            logs_acknowledged: (!self.request.logs.is_empty()).then_some(self.ledger.logs_cursor),
            own: Some((own, signals)),
            revoked,
            recall: self.ledger.recall,
            is_held_back: self.is_held_back,
        }
    }
}
