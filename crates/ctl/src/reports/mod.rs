//! The commands that look back: reports, food-safety records and events.

pub mod events;
pub mod food_safety;
pub mod report;
