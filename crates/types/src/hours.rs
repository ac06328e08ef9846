//! Opening hours. The kitchen and the backend use the same rules.
//!
//! Hours carry the UTC offsets of their time zone. Replicas of different releases may have different time zone databases, so the state
//! machine must not use one.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::Millis;

pub const DAY_MS: Millis = 86_400_000;
pub const DAY_MINUTES: u16 = 24 * 60;
/// Maximum number of periods in one day.
pub const PERIODS_MAX: usize = 6;
/// Maximum number of exceptions. With this limit, the hours fit in one log entry.
pub const EXCEPTIONS_MAX: usize = 200;
pub const LAST_ORDER_MS_MAX: Millis = 12 * 3_600_000;
pub const OFFSETS_MAX: usize = 64;
/// Number of days that are searched for the next opening.
const SEARCH_DAYS: u64 = 400;
/// An opening that lasts for this much longer is treated as endless, so that a kitchen that never closes needs no long search.
const ENDLESS_MS: Millis = 7 * DAY_MS;

/// The opening hours of a kitchen.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Hours {
    /// The periods of each weekday, from Monday to Sunday.
    pub week: Vec<Vec<Period>>,
    /// Days whose periods replace those of their weekday, earliest first.
    pub exceptions: Vec<Exception>,
    /// Time from the last order until closing, in milliseconds.
    #[schema(value_type = u64)]
    pub last_order_ms: Millis,
    pub zone: Zone,
}

/// A period in which the kitchen is open, in minutes since local midnight. It can end on the next day.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
pub struct Period {
    pub opens: u16,
    pub closes: u16,
}

/// The hours of one date. Without periods, the kitchen does not open on that date.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = HoursException)]
pub struct Exception {
    /// Local date, in days since 1970.
    pub day: u32,
    pub periods: Vec<Period>,
}

/// A time zone, with its offsets for the coming years.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = HoursZone)]
pub struct Zone {
    /// IANA name, such as `Europe/Rome`.
    pub name: String,
    /// Changes of the offset, earliest first. The first offset also applies to all earlier times.
    pub offsets: Vec<Offset>,
}

/// A change of a time zone's offset from UTC.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = ZoneOffset)]
pub struct Offset {
    /// Time of the change, in milliseconds since 1970.
    pub from_wall: u64,
    /// Local time minus UTC, in seconds.
    pub seconds: i32,
}

/// An uninterrupted time in which the kitchen is open, in milliseconds since 1970.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Opening {
    pub opens_wall: u64,
    /// `u64::MAX` if the kitchen stays open for more than another week.
    pub closes_wall: u64,
}

/// The refusal of an order whose time is outside the opening hours.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Closed {
    /// The first later time for which the order would be accepted. None if there is none within a year.
    pub opens_wall: Option<u64>,
}

impl Hours {
    /// Returns true if the kitchen is open at this time.
    pub fn is_open(&self, wall: u64) -> bool {
        self.find_opening(wall).is_some_and(|opening| opening.opens_wall <= wall)
    }

    /// Returns the opening that contains this time, or else the next one.
    pub fn find_opening(&self, wall: u64) -> Option<Opening> {
        self.list_openings(wall).find(|opening| wall < opening.closes_wall)
    }

    /// Checks an order at the time `wall`. An order for later must be due within an opening, and any other order needs the kitchen to be
    /// open now. In both cases, the order must have been placed before the last order time of that opening.
    pub fn admit(&self, placed_wall: u64, ready_wall: Option<u64>, wall: u64) -> Result<(), Closed> {
        let needed_wall = ready_wall.map_or(wall, |ready_wall| ready_wall.max(wall));
        let takes_order = |opening: &Opening| {
            placed_wall.saturating_add(self.last_order_ms) < opening.closes_wall && wall < opening.closes_wall
        };
        match self.list_openings(needed_wall).find(takes_order) {
            Some(opening) if opening.opens_wall <= needed_wall => Ok(()),
            later => Err(Closed { opens_wall: later.map(|opening| opening.opens_wall) }),
        }
    }

