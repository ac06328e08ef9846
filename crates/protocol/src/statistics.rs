//! The names of a report's statistics that are not counters. The backend needs them to read the counters, and adds none of them up.

/// The minute of the UTC day at which the kitchen's business day begins. An older kitchen omits it.
pub const DAY_START_MINUTE: &str = "day_start_minute";
/// The part of `pizzas_discarded` that may include pizzas which were never started. If it is omitted, all of it may.
pub const EARLIER_DISCARDS: &str = "earlier_discards";
