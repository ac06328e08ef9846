//! Follows an open order's pizzas from the queue to the box, and notices those that don't get there. Start with `lifecycle`.

pub(super) mod lifecycle;
pub mod outage;
pub(super) mod overdue;
pub(super) mod progress;
pub(super) mod queue;
pub(super) mod remake;
pub(super) mod restart;
pub(crate) mod standstill;
pub mod stranded;
