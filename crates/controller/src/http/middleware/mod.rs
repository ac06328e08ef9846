//! The steps that every request passes before its handler, in this order: `edge`, `origin`, `guard` and `forward`.

mod body;
pub(crate) mod edge;
mod failover;
pub(crate) mod forward;
mod guard;
mod origin;
