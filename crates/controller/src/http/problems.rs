//! API errors as RFC 9457 problem documents. Each has a stable type and a `detail` that tells the caller what to do.
//!
//! This module creates all API errors, including those for requests that the kitchen refuses and for Raft errors. The errors are intended
//! for the caller, so only database errors are logged.

use std::fmt;

use axum::http::{HeaderName, HeaderValue};

use brigade_kitchen::Refusal;
use brigade_kitchen::enrolment::EnrolmentRefusal;
use brigade_replica::{EventsError, MemberError, ProposeError, ReadError, TransferError};
use brigade_web::problems;

pub use brigade_web::TYPE_PREFIX;

/// Header indicating that the request was not applied. A replica that forwarded the request may then retry it.
pub(crate) const NOT_APPLIED_HEADER: HeaderName = HeaderName::from_static("brigade-not-applied");

problems! {
    /// The request body is not valid JSON.
    MalformedJson = 400 "malformed-json" "Malformed JSON",
    /// An ID in the path or in the `Idempotency-Key` header is invalid.
    BadId = 400 "bad-id" "Invalid ID",
    /// The query string has an unknown parameter or an invalid value.
    BadQuery = 400 "bad-query" "Invalid query string",
    /// The request needs an `Idempotency-Key` header.
    MissingIdempotencyKey = 400 "missing-idempotency-key" "Idempotency key required",
    /// The request has no valid token: it is missing, unknown, expired or revoked.
    Unauthenticated = 401 "unauthenticated" "Authentication required",
    /// The token's role does not allow this request.
    Forbidden = 403 "forbidden" "Permission denied",
    /// The backend can't poll this kitchen, because the kitchen is not configured for poll mode.
    NotPolled = 403 "not-polled" "Kitchen not in poll mode",
    /// The write request comes from a web page that this kitchen did not serve.
    ForeignOrigin = 403 "foreign-origin" "Foreign origin",
    /// The code has expired, has been revoked or used up, or is meant for something else.
    CodeRefused = 403 "code-refused" "Code not valid",
    /// The path does not exist.
    UnknownRoute = 404 "unknown-route" "Unknown route",
    /// The path exists, but does not support this method.
    MethodNotAllowed = 405 "method-not-allowed" "Method not allowed",
    /// No open or archived order has this ID.
    UnknownOrder = 404 "unknown-order" "Unknown order",
    /// No pizza has this ID.
    UnknownPizza = 404 "unknown-pizza" "Unknown pizza",
    /// The pizza has no such photo, or its camera can't supply the photo.
    MissingPhoto = 404 "missing-photo" "Missing photo",
    /// No device has this ID.
    UnknownDevice = 404 "unknown-device" "Unknown device",
    /// The incident does not exist or has already been resolved.
    UnknownIncident = 404 "unknown-incident" "Unknown or closed incident",
    /// No token has this ID.
    UnknownToken = 404 "unknown-token" "Unknown token",
    /// No invitation has this ID.
    UnknownInvitation = 404 "unknown-invitation" "Unknown invitation",
    /// The kitchen does not use TLS, so it has no CA certificate.
    NoCertificate = 404 "no-certificate" "No CA certificate",
    /// No webhook has this ID.
    UnknownWebhook = 404 "unknown-webhook" "Unknown webhook",
    /// The webhook's log has no delivery with this number.
    UnknownDelivery = 404 "unknown-delivery" "Unknown delivery",
    /// No recipe has the ID in the path.
    NoSuchRecipe = 404 "no-such-recipe" "No such recipe",
    /// The menu has no such recipe, option or ingredient.
    NotOnMenu = 404 "not-on-menu" "Not on the menu",
    /// A recipe, option or ingredient is sold out. `sold_out` identifies it, and `until`, if present, says when it will be available again.
    SoldOut = 409 "sold-out" "Sold out",
    /// A dish conflicts with the guest's allergy. Choose another dish, or ask the guest and accept those in `conflicts`.
    AllergenConflict = 409 "allergen-conflict" "Allergen conflict",
    /// The order can no longer be cancelled. `order_status` contains its status.
    PointOfNoReturn = 409 "point-of-no-return" "Too late to cancel",
    /// The order can't be collected in its current status. `order_status` contains that status.
    NotReady = 409 "not-ready" "Order not ready",
    /// The order's state does not allow this change. `order_status` contains its status.
    OrderState = 409 "order-state" "Invalid order state",
    /// The ID belongs to an order that ended more than 15 minutes ago. `order_status` contains its status.
    OrderEnded = 409 "order-ended" "ID belongs to an earlier order",
    /// The pizza has not been started, or has left the kitchen. `state` contains the pizza's state.
    NothingToRemake = 409 "nothing-to-remake" "Pizza can't be remade",
    /// The device's current state does not allow this operation. `state` contains that state.
    DeviceState = 409 "device-state" "Invalid device state",
    /// Someone else started the hold or maintenance. To end it anyway, copy the names from `owners` into `override` and give a reason.
    HeldByOther = 409 "held-by-other" "Held by another person",
    /// The device reports a different kind than it did when it was adopted.
    KindChanged = 409 "kind-changed" "Device kind changed",
    /// The request's epoch is stale: another node is in charge.
    StaleEpoch = 409 "stale-epoch" "Stale epoch",
    /// This is the only remaining admin token with no expiry date. Add another one before revoking it.
    LastAdmin = 409 "last-admin" "Last admin token",
    /// The membership change is not possible, for example because the node is the leader or its ID is in use.
    MembersUnchanged = 409 "members-unchanged" "Membership change refused",
    /// The order is outside the opening hours, or the last order time has passed.
    KitchenClosed = 409 "kitchen-closed" "Kitchen closed",
    /// The kitchen's configuration files decide this, so it can't be changed with a code.
    ConfiguredByHand = 409 "configured-by-hand" "Set in the configuration",
    /// Another machine has paired a device with this ID.
    DeviceTaken = 409 "device-taken" "Device already paired",
    /// The backend can't be reached or verified, or has refused the code.
    BackendRefused = 409 "backend-refused" "Backend not connected",
    /// An upgrade is in progress, and some replicas do not support this request yet.
    RulesTooOld = 409 "rules-too-old" "Upgrade in progress",
    /// All other replicas are witnesses, in maintenance or unreachable, so none can take over.
    NobodyElse = 409 "nobody-else" "No replica can take over",
    /// Too few voters are reachable to make this change safely. `missing` lists the unreachable ones.
    QuorumAtRisk = 409 "quorum-at-risk" "Quorum at risk",
    /// The requested events are no longer stored. Only events after the log index in `floor` are available.
    EventsGone = 410 "events-gone" "Events no longer available",
    /// The document has changed since the caller read it.
    VersionChanged = 412 "version-changed" "Version has changed",
    /// The order would cost something other than its `expected_total`.
    PriceChanged = 409 "price-changed" "Price has changed",
    /// The request body exceeds the size limit.
    TooLarge = 413 "too-large" "Request body too large",
    /// The `Content-Type` header is not `application/json`.
    UnsupportedMediaType = 415 "unsupported-media-type" "Unsupported media type",
    /// A field is missing, has the wrong type or is out of range.
    Invalid = 422 "invalid" "Invalid request",
    /// The webhook's URL is invalid, can't be resolved, or points to an internal address.
    WebhookTarget = 422 "webhook-target" "Webhook URL not usable",
    /// The request body has an unknown field.
    UnknownField = 422 "unknown-field" "Unknown field",
    /// The order contains a recipe that is not on the menu.
    UnknownRecipe = 422 "unknown-recipe" "Recipe not on the menu",
    /// An item has a size or an option that its recipe does not offer.
    UnknownOption = 422 "unknown-option" "Option not offered",
    /// This ID or idempotency key was already used for a different request.
    IdempotencyKeyReused = 422 "idempotency-key-reused" "Idempotency key already used",
    /// The given node can't become the leader.
    NoSuchVoter = 422 "no-such-voter" "Node can't become leader",
    /// The kitchen has too many open pizzas, or could not finish the order in time.
    CapacityExceeded = 429 "capacity-exceeded" "Capacity exceeded",
    /// The rate limit for this token or address has been exceeded, or a backup is already running on this replica.
    TooManyRequests = 429 "too-many-requests" "Too many requests",
    /// The kitchen can't estimate when the order would be ready, because one of the production stages has no available device.
    KitchenOutOfOrder = 503 "kitchen-out-of-order" "Kitchen out of order",
    /// The kitchen is draining and takes no new orders.
    KitchenDraining = 503 "kitchen-draining" "Kitchen is draining",
    /// A majority of the replicas can't be reached.
    NoQuorum = 503 "no-quorum" "No quorum",
    /// There is no leader at the moment: an election is in progress or has failed.
    NoLeader = 503 "no-leader" "No leader",
    /// No response arrived in time. The change may have been made. Retry with the same ID or key.
    OutcomeUnknown = 503 "outcome-unknown" "Outcome unknown",
    /// The request took too long, or the replica was handling too many large request bodies.
    TimeLimit = 503 "time-limit" "Request timed out",
    /// The new replica has not caught up yet. Retry the request.
    CatchingUp = 503 "catching-up" "Replica is catching up",
    /// This replica has reached its limit for open event streams.
    TooManyStreams = 503 "too-many-streams" "Too many event streams",
    /// This replica has stopped or is shutting down.
    Stopping = 503 "stopping" "Replica has stopped",
    /// The leader's disk is nearly full, so the kitchen accepts no new orders.
    StorageLow = 507 "storage-low" "Disk nearly full",
    /// This replica can't read its database.
    Storage = 503 "storage" "Database unavailable",
    /// A restart or the end of an upgrade is not safe yet. `detail` says what it waits for.
    UpgradeWaits = 409 "upgrade-waits" "Upgrade must wait",
}

