//! API representation of tokens (without their secrets) and of the caller's permissions.

use serde::Serialize;
use utoipa::ToSchema;

use crate::http::access::{Caller, is_first_token, list_rules};
use brigade_kitchen::Token;

use super::time::rfc3339;
use super::words::TokenRoleWord;

brigade_api::define_token_views!();

impl TokenView {
    /// Builds the view of a token. `wall` is the current wall-clock time in milliseconds.
    pub fn of(token: &Token, wall: u64) -> Self {
        Self {
            id: token.new.id.to_string(),
            name: token.new.name.clone(),
            role: token.new.role.as_str(),
            root: token.is_root || is_first_token(token),
            added_at: rfc3339(token.added_wall),
            added_by: token.added_by.clone(),
            ends_at: token.ends_wall().map(rfc3339),
            ended: token.ends_wall().is_some_and(|ends| ends <= wall),
            last_used: token.used_hour.map(|hour| rfc3339(hour.saturating_mul(3_600_000))),
        }
    }
}

/// Omits the secret.
impl std::fmt::Debug for AddedView {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "AddedView({:?})", self.kept)
    }
}

impl AccessView {
    pub fn of(caller: &Caller, open: bool) -> Self {
        let role = caller.role();
        let rules = list_rules().filter(|(_, _, who)| caller.is_permitted_by(*who));
        let ends_wall = match caller {
            Caller::Holder { ends_wall, .. } => *ends_wall,
            Caller::Unrestricted | Caller::Unknown | Caller::Configured => None,
        };
        Self {
            open,
            name: caller.name().map(ToOwned::to_owned),
            role: role.map(|role| role.as_str()),
            ends_at: ends_wall.map(rfc3339),
            may: rules.map(|(method, path, _)| format!("{method} {path}")).collect(),
        }
    }
}
