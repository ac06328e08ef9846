//! Gives each order a short number, which starts again at 1 with each business day.
//!
//! An order that is still open when a day begins keeps its number, and no other order gets that number on that day. Since rules version
//! 10, that also holds for an order that waits at the counter.

use std::collections::BTreeSet;

use brigade_types::day_starts::DayStarts;
use brigade_types::hours::{DAY_MS, Zone};
use serde::{Deserialize, Serialize};

use crate::message::{Denial, Violation};
use crate::state::meta::keeps_in_meta;
use crate::state::table::{Table, owns_rows};
use crate::{Kitchen, Order, Reply};

/// After a restore, at least this many numbers are skipped, because guests may hold those of the lost orders.
const SKIPPED_MIN: u32 = 1_000;

/// The local time at which a business day begins.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BusinessDay {
    pub zone: Zone,
    /// Minutes after midnight.
    pub starts_minute: u16,
}

impl BusinessDay {
    /// Returns the minute of the UTC day at which the business day begins, with the zone's offset at this time.
    pub fn find_start_minute_utc(&self, wall: u64) -> u64 {
        let offset_minutes = (self.zone.to_local(wall) as i64 - wall as i64) / 60_000;
        (i64::from(self.starts_minute) - offset_minutes).rem_euclid(24 * 60).unsigned_abs()
    }
}

/// The last number that was given, and its day.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DailyCount {
    /// Days since 1970.
    day: u64,
    last: u32,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Calendar {
    /// None stands for midnight UTC.
    pub day: Option<BusinessDay>,
    /// The numbers of the orders that were open when the day began, and of those that the backend has brought back.
    taken: BTreeSet<u32>,
    /// Replaces the start in `day`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub starts: Option<DayStarts>,
    /// True from a restore until the next number is drawn, on whichever day that is.
    #[serde(default, skip_serializing_if = "crate::is_zero")]
    is_restored: bool,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Numbering {
    rows: Table<u8, Calendar>,
    count: DailyCount,
}

owns_rows!(Numbering, u8, Calendar);
keeps_in_meta!(Numbering { count: daily_count });

impl Numbering {
    pub(super) fn to_local(&self, wall: u64) -> u64 {
        self.get(&0).and_then(|calendar| calendar.day.as_ref()).map_or(wall, |day| day.zone.to_local(wall))
    }

    pub(super) fn find_day(&self, wall: u64) -> u64 {
        if let Some(starts) = self.get(&0).and_then(|calendar| calendar.starts.as_ref()) {
            return starts.find_day(self.to_local(wall));
        }
        let shift = |day: &BusinessDay| day.zone.to_local(wall).saturating_sub(u64::from(day.starts_minute) * 60_000);
        self.get(&0).and_then(|calendar| calendar.day.as_ref()).map_or(wall, shift) / DAY_MS
    }

    pub(crate) fn note_restore(&mut self) {
        self.change_calendar(|calendar| calendar.is_restored = true);
    }

    pub(super) fn change_calendar(&mut self, change: impl FnOnce(&mut Calendar)) {
        let mut calendar = self.get(&0).cloned().unwrap_or_default();
        change(&mut calendar);
        self.rows.insert(0, calendar);
    }
}

pub(crate) fn set_business_day(kitchen: &mut Kitchen, day: &BusinessDay) -> Result<Reply, Denial> {
    if !day.zone.is_within_limits() {
        return Err(Violation::Hours.into());
    }
    let configured_before = kitchen.find_configured_start();
    kitchen.numbering.change_calendar(|calendar| calendar.day = Some(day.clone()));
    super::days::review_day_start(kitchen, configured_before);
    // A new time zone does not begin a new day.
    kitchen.numbering.count.day = kitchen.numbering.find_day(kitchen.wall());
    Ok(Reply::Done)
}

/// Starts the numbers again if a new day has begun. A clock that is set back across one midnight begins no day.
pub(crate) fn turn_day(kitchen: &mut Kitchen) {
    let DailyCount { day, last } = kitchen.numbering.count;
    if last == 0 {
        return;
    }
    let today = kitchen.numbering.find_day(kitchen.wall());
    if today > day || today + 1 < day {
        let open = kitchen.orders.values().map(|order| order.daily_number);
        let taken = open.chain(kitchen.counter.list_numbers().map(|(_, number)| number)).collect();
        kitchen.numbering.change_calendar(|calendar| calendar.taken = taken);
        kitchen.numbering.count = DailyCount { day: today, last: 0 };
    }
}

/// Counts the skipped numbers from one that the backend has seen. A kitchen that is restored twice would otherwise skip the same ones.
pub(crate) fn skip_beyond(kitchen: &mut Kitchen, highest: u32) {
    if highest > kitchen.numbering.count.last {
        kitchen.numbering.count = DailyCount { day: kitchen.numbering.find_day(kitchen.wall()), last: highest };
        kitchen.numbering.note_restore();
    }
}

/// Returns the number that a returned order had, unless a new day has given it to another order.
pub(crate) fn find_kept_number(kitchen: &Kitchen, returned: &Order) -> Option<u32> {
    let (numbering, number) = (&kitchen.numbering, returned.daily_number);
    let is_of_today = numbering.find_day(returned.ended_wall?) == numbering.find_day(kitchen.wall());
    let is_free =
        number > numbering.count.last && numbering.get(&0).is_none_or(|calendar| !calendar.taken.contains(&number));
    (kitchen.rules().keeps_books() && number > 0 && (is_of_today || is_free)).then_some(number)
}

/// Keeps today's other orders from getting a number that a guest already has. Returns that number.
pub(super) fn reserve_number(kitchen: &mut Kitchen, number: u32) -> u32 {
    kitchen.numbering.change_calendar(|calendar| calendar.taken.extend([number]));
    number
}

/// Returns the number for a new order.
pub(super) fn draw_number(kitchen: &mut Kitchen) -> u32 {
    if kitchen.rules().heals_with_backend() && kitchen.numbering.get(&0).is_some_and(|calendar| calendar.is_restored) {
        let last = kitchen.numbering.count.last.saturating_add(SKIPPED_MIN).div_ceil(100).saturating_mul(100);
        kitchen.numbering.count = DailyCount { day: kitchen.numbering.find_day(kitchen.wall()), last };
        kitchen.numbering.change_calendar(|calendar| calendar.is_restored = false);
    }
    let (wall, numbering) = (kitchen.wall(), &mut kitchen.numbering);
    let DailyCount { day, last } = numbering.count;
    let is_free = |number: &u32| numbering.get(&0).is_none_or(|calendar| !calendar.taken.contains(number));
    let number = (last.saturating_add(1)..u32::MAX).find(is_free).unwrap_or(u32::MAX);
    numbering.count = DailyCount { day: if last == 0 { numbering.find_day(wall) } else { day }, last: number };
    number
}
