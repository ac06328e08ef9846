//! Looks back at a kitchen's stored history: the report on some days, the timeline of an order, and the replay of a day.
//!
//! This crate only reads. It holds the kitchen's lock briefly, and never while it reads the archive, so it can't delay cooking. The
//! controller's routes call it.
//!
//! Reading order: `history` (the rows of a period), `report` (the figures), `timeline`, `replay`.

#![warn(unreachable_pub)]

/// Builds a value of an API type. Those are `#[non_exhaustive]`, so another crate can't use a struct expression.
macro_rules! build {
    ($type:ty { $($field:ident $(: $value:expr)?),* $(,)? }) => {{
        let mut built = <$type>::default();
        $(built.$field = build!(@value $field $($value)?);)*
        built
    }};
    (@value $field:ident) => { $field };
    (@value $field:ident $value:expr) => { $value };
}

mod history;
mod inspector;
mod numbers;
mod period;
mod replay;
mod report;
mod source;
mod spans;
mod statistics;
mod timeline;
mod wording;

pub use inspector::{PizzaFacts, PizzaFinder, write_inspector_workbook};
pub use numbers::find_by_number;
pub use period::Period;
pub use replay::Replay;
pub use report::{TABLES, build_report, write_csv, write_workbook};
pub use source::Source;
pub use timeline::{build_timeline, build_timeline_without_guest};
pub use wording::format_duration;

/// Why history can't be read.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// The request must be changed.
    #[error("{0}")]
    Query(String),
    #[error("a row of the archive can't be read: {0}")]
    Row(String),
    #[error(transparent)]
    Storage(#[from] std::io::Error),
}
