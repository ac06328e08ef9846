//! The backend's periodic work. The keeper:
//!
//! - reassigns orders when their kitchen's lease has expired;
//! - finds kitchens for waiting orders, and gives up those that no kitchen can serve;
//! - takes the scheduled steps of rollouts;
//! - handles orders that were started in a kitchen that is now unreachable.
//!
//! Each backend instance runs one keeper. It is safe for several keepers to run at the same time, because every change is a
//! compare-and-set, and an order is reassigned only if its kitchen has not contacted the backend since the lease expired.

use std::sync::Arc;
use std::time::Duration;

use rand::seq::SliceRandom;
use tokio::sync::Notify;
use tokio::time::{Instant, timeout};

use super::options::StartedPolicy;
use super::store::{self, Error, Silence};
use crate::clock::clock_watch::ClockWatch;
use crate::configuration::editor::Configurations;
use crate::core::Core;
use crate::feed::Feed;
use crate::kitchens::Kitchens;
use crate::orders::Orders;
use crate::orders::order::State;

/// Interval between rounds, unless the keeper is woken earlier.
const ROUND: Duration = Duration::from_millis(1_000);
/// Maximum number of waiting orders handled in one round.
const WAITING_MAX: u32 = 500;
/// Maximum number of silent kitchens whose orders are reviewed in one round.
const SILENT_MAX: usize = 50;
/// The time between two reads of all kitchens, for each kitchen. The cost of these reads therefore does not grow with the chain.
const SCAN_PER_KITCHEN: Duration = Duration::from_millis(1);

/// Moves, assigns and gives up orders, and advances rollouts.
pub struct Keeper {
    pub(crate) core: Arc<Core>,
    pub(crate) kitchens: Arc<Kitchens>,
    pub(crate) orders: Arc<Orders>,
    pub(crate) configurations: Arc<Configurations>,
    pub(crate) feed: Arc<Feed>,
    pub(crate) clocks: ClockWatch,
    /// Wakes the keeper before its next scheduled round.
    pub(crate) keeper_wake: Arc<Notify>,
}

impl Keeper {
    /// Runs until the future is dropped.
    pub(crate) async fn rounds(&self) {
        let mut scanned_at = Instant::now();
        loop {
            self.core.note_pulse("keeper");
            let interval = SCAN_PER_KITCHEN * self.kitchens.directory().count() as u32;
            let done = if scanned_at.elapsed() >= interval || self.core.options().serverless {
                scanned_at = Instant::now();
                self.round().await
            } else {
                async {
                    self.kitchens.refresh_totals().await?;
                    self.attend_orders().await
                }
                .await
            };
            if let Err(error) = done {
                tracing::warn!(%error, "Failed to move or assign orders, will retry: {}", error.explain());
            }
            // A wake-up and a timeout both start the next round, so the result does not matter.
            drop(timeout(ROUND, self.keeper_wake.notified()).await);
        }
    }

    /// Runs one round. Tests call this directly, with their own clock.
    pub async fn round(&self) -> Result<(), Error> {
        self.kitchens.refresh().await?;
        self.attend_orders().await
    }

    /// Lets the keeper look at the waiting orders soon. A serverless instance has no keeper, and does so at once.
    pub(crate) async fn wake_keeper(&self) {
        self.keeper_wake.notify_one();
        if self.core.options().serverless
            && let Err(error) = Box::pin(self.assign_waiting_orders()).await
        {
            tracing::warn!(%error, "Failed to assign waiting orders: {}", error.explain());
        }
    }

    async fn attend_orders(&self) -> Result<(), Error> {
        self.core.end_expired_hold().await?;
        self.clocks.report_wrong_clocks().await?;
        let silent = self.list_silent().await?;
        self.move_orders(&silent).await?;
        self.assign_waiting_orders().await?;
        self.configurations.advance_rollouts().await?;
        self.apply_policy(&silent).await
    }

    async fn list_silent(&self) -> Result<Vec<Silence>, Error> {
        let (options, now) = (self.core.options(), self.core.now());
        if !options.serverless {
            return Ok(self.kitchens.directory().list_silent(options, now));
        }
        let (quiet_wall, margin_ms) = (now.wall.saturating_sub(options.unreachable_ms), options.margin_ms);
        self.core.store().write(move |c| Box::pin(store::sight_kitchens(c, quiet_wall, margin_ms))).await
    }

    /// While starts are held, a kitchen may still turn out to have made an order. The keeper then leaves all orders alone.
    async fn is_on_hold(&self) -> Result<bool, Error> {
        let anchor = self.feed.find_anchor();
        Ok(self.core.is_on_hold(self.core.store().read_with(&(), |c, ()| Box::pin(store::read_hold(c, anchor))).await?))
    }

    /// Returns some of the given kitchens that have an order in one of two states. A kitchen without such orders costs no query.
    async fn select_busy<'s>(
        &self,
        mut kitchens: Vec<&'s Silence>,
        states: [State; 2],
    ) -> Result<Vec<&'s Silence>, Error> {
        if kitchens.is_empty() || self.is_on_hold().await? {
            return Ok(Vec::new());
        }
        let busy = self.core.store().kitchens_with(states).await?;
        kitchens.retain(|silence| busy.contains(&silence.kitchen));
        if kitchens.len() > SILENT_MAX {
            kitchens.shuffle(&mut rand::rng());
            kitchens.truncate(SILENT_MAX);
        }
        Ok(kitchens)
    }

    /// Reassigns the orders of kitchens whose leases have provably expired.
    async fn move_orders(&self, silent: &[Silence]) -> Result<(), Error> {
        let (over, states) =
            (silent.iter().filter(|silence| silence.is_lease_over).collect(), [State::Assigned, State::Accepted]);
        for Silence { kitchen, beat, .. } in self.select_busy(over, states).await? {
            for row in self.core.store().orders_of(kitchen).await? {
                if states.contains(&row.standing.state) {
                    self.orders.move_order(&row, kitchen, *beat).await?;
                }
            }
        }
        Ok(())
    }

    /// Assigns waiting orders to kitchens, oldest first.
    async fn assign_waiting_orders(&self) -> Result<(), Error> {
        let waiting = self.core.store().orders_in(State::Waiting, WAITING_MAX).await?;
        if waiting.is_empty() || self.is_on_hold().await? {
            return Ok(());
        }
        for row in waiting {
            self.orders.assign_waiting_order(row).await?;
        }
        Ok(())
    }

    /// Handles orders that were started in a kitchen that is now unreachable. Depending on the policy, these orders either wait for an
    /// operator's decision or fail once the kitchen has been unreachable for `started_fail_ms`.
    async fn apply_policy(&self, silent: &[Silence]) -> Result<(), Error> {
        match self.core.options().started_policy {
            StartedPolicy::Wait => return Ok(()),
            StartedPolicy::Fail => {}
        }
        let (after_ms, states) = (self.core.options().started_fail_ms, [State::Starting, State::InProgress]);
        let gone = silent.iter().filter(|silence| silence.silent_ms >= after_ms).collect();
        for Silence { kitchen, .. } in self.select_busy(gone, states).await? {
            for row in self.core.store().orders_of(kitchen).await? {
                if states.contains(&row.standing.state) {
                    let reason = format!("kitchen {kitchen} has been unreachable for {} min", after_ms / 60_000);
                    self.orders.fail(&row.id, &reason, None).await?;
                }
            }
        }
        Ok(())
    }
}
