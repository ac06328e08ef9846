//! Prevents a single token from using up all of a replica's connections and event streams.

use axum::extract::Request;

use brigade_net::listener::{Owner, Slot};
use brigade_web::shares::{Place, Shares};

use super::STREAMS_MAX;
use crate::http::access::Caller;
use crate::http::problems::{Kind, Problem};

/// Maximum number of open event streams and long polls for each token.
pub(crate) const SHARE_MAX: usize = STREAMS_MAX / 8;

/// Counts a stream or poll towards the limit for the caller's token. Returns None if the API requires no tokens.
pub(crate) fn take(shares: &Shares, caller: &Caller) -> Result<Option<Place>, Problem> {
    let exhausted = || {
        let detail = format!("this token has {SHARE_MAX} open streams and polls: close some, or use another token");
        Problem::new(Kind::TooManyRequests, detail).retry_after(1)
    };
    identify_token(caller).map(|token| shares.take(token).ok_or_else(exhausted)).transpose()
}

/// Counts the request's connection towards the limit for the caller's token.
pub(crate) fn assign_connection(request: &Request, caller: &Caller) {
    if let Some((slot, token)) = request.extensions().get::<Slot>().zip(identify_token(caller)) {
        slot.assign_owner(Owner::Named(token));
    }
}

fn identify_token(caller: &Caller) -> Option<String> {
    match caller {
        Caller::Holder { token, .. } => Some(token.to_string()),
        // Token IDs can't contain spaces, so this name can't collide with a token ID.
        Caller::Configured => Some("configured admin".to_owned()),
        Caller::Unrestricted | Caller::Unknown | Caller::HeadOffice { .. } => None,
    }
}
