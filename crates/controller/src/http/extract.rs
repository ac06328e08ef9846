//! Extracts IDs, query parameters and JSON bodies from requests. If the input is invalid, the response is a problem document.
//!
//! Unknown fields are rejected, so that a misspelt option is not silently ignored.

use std::str::FromStr;

use axum::http::HeaderMap;
use serde::Deserialize;
use utoipa::{IntoParams, ToSchema};

use brigade_kitchen::ids::{BadId, is_dot_segment};
use brigade_kitchen::text::refuse_controls;
use brigade_web::extract::{SEND_KEY, idempotency_key};

use super::problems::{Kind, Problem};

brigade_web::extractors!();

/// The ID of an existing object, such as a token to revoke or an order to cancel. Earlier releases accepted `.` and `..` as IDs. HTTP
/// clients strip `.` and `..` from URL paths, so these two IDs must be written as `~.` and `~..`.
pub(crate) struct Existing<T>(pub T);

impl<T: FromStr<Err = BadId> + TryFrom<String, Error = BadId>> FromStr for Existing<T> {
    type Err = BadId;

    fn from_str(text: &str) -> Result<Self, BadId> {
        match text.strip_prefix('~').filter(|id| is_dot_segment(id)) {
            Some(id) => T::try_from(id.to_owned()).map(Self),
            None => text.parse().map(Self),
        }
    }
}

/// The pizza ID path parameter, as documented in the OpenAPI description.
#[derive(IntoParams)]
#[into_params(parameter_in = Path)]
#[expect(dead_code, reason = "only used in the OpenAPI description")]
pub(crate) struct PizzaPath {
    /// Pizza ID: order number, item and generation.
    #[param(pattern = r"^(0|[1-9]\d{0,18})\.(0|[1-9]\d{0,3})\.(0|[1-9]\d{0,3})$", example = "17.2.0")]
    id: String,
}

/// Whether a read must be up to date.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Consistency {
    /// The response reflects every write that any replica had acknowledged before the request was made.
    #[default]
    Linearizable,
    /// The replica responds immediately from its local state, which may be out of date.
    Stale,
}

/// Query parameters for read requests whose only parameter is `consistency`.
#[derive(Clone, Copy, Debug, Default, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct Plain {
    /// `linearizable` includes every change that was confirmed before the request. `stale` is faster, but the response may be out of date. Default:
    /// `linearizable`.
    #[serde(default)]
    #[param(inline)]
    pub consistency: Consistency,
}

/// Returns the ID from the `Idempotency-Key` header. `what` names the kind of object being created, and is used in the error message.
pub(crate) fn key_of<T: FromStr<Err: std::fmt::Display>>(headers: &HeaderMap, what: &str) -> Result<T, Problem> {
    let missing = || Problem::new(Kind::MissingIdempotencyKey, format!("{SEND_KEY}. It becomes the ID of the {what}"));
    let key = idempotency_key(headers).ok_or_else(missing)?;
    key.parse().map_err(|e: T::Err| Problem::new(Kind::BadId, e))
}

/// Validates text for the audit log and returns it unchanged. The text must fit the length limit and must not contain control characters.
pub(crate) fn check_text(name: &str, text: String, characters_max: usize) -> Result<String, Problem> {
    refuse_controls(name, &text).map_err(|why| Problem::new(Kind::Invalid, why))?;
    if text.chars().count() <= characters_max {
        return Ok(text);
    }
    Err(Problem::new(Kind::Invalid, format!("{name} is too long: use at most {characters_max} characters")))
}
