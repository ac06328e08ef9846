//! Runs an instance that may be frozen or discarded between any two requests.
//!
//! Such an instance has no background tasks. It catches up with the database before a request, stores every exchange, and does its periodic
//! work in `tick`. Leases are timed by the database (`store::sight_kitchens`).

use std::sync::Arc;
use std::time::Duration;

use tokio::time::timeout;

use brigade_net::tls::Dialer;
use brigade_web::webhook::Sender;

use crate::core::Core;
use crate::exchange::Exchange;
use crate::feed::Feed;
use crate::housekeeping::Housekeeping;
use crate::keeper::Keeper;
use crate::kitchens::Kitchens;
use crate::store::Error;

/// An instance that has caught up this recently does not do so again.
const CURRENT_MS: u64 = 500;
/// Time that a tick gives to webhooks and polled kitchens. An unfinished delivery is repeated later.
const CALLS_TIMEOUT: Duration = Duration::from_secs(20);

/// Does the work of the background tasks during requests.
pub(crate) struct Serverless {
    pub core: Arc<Core>,
    pub kitchens: Arc<Kitchens>,
    pub feed: Arc<Feed>,
    pub keeper: Arc<Keeper>,
    pub exchange: Arc<Exchange>,
    pub housekeeping: Arc<Housekeeping>,
    pub webhook_sender: Arc<Sender>,
    /// The wall-clock time at which this instance last caught up with the database.
    pub caught_up_wall: tokio::sync::Mutex<Option<u64>>,
}

impl Serverless {
    /// Brings a serverless instance up to date. The wall clock decides, because a monotonic clock may stop while the instance is frozen.
    pub(crate) async fn catch_up(&self) -> Result<(), Error> {
        let mut caught_up_wall = self.caught_up_wall.lock().await;
        let wall = self.core.now().wall;
        match *caught_up_wall {
            Some(then) if wall.abs_diff(then) < CURRENT_MS => return Ok(()),
            Some(_) => {}
            None => self.core.wait_for_kitchens().await?,
        }
        self.feed.read_changes().await?;
        self.kitchens.refresh().await?;
        *caught_up_wall = Some(wall);
        Ok(())
    }

    /// Does the periodic work once. An instance with background tasks only runs a round of the keeper.
    pub(crate) async fn tick(&self) -> Result<(), Error> {
        self.keeper.round().await?;
        if !self.core.options().serverless {
            return Ok(());
        }
        let webhooks = brigade_web::webhook::send_due(self.core.store().clone(), self.webhook_sender.clone());
        let (_, _, pruned) = tokio::join!(
            timeout(CALLS_TIMEOUT, webhooks),
            timeout(CALLS_TIMEOUT, self.poll_all()),
            self.housekeeping.prune()
        );
        pruned.map(drop)
    }

    async fn poll_all(&self) {
        if !self.kitchens.directory().rows().any(|row| row.registration.mode == crate::store::Mode::Poll) {
            return;
        }
        match Dialer::trusting_or_public(self.core.options().ca.as_deref()).map(|dialer| dialer.http().build()) {
            Ok(Ok(client)) => self.exchange.poll_once(&client).await,
            Ok(Err(_)) | Err(_) => {
                tracing::warn!("Can't poll kitchens, because the file specified by ca can't be used")
            }
        }
    }
}
