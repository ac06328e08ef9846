//! Deletes old data, and makes the scheduled backups. Several instances may do this at the same time.

use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use tokio::time::{Instant, sleep};

use brigade_types::hours::DAY_MS;

use crate::access::HOUR_MS;
use crate::clock::doubt::ClockDoubt;
use crate::core::Core;
use crate::feed::CHANGES_KEEP_MS;
use crate::health::Priority;
use crate::kitchens::overview::DAYS_MAX;
use crate::recovery::{backups, erasures};
use crate::signals::ChangeSignals;
use crate::store::{self, Connection, Error};

const INTERVAL: Duration = Duration::from_secs(60);
/// Time that each kind of data gets per pass. A larger backlog is left for the next passes.
const BUDGET: Duration = Duration::from_secs(2);
const BULLETINS_KEEP_MS: u64 = 60_000;

/// Deletes one batch of what is older than a wall-clock time, and returns true if more may be due.
type Batch = for<'c> fn(&'c mut Connection, u64) -> BoxFuture<'c, Result<bool, Error>>;

/// Deletes old data, and makes the backups.
pub struct Housekeeping {
    pub(crate) core: Arc<Core>,
    pub(crate) signals: ChangeSignals,
    pub(crate) backups: tokio::sync::watch::Sender<brigade_host::backups::Status>,
}

impl Housekeeping {
    /// Runs until the future is dropped.
    pub(crate) async fn keep_house(&self) {
        let options = self.core.options();
        tokio::join!(self.keep_pruning(), backups::run(options, &self.backups), erasures::run(options));
    }

    async fn keep_pruning(&self) {
        let mut clock = ClockDoubt::new(self.core.store().last_contact_wall().await.unwrap_or(0));
        loop {
            let pruned = if clock.is_suspect(self.core.now()) { Ok(false) } else { self.prune().await };
            let has_more = pruned.unwrap_or_else(|error| {
                tracing::warn!(%error, "Failed to delete old data: {}", error.explain());
                false
            });
            sleep(if has_more { BUDGET } else { INTERVAL }).await;
        }
    }

    /// Deletes the data that is older than the configuration allows. Returns true if some of it is left for the next call.
    pub async fn prune(&self) -> Result<bool, Error> {
        self.signals.sweep();
        // Neither the machine's clock nor the kitchens' can make data look older alone.
        let wall = self.core.now().wall.min(self.core.read_machine_clocks().wall);
        let options = self.core.options();
        let logs_ms = options.logs_keep_hours * HOUR_MS;
        self.core.store().write(move |c| Box::pin(prune_small_tables(c, logs_ms, wall))).await?;
        // A refused import contains the guest's data.
        let import_days = self.core.find_guests_keep_days();
        let batches: [(u64, Batch); 4] = [
            (import_days.unwrap_or(0) * DAY_MS, |c, wall| Box::pin(store::delete_old_imports(c, wall))),
            (logs_ms, |c, wall| Box::pin(store::delete_old_logs(c, wall))),
            (options.orders_keep_days * DAY_MS, |c, wall| Box::pin(store::delete_old_orders(c, wall))),
            (self.core.read_guests_keep_days() * DAY_MS, |c, wall| Box::pin(store::erase_guests(c, wall))),
        ];
        let mut has_more = false;
        for (keep_ms, batch) in batches {
            let (until, mut is_due) = (Instant::now() + BUDGET, keep_ms > 0);
            while is_due && Instant::now() < until && self.core.has_room_for(Priority::Report) {
                is_due = self.core.store().write(move |c| batch(c, wall.saturating_sub(keep_ms))).await?;
            }
            has_more |= is_due;
        }
        Ok(has_more)
    }
}

impl Core {
    fn read_guests_keep_days(&self) -> u64 {
        self.options().guests_keep_days.unwrap_or_else(|| self.state.lock().default_keep_days)
    }

    /// Returns the time after which no closed order has its guest, whether it is erased or deleted.
    pub(crate) fn find_guests_keep_days(&self) -> Option<u64> {
        [self.read_guests_keep_days(), self.options().orders_keep_days].into_iter().filter(|days| *days > 0).min()
    }
}

async fn prune_small_tables(connection: &mut Connection, logs_ms: u64, wall: u64) -> Result<(), Error> {
    store::prune_tallies(connection, (wall / DAY_MS).saturating_sub(DAYS_MAX + 1)).await?;
    store::expire_deliveries(connection, wall).await?;
    store::prune_deliveries(connection, wall.saturating_sub(logs_ms)).await?;
    store::prune_bulletins(connection, wall.saturating_sub(BULLETINS_KEEP_MS)).await?;
    store::prune_changes(connection, wall.saturating_sub(CHANGES_KEEP_MS)).await?;
    store::relayed::prune_requests(connection, wall.saturating_sub(60_000)).await?;
    store::merge_counts(connection).await
}
