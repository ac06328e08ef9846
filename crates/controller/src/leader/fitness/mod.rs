//! Decides whether another node should take charge, although this one is running.

pub(super) mod impairment;
pub(super) mod promptness;
pub(super) mod room;