impl Problem {
    /// Marks the request as not applied by setting `NOT_APPLIED_HEADER`.
    pub fn not_applied(self) -> Self {
        self.with_header(NOT_APPLIED_HEADER, HeaderValue::from_static("true"))
    }

    pub fn kind(&self) -> Kind {
        self.0.kind
    }

    /// Returns the human-readable explanation: what is wrong, and what to do.
    pub fn detail(&self) -> &str {
        &self.0.detail
    }

    /// Returns the problem for a request that needs a leader when none is known.
    pub(crate) fn no_leader() -> Self {
        Self::new(Kind::NoLeader, "an election usually takes less than a second: try again").not_applied()
    }

    /// Returns the problem for a request that is reserved for root tokens.
    pub(crate) fn needs_root() -> Self {
        let detail = "this request needs a root token: run ctl on a node that `brigade init` or `join` has set up, or use the kitchen's first admin token, or the one in access.admin_token_file";
        Self::new(Kind::Forbidden, detail)
    }

    /// Returns the problem for a write that may or may not have been applied.
    pub(crate) fn outcome_unknown() -> Self {
        let detail = "the request timed out, and may or may not have been applied. It is safe to repeat it with the same ID or key";
        Self::new(Kind::OutcomeUnknown, detail)
    }

    /// Returns the problem for a change of the cluster that may have begun.
    pub(crate) fn cluster_change_unknown(why: impl fmt::Display) -> Self {
        let advice =
            "The request may still take effect: check `brigade ctl cluster` or /v1/cluster, and repeat it if necessary";
        Self::new(Kind::OutcomeUnknown, format!("{why}. {advice}"))
    }

