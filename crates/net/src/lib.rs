//! The network: addresses, discovery, listeners, probes and TLS, and the parts of `doctor` that all servers share.

#![warn(unreachable_pub)]
#![cfg_attr(not(test), warn(clippy::disallowed_methods))]

#[cfg(feature = "server")]
pub mod address;
#[cfg(feature = "server")]
pub mod discovery;
#[cfg(feature = "server")]
pub mod doctor;
#[cfg(feature = "server")]
pub mod listener;
#[cfg(feature = "server")]
pub mod loopback;
#[cfg(feature = "server")]
pub mod probe;
#[cfg(feature = "server")]
mod silence;
pub mod tls;
