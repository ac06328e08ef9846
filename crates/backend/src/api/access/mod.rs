//! Authentication, and the endpoints for tokens, webhooks and the audit log.

pub(crate) mod audit;
pub(crate) mod groups;
pub(crate) mod guard;
pub(crate) mod requester;
pub(crate) mod tokens;
pub(crate) mod webhooks;
