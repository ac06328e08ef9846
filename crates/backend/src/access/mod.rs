//! Identifies callers and tracks their usage against per-token limits. Only the tokens of kitchens are cached (`token_cache`), so any
//! other revocation takes effect on all instances at once.

pub(crate) mod invitations;
pub(crate) mod token_cache;
pub(crate) mod tokens;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use brigade_host::clock::wall_ms;
use brigade_protocol::Id;
use brigade_web::access::{Bucket, Credential, Gate, Limiter, token};

use super::store::{self, Error, Holder, OrderRow, Role, TokenRow};
use crate::options::Options;
use brigade_web::guest::Signer;
use brigade_web::shares::Shares;
use tokens::Tokens;

/// Name given to callers that authenticate with `operator_token`.
const CONFIGURED_OPERATOR: &str = "operator";
/// Limits how many refused requests are recorded for each token: a burst of 60, then one per minute. Otherwise, a single token could fill
/// the disk.
const REFUSALS: Bucket = Bucket { per_s_milli: 17, burst: 60 };
/// Maximum number of concurrent long-poll (`exchange`) requests per kitchen. A kitchen needs only one, but its former leaders may have left
/// connections open.
const EXCHANGES_MAX: usize = 16;
pub(crate) const HOUR_MS: u64 = 3_600_000;

/// A caller that has presented a known token.
#[derive(Clone, Debug)]
pub(crate) struct Caller {
    pub holder: Holder,
    /// The token's database row. None if the caller used `operator_token` from the configuration, or a signature.
    token: Option<TokenRow>,
    /// Stands in for the token's ID if the caller has signed its request. It contains a space, unlike any token's ID.
    signer_id: Option<String>,
    is_weak: bool,
    is_root: bool,
    /// The kitchens of the group to which the token is limited. None if it is not limited.
    kitchens: Option<Arc<BTreeSet<Id>>>,
}

impl Credential for Caller {
    fn id(&self) -> Option<&str> {
        self.token.as_ref().map(|token| token.id.as_str()).or(self.signer_id.as_deref())
    }

    fn ends_wall(&self) -> Option<u64> {
        self.token.as_ref().and_then(TokenRow::ends_wall)
    }

    fn is_weak(&self) -> bool {
        self.is_weak
    }
}

impl Caller {
    /// Returns a shop that has signed a platform's webhook. It owns the same orders as a client's token with that name.
    pub(crate) fn of_signature(name: String) -> Self {
        let signer_id = Some(format!("signature {name}"));
        Self {
            holder: Holder { role: Role::Client, name },
            token: None,
            signer_id,
            is_weak: false,
            is_root: false,
            kitchens: None,
        }
    }

    /// Returns the key that identifies the token in `Limits`. This is the token's ID, or the empty string for the token from the
    /// configuration. A token ID is never empty, so the keys can't collide.
    pub(crate) fn key(&self) -> String {
        self.id().unwrap_or_default().to_owned()
    }

    /// Returns true if the caller used `operator_token` from the configuration. While none is configured, the operator tokens from release
    /// 0.1.0 take its place.
    pub(crate) fn is_root(&self) -> bool {
        self.is_root
    }

    /// Returns the group of kitchens to which the token is limited.
    pub(crate) fn group(&self) -> Option<&Id> {
        self.token.as_ref()?.group.as_ref()
    }

    /// Returns false if the token is limited to a group that this kitchen is not in.
    pub(crate) fn covers(&self, kitchen: &Id) -> bool {
        self.kitchens.as_ref().is_none_or(|kitchens| kitchens.contains(kitchen))
    }

    /// Returns true if the caller may read and change this order.
    pub(crate) fn may_see(&self, order: &OrderRow) -> bool {
        let kitchen = order.standing.kitchen.as_ref().or(order.returned_by.as_ref());
        let is_covered = self.kitchens.is_none() || kitchen.is_some_and(|kitchen| self.covers(kitchen));
        order.client == self.holder.owner() || (self.holder.scope().is_none() && is_covered)
    }

    /// Caps `wait` at the token's remaining lifetime.
    pub(crate) fn limit_wait(&self, wait: Duration) -> Duration {
        self.ends_wall().map_or(wait, |ends| wait.min(Duration::from_millis(ends.saturating_sub(wall_ms()))))
    }
}

/// The limits that this instance enforces.
pub(crate) struct Limits {
    pub gate: Gate,
    pub refusals: Limiter<String>,
    pub streams: Shares,
    pub polls: Shares,
    pub exchanges: Shares,
    pub budget: brigade_web::budget::Budget,
}

