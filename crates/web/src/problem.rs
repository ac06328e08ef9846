//! Problem documents (RFC 9457), and the macro that defines the problem kinds of an API.

use std::fmt::Debug;

use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use serde::Serialize;
use serde_json::{Map, Value, json};

/// Prefix of all problem types.
pub const TYPE_PREFIX: &str = "urn:brigade:problem:";

/// The problem kinds of an API. Implemented by `problems!`.
pub trait ProblemKind: Copy + Debug + PartialEq + Serialize + 'static {
    /// All kinds.
    const ALL: &'static [Self];

    /// Returns the HTTP status, the suffix of the problem type, and the title.
    fn spec(self) -> (u16, &'static str, &'static str);

    /// Returns a description of when the problem occurs.
    fn when(self) -> &'static str;
}

#[derive(Clone, Debug)]
pub struct Document<K> {
    pub kind: K,
    /// Human-readable explanation of what is wrong with the request and how to fix it.
    pub detail: String,
    /// Extension members of the problem document.
    pub fields: Map<String, Value>,
    /// Additional response headers.
    pub headers: HeaderMap,
}

impl<K: ProblemKind> Document<K> {
    /// Creates a problem document without extension members. If the status is 503, a `Retry-After` header asks the client to wait for one
    /// second.
    pub fn new(kind: K, detail: String) -> Self {
        let mut headers = HeaderMap::new();
        if kind.spec().0 == 503 {
            headers.insert(header::RETRY_AFTER, HeaderValue::from_static("1"));
        }
        Self { kind, detail, fields: Map::new(), headers }
    }
}

impl<K: ProblemKind> IntoResponse for Document<K> {
    fn into_response(self) -> Response {
        let (status, word, title) = self.kind.spec();
        let mut body = json!({ "type": format!("{TYPE_PREFIX}{word}"), "title": title, "status": status });
        body["detail"] = self.detail.into();
        for (name, value) in self.fields {
            body[name] = value;
        }
        let status = StatusCode::from_u16(status).expect("every problem kind has a valid status code");
        let mut response = (status, self.headers, body.to_string()).into_response();
        let headers = response.headers_mut();
        headers.insert(header::CONTENT_TYPE, HeaderValue::from_static("application/problem+json"));
        headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
        response
    }
}

/// Defines two types for an API: `Kind`, which lists its problem kinds, and `Problem`, which is the error type of its handlers. Each kind
/// has a status, a type suffix and a title. Each kind's doc comment describes when the problem occurs, and is included in the OpenAPI
/// description.
#[macro_export]
macro_rules! problems {
    ($(#[doc = $when:literal] $name:ident = $status:literal $word:literal $title:literal,)*) => {
        /// The problem kinds of this API. Their `type` URIs are stable.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum Kind { $(#[doc = $when] $name,)* }

        impl $crate::ProblemKind for Kind {
            const ALL: &'static [Self] = &[$(Self::$name,)*];

            fn spec(self) -> (u16, &'static str, &'static str) {
                match self { $(Self::$name => ($status, $word, $title),)* }
            }

            fn when(self) -> &'static str {
                match self { $(Self::$name => $when.trim_ascii_start(),)* }
            }
        }

        impl serde::Serialize for Kind {
            fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                serializer.serialize_str($crate::ProblemKind::spec(*self).1)
            }
        }

        /// A problem document, used as the error type of handlers.
        #[derive(Clone, Debug)]
        pub struct Problem(Box<$crate::Document<Kind>>);

        impl Problem {
            /// Creates a problem of this kind. `detail` tells the client what to do.
            pub fn new(kind: Kind, detail: impl std::fmt::Display) -> Self {
                Self(Box::new($crate::Document::new(kind, detail.to_string())))
            }

            /// Adds an extension member to the problem document.
            pub fn with(mut self, name: &str, value: impl Into<serde_json::Value>) -> Self {
                self.0.fields.insert(name.to_owned(), value.into());
                self
            }

            /// Adds a response header.
            pub fn with_header(mut self, name: axum::http::HeaderName, value: impl Into<axum::http::HeaderValue>) -> Self {
                self.0.headers.insert(name, value.into());
                self
            }

            /// Warns that a refused edit has not stored its allergy either. After a server error, the outcome may be unknown.
            #[allow(dead_code, reason = "not every API has orders")]
            pub(crate) fn warn_of_lost_allergy(mut self, has_allergy: bool) -> Self {
                if has_allergy && $crate::ProblemKind::spec(self.0.kind).0 < 500 {
                    self.0.detail += ". The allergy in this request was NOT recorded: send it without the other changes";
                }
                self
            }

            /// Sets the `Retry-After` header.
            pub fn retry_after(self, seconds: u32) -> Self {
                self.with_header(axum::http::header::RETRY_AFTER, seconds)
            }
        }

        impl axum::response::IntoResponse for Problem {
            fn into_response(self) -> axum::response::Response {
                let kind = self.0.kind;
                let mut response = self.0.into_response();
                response.extensions_mut().insert(kind);
                response
            }
        }
    };
}
