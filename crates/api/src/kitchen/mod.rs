//! The types of a kitchen's API. Durations are in milliseconds, and their field names end in `_ms`.

pub mod audit;
pub mod cluster;
pub mod device;
pub mod enrolment;
pub mod event;
pub mod food_safety;
pub mod headline;
pub mod history;
pub mod hold;
pub mod incident;
pub mod log;
pub mod membership;
pub mod menu;
pub mod order;
pub mod photo;
pub mod pizza;
pub mod placing;
pub mod production;
pub mod quote;
pub mod recipe;
pub mod status;
pub mod stock;
pub mod token;
pub mod upkeep;
pub mod words;
