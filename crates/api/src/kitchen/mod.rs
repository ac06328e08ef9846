//! The types of a kitchen's API. Durations are in milliseconds, and their field names end in `_ms`.

pub mod audit;
pub mod checklist;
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
#[macro_use]
pub mod order;
pub mod photo;
#[macro_use]
pub mod pizza;
#[macro_use]
pub mod placing;
pub mod production;
pub mod quote;
pub mod recipe;
pub mod replay;
pub mod report;
pub mod status;
pub mod stock;
pub mod timeline;
pub mod token;
pub mod upgrade;
pub mod upkeep;
pub mod words;
