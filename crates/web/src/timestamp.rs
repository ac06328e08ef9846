//! Dates and times in query parameters and request bodies.

use crate::Fault;
use crate::calendar::Calendar;

pub use brigade_api::{Moment, Timestamp};

/// Parses a query parameter in UTC into milliseconds since 1970. `name` is the name of the parameter, for the error message.
pub fn parse_timestamp(name: &str, text: Option<&str>) -> Result<Option<u64>, Fault> {
    Calendar::default().parse_parameter(name, text)
}
