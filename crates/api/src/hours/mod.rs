//! Opening hours as people write them, and their conversion to and from the form that kitchens store.

mod schemas;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use brigade_types::hours::{
    DAY_MINUTES, DAY_MS, EXCEPTIONS_MAX, Exception, Hours, LAST_ORDER_MS_MAX, PERIODS_MAX, Period, Zone,
};

use crate::fields::Extensible;
use crate::{FieldError, parse_rfc3339, rfc3339};

const WEEKDAYS: [&str; 7] = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"];

/// Opening hours, in the kitchen's time zone. A period is written as `11:00-14:30`. If it ends before it begins, it runs past midnight.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({
    "weekly": { "fri": ["11:00-14:30", "17:00-01:00"], "sat": ["17:00-01:00"] },
    "exceptions": { "2027-12-25": [] },
    "last_order_ms": 1_800_000,
})))]
pub struct HoursBody {
    /// The periods of each weekday.
    #[schema(schema_with = schemas::describe_week)]
    pub weekly: BTreeMap<String, Vec<String>>,
    /// The periods of single dates, which replace those of their weekday.
    #[serde(default)]
    #[schema(schema_with = schemas::describe_exceptions)]
    pub exceptions: BTreeMap<String, Vec<String>>,
    /// How long before each closing the last order is accepted, in milliseconds. Default: 0.
    #[serde(default)]
    #[schema(maximum = 43_200_000)]
    pub last_order_ms: u64,
}

/// A kitchen's opening hours, and what they mean at present.
#[derive(Clone, Debug, Serialize, Deserialize, ToSchema)]
pub struct HoursView {
    /// Null if the kitchen is always open.
    #[schema(value_type = Option<HoursBody>)]
    pub hours: Option<Extensible<HoursBody>>,
    /// Time zone of the hours, such as `Europe/Rome`. Null if the kitchen is always open.
    pub time_zone: Option<String>,
    /// Whether the kitchen is open now.
    pub open: bool,
    /// Time at which the kitchen next takes orders for now. Null while it takes them, or if it does not open within a year.
    pub opens_at: Option<String>,
    /// Time at which the kitchen closes. Null while it is closed, or if it stays open for more than a week.
    pub closes_at: Option<String>,
    /// Last order time before `closes_at`.
    pub last_order_at: Option<String>,
    /// Accepted orders for later that are due while the kitchen is closed. They are still made, unless you move or cancel them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub orders_outside: Vec<String>,
    /// The main backend's orders that this change has handed back. They fail unless another kitchen can take them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub orders_returned: Vec<String>,
    /// Send this with a change, so that it can't overwrite another person's. Only a kitchen gives it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub version: Option<String>,
}

impl HoursView {
    /// Describes the hours at the time `wall`.
    pub fn of(hours: Option<&Hours>, wall: u64) -> Self {
        let opening = hours.and_then(|hours| hours.find_opening(wall)).filter(|opening| opening.opens_wall <= wall);
        let closes_wall = opening.map(|opening| opening.closes_wall).filter(|wall| *wall < u64::MAX);
        Self {
            hours: hours.map(|hours| Extensible::Known(hours.into())),
            time_zone: hours.map(|hours| hours.zone.name.clone()),
            open: hours.is_none() || opening.is_some(),
            opens_at: hours.and_then(|hours| hours.admit(wall, None, wall).err()?.opens_wall).map(rfc3339),
            closes_at: closes_wall.map(rfc3339),
            last_order_at: closes_wall.zip(hours).map(|(wall, h)| rfc3339(wall.saturating_sub(h.last_order_ms))),
            orders_outside: Vec::new(),
            orders_returned: Vec::new(),
            version: None,
        }
    }
}

impl HoursBody {
    /// Checks the hours, and converts them.
    pub fn to_hours(&self, zone: Zone) -> Result<Hours, FieldError> {
        if let Some(name) = self.weekly.keys().find(|name| !WEEKDAYS.contains(&name.as_str())) {
            return Err(FieldError::new(format!("weekly.{name:.20}"), format!("use one of {}", WEEKDAYS.join(", "))));
        }
        if self.exceptions.len() > EXCEPTIONS_MAX {
            return Err(FieldError::new("exceptions", format!("use at most {EXCEPTIONS_MAX} dates")));
        }
        if self.last_order_ms > LAST_ORDER_MS_MAX {
            return Err(FieldError::new(
                "last_order_ms",
                format!("use at most {LAST_ORDER_MS_MAX}, which is 12 hours"),
            ));
        }
        let read_day = |name| read_periods(&format!("weekly.{name}"), self.weekly.get(name).map_or(&[], Vec::as_slice));
        let week = WEEKDAYS.into_iter().map(read_day).collect::<Result<_, _>>()?;
        let exceptions = self.exceptions.iter().map(read_exception).collect::<Result<_, _>>()?;
        let hours = Hours { week, exceptions, last_order_ms: self.last_order_ms, zone };
        check_nights(&hours).map(|()| hours)
    }
}

