//! Extracts IDs, query parameters and JSON bodies from requests.
//!
//! Requests with unknown fields or parameters are rejected, so that misspelt names are not silently ignored.

use std::fmt::Display;
use std::str::FromStr;

use axum::body::Bytes;
use axum::extract::{FromRequest, FromRequestParts, RawPathParams, Request};
use axum::http::header::{AUTHORIZATION, CONTENT_TYPE};
use axum::http::request::Parts;
use axum::http::{HeaderMap, Uri};
use serde::de::DeserializeOwned;
use tokio::runtime::{Handle, RuntimeFlavor};
use tokio::task::block_in_place;

use brigade_api::json;

/// A document of up to this size is parsed too quickly to delay other tasks.
const QUICK_BYTES_MAX: usize = 8 << 10;

/// Tells a client what to do if its request has no `Idempotency-Key` header.
pub const SEND_KEY: &str =
    "send an idempotency-key header with an ID of your choice, and send the same ID when you retry";

/// Returns the value of the `Idempotency-Key` header, without quotes.
pub fn idempotency_key(headers: &HeaderMap) -> Option<&str> {
    Some(headers.get("idempotency-key")?.to_str().ok()?.trim().trim_matches('"'))
}

/// Reason why a request could not be parsed. Each API maps these errors to its own problem kinds.
#[derive(Debug, thiserror::Error)]
pub enum Fault {
    /// An ID in the path is invalid.
    #[error("{0}")]
    BadId(String),
    /// The query string is invalid.
    #[error("{0}")]
    BadQuery(String),
    /// The body is larger than the limit.
    #[error("{0}")]
    TooLarge(String),
    /// The request's content type is not JSON.
    #[error("send the header content-type: application/json")]
    NotDeclared,
    /// The body is not JSON.
    #[error("{0}")]
    Malformed(serde_json::Error),
    /// The body is valid JSON, but not an object.
    #[error("the body must be a JSON object")]
    NoObject,
    /// The body has an unknown field.
    #[error("{0}")]
    UnknownField(serde_json::Error),
    /// A field is missing or has an invalid value.
    #[error("{0}")]
    Invalid(serde_json::Error),
}

/// Parses the `{id}` in the path.
pub async fn id<T: FromStr<Err: Display>, S: Send + Sync>(parts: &mut Parts, state: &S) -> Result<T, Fault> {
    let params = RawPathParams::from_request_parts(parts, state).await;
    let params = params.map_err(|e| Fault::BadId(format!("the path is not UTF-8: {e}")))?;
    let text = params.iter().find(|(name, _)| *name == "id").map_or("", |(_, value)| value);
    text.parse().map_err(|e: T::Err| Fault::BadId(e.to_string()))
}

/// Parses the query string.
pub fn query<T: DeserializeOwned>(uri: &Uri) -> Result<T, Fault> {
    let query = axum::extract::Query::try_from_uri(uri).map_err(|error| {
        let cause = std::error::Error::source(&error).map_or(error.to_string(), ToString::to_string);
        Fault::BadQuery(cause)
    })?;
    Ok(query.0)
}

/// Reads the headers and the body of a request.
pub async fn body<S: Send + Sync>(mut request: Request, state: &S) -> Result<(HeaderMap, Bytes), Fault> {
    let headers = std::mem::take(request.headers_mut());
    let bytes = Bytes::from_request(request, state).await.map_err(|e| Fault::TooLarge(e.to_string()))?;
    Ok((headers, bytes))
}

/// Parses a JSON body. Returns the default value if the body is empty.
pub fn parse_json_or_default<T: DeserializeOwned + Default>(headers: &HeaderMap, bytes: &[u8]) -> Result<T, Fault> {
    if bytes.iter().all(u8::is_ascii_whitespace) { Ok(T::default()) } else { parse_json(headers, bytes) }
}

/// Parses a JSON body. The content type must be JSON, and the body must be an object without unknown fields.
pub fn parse_json<T: DeserializeOwned>(headers: &HeaderMap, bytes: &[u8]) -> Result<T, Fault> {
    if !is_json(headers) {
        return Err(Fault::NotDeclared);
    }
    let bytes = json::skip_mark(bytes);
    // Check explicitly that the body is an object. Without this check, serde would accept an array of field values in place of a struct,
    // and would report malformed JSON as a type error.
    if !bytes.trim_ascii_start().starts_with(b"{") {
        return Err(match serde_json::from_slice::<serde::de::IgnoredAny>(bytes) {
            Ok(_) => Fault::NoObject,
            Err(error) => Fault::Malformed(error),
        });
    }
    run_parser(bytes, || json::parse(bytes)).map_err(classify_error)
}

/// Before the work on a large document, gives this thread's other tasks to a new one. A few such documents would otherwise occupy every
/// thread of the runtime, and orders and heartbeats would wait.
fn run_parser<T>(bytes: &[u8], work: impl FnOnce() -> T) -> T {
    let is_shared =
        || Handle::try_current().is_ok_and(|runtime| runtime.runtime_flavor() == RuntimeFlavor::MultiThread);
    if bytes.len() <= QUICK_BYTES_MAX || !is_shared() {
        return work();
    }
    // The erased type lets all callers share one copy of the runtime's code.
    let mut result = None;
    block_in_place(Box::new(|| result = Some(work())) as Box<dyn FnOnce()>);
    result.expect("the work has run")
}

