//! The backend's error responses: RFC 9457 documents with stable types. Problems that also exist in the kitchen's API use the same names in
//! both APIs.

use axum::http::HeaderValue;
use axum::http::header::WWW_AUTHENTICATE;
use serde_json::json;

use crate::configuration::ConfigurationError;
use crate::exchange::ExchangeError;
use crate::{CancelError, ChangeError, Error, Overloaded, PlaceError, RegisterError, ReservedId, TokenError};
use brigade_api::FieldError;
use brigade_web::access::Denial;
use brigade_web::problems;

problems! {
    /// The body is not valid JSON.
    MalformedJson = 400 "malformed-json" "Malformed JSON",
    /// An ID in the path or the Idempotency-Key header is invalid.
    BadId = 400 "bad-id" "Invalid ID",
    /// The query string is invalid.
    BadQuery = 400 "bad-query" "Invalid query string",
    /// An order or token was POSTed without an Idempotency-Key header.
    MissingIdempotencyKey = 400 "missing-idempotency-key" "Idempotency key required",
    /// The token is missing, unknown, expired or revoked.
    Unauthenticated = 401 "unauthenticated" "Authentication required",
    /// The token does not allow this request.
    Forbidden = 403 "forbidden" "Permission denied",
    /// The path does not exist.
    UnknownRoute = 404 "unknown-route" "Unknown route",
    /// The path does not support this method.
    MethodNotAllowed = 405 "method-not-allowed" "Method not allowed",
    /// The order does not exist, or belongs to another client.
    UnknownOrder = 404 "unknown-order" "Unknown order",
    /// The kitchen does not exist.
    UnknownKitchen = 404 "unknown-kitchen" "Unknown kitchen",
    /// The escalation does not exist.
    UnknownEscalation = 404 "unknown-escalation" "Unknown escalation",
    /// The token does not exist.
    UnknownToken = 404 "unknown-token" "Unknown token",
    /// No webhook has this ID.
    UnknownWebhook = 404 "unknown-webhook" "Unknown webhook",
    /// The webhook's log has no delivery with this number.
    UnknownDelivery = 404 "unknown-delivery" "Unknown delivery",
    /// No refused import has this ID.
    UnknownImport = 404 "unknown-import" "Unknown import",
    /// The rollout does not exist.
    UnknownRollout = 404 "unknown-rollout" "Unknown rollout",
    /// The order is outside the opening hours of every kitchen that could serve it.
    KitchenClosed = 409 "kitchen-closed" "Kitchen closed",
    /// The state of this rollout, or of another one, does not allow the request.
    RolloutState = 409 "rollout-state" "Invalid rollout state",
    /// The order is closed and can't be cancelled.
    PointOfNoReturn = 409 "point-of-no-return" "Too late to cancel",
    /// The state of the order does not allow this request.
    OrderState = 409 "order-state" "Invalid order state",
    /// The ID belongs to an order that ended more than 15 minutes ago.
    OrderEnded = 409 "order-ended" "ID belongs to an earlier order",
    /// An item is sold out in all kitchens that could make the order.
    SoldOut = 409 "sold-out" "Sold out",
    /// The version in If-Match is not the current one.
    VersionChanged = 412 "version-changed" "Version has changed",
    /// The body is larger than the limit.
    TooLarge = 413 "too-large" "Request body too large",
    /// The content type is not JSON.
    UnsupportedMediaType = 415 "unsupported-media-type" "Unsupported media type",
    /// The JSON does not have the expected structure, or a value is out of range.
    Invalid = 422 "invalid" "Invalid request",
    /// The webhook's URL is invalid, can't be resolved, or points to an internal address.
    WebhookTarget = 422 "webhook-target" "Webhook URL not usable",
    /// The JSON contains an unknown field.
    UnknownField = 422 "unknown-field" "Unknown field",
    /// The request names a kitchen that is not registered.
    NoSuchKitchen = 422 "no-such-kitchen" "Kitchen not registered",
    /// No kitchen delivers to the guest's place.
    OutOfReach = 422 "out-of-reach" "Place out of reach",
    /// The platform's location is not mapped to a kitchen.
    UnmappedLocation = 422 "unmapped-location" "Location not mapped",
    /// No kitchen offers the recipe.
    UnknownRecipe = 422 "unknown-recipe" "Recipe not on the menu",
    /// No kitchen offers the requested size, option or quantity for one of the items.
    UnknownOption = 422 "unknown-option" "Option not offered",
    /// The ID or key was already used for a different order or token.
    IdempotencyKeyReused = 422 "idempotency-key-reused" "Idempotency key already used",
    /// No kitchen can deliver the order in time.
    CapacityExceeded = 429 "capacity-exceeded" "Capacity exceeded",
    /// The rate limit for this token or IP address has been exceeded.
    TooManyRequests = 429 "too-many-requests" "Too many requests",
    /// No kitchen can currently make the order.
    NoKitchen = 503 "no-kitchen" "No kitchen available",
    /// Too many event streams or long polls are open.
    TooManyStreams = 503 "too-many-streams" "Too many event streams",
    /// The request timed out.
    TimeLimit = 503 "time-limit" "Request timed out",
    /// The backend has refused the request before doing any of its work.
    Overloaded = 503 "overloaded" "Backend overloaded",
    /// A background task of this instance has stopped making progress.
    Stalled = 503 "stalled" "Background task stalled",
    /// The database is not responding, or is read-only.
    Storage = 503 "storage" "Database unavailable",
    /// The kitchen has not taken a request from head office. Nothing was changed.
    KitchenUnreachable = 503 "kitchen-unreachable" "Kitchen out of reach",
    /// The kitchen was sent a request from head office, but has not answered.
    OutcomeUnknown = 504 "outcome-unknown" "Outcome unknown",
    /// The kitchen has not sent its present menu.
    MenuUnknown = 404 "menu-unknown" "Menu unknown",
    /// A dish conflicts with the guest's allergy, and the request does not accept those in `conflicts`.
    AllergenConflict = 409 "allergen-conflict" "Allergen conflict",
}