impl From<&Hours> for HoursBody {
    fn from(hours: &Hours) -> Self {
        let write = |periods: &[Period]| periods.iter().map(|period| format_period(*period)).collect();
        let days = WEEKDAYS.into_iter().zip(&hours.week).filter(|(_, periods)| !periods.is_empty());
        Self {
            weekly: days.map(|(name, periods)| (name.to_owned(), write(periods))).collect(),
            exceptions: hours.exceptions.iter().map(|e| (format_date(e.day.into()), write(&e.periods))).collect(),
            last_order_ms: hours.last_order_ms,
        }
    }
}

fn read_exception((date, periods): (&String, &Vec<String>)) -> Result<Exception, FieldError> {
    let field = format!("exceptions.{date:.20}");
    let day = parse_rfc3339(date).filter(|_| matches!(crate::WrittenTime::parse(date), Some(crate::WrittenTime::Date(day)) if day.to_string() == *date)).map(|wall| (wall / DAY_MS) as u32);
    let day = day.ok_or_else(|| FieldError::new(&field, "use a date such as 2027-12-25"))?;
    Ok(Exception { day, periods: read_periods(&field, periods)? })
}

/// Reads the periods of one day, and returns them in order.
fn read_periods(field: &str, texts: &[String]) -> Result<Vec<Period>, FieldError> {
    if texts.len() > PERIODS_MAX {
        return Err(FieldError::new(field, format!("use at most {PERIODS_MAX} periods")));
    }
    let refuse = |text| format!("\"{text:.40}\" is not a period: write 11:00-14:30, or 00:00-24:00 for the whole day");
    let read = |text: &String| parse_period(text).ok_or_else(|| FieldError::new(field, refuse(text.clone())));
    let mut periods = texts.iter().map(read).collect::<Result<Vec<_>, _>>()?;
    periods.sort_unstable();
    match periods.windows(2).find(|pair| pair[1].opens < pair[0].closes) {
        Some(pair) => {
            Err(FieldError::new(field, format!("{} overlaps {}", format_period(pair[1]), format_period(pair[0]))))
        }
        None => Ok(periods),
    }
}

/// Refuses a period that begins while a period of the day before is still running.
fn check_nights(hours: &Hours) -> Result<(), FieldError> {
    let check = |field: String, before: &[Period], after: &[Period]| match before.last().zip(after.first()) {
        Some((night, next)) if night.closes > next.opens + DAY_MINUTES => {
            let (night, next) = (format_period(*night), format_period(*next));
            Err(FieldError::new(field, format!("{next} overlaps {night} of the day before")))
        }
        _ => Ok(()),
    };
    for (weekday, name) in WEEKDAYS.iter().enumerate() {
        check(format!("weekly.{name}"), &hours.week[(weekday + 6) % 7], &hours.week[weekday])?;
    }
    for day in hours.exceptions.iter().map(|exception| u64::from(exception.day)) {
        let field = format!("exceptions.{}", format_date(day));
        check(field.clone(), hours.list_periods(day.saturating_sub(1)), hours.list_periods(day))?;
        check(field, hours.list_periods(day), hours.list_periods(day + 1))?;
    }
    Ok(())
}

fn parse_period(text: &str) -> Option<Period> {
    let (opens, closes) = text.split_once(['-', '–'])?;
    let (opens, closes) = (parse_time(opens).filter(|opens| *opens < DAY_MINUTES)?, parse_time(closes)?);
    // Equal times could mean a whole day or none.
    if opens == closes {
        return None;
    }
    // Many forms have no 24:00. The gap of one minute would count as a closing, and so refuse the orders before it.
    let closes = if closes == DAY_MINUTES - 1 { DAY_MINUTES } else { closes };
    Some(Period { opens, closes: if closes < opens { closes + DAY_MINUTES } else { closes } })
}

/// Parses `9:00`, `09:00` or `24:00` into minutes since midnight.
fn parse_time(text: &str) -> Option<u16> {
    let (hours, minutes) = text.trim().split_once(':').filter(|(_, minutes)| minutes.len() == 2)?;
    let (hours, minutes) = (hours.parse::<u8>().ok()?, minutes.parse::<u8>().ok().filter(|minutes| *minutes < 60)?);
    Some(u16::from(hours) * 60 + u16::from(minutes)).filter(|time| *time <= DAY_MINUTES)
}

fn format_period(Period { opens, closes }: Period) -> String {
    let closes = if closes > DAY_MINUTES { closes - DAY_MINUTES } else { closes };
    format!("{:02}:{:02}-{:02}:{:02}", opens / 60, opens % 60, closes / 60, closes % 60)
}

fn format_date(day: u64) -> String {
    rfc3339(day.saturating_mul(DAY_MS))[..10].to_owned()
}
