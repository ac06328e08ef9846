//! Deletes old data, and makes the scheduled backups. Several instances may do this at the same time.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use tokio::time::{Instant, sleep};

use brigade_types::hours::DAY_MS;

use crate::access::HOUR_MS;
use crate::clock_doubt::ClockDoubt;
use crate::core::Core;
use crate::feed::CHANGES_KEEP_MS;
use crate::health::Priority;
use crate::kitchens::overview::DAYS_MAX;
use crate::signals::ChangeSignals;
use crate::store::{self, BackupError, Connection, Error};

const INTERVAL: Duration = Duration::from_secs(60);
/// Time that each kind of data gets per pass. A larger backlog is left for the next passes.
const BUDGET: Duration = Duration::from_secs(2);
const BULLETINS_KEEP_MS: u64 = 60_000;
/// The name of a backup, for `strftime`.
const BACKUP_NAME: &str = "backend-%Y%m%dT%H%M%SZ.db";

/// Deletes one batch of what is older than a wall-clock time, and returns true if more may be due.
type Batch = for<'c> fn(&'c mut Connection, u64) -> BoxFuture<'c, Result<bool, Error>>;

/// Deletes old data, and makes the backups.
pub(crate) struct Housekeeping {
    pub core: Arc<Core>,
    pub signals: ChangeSignals,
}

impl Housekeeping {
    /// Runs until the future is dropped.
    pub(crate) async fn keep_house(&self) {
        let mut clock = ClockDoubt::new(self.core.store().last_contact_wall().await.unwrap_or(0));
        loop {
            let pruned = if clock.is_suspect(self.core.now()) { Ok(false) } else { self.prune().await };
            let has_more = pruned.unwrap_or_else(|error| {
                tracing::warn!(%error, "Failed to delete old data: {}", error.explain());
                false
            });
            if let Err(error) = self.back_up_if_due().await {
                let cause = std::error::Error::source(&error).map(|cause| format!(": {cause}")).unwrap_or_default();
                tracing::error!(%error, "Failed to back up the database, will retry: {error}{cause}");
            }
            sleep(if has_more { BUDGET } else { INTERVAL }).await;
        }
    }

    /// Deletes the data that is older than the configuration allows. Returns true if some of it is left for the next call.
    pub(crate) async fn prune(&self) -> Result<bool, Error> {
        self.signals.sweep();
        let (wall, options) = (self.core.now().wall, self.core.options());
        let logs_ms = options.logs_keep_hours * HOUR_MS;
        self.core.store().write(move |c| Box::pin(prune_small_tables(c, logs_ms, wall))).await?;
        // A refused import contains the guest's data.
        let import_days =
            [options.guests_keep_days, options.orders_keep_days].into_iter().filter(|days| *days > 0).min();
        let batches: [(u64, Batch); 4] = [
            (import_days.unwrap_or(0) * DAY_MS, |c, wall| Box::pin(store::delete_old_imports(c, wall))),
            (logs_ms, |c, wall| Box::pin(store::delete_old_logs(c, wall))),
            (options.orders_keep_days * DAY_MS, |c, wall| Box::pin(store::delete_old_orders(c, wall))),
            (options.guests_keep_days * DAY_MS, |c, wall| Box::pin(store::erase_guests(c, wall))),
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

    async fn back_up_if_due(&self) -> Result<(), BackupError> {
        let (options, wall) = (&self.core.options().backup, self.core.now().wall);
        let Some(dir) = &options.dir else { return Ok(()) };
        let unwritable = |error: std::io::Error| BackupError::Write { path: dir.clone(), source: error.into() };
        metrics::gauge!("brigade_backup_interval_seconds").set((options.every_h * 3_600) as f64);
        brigade_net::files::create_private_directory(dir).map_err(unwritable)?;
        let mut backups = list_backups(dir).map_err(unwritable)?;
        if !backups.iter().any(|(made_wall, _)| wall.abs_diff(*made_wall) < options.every_h * HOUR_MS) {
            let time = jiff::Timestamp::from_millisecond(wall as i64).unwrap_or_default();
            let file = dir.join(time.strftime(BACKUP_NAME).to_string());
            store::back_up(self.core.options(), &file).await?;
            tracing::info!(path = %file.display(), "Backed up the database to {}", file.display());
            backups.push((wall, file));
        }
        let newest_wall = backups.last().map_or(0, |(made_wall, _)| *made_wall);
        metrics::gauge!("brigade_backup_last_success_timestamp_seconds").set((newest_wall / 1_000) as f64);
        let surplus = backups.iter().rev().skip(options.keep as usize);
        surplus.map(|(_, file)| file).try_for_each(std::fs::remove_file).map_err(unwritable)
    }
}

async fn prune_small_tables(connection: &mut Connection, logs_ms: u64, wall: u64) -> Result<(), Error> {
    store::prune_tallies(connection, (wall / DAY_MS).saturating_sub(DAYS_MAX + 1)).await?;
    store::expire_deliveries(connection, wall).await?;
    store::prune_deliveries(connection, wall.saturating_sub(logs_ms)).await?;
    store::prune_bulletins(connection, wall.saturating_sub(BULLETINS_KEEP_MS)).await?;
    store::prune_changes(connection, wall.saturating_sub(CHANGES_KEEP_MS)).await?;
    store::merge_counts(connection).await
}

/// Returns the scheduled backups with their times, oldest first. Other files are left alone.
fn list_backups(dir: &Path) -> std::io::Result<Vec<(u64, PathBuf)>> {
    let date = |path: PathBuf| {
        let time = jiff::civil::DateTime::strptime(BACKUP_NAME, path.file_name()?.to_str()?).ok()?;
        Some((jiff::tz::TimeZone::UTC.to_timestamp(time).ok()?.as_millisecond().try_into().ok()?, path))
    };
    let mut backups: Vec<_> = dir.read_dir()?.filter_map(|entry| date(entry.ok()?.path())).collect();
    backups.sort();
    Ok(backups)
}
