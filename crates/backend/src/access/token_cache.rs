//! Remembers the tokens of kitchens, so that a long poll needs no database. Other tokens are never cached.
//!
//! A revocation clears the cache at once on its own instance, and through the feed on the others. While the feed is not current, the cache
//! is not used.

use std::collections::HashMap;

use parking_lot::Mutex;

use brigade_protocol::Millis;

use crate::core::Core;
use crate::store::{Error, Role, TokenRow};

/// A token is read again after this long at the latest, in case the feed has skipped its revocation.
const KEEP_MS: Millis = 600_000;

#[derive(Default)]
pub(crate) struct TokenCache(Mutex<Cached>);

#[derive(Default)]
struct Cached {
    /// Tokens by hash, with the time until which they are kept.
    tokens: HashMap<String, (TokenRow, Millis)>,
    /// Keeps a read that began before a revocation from filling the cache after it.
    revocations: u64,
}

impl TokenCache {
    /// Forgets the tokens of one holder, or all.
    pub(crate) fn forget(&self, name: Option<&str>) {
        let mut cached = self.0.lock();
        cached.tokens.retain(|_, (token, _)| name.is_some_and(|name| name != token.holder.name));
        cached.revocations += 1;
    }

    pub(crate) async fn find(&self, core: &Core, hash: &str, is_feed_current: bool) -> Result<Option<TokenRow>, Error> {
        let (cache, now_ms) = (&self.0, core.now().ms);
        if core.options().serverless || !is_feed_current {
            return Box::pin(core.store().token(hash)).await;
        }
        if let Some((token, _)) = cache.lock().tokens.get(hash).filter(|(_, until_ms)| now_ms < *until_ms) {
            return Ok(Some(token.clone()));
        }
        let revocations = cache.lock().revocations;
        let found = Box::pin(core.store().token(hash)).await?;
        let mut cached = cache.lock();
        // An invitation expires, and is used up without a revocation.
        let is_lasting = |token: &&TokenRow| token.holder.role == Role::Kitchen && token.life_ms.is_none();
        if let Some(token) = found.as_ref().filter(is_lasting).filter(|_| cached.revocations == revocations) {
            // A use is recorded only when the token is read, and at random times. Otherwise, all kitchens would write on the hour.
            let token = TokenRow { used_hour: Some(u64::MAX), ..token.clone() };
            cached.tokens.insert(hash.to_owned(), (token, now_ms + rand::random_range(KEEP_MS / 2..KEEP_MS)));
        }
        Ok(found)
    }
}
