//! The tables for tokens, webhooks and the audit log.

pub(crate) mod alerts;
pub(crate) mod audit;
pub(crate) mod deliveries;
pub(crate) mod tokens;
pub(crate) mod webhooks;
