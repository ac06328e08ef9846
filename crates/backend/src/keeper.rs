//! The backend's periodic work. The keeper:
//!
//! - reassigns orders when their kitchen's lease has expired;
//! - finds kitchens for waiting orders, and gives up those that no kitchen can serve;
//! - takes the scheduled steps of rollouts;
//! - handles orders that were started in a kitchen that is now unreachable;
//! - deletes old data.
//!
//! Each backend instance runs one keeper. It is safe for several keepers to run at the same time, because every change is a
//! compare-and-set, and an order is reassigned only if its kitchen has not contacted the backend since the lease expired.

use std::time::Duration;

use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;

use brigade_net::tls::Dialer;
use brigade_protocol::Id;
use brigade_types::hours::DAY_MS;

use super::Backend;
use super::options::StartedPolicy;
use super::signals::Tail;
use super::store::{self, Error};
use crate::exchange::poll::Poller;
use crate::kitchens::overview::DAYS_MAX;
use crate::orders::order::State;

/// Interval between rounds, unless the keeper is woken earlier.
const ROUND: Duration = Duration::from_millis(1_000);
/// Maximum number of waiting orders handled in one round.
const WAITING_MAX: u32 = 500;
/// If more rows than this, and more than half of all, are out of date, all kitchens are read at once.
const STALE_ROWS_MAX: usize = 200;
/// Interval at which old data is deleted.
const PRUNE: Duration = Duration::from_secs(60);
/// How long change notifications are kept so that other backend instances can read them, in milliseconds.
const CHANGES_KEEP_MS: u64 = 300_000;

impl Backend {
    /// Runs the periodic work until `stop` is cancelled. `dialer` is used to connect to kitchens that are in poll mode.
    pub async fn run(self, dialer: Dialer, stop: CancellationToken) {
        let (rounds, changes) = (self.clone().rounds(), self.clone().follow_changes());
        let webhooks = brigade_web::webhook::dispatch(self.store().clone(), self.0.webhook_sender.clone());
        let poller = Poller::new(self, &dialer);
        tokio::select! {
            () = stop.cancelled() => {}
            () = rounds => {}
            () = changes => {}
            () = webhooks => {}
            () = poller.run() => {}
        }
    }

    async fn rounds(self) {
        let mut prune_at = Instant::now();
        loop {
            if let Err(error) = self.round().await {
                tracing::warn!(%error, "Failed to move or assign orders, will retry: {error}");
            }
            if Instant::now() >= prune_at {
                prune_at = Instant::now() + PRUNE;
                if let Err(error) = self.prune().await {
                    tracing::warn!(%error, "Failed to delete old log lines and changes: {error}");
                }
            }
            // A wake-up and a timeout both start the next round, so the result does not matter.
            drop(timeout(ROUND, self.0.keeper.notified()).await);
        }
    }

    /// Runs one round. Tests call this directly, with their own clock.
    pub async fn round(&self) -> Result<(), Error> {
        self.refresh().await?;
        self.move_orders().await?;
        self.assign_waiting_orders().await?;
        self.advance_rollouts().await?;
        self.apply_policy().await
    }

    /// Updates the directory from the database.
    pub(super) async fn refresh(&self) -> Result<(), Error> {
        let beats = self.store().beats().await?;
        // Read the clock only after the query has finished: see `Watch::record_beat`.
        let stale = self.directory().record_beats(&beats, self.now());
        if stale.len() > STALE_ROWS_MAX.max(beats.len() / 2) {
            self.cache_all_kitchens().await?;
        } else {
            for kitchen in stale {
                if let Some(row) = self.store().kitchen(&kitchen).await? {
                    self.cache_kitchen(row).await?;
                }
            }
        }
        let unconfirmed = self.store().unconfirmed().await?;
        let versions = self.store().configuration_versions().await?;
        let mut directory = self.directory();
        directory.set_unconfirmed(unconfirmed);
        if directory.set_versions(versions) {
            self.signals().signal_all();
        }
        Ok(())
    }

