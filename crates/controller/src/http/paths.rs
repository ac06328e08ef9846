//! Paths of the routes that the middleware or the OpenAPI description treats specially.

/// The backend's exchange. Unlike other reads, GET requests to this path are forwarded to the leader.
pub(crate) const EXCHANGE: &str = "/v1/backend/exchange";

/// Events. This route is exempt from the usual request timeout, because streams and polls have their own timeouts.
pub(crate) const EVENTS: &str = "/v1/events";

/// Quotes. This route is read-only despite using POST.
pub(crate) const QUOTES: &str = "/v1/quotes";

/// A member's addresses. This is the only write that works without a leader.
pub(crate) const ADDRESS: &str = "/v1/cluster/address";

/// The start of the routes that take an invitation's secret instead of a token.
pub(crate) const ENROLMENT: &str = "/v1/enrolment/";

/// The test of alerts. Like the alerts themselves, it needs no leader.
pub(crate) const ALERT_TEST: &str = "/v1/alerts/test";
