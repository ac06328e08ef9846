//! The tables for the kitchens' figures and logs.

pub(crate) mod kitchen_days;
pub(crate) mod log_batches;
pub(crate) mod logs;
pub(crate) mod tallies;