impl Problem {
    pub(super) fn kind(&self) -> Kind {
        self.0.kind
    }

    pub(super) fn detail(&self) -> &str {
        &self.0.detail
    }
}

impl From<Denial> for Problem {
    fn from(denial: Denial) -> Self {
        match denial {
            Denial::Unauthenticated => Self::new(Kind::Unauthenticated, denial)
                .with_header(WWW_AUTHENTICATE, HeaderValue::from_static("Bearer")),
            Denial::TooManyFailures { wait_s } | Denial::TooManyRequests { wait_s } => {
                Self::new(Kind::TooManyRequests, denial).retry_after(wait_s)
            }
        }
    }
}

impl From<Overloaded> for Problem {
    fn from(error: Overloaded) -> Self {
        Self::new(Kind::Overloaded, &error).retry_after(error.retry_after_s)
    }
}

impl From<ReservedId> for Problem {
    fn from(error: ReservedId) -> Self {
        Self::new(Kind::BadId, error)
    }
}

impl From<TokenError> for Problem {
    fn from(error: TokenError) -> Self {
        let detail = error.to_string();
        match error {
            TokenError::BadId(error) => error.into(),
            TokenError::Invalid(_) | TokenError::Taken => Self::new(Kind::Invalid, detail),
            TokenError::Reused(token) => Self::new(Kind::IdempotencyKeyReused, detail).with("token", token.as_str()),
            TokenError::Unknown(token) => Self::new(Kind::UnknownToken, detail).with("token", token.as_str()),
            TokenError::Field(error) => error.into(),
            TokenError::Store(error) => error.into(),
        }
    }
}

impl From<Error> for Problem {
    fn from(error: Error) -> Self {
        tracing::warn!(%error, "A request failed: {}", error.explain());
        let detail = "the request may or may not have been applied. It is safe to repeat it with the same ID or key";
        Self::new(Kind::Storage, detail)
    }
}

