//! Connects to the brokers, signs messages, and notices another cluster there. Start with `link`.

pub(super) mod backoff;
pub(super) mod copies;
pub(crate) mod endpoints;
pub mod link;
pub(super) mod presence;
pub(super) mod probes;
pub(super) mod rivals;
pub(super) mod signing;
