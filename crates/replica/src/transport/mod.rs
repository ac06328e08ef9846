//! HTTP between the replicas: the client, the server and their messages.

mod beats;
mod commits;
mod crash;
pub(crate) mod detector;
pub(crate) mod leader_watch;
pub(crate) mod messages;
pub(crate) mod network;
pub mod server;
mod timeout;
mod vacancy;
pub(crate) mod wire;
