//! Endpoints that look back: the figures of the chain, and the logs of its kitchens.

pub(crate) mod logs;
pub(crate) mod overview;