impl From<PlaceError> for Problem {
    fn from(error: PlaceError) -> Self {
        let detail = error.to_string();
        match error {
            PlaceError::BadId(error) => error.into(),
            PlaceError::Reused(order) => Self::new(Kind::IdempotencyKeyReused, detail).with("order", order.as_str()),
            PlaceError::Differs { order, state, field } => Self::new(Kind::IdempotencyKeyReused, detail)
                .with("order", order.as_str())
                .with("order_status", state.as_str())
                .with("field", field),
            PlaceError::Ended { order, state } => {
                Self::new(Kind::OrderEnded, detail).with("order", order.as_str()).with("order_status", state.as_str())
            }
            PlaceError::BadTime(_) => Self::new(Kind::Invalid, detail),
            PlaceError::Unplaceable { field, .. } => Self::new(Kind::Invalid, detail).with("field", field),
            PlaceError::FullyBooked => Self::new(Kind::CapacityExceeded, detail).retry_after(600),
            PlaceError::UnknownRecipe(recipe) => Self::new(Kind::UnknownRecipe, detail).with("recipe", recipe.as_str()),
            PlaceError::UnknownOption(_) => Self::new(Kind::UnknownOption, detail),
            PlaceError::SoldOut(_) => Self::new(Kind::SoldOut, detail),
            PlaceError::UnknownKitchen(kitchen) => {
                Self::new(Kind::NoSuchKitchen, detail).with("field", "kitchen").with("kitchen", kitchen.as_str())
            }
            PlaceError::OutOfReach => Self::new(Kind::OutOfReach, detail).with("field", "place"),
            PlaceError::Closed { opens_wall } => {
                Self::new(Kind::KitchenClosed, detail).with("opens_at", opens_wall.map(brigade_api::rfc3339))
            }
            PlaceError::AllergenConflict(named) => Self::new(Kind::AllergenConflict, detail)
                .with("conflicts", serde_json::json!(crate::orders::refusals::parse_conflicts(&named))),
            PlaceError::Refused => Self::new(Kind::NoKitchen, detail).retry_after(10),
            PlaceError::NoKitchen(why) => {
                Self::new(Kind::NoKitchen, detail).with("kitchens", json!(why)).retry_after(10)
            }
            PlaceError::TooLate { earliest_ms } => {
                Self::new(Kind::CapacityExceeded, detail).with("earliest_ms", earliest_ms).retry_after(60)
            }
            PlaceError::Store(error) => error.into(),
        }
    }
}

impl From<FieldError> for Problem {
    fn from(error: FieldError) -> Self {
        Self::new(Kind::Invalid, &error).with("field", error.field)
    }
}

impl From<RegisterError> for Problem {
    fn from(error: RegisterError) -> Self {
        match error {
            RegisterError::Invalid(error) => error.into(),
            RegisterError::Store(error) => error.into(),
        }
    }
}

impl From<ConfigurationError> for Problem {
    fn from(error: ConfigurationError) -> Self {
        let detail = error.to_string();
        match error {
            ConfigurationError::Invalid(error) => error.into(),
            ConfigurationError::UnknownRollout(id) => {
                Self::new(Kind::UnknownRollout, detail).with("rollout", id.as_str())
            }
            ConfigurationError::Reused(id) => {
                Self::new(Kind::IdempotencyKeyReused, detail).with("rollout", id.as_str())
            }
            ConfigurationError::State { id, .. } => Self::new(Kind::RolloutState, detail).with("rollout", id.as_str()),
            ConfigurationError::MenuChanged => Self::new(Kind::VersionChanged, detail),
            ConfigurationError::Store(error) => error.into(),
        }
    }
}

impl From<ChangeError> for Problem {
    fn from(error: ChangeError) -> Self {
        let detail = error.to_string();
        match error {
            ChangeError::State { state, .. } => {
                Self::new(Kind::OrderState, detail).with("order_status", state.as_str())
            }
            ChangeError::Place(error) => error.into(),
        }
    }
}

impl From<CancelError> for Problem {
    fn from(error: CancelError) -> Self {
        let detail = error.to_string();
        match error {
            CancelError::Unknown(order) => Self::new(Kind::UnknownOrder, detail).with("order", order.as_str()),
            CancelError::TooLate(row) => {
                let problem = Self::new(Kind::PointOfNoReturn, detail).with("order", row.id.as_str());
                problem.with("order_status", row.standing.state.as_str())
            }
            CancelError::Store(error) => error.into(),
        }
    }
}

impl From<ExchangeError> for Problem {
    fn from(error: ExchangeError) -> Self {
        let detail = error.to_string();
        match error {
            ExchangeError::Unknown(kitchen) => {
                Self::new(Kind::UnknownKitchen, detail).with("kitchen", kitchen.as_str())
            }
            ExchangeError::Invalid(_) | ExchangeError::Outdated | ExchangeError::SecondCluster => {
                Self::new(Kind::Invalid, detail)
            }
            ExchangeError::Overloaded(error) => error.into(),
            ExchangeError::Store(error) => error.into(),
        }
    }
}

#[cfg(test)]
mod tests {
    use brigade_web::ProblemKind;

    use super::*;

    #[test]
    fn problem_types_are_unique_and_never_use_status_500() {
        let words: std::collections::BTreeSet<_> = Kind::ALL.iter().map(|k| k.spec().1).collect();
        assert_eq!(words.len(), Kind::ALL.len());
        assert!(Kind::ALL.iter().all(|k| k.spec().0 != 500));
    }
}