impl Limits {
    pub(crate) fn new(options: &Options) -> Self {
        Self {
            gate: Gate::new(options.requests_per_s, options.failures_per_min),
            refusals: Limiter::new(REFUSALS),
            streams: Shares::new(options.streams_per_token),
            polls: Shares::new(options.streams_per_token),
            exchanges: Shares::new(EXCHANGES_MAX),
            budget: brigade_web::budget::Budget::default(),
        }
    }
}

impl Tokens {
    async fn find_token(&self, hash: &str) -> Result<Option<TokenRow>, Error> {
        let found = self.kitchen_tokens.find(&self.core, hash, self.feed.is_feed_current()).await?;
        Ok(found.filter(|row| !row.is_suspended))
    }

    /// Returns the caller that owns the token, or None if the token is unknown. Does not check whether the token has expired.
    pub(crate) async fn identify(&self, secret: &str) -> Result<Option<Caller>, Error> {
        let hash = token::hash(secret);
        // Always query the database first, so that the response time does not reveal whether the configured token was guessed correctly.
        let stored = self.find_token(&hash).await?;
        if self.core.options().operator_token.as_ref().is_some_and(|own| token::is_same(&token::hash(own), &hash)) {
            let holder = Holder { role: Role::Operator, name: CONFIGURED_OPERATOR.to_owned() };
            return Ok(Some(Caller {
                holder,
                token: None,
                signer_id: None,
                is_weak: self.core.options().has_weak_token(),
                is_root: true,
                kitchens: None,
            }));
        }
        let Some(row) = stored else { return Ok(None) };
        let kitchens = match &row.group {
            Some(group) => Some(Arc::new(Box::pin(self.core.store().members(group)).await?)),
            None => None,
        };
        let is_root = self.core.options().operator_token.is_none() && row.is_founding_operator();
        Ok(Some(Caller {
            holder: row.holder.clone(),
            token: Some(row),
            signer_id: None,
            is_weak: false,
            is_root,
            kitchens,
        }))
    }

    /// Deletes the copy of `operator_token` that release 0.1.0 stored, so that the token is valid only while it is configured.
    pub(crate) async fn forget_configured_token(&self) -> Result<(), Error> {
        let Some(hash) = self.core.options().operator_token.as_deref().map(token::hash) else { return Ok(()) };
        if !self.core.store().token(&hash).await?.is_some_and(|row| row.is_founding_operator()) {
            return Ok(());
        }
        self.core.store().write(move |c| Box::pin(async move { store::remove_token(c, &hash).await })).await
    }

    /// Returns false if the caller's token has expired or been revoked.
    pub(crate) async fn is_still_valid(&self, caller: &Caller) -> Result<bool, Error> {
        let Some(token) = &caller.token else { return Ok(true) };
        Ok(caller.is_unexpired(wall_ms()) && self.find_token(&token.hash).await?.is_some())
    }

    /// Looks up the token that is used to sign guest links. `key` is the value of `Caller::key`. Returns None if the token is unknown,
    /// expired or weak. A weak token must not be used for signing, because anyone with a link could brute-force the token offline.
    pub(crate) async fn find_signer(&self, key: &str) -> Result<Option<Signer>, Error> {
        let hash = if key.is_empty() {
            self.core
                .options()
                .operator_token
                .as_deref()
                .filter(|_| !self.core.options().has_weak_token())
                .map(token::hash)
        } else {
            let row = self.core.store().token_by_id(key).await?;
            row.filter(|row| !row.is_suspended && row.ends_wall().is_none_or(|ends| wall_ms() < ends))
                .map(|row| row.hash)
        };
        Ok(hash.map(|hash| Signer { id: key.to_owned(), hash }))
    }

    /// Records the current hour as the time of the token's last use, unless that hour is already stored. A kitchen's first use ends the code
    /// with which it has connected. If the write fails, the request is not affected.
    pub(crate) async fn record_use(&self, caller: &Caller) {
        let hour = wall_ms() / HOUR_MS;
        let Some(token) = caller.token.as_ref().filter(|token| token.used_hour < Some(hour)) else { return };
        let hash = token.hash.clone();
        let is_new_kitchen = token.holder.role == Role::Kitchen && token.used_hour.is_none();
        let spent_code = is_new_kitchen.then(|| invitations::name_claimant(&token.holder.name));
        let written = self.core.store().write(move |c| {
            Box::pin(async move {
                if let Some(holder) = &spent_code {
                    store::remove_tokens(c, holder).await?;
                }
                store::record_use(c, &hash, hour).await
            })
        });
        if let Err(error) = Box::pin(written).await {
            tracing::debug!(%error, "Failed to record the use of token {}: {error}", token.id);
        }
    }
}
