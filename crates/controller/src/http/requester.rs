//! Identifies who requested a change, and why, for the audit log (`kitchen::audit`).
//!
//! The token proves the caller's identity. Callers can also give a person's name and a reason, either in the body or in two headers.
//! Neither is verified.

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderName, HeaderValue};

use brigade_kitchen::AuditContext;
use brigade_kitchen::text::clean_line;

use super::access::Caller;
use super::extract::check_text;
use super::problems::Problem;

pub(crate) use brigade_api::kitchen::audit::Word;

/// Header with the name of the person making the request. The name is not verified.
pub(crate) const ACTOR_HEADER: HeaderName = HeaderName::from_static("brigade-actor");
/// Header with the reason for the request.
pub(crate) const REASON_HEADER: HeaderName = HeaderName::from_static("brigade-reason");

/// Maximum length of the actor's name, in characters.
pub(crate) const ACTOR_LENGTH_MAX: usize = 100;
/// Maximum length of the reason, in characters.
pub(crate) const REASON_LENGTH_MAX: usize = 200;

/// The caller that sent a write request, together with the name and reason given in the request headers.
#[derive(Clone, Debug)]
pub(crate) struct Requester {
    caller: Caller,
    word: Word,
}

impl<S: Send + Sync> FromRequestParts<S> for Requester {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, Problem> {
        let caller = Caller::from_request_parts(parts, state).await?;
        let header = |name| text_of(&parts.headers, &name);
        let word = Word { actor: header(ACTOR_HEADER), reason: header(REASON_HEADER) };
        // Check the length of the headers now, before the handler changes anything.
        let requester = Self::new(caller, word);
        requester.audit_context(&Word::default()).map(|_| requester)
    }
}

impl Requester {
    pub(crate) fn new(caller: Caller, word: Word) -> Self {
        Self { caller, word }
    }

    /// Builds the audit context from the name and reason in the headers.
    pub(crate) fn context_from_headers(&self) -> Result<AuditContext, Problem> {
        self.audit_context(&Word::default())
    }

    /// Builds the audit context from the name and reason in the body, falling back to the headers.
    pub(crate) fn audit_context(&self, said: &Word) -> Result<AuditContext, Problem> {
        let said_or = |said: &Option<String>, header: &Option<String>| {
            said.clone().filter(|said| !said.trim().is_empty()).or_else(|| header.clone())
        };
        let actor = said_or(&said.actor, &self.word.actor);
        let actor = actor.map(|actor| check_text("actor", clean_line(&actor), ACTOR_LENGTH_MAX)).transpose()?;
        let reason = said_or(&said.reason, &self.word.reason).unwrap_or_default();
        Ok(AuditContext {
            actor: self.caller.actor(actor.as_deref()),
            role: self.caller.token_role(),
            reason: check_text("reason", clean_line(&reason), REASON_LENGTH_MAX)?,
            ..AuditContext::default()
        })
    }
}

/// Decodes a header as UTF-8, or as Latin-1 if it is not valid UTF-8.
fn text_of(headers: &HeaderMap, name: &HeaderName) -> Option<String> {
    let latin = |value: &HeaderValue| value.as_bytes().iter().map(|b| char::from(*b)).collect();
    let text = |value: &HeaderValue| std::str::from_utf8(value.as_bytes()).map_or_else(|_| latin(value), str::to_owned);
    headers.get(name).map(text).filter(|text| !text.trim().is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn requester(headers: &[(HeaderName, &[u8])]) -> Result<Requester, Problem> {
        let mut request = axum::http::Request::builder().extension(Caller::Configured);
        for (name, value) in headers {
            request = request.header(name, *value);
        }
        let (mut parts, ()) = request.body(()).unwrap().into_parts();
        futures::executor::block_on(Requester::from_request_parts(&mut parts, &()))
    }

    fn word(actor: &str, reason: &str) -> Word {
        Word { actor: Some(actor.to_owned()), reason: Some(reason.to_owned()) }
    }

    #[test]
    fn audit_data_in_body_overrides_headers() {
        let requester = requester(&[(ACTOR_HEADER, "jürgen".as_bytes()), (REASON_HEADER, b"caf\xe9")]).unwrap();
        let (of_headers, of_body) =
            (requester.context_from_headers().unwrap(), requester.audit_context(&word("ann", "cleaning")).unwrap());
        assert_eq!((&*of_headers.actor, &*of_headers.reason), ("admin: jürgen", "café"));
        assert_eq!((&*of_body.actor, &*of_body.reason), ("admin: ann", "cleaning"));
        assert_eq!(
            requester.audit_context(&word(" ", "")).unwrap(),
            of_headers,
            "blank fields in the body do not override the headers"
        );
    }

    #[test]
    fn overlong_reason_is_rejected() {
        let long = "x".repeat(201);
        assert!(requester(&[(REASON_HEADER, long.as_bytes())]).is_err());
        assert!(requester(&[]).unwrap().audit_context(&word("ann", &long)).is_err());
        assert!(requester(&[(ACTOR_HEADER, &long.as_bytes()[..100])]).is_ok());
    }
}