fn classify_error(error: serde_json::Error) -> Fault {
    match error.is_data() {
        true if json::is_unknown_field(&error) => Fault::UnknownField(error),
        true => Fault::Invalid(error),
        false => Fault::Malformed(error),
    }
}

/// Like `parse_json`, but `edit` may first change the object's fields. It returns true if it has done so.
pub fn parse_edited_json<T: DeserializeOwned>(
    headers: &HeaderMap,
    bytes: &[u8],
    edit: impl FnOnce(&mut serde_json::Map<String, serde_json::Value>) -> bool,
) -> Result<T, Fault> {
    run_parser(bytes, || {
        let mut fields = parse_json(headers, bytes)?;
        if edit(&mut fields) {
            json::convert_edited(fields.into(), bytes).map_err(classify_error)
        } else {
            drop(fields);
            parse_json(headers, bytes)
        }
    })
}

fn is_json(headers: &HeaderMap) -> bool {
    let value = headers.get(CONTENT_TYPE).and_then(|v| v.to_str().ok()).unwrap_or_default();
    let essence = value.split(';').next().unwrap_or_default().trim().to_ascii_lowercase();
    essence == "application/json" || (essence.starts_with("application/") && essence.ends_with("+json"))
}

/// Parses the `Last-Event-ID` header, which specifies where to resume the event stream. The `what` parameter describes a valid ID, and is
/// used in the error message.
pub fn last_event_id(headers: &HeaderMap, what: &str) -> Result<Option<u64>, Fault> {
    let Some(id) = headers.get("last-event-id") else { return Ok(None) };
    let number = id.to_str().ok().and_then(|id| id.parse().ok());
    number.map(Some).ok_or_else(|| Fault::BadQuery(format!("last-event-id must be the ID of a message: {what}")))
}

/// Returns the requested page size, or `usual` if the request does not specify one.
pub fn page_limit(asked: Option<usize>, usual: usize, max: usize) -> Result<usize, Fault> {
    let limit = asked.unwrap_or(usual);
    if (1..=max).contains(&limit) {
        Ok(limit)
    } else {
        Err(Fault::BadQuery(format!("limit must be between 1 and {max}")))
    }
}

/// Defines the request extractors for an API. An extractor that rejects a request returns the `Problem` type defined by `problems!`.
#[macro_export]
macro_rules! extractors {
    () => {
        impl From<$crate::Fault> for Problem {
            fn from(fault: $crate::Fault) -> Self {
                let kind = match &fault {
                    $crate::Fault::BadId(_) => Kind::BadId,
                    $crate::Fault::BadQuery(_) => Kind::BadQuery,
                    $crate::Fault::TooLarge(_) => Kind::TooLarge,
                    $crate::Fault::NotDeclared => Kind::UnsupportedMediaType,
                    $crate::Fault::Malformed(_) => Kind::MalformedJson,
                    $crate::Fault::UnknownField(_) => Kind::UnknownField,
                    $crate::Fault::NoObject | $crate::Fault::Invalid(_) => Kind::Invalid,
                };
                Self::new(kind, fault)
            }
        }

        /// The `{id}` in the path.
        pub struct Id<T>(pub T);

        impl<S: Send + Sync, T: std::str::FromStr<Err: std::fmt::Display>> axum::extract::FromRequestParts<S>
            for Id<T>
        {
            type Rejection = Problem;

            async fn from_request_parts(parts: &mut axum::http::request::Parts, state: &S) -> Result<Self, Problem> {
                Ok(Self($crate::extract::id(parts, state).await?))
            }
        }

        /// The query string.
        pub struct Query<T>(pub T);

        impl<S: Send + Sync, T: serde::de::DeserializeOwned> axum::extract::FromRequestParts<S> for Query<T> {
            type Rejection = Problem;

            async fn from_request_parts(parts: &mut axum::http::request::Parts, _: &S) -> Result<Self, Problem> {
                Ok(Self($crate::extract::query(&parts.uri)?))
            }
        }

        /// A JSON body.
        pub struct Json<T>(pub T);

        impl<S: Send + Sync, T: serde::de::DeserializeOwned> axum::extract::FromRequest<S> for Json<T> {
            type Rejection = Problem;

            async fn from_request(request: axum::extract::Request, state: &S) -> Result<Self, Problem> {
                let (headers, bytes) = $crate::extract::body(request, state).await?;
                Ok(Self($crate::extract::parse_json(&headers, &bytes)?))
            }
        }

        /// An optional JSON body.
        pub struct MaybeJson<T>(pub T);

        impl<S: Send + Sync, T: serde::de::DeserializeOwned + Default> axum::extract::FromRequest<S> for MaybeJson<T> {
            type Rejection = Problem;

            async fn from_request(request: axum::extract::Request, state: &S) -> Result<Self, Problem> {
                let (headers, bytes) = $crate::extract::body(request, state).await?;
                Ok(Self($crate::extract::parse_json_or_default(&headers, &bytes)?))
            }
        }
    };
}

/// Returns the token from `Authorization: Bearer TOKEN`. None if the header is missing or occurs more than once.
pub fn bearer(headers: &HeaderMap) -> Option<&str> {
    let mut values = headers.get_all(AUTHORIZATION).iter();
    let (value, None) = (values.next()?, values.next()) else { return None };
    let (scheme, token) = value.to_str().ok()?.split_once(' ')?;
    Some(token.trim()).filter(|token| scheme.eq_ignore_ascii_case("bearer") && !token.is_empty())
}
