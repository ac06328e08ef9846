//! Keeps one token from using up a replica's connections and event streams.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::extract::Request;
use parking_lot::Mutex;

use brigade_net::listener::{Owner, Slot};

use super::STREAMS_MAX;
use super::access::Caller;
use super::problems::{Kind, Problem};

/// Maximum number of open event streams and long polls for each token.
const SHARE_MAX: usize = STREAMS_MAX / 8;

/// The number of open event streams and long polls for each token that has any.
#[derive(Clone, Default)]
pub struct Shares(Arc<Mutex<BTreeMap<String, usize>>>);

/// One event stream or long poll. It is counted until this value is dropped.
pub struct Share {
    shares: Shares,
    token: String,
}

impl Shares {
    /// Counts a stream or poll against the caller's token. Returns None if the API requires no tokens.
    pub fn take(&self, caller: &Caller) -> Result<Option<Share>, Problem> {
        let Some(token) = identify_token(caller) else { return Ok(None) };
        let mut counts = self.0.lock();
        let count = counts.entry(token.clone()).or_default();
        if *count >= SHARE_MAX {
            let detail = format!("this token has {SHARE_MAX} open streams and polls: close some, or use another token");
            return Err(Problem::new(Kind::TooManyRequests, detail).retry_after(1));
        }
        *count += 1;
        Ok(Some(Share { shares: self.clone(), token }))
    }
}

impl Drop for Share {
    fn drop(&mut self) {
        let mut counts = self.shares.0.lock();
        if let Some((token, count @ 2..)) = counts.remove_entry(&self.token) {
            counts.insert(token, count - 1);
        }
    }
}

/// Counts the request's connection against the caller's token.
pub fn assign_connection(request: &Request, caller: &Caller) {
    if let Some((slot, token)) = request.extensions().get::<Slot>().zip(identify_token(caller)) {
        slot.assign_owner(Owner::Named(token));
    }
}

fn identify_token(caller: &Caller) -> Option<String> {
    match caller {
        Caller::Holder { token, .. } => Some(token.to_string()),
        // Token IDs contain no spaces, so no other token has this name.
        Caller::Configured => Some("configured admin".to_owned()),
        Caller::Unrestricted | Caller::Unknown => None,
    }
}
