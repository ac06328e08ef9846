//! Receives orders from the main backend and reports outcomes back to it.

pub mod assignment;
pub mod assignments;
pub mod feed;
