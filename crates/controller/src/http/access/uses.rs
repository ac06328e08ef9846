//! Records when each token was last used, rounded down to the hour. This happens in the background, with at most one log entry per token
//! per hour.
//!
//! Only the leader proposes these entries, and it needs proof that the token was used. To provide this proof, a follower sends the leader a
//! small request that is authenticated with the same token.

use std::collections::BTreeMap;

use axum::http::header::{AUTHORIZATION, HeaderMap, HeaderValue};
use parking_lot::{Mutex, MutexGuard};

use brigade_host::clock::wall_ms;
use brigade_kitchen::people::access::hour_of;
use brigade_kitchen::{Command, Reply, TokenId};

use super::Caller;
use crate::http::state::Api;
use crate::http::state::peers::Call;

/// The hour in which each token was last used, as recorded by this replica. Includes updates that are still in flight. Revoked tokens are
/// removed, so the map stays small.
#[derive(Default)]
pub(crate) struct RecordedUses(Mutex<BTreeMap<TokenId, u64>>);

impl RecordedUses {
    /// Returns true if this hour has not been recorded yet. The caller must then record it.
    fn begin(&self, token: &TokenId, hour: u64) -> bool {
        self.lock().insert(token.clone(), hour) != Some(hour)
    }

    /// Reverts `begin` after a failure, so that the next use of the token is recorded.
    fn undo(&self, token: &TokenId) {
        self.lock().remove(token);
    }

    fn forget(&self, is_gone: impl Fn(&TokenId) -> bool) {
        self.lock().retain(|token, _| !is_gone(token));
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<TokenId, u64>> {
        self.0.lock()
    }
}

impl Api {
    /// Updates the token's last-used hour in the background, unless it is already current.
    pub(in crate::http) fn note_use(&self, caller: &Caller, headers: &HeaderMap) {
        let Caller::Holder { token, used_hour, .. } = caller else { return };
        let hour = hour_of(wall_ms());
        if *used_hour >= Some(hour) || !self.0.recorded_uses.begin(token, hour) {
            return;
        }
        let (api, token, authorization) = (self.clone(), token.clone(), headers.get(AUTHORIZATION).cloned());
        brigade_host::task::spawn_brief(async move {
            api.0.recorded_uses.forget(|token| api.node().with_kitchen(|kitchen| kitchen.token(token).is_none()));
            if !api.record_use(&token, hour, authorization).await {
                api.0.recorded_uses.undo(&token);
            }
        });
    }

    async fn record_use(&self, token: &TokenId, hour: u64, authorization: Option<HeaderValue>) -> bool {
        if self.node().is_leading() {
            // This log entry is internal bookkeeping that the caller did not request, so it is not audited.
            let recorded = self.node().propose(Command::NoteTokenUse { token: token.clone(), hour }, None).await;
            return recorded.is_ok_and(|recorded| !matches!(recorded.reply, Reply::Refused(_)));
        }
        let leader = self.node().leader().and_then(|leader| self.node().peers().remove_entry(&leader.node));
        let Some(((node, at), authorization)) = leader.zip(authorization) else { return false };
        let call = Call::get("/v1/access", HeaderMap::from_iter([(AUTHORIZATION, authorization)]));
        self.call_member((node, &at), call).await.is_ok_and(|response| response.status().is_success())
    }
}