    /// Returns the problem for a database error, and logs the error.
    pub fn storage(error: impl fmt::Display) -> Self {
        tracing::warn!(%error, "Failed to read the database: {error}");
        Self::new(Kind::Storage, "use another replica, and see this replica's log for details")
    }
}

impl From<Refusal> for Problem {
    fn from(refusal: Refusal) -> Self {
        let detail = refusal.to_string();
        let of = |kind| Self::new(kind, &detail);
        match refusal {
            Refusal::UnknownRecipe { recipe } => of(Kind::UnknownRecipe).with("recipe", recipe.as_str()),
            Refusal::UnknownOption { recipe, option } => {
                of(Kind::UnknownOption).with("recipe", recipe.as_str()).with("option", option.as_str())
            }
            Refusal::SoldOut { recipe, article, until_wall } => {
                let problem = of(Kind::SoldOut).with("recipe", recipe.as_str()).with("sold_out", article.to_string());
                problem.with("until", until_wall.map(brigade_api::rfc3339))
            }
            Refusal::NotOnMenu { .. } => of(Kind::NotOnMenu),
            Refusal::AllergenConflict { conflicts, .. } => {
                of(Kind::AllergenConflict).with("conflicts", serde_json::json!(conflicts))
            }
            Refusal::AllergyUnread { .. } => of(Kind::AllergenConflict),
            Refusal::MenuChanged => of(Kind::VersionChanged),
            Refusal::DeliveryKeyReused { .. } => of(Kind::IdempotencyKeyReused),
            Refusal::IdempotencyKeyReused { order } => of(Kind::IdempotencyKeyReused).with("order", order.as_str()),
            Refusal::OrderDiffers { order, status, field } => of(Kind::IdempotencyKeyReused)
                .with("order", order.as_str())
                .with("order_status", status)
                .with("field", field),
            Refusal::OrderEnded { order, status } => {
                of(Kind::OrderEnded).with("order", order.as_str()).with("order_status", status)
            }
            Refusal::OrderState { order, status, hint: _ } => {
                of(Kind::OrderState).with("order", order.as_str()).with("order_status", status)
            }
            Refusal::FullyBooked => of(Kind::CapacityExceeded).retry_after(600),
            Refusal::UnknownOrder { order } => of(Kind::UnknownOrder).with("order", order.as_str()),
            Refusal::PointOfNoReturn { order, status } => {
                of(Kind::PointOfNoReturn).with("order", order.as_str()).with("order_status", status)
            }
            Refusal::NotReady { order, status } => {
                of(Kind::NotReady).with("order", order.as_str()).with("order_status", status)
            }
            Refusal::UnknownPizza { pizza } => of(Kind::UnknownPizza).with("pizza", pizza.to_string()),
            Refusal::NothingToRemake { pizza, state, hint: _ } => {
                of(Kind::NothingToRemake).with("pizza", pizza.to_string()).with("state", state)
            }
            Refusal::UnknownDevice { device } => of(Kind::UnknownDevice).with("device", device.as_str()),
            Refusal::DeviceState { device, state, hint: _ } => {
                of(Kind::DeviceState).with("device", device.as_str()).with("state", state)
            }
            Refusal::HeldByOther { owners, target: _ } => of(Kind::HeldByOther).with("owners", owners),
            Refusal::KindChanged { device, .. } => of(Kind::KindChanged).with("device", device.as_str()),
            Refusal::Closed { opens_wall } => {
                let opens_at = opens_wall.map(brigade_api::rfc3339);
                let advice = opens_at.as_ref().map(|time| format!(": order for {time} or later")).unwrap_or_default();
                Self::new(Kind::KitchenClosed, format!("{detail}{advice}")).with("opens_at", opens_at)
            }
            Refusal::Draining => of(Kind::KitchenDraining).retry_after(30),
            Refusal::CapacityExceeded { open, max } => {
                of(Kind::CapacityExceeded).with("open", open).with("max", max).retry_after(10)
            }
            Refusal::TooMuchAhead { ready_in_ms, promise_ms } => {
                let retry_s = (ready_in_ms.saturating_sub(promise_ms) / 1_000).clamp(10, 3_600);
                let late = of(Kind::CapacityExceeded).with("ready_in_ms", ready_in_ms).with("promise_ms", promise_ms);
                late.retry_after(retry_s as u32)
            }
            Refusal::StaleEpoch { .. } => of(Kind::StaleEpoch),
            Refusal::UnknownIncident { incident } => of(Kind::UnknownIncident).with("incident", incident),
            Refusal::UnknownToken { token } => of(Kind::UnknownToken).with("token", token.as_str()),
            Refusal::UnknownWebhook { .. } => of(Kind::UnknownWebhook),
            Refusal::UnknownDelivery { .. } => of(Kind::UnknownDelivery),
            Refusal::TokenKeyReused { token } => of(Kind::IdempotencyKeyReused).with("token", token.as_str()),
            Refusal::LastAdmin { token } => of(Kind::LastAdmin).with("token", token.as_str()),
            Refusal::Enrolment { why } => of(classify_enrolment(&why)),
            Refusal::Invalid { .. } => of(Kind::Invalid),
        }
    }
}

