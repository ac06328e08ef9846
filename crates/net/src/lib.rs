//! Utilities shared by all processes: clocks, secrets, signal handling, durable files and TLS.

pub mod clock;
pub mod files;
pub mod loopback;
pub mod secret;
pub mod shutdown;
pub mod tls;
