//! The commands for tokens, webhooks and the audit log, and what each request says about its sender.

pub mod audit;
pub(crate) mod said;
pub mod token;
pub mod tokens;
pub mod webhooks;
