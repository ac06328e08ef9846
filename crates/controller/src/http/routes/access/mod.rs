//! Handlers for tokens, webhooks and the audit log.

pub(crate) mod audit;
pub(crate) mod changes;
pub(crate) mod tokens;
pub(crate) mod webhooks;