impl From<brigade_api::FieldError> for Problem {
    fn from(error: brigade_api::FieldError) -> Self {
        Self::new(Kind::Invalid, &error).with("field", error.field)
    }
}

fn classify_enrolment(refusal: &EnrolmentRefusal) -> Kind {
    use EnrolmentRefusal as Why;
    match refusal {
        Why::UnknownInvitation { .. } => Kind::UnknownInvitation,
        Why::KeyReused { .. } => Kind::IdempotencyKeyReused,
        Why::Expired | Why::Revoked | Why::UsedUp | Why::WrongPurpose { .. } => Kind::CodeRefused,
        Why::DeviceTaken { .. } => Kind::DeviceTaken,
        Why::NotPaired { .. } => Kind::UnknownDevice,
        Why::Limits { .. } | Why::Name { .. } | Why::RootRole | Why::DeviceName { .. } => Kind::Invalid,
        Why::TooManyInvitations { .. } | Why::TooManyDevices { .. } => Kind::Invalid,
    }
}

impl From<ProposeError> for Problem {
    fn from(error: ProposeError) -> Self {
        match error {
            ProposeError::NotLeader { .. } => Self::no_leader(),
            ProposeError::NoQuorum => Self::no_quorum(),
            ProposeError::Unknown => Self::outcome_unknown(),
            ProposeError::TooLarge { .. } => Self::new(Kind::TooLarge, format!("{error}: send a smaller request")),
            ProposeError::RulesTooOld { needs, rules } => {
                let detail = format!("{error}: `brigade ctl upgrade` says what is missing. Then try again");
                Self::new(Kind::RulesTooOld, detail).with("needs", needs.0).with("rules", rules.0)
            }
            ProposeError::Stopped => Self::stopping(),
        }
    }
}

