//! HTTP between the replicas: the client, the server and their messages.

mod commits;
pub mod crash;
pub mod lost_machine;
pub mod messages;
pub mod network;
pub mod server;
mod timeout;
mod vacancy;
pub mod wire;
