//! Identifies a caller that has an invitation's secret instead of a token. The kitchen itself decides whether the invitation is still open,
//! so that it records the refusal, and the caller learns the reason.

use axum::extract::FromRequestParts;
use axum::http::HeaderMap;
use axum::http::request::Parts;

use brigade_kitchen::TokenId;
use brigade_web::access::{Credential, Denial};
use brigade_web::bearer;
use brigade_web::invitation::Code;

use super::token;
use crate::http::problems::Problem;
use crate::http::state::Api;

/// A caller that knows the secret of the invitation with this ID.
pub(crate) struct Invited(pub TokenId);

impl Api {
    pub(in crate::http) fn find_invitation(&self, headers: &HeaderMap) -> Option<Invited> {
        let given = bearer(headers)?;
        let hash =
            given.parse().map_or_else(|_| token::hash(given), |code: Code| token::hash(&code.secret.to_string()));
        self.node().with_kitchen(|kitchen| {
            let matching = kitchen.enrolment().invitations().filter(|known| token::is_same(&known.new.hash, &hash));
            matching.last().map(|known| Invited(known.new.id.clone()))
        })
    }
}

impl Credential for Invited {
    fn id(&self) -> Option<&str> {
        Some(self.0.as_str())
    }

    fn ends_wall(&self) -> Option<u64> {
        None
    }
}

impl FromRequestParts<Api> for Invited {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, api: &Api) -> Result<Self, Problem> {
        api.find_invitation(&parts.headers).ok_or_else(|| Denial::Unauthenticated.into())
    }
}
