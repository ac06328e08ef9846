//! The steps that every request passes before its handler, in this order: `edge`, `origin`, `guard` and `forward`.

pub mod edge;
mod failover;
pub mod forward;
mod guard;
mod origin;
