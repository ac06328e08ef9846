//! Dates and times in requests.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::{WrittenTime, rfc3339};

/// A date, or a timestamp with `Z` or a UTC offset. The year must be 1970 or later. Leap days (29 February) and leap seconds are accepted,
/// even though this schema's `pattern` does not allow them.
#[derive(ToSchema)]
#[schema(
    pattern = r"^(19[7-9]\d|[2-9]\d{3})-((0[13578]|1[02])-(0[1-9]|[12]\d|3[01])|(0[469]|11)-(0[1-9]|[12]\d|30)|02-(0[1-9]|1\d|2[0-8]))(T([01]\d|2[0-3]):[0-5]\d:[0-5]\d(\.\d{1,9})?(Z|[+-]([01]\d|2[0-3]):[0-5]\d))?$",
    example = "2026-07-01"
)]
#[expect(dead_code, reason = "only used in the OpenAPI description")]
pub struct Moment(String);

/// An RFC 3339 timestamp with `Z` or a UTC offset. The year must be 1970 or later.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(try_from = "String", into = "String")]
#[schema(value_type = String, format = DateTime, pattern = "^(19[7-9][0-9]|[2-9][0-9]{3})-", examples("2027-03-14T19:00:00+01:00"))]
pub struct Timestamp(pub u64);

impl TryFrom<String> for Timestamp {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        match WrittenTime::parse(&text) {
            Some(WrittenTime::Instant(wall_ms)) => Ok(Self(wall_ms)),
            Some(WrittenTime::Local(_)) => {
                Err("the time has no zone: add Z or an offset, as in 2027-03-14T19:00+01:00")
            }
            Some(WrittenTime::Date(_)) => {
                Err("the date has no time: add a time and a zone, as in 2027-03-14T19:00+01:00")
            }
            None => Err("invalid time: use ISO 8601 with a zone, such as 2027-03-14T19:00+01:00"),
        }
    }
}

impl From<Timestamp> for String {
    fn from(time: Timestamp) -> Self {
        rfc3339(time.0)
    }
}
