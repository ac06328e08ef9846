//! Passes head office's requests to a kitchen's API, and waits for the responses. The kitchen decides which routes they may use.

use std::time::Duration;

use tokio::time::{Instant, timeout};

use brigade_protocol::Id;
use brigade_protocol::exchange::{ExchangeAnswer, ExchangeRequest};
use brigade_protocol::relay::{KitchenCall, RelaySender, RelayedRequest, RelayedResponse};

use super::Exchange;
use crate::kitchens::session::REQUEST_LIFE_MS;
use crate::store::relayed::{self, NewRequest};
use crate::store::{self, AuditEntry, Error};

/// A request that began at the last moment has this long for its response.
const GRACE_MS: u64 = 2_000;
/// The response may arrive at another instance, which does not wake this one.
const CHECK_INTERVAL: Duration = Duration::from_millis(100);
/// More than a kitchen's inbox holds.
const RESPONSES_MAX: usize = 256;

#[derive(Debug, thiserror::Error)]
pub(crate) enum RelayError {
    #[error(
        "kitchen {0} has not taken the request, so nothing was changed. It is out of reach, or its release is older than 0.7.0"
    )]
    Expired(Id),
    #[error(
        "kitchen {0} was sent the request, but has not answered. Check whether it took effect before you repeat it"
    )]
    Unanswered(Id),
    #[error(transparent)]
    Store(#[from] Error),
}

impl Exchange {
    /// `entry` is recorded together with the request.
    pub(crate) async fn relay(
        &self,
        kitchen: &Id,
        (sender, call): (RelaySender, KitchenCall),
        entry: Option<AuditEntry>,
    ) -> Result<RelayedResponse, RelayError> {
        let id: Id = format!("{:032x}", rand::random::<u128>()).parse().expect("hexadecimal digits form a valid ID");
        let (store, now) = (self.core.store(), self.core.now());
        let until = Instant::now() + Duration::from_millis(REQUEST_LIFE_MS + GRACE_MS);
        let mut signal = self.signals.subscribe_to_order(&id);
        let expires_wall = now.wall + REQUEST_LIFE_MS;
        let new = NewRequest { id: id.clone(), kitchen: kitchen.clone(), sender, call, expires_wall };
        store.write(move |c| Box::pin(add_audited(c, new, entry, now.wall))).await?;
        self.sessions.note_request(kitchen, now.ms);
        self.signals.signal_kitchen(kitchen.as_str());
        while Instant::now() < until && !self.stop.is_cancelled() {
            drop(timeout(CHECK_INTERVAL, signal.changed()).await);
            if store.has_response(&id).await.unwrap_or(false) {
                break;
            }
        }
        match store.write(move |c| Box::pin(relayed::end_request(c, id))).await? {
            (Some(response), _) => Ok(response),
            (None, true) => Err(RelayError::Unanswered(kitchen.clone())),
            (None, false) => Err(RelayError::Expired(kitchen.clone())),
        }
    }

    pub(super) async fn store_responses(&self, kitchen: &Id, request: &ExchangeRequest) -> Result<(), Error> {
        for response in request.responses.iter().take(RESPONSES_MAX) {
            let (kitchen, copy) = (kitchen.clone(), response.clone());
            self.core.store().write(move |c| Box::pin(relayed::add_response(c, kitchen, copy))).await?;
            self.signals.signal_order(response.id.as_str());
        }
        Ok(())
    }

    /// Reads the database only if a request has been announced.
    pub(super) async fn list_requests(
        &self,
        kitchen: &Id,
        request: &ExchangeRequest,
    ) -> Result<Vec<RelayedRequest>, Error> {
        let now = self.core.now();
        let may_have_any = self.core.options().serverless || self.sessions.may_have_requests(kitchen, now.ms);
        match request.inbox.as_ref().filter(|_| may_have_any) {
            Some(inbox) => Box::pin(self.core.store().list_requests(kitchen, inbox, now.wall)).await,
            None => Ok(Vec::new()),
        }
    }

    /// Gives each change in an answer to its inbox for good. `held_ms` is how long the exchange had lasted when they were listed.
    pub(super) async fn bind_requests(&self, answer: &mut ExchangeAnswer, held_ms: u64) -> Result<(), Error> {
        for request in std::mem::take(&mut answer.requests) {
            let (id, inbox) = (request.id.clone(), request.inbox.clone());
            if request.call.is_read()
                || self.core.store().write(move |c| Box::pin(relayed::bind_request(c, id, inbox))).await?
            {
                answer.requests.push(RelayedRequest { valid_ms: request.valid_ms + held_ms, ..request });
            }
        }
        Ok(())
    }
}

async fn add_audited(
    connection: &mut store::Connection,
    new: NewRequest,
    entry: Option<AuditEntry>,
    wall: u64,
) -> Result<(), Error> {
    if let Some(entry) = &entry {
        store::add_audit(connection, entry).await?;
    }
    relayed::add_request(connection, new, wall).await
}
