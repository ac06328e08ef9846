//! HTTP between the replicas: the client, the server and their messages.

mod commits;
pub(crate) mod crash;
pub(crate) mod lost_machine;
pub(crate) mod messages;
pub(crate) mod network;
pub mod server;
mod timeout;
mod vacancy;
pub(crate) mod wire;