    /// Returns the periods that begin on a local date, given in days since 1970.
    pub fn list_periods(&self, day: u64) -> &[Period] {
        match self.exceptions.binary_search_by_key(&day, |exception| exception.day.into()) {
            Ok(at) => &self.exceptions[at].periods,
            Err(_) => self.week.get(find_weekday(day)).map_or(&[], Vec::as_slice),
        }
    }

    /// Returns true if no list is longer than its limit. All methods terminate quickly for such hours.
    pub fn is_within_limits(&self) -> bool {
        let mut days = self.week.iter().chain(self.exceptions.iter().map(|exception| &exception.periods));
        self.week.len() == 7
            && self.exceptions.len() <= EXCEPTIONS_MAX
            && self.last_order_ms <= LAST_ORDER_MS_MAX
            && self.zone.is_within_limits()
            && days.all(|periods| periods.len() <= PERIODS_MAX)
    }

    /// Returns the openings that end at `wall` or later, earliest first. Periods that touch each other form one opening.
    fn list_openings(&self, wall: u64) -> impl Iterator<Item = Opening> {
        // A period that began two UTC days ago can still be running.
        let first_day = (wall / DAY_MS).saturating_sub(2);
        let of_day = move |day| self.list_periods(day).iter().map(move |period| self.locate(day, *period));
        let periods = (first_day..first_day + SEARCH_DAYS).flat_map(of_day);
        let mut periods = periods.filter(|period| period.opens_wall < period.closes_wall).peekable();
        let merged = std::iter::from_fn(move || {
            let mut opening = periods.next()?;
            while let Some(next) = periods.next_if(|next| next.opens_wall <= opening.closes_wall) {
                opening.closes_wall = opening.closes_wall.max(next.closes_wall);
                if opening.closes_wall > opening.opens_wall.max(wall).saturating_add(ENDLESS_MS) {
                    return Some(Opening { closes_wall: u64::MAX, ..opening });
                }
            }
            Some(opening)
        });
        merged.filter(move |opening| opening.closes_wall >= wall)
    }

    fn locate(&self, day: u64, period: Period) -> Opening {
        let local = |minutes: u16| day.saturating_mul(DAY_MS).saturating_add(u64::from(minutes) * 60_000);
        Opening {
            opens_wall: self.zone.to_wall(local(period.opens)),
            closes_wall: self.zone.to_wall(local(period.closes)),
        }
    }
}

impl Zone {
    pub fn is_within_limits(&self) -> bool {
        self.name.len() <= 100 && self.offsets.len() <= OFFSETS_MAX
    }

    /// Returns the local time, in milliseconds since 1970.
    pub fn to_local(&self, wall: u64) -> u64 {
        let current = self.offsets.iter().take_while(|offset| offset.from_wall <= wall).last();
        wall.saturating_add_signed(
            current.or(self.offsets.first()).map_or(0, |offset| i64::from(offset.seconds) * 1_000),
        )
    }

    /// Converts a local time. A time that daylight saving skips is moved on by the length of the gap. For a time that occurs twice, the
    /// first occurrence is used.
    pub fn to_wall(&self, local_ms: u64) -> u64 {
        let shift = |ms: u64, seconds: i64| ms.saturating_add_signed(seconds * 1_000);
        let has_happened =
            |pair: &&[Offset]| shift(pair[1].from_wall, pair[0].seconds.max(pair[1].seconds).into()) <= local_ms;
        let current = self.offsets.windows(2).take_while(has_happened).last().map(|pair| &pair[1]);
        shift(local_ms, -current.or(self.offsets.first()).map_or(0, |offset| i64::from(offset.seconds)))
    }
}

/// Returns the weekday of a date, with 0 for Monday. The first day of 1970 was a Thursday.
fn find_weekday(day: u64) -> usize {
    ((day % 7 + 3) % 7) as usize
}
