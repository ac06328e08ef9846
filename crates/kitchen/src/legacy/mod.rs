//! Behaviour that a later rules version has replaced. Old logs must replay to the same state, so nothing here may change its results.
//!
//! The rest of the crate calls this folder where a predicate of `Rules` is false.

pub(crate) mod allergies;
pub(crate) mod food;
pub(crate) mod notes;
pub(crate) mod outages;
pub(crate) mod scheduler;
pub(crate) mod sentences;
