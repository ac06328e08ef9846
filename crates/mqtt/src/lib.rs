//! An MQTT client that never reconnects. The feature `broker` adds the embedded broker.
//!
//! A `Client` represents a single connection. When the connection is lost, the client shuts down and drops all queued messages. It never
//! resends them on another connection, so messages queued by a former leader are not delivered later. To reconnect, create a new client.
//!
//! This crate knows nothing about topics or the kitchen. No other crate uses the MQTT client library directly.

#![warn(unreachable_pub)]
#![cfg_attr(not(test), warn(clippy::disallowed_methods))]

#[cfg(feature = "broker")]
pub mod broker;
mod client;
mod events;
mod options;
mod silence;

pub use client::{Client, Publisher};
pub use events::{Event, Events, Message};
pub use options::{Acks, Options, Publication, Qos, Session};
pub use silence::{Remedy, Silence};

/// An MQTT client error.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// The broker's address is not valid.
    #[error("{url:?} is not a broker address: use mqtt://host:port")]
    Address { url: String },
    /// The queue is full, because messages are being published faster than the broker accepts them.
    #[error("the publish queue is full")]
    QueueFull,
    /// The connection has ended, and this client can no longer be used.
    #[error("the connection to the broker has ended: {why}")]
    Ended { why: String },
    /// The broker rejected the connection.
    #[error("the broker rejected this client: {why}")]
    Refused { why: String },
    /// The broker has announced that it lacks something that a kitchen needs.
    #[error("the broker must support {need}: change its configuration (docs/operate/networks.md#brokers)")]
    Unfit { need: String },
    /// The broker rejected a subscription.
    #[error("the broker rejected the subscription to {filter:?}")]
    SubscriptionRefused { filter: String },
    /// The broker rejected a message.
    #[error("the broker rejected a message: {why}")]
    PublishRefused { why: String },
}

/// The reason for the reason code "Session taken over". Device programs match `Error::Ended`, so it can't get a field for the code.
const TAKEOVER: &str = "another client has connected with the same ID (SessionTakenOver)";

impl Error {
    /// Returns true if the broker has closed the connection because another one uses the same client ID.
    pub fn is_takeover(&self) -> bool {
        matches!(self, Self::Ended { why } if why == TAKEOVER)
    }
}
