//! Acts when the database has gone back in time, after a restore or a failover to a lagging standby.
//!
//! A running instance notices the loss in its `feed`, and any instance notices it in a kitchen's request (`exchange::recalling`). Shops can
//! order throughout, but starts are held until the kitchens have said what they have. An order that was sent again is therefore still
//! unstarted when its first kitchen claims it.

pub mod backups;
pub(crate) mod erasures;
pub mod key;
pub mod machine;

use crate::core::Core;
use crate::orders::receipt;
use crate::store::{self, ActiveOrders, Error, Hold, OrderRow};

/// For this long after a loss, kitchens are believed without a receipt: one day.
pub(crate) const RECOVERY_MS: u64 = 86_400_000;
/// If no kitchen has made contact for this long when an instance starts, the database may have been restored in the meantime.
const UNATTENDED_MS: u64 = 10_000;
/// Starts are then held for at most this long. A kitchen tries to reconnect every five seconds.
const RECONNECT_MS: u64 = 6_000;

impl Core {
    pub(crate) async fn load_state(&self) -> Result<(), Error> {
        let mut state = self.store().state().await?;
        if state.receipt_key.is_empty() {
            state = self.store().write(|c| Box::pin(store::create_receipt_key(c, receipt::draw_key()))).await?;
        }
        *self.state.lock() = state;
        Ok(())
    }

    /// Learns of a recovery from the orders that it has restored, and returns them. They may be assigned before the feed tells of it.
    pub(crate) fn note_recovery(&self, orders: ActiveOrders) -> Vec<OrderRow> {
        let mut state = self.state.lock();
        state.recovered_wall = state.recovered_wall.max(orders.recovered_wall);
        orders.rows
    }

    pub(crate) fn is_on_hold(&self, hold: Hold) -> bool {
        hold.is_anchor_lost || (hold.awaits_kitchen && !self.has_expired(hold))
    }

    /// Records the end of a hold, so that an instance that starts later does not wait again.
    pub(crate) async fn end_expired_hold(&self) -> Result<(), Error> {
        let hold = self.store().read_with(&(), |c, ()| Box::pin(store::read_hold(c, None))).await?;
        if hold.span_ms == 0 || !self.has_expired(hold) {
            return Ok(());
        }
        self.store().write(move |c| Box::pin(store::end_hold(c, hold.id))).await
    }

    /// Times a hold on the monotonic clock, from when this instance first saw it. A serverless instance may not live that long.
    fn has_expired(&self, hold: Hold) -> bool {
        let now = self.now();
        if self.options().serverless {
            return !(hold.id.saturating_sub(store::SKEW_MS_MAX)..hold.id + hold.span_ms).contains(&now.wall);
        }
        let mut seen = self.hold_seen.lock();
        seen.take_if(|(id, _)| *id != hold.id);
        now.ms >= seen.get_or_insert((hold.id, now.ms)).1 + hold.span_ms
    }

    /// Holds starts for a moment if the database has been unattended. Called when an instance begins to serve.
    pub(crate) async fn wait_for_kitchens(&self) -> Result<(), Error> {
        let (contact_wall, wall) = (self.store().last_contact_wall().await?, self.now().wall);
        if contact_wall == 0 || wall.abs_diff(contact_wall) < UNATTENDED_MS {
            return Ok(());
        }
        self.store().write(move |c| Box::pin(store::hold_starts(c, RECONNECT_MS, wall))).await
    }
}
