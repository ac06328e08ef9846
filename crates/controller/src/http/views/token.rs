//! API representation of tokens (without their secrets) and of the caller's permissions.

use crate::http::access::{Caller, is_first_token, list_rules};
use brigade_kitchen::Token;

use super::time::rfc3339;

pub use brigade_api::kitchen::token::{AccessView, AddedView, TokenView};

/// Builds the view of a token. `wall` is the current wall-clock time in milliseconds.
pub fn describe_token(token: &Token, wall: u64) -> TokenView {
    TokenView {
        id: token.new.id.to_string(),
        name: token.new.name.clone(),
        role: token.new.role.as_str().to_owned(),
        root: token.is_root || is_first_token(token),
        added_at: rfc3339(token.added_wall),
        added_by: token.added_by.clone(),
        ends_at: token.ends_wall().map(rfc3339),
        ended: token.ends_wall().is_some_and(|ends| ends <= wall),
        suspended: token.is_suspended,
        last_used: token.used_hour.map(|hour| rfc3339(hour.saturating_mul(3_600_000))),
    }
}

pub(crate) fn describe_access(caller: &Caller, open: bool) -> AccessView {
    let role = caller.role();
    let rules = list_rules().filter(|(_, _, who)| caller.is_permitted_by(*who));
    let ends_wall = match caller {
        Caller::Holder { ends_wall, .. } => *ends_wall,
        Caller::Unrestricted | Caller::Unknown | Caller::Configured | Caller::HeadOffice { .. } => None,
    };
    AccessView {
        open,
        name: caller.name().map(ToOwned::to_owned),
        role: role.map(|role| role.as_str().to_owned()),
        ends_at: ends_wall.map(rfc3339),
        may: rules.map(|(method, path, _)| format!("{method} {path}")).collect(),
    }
}
