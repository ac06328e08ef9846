//! The main backend: orders that it assigns to this kitchen, and news that it must acknowledge.

pub mod assignment;
pub mod assignments;
pub mod feed;