impl From<ReadError> for Problem {
    fn from(error: ReadError) -> Self {
        match error {
            ReadError::NotLeader { .. } | ReadError::NoQuorum => Self::no_quorum(),
            ReadError::Stopped => Self::stopping(),
        }
    }
}

impl From<TransferError> for Problem {
    fn from(error: TransferError) -> Self {
        match error {
            TransferError::NotLeader => Self::no_leader(),
            TransferError::OnSideline(_) => Self::new(Kind::NoSuchVoter, format!("{error}: see /v1/cluster")),
            TransferError::Nobody => Self::new(Kind::NobodyElse, error),
            TransferError::NoSuchVoter(_) => Self::new(Kind::NoSuchVoter, format!("{error}: see /v1/cluster")),
            TransferError::TimedOut | TransferError::Stopped => Self::cluster_change_unknown(error),
        }
    }
}

impl From<MemberError> for Problem {
    fn from(error: MemberError) -> Self {
        match error {
            MemberError::NotLeader => Self::no_leader(),
            MemberError::NoQuorum { ref missing, .. } => {
                Self::new(Kind::QuorumAtRisk, &error).with("missing", missing.clone())
            }
            MemberError::NobodyElse(_) => Self::new(Kind::NobodyElse, error),
            MemberError::LastVoter | MemberError::Refused(_) => Self::new(Kind::MembersUnchanged, error),
            MemberError::TimedOut | MemberError::Stopped => Self::cluster_change_unknown(error),
        }
    }
}

impl From<EventsError> for Problem {
    fn from(error: EventsError) -> Self {
        match error {
            EventsError::Gone { floor } => Self::new(Kind::EventsGone, &error).with("floor", floor),
            EventsError::Database(error) => Self::storage(error),
        }
    }
}

impl Problem {
    fn no_quorum() -> Self {
        let detail = "a majority of the replicas can't be reached: reconnect them, or use ?consistency=stale to read this replica's own state";
        Self::new(Kind::NoQuorum, detail)
    }

    fn stopping() -> Self {
        Self::new(Kind::Stopping, "use another replica")
    }
}

#[cfg(test)]
mod tests {
    use axum::http::StatusCode;
    use brigade_web::ProblemKind;

    use super::*;

    #[test]
    fn problem_types_are_unique_and_never_use_status_500() {
        let words: std::collections::BTreeSet<_> = Kind::ALL.iter().map(|k| k.spec().1).collect();
        assert_eq!(words.len(), Kind::ALL.len());
        assert!(Kind::ALL.iter().all(|k| k.spec().0 != 500 && StatusCode::from_u16(k.spec().0).is_ok()));
    }

    #[test]
    fn api_docs_list_every_problem_type() {
        let docs = include_str!("../../../../docs/reference/errors.md");
        for kind in Kind::ALL {
            let (status, word, _) = kind.spec();
            assert!(
                docs.contains(&format!("| `{word}` | {status} |")),
                "docs/reference/errors.md does not contain | `{word}` | {status} |"
            );
        }
    }

    #[test]
    fn unconfirmed_cluster_change_has_unknown_outcome() {
        let transfers = [TransferError::TimedOut, TransferError::Stopped].map(|error| Problem::from(error).kind());
        let changes = [MemberError::TimedOut, MemberError::Stopped].map(|error| Problem::from(error).kind());
        assert_eq!([transfers, changes], [[Kind::OutcomeUnknown; 2]; 2]);
    }
}
