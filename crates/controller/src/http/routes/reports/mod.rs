//! Handlers that look back: reports, food-safety records, events and logs.

pub(crate) mod day_schemas;
pub(crate) mod event_filter;
pub(crate) mod events;
pub(crate) mod files;
pub(crate) mod food_safety;
pub(crate) mod logs;
pub(crate) mod report;