    /// Reassigns the orders of kitchens whose leases have provably expired.
    async fn move_orders(&self) -> Result<(), Error> {
        for (kitchen, beat) in self.leases_over() {
            for row in self.store().orders_of(&kitchen).await? {
                match row.standing.state {
                    State::Assigned | State::Accepted => self.move_order(&row, &kitchen, beat).await?,
                    State::Waiting
                    | State::Starting
                    | State::InProgress
                    | State::Ready
                    | State::Collected
                    | State::Cancelled
                    | State::Failed => {}
                }
            }
        }
        Ok(())
    }

    fn leases_over(&self) -> Vec<(Id, u64)> {
        let (margin_ms, now) = (self.options().margin_ms, self.now());
        self.directory().watch().leases_over(margin_ms, now.ms)
    }

    /// Assigns waiting orders to kitchens, oldest first.
    async fn assign_waiting_orders(&self) -> Result<(), Error> {
        for row in self.store().orders_in(State::Waiting, WAITING_MAX).await? {
            self.assign_waiting_order(row).await?;
        }
        Ok(())
    }

    /// Handles orders that were started in a kitchen that is now unreachable. Depending on the policy, these orders either wait for an
    /// operator's decision or fail once the kitchen has been unreachable for `started_fail_ms`.
    async fn apply_policy(&self) -> Result<(), Error> {
        match self.options().started_policy {
            StartedPolicy::Wait => return Ok(()),
            StartedPolicy::Fail => {}
        }
        let (after_ms, now) = (self.options().started_fail_ms, self.now());
        let silent = self.directory().watch().silent_for(after_ms, now.ms);
        for kitchen in silent {
            for row in self.store().orders_of(&kitchen).await? {
                if matches!(row.standing.state, State::Starting | State::InProgress) {
                    let reason = format!("kitchen {kitchen} has been unreachable for {} min", after_ms / 60_000);
                    self.fail(&row.id, &reason, None).await?;
                }
            }
        }
        Ok(())
    }

    async fn prune(&self) -> Result<(), Error> {
        self.signals().sweep();
        let wall = self.now().wall;
        let (logs, changes) = (self.options().logs_keep_hours * 3_600_000, CHANGES_KEEP_MS);
        self.store()
            .write(move |c| {
                Box::pin(async move {
                    store::prune_logs(c, wall.saturating_sub(logs)).await?;
                    store::prune_tallies(c, (wall / DAY_MS).saturating_sub(DAYS_MAX)).await?;
                    store::expire_deliveries(c, wall).await?;
                    store::prune_deliveries(c, wall.saturating_sub(logs)).await?;
                    store::prune_changes(c, wall.saturating_sub(changes)).await
                })
            })
            .await
            .map(drop)
    }

    /// Wakes this instance's waiting tasks when another instance changes an order or a kitchen.
    async fn follow_changes(self) {
        let every = Duration::from_millis(self.store().poll_interval_ms());
        let mut tail = None;
        loop {
            if let Err(error) = self.signal_changes(&mut tail).await {
                tracing::debug!(%error, "Failed to read changes made by other instances: {error}");
            }
            sleep(every).await;
        }
    }

    async fn signal_changes(&self, tail: &mut Option<Tail>) -> Result<(), Error> {
        let Some(tail) = tail else {
            *tail = Some(Tail::after(self.store().last_change().await?));
            return Ok(());
        };
        for (seq, kitchen, order) in self.store().changes(tail.low).await? {
            if !tail.is_new(seq) {
                continue;
            }
            match kitchen.as_str() {
                // The configuration has changed, or an order is waiting. The keeper's next round handles both.
                "*" | "" => self.0.keeper.notify_one(),
                // A token was revoked. Wake all waiting requests, so that each one rechecks its token.
                store::REVOCATION => self.signals().signal_all(),
                kitchen => self.signals().signal_kitchen(kitchen),
            }
            if !order.is_empty() {
                self.signals().signal_order(&order);
            }
        }
        tail.advance(self.now().ms);
        Ok(())
    }
}
