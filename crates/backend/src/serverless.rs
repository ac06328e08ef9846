//! Runs an instance that may be frozen or discarded between any two requests.
//!
//! Such an instance has no background tasks. It catches up with the database before a request, stores every exchange, and does its periodic
//! work in `tick`. Leases are timed by the database (`store::sight_kitchens`).

use std::time::Duration;

use tokio::time::timeout;

use brigade_net::tls::Dialer;
use brigade_protocol::Millis;

use crate::Backend;
use crate::store::Error;

/// The pause that kitchens are asked to make between two requests for instructions.
pub(crate) const POLL_AFTER_MS: Millis = 2_000;
/// Longest time for which a request is held, for callers that would otherwise repeat it without a pause.
pub(crate) const WAIT_MS_MAX: Millis = 1_000;
/// An instance that has caught up this recently does not do so again.
const CURRENT_MS: u64 = 500;
/// Time that a tick gives to webhooks and polled kitchens. An unfinished delivery is repeated later.
const CALLS_TIMEOUT: Duration = Duration::from_secs(20);

impl Backend {
    /// Brings a serverless instance up to date. The wall clock decides, because a monotonic clock may stop while the instance is frozen.
    pub(crate) async fn catch_up(&self) -> Result<(), Error> {
        let mut caught_up_wall = self.0.caught_up_wall.lock().await;
        let wall = self.now().wall;
        match *caught_up_wall {
            Some(then) if wall.abs_diff(then) < CURRENT_MS => return Ok(()),
            Some(_) => {}
            None => self.wait_for_kitchens().await?,
        }
        self.read_changes().await?;
        self.refresh().await?;
        *caught_up_wall = Some(wall);
        Ok(())
    }

    /// Does the periodic work once. An instance with background tasks only runs a round of the keeper.
    pub async fn tick(&self) -> Result<(), Error> {
        self.round().await?;
        if !self.options().serverless {
            return Ok(());
        }
        let webhooks = brigade_web::webhook::send_due(self.store().clone(), self.0.webhook_sender.clone());
        let (_, _, pruned) =
            tokio::join!(timeout(CALLS_TIMEOUT, webhooks), timeout(CALLS_TIMEOUT, self.poll_all()), self.prune());
        pruned.map(drop)
    }

    async fn poll_all(&self) {
        if !self.directory().rows().any(|row| row.registration.mode == crate::store::Mode::Poll) {
            return;
        }
        match Dialer::trusting_or_public(self.options().ca.as_deref()).map(|dialer| dialer.http().build()) {
            Ok(Ok(client)) => self.poll_once(&client).await,
            Ok(Err(_)) | Err(_) => {
                tracing::warn!("Can't poll kitchens, because the file specified by ca can't be used")
            }
        }
    }
}
