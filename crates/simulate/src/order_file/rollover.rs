//! Assigns times of day to days, in files that have no dates.

use crate::time_of_day::{self, DAY_MS, HOUR_MS};
use brigade_kitchen::Millis;

/// Longest step back that counts as an unsorted line. A longer one could also be the start of the next day.
const UNSORTED_MS_MAX: Millis = 2 * HOUR_MS;
/// Longest step back that needs no note. Tills often write an order some minutes after it was placed.
const USUAL_MS_MAX: Millis = HOUR_MS / 2;

#[derive(Default)]
pub(crate) struct Rollover {
    last: Millis,
    /// Note about the first unusual step back.
    pub note: Option<String>,
}

impl Rollover {
    /// Returns the time since the first midnight. A step back by more than 12 hours begins the next day.
    pub(crate) fn place(&mut self, mut at: Millis, line: usize) -> Result<Millis, String> {
        while at + DAY_MS / 2 < self.last {
            at += DAY_MS;
        }
        let last = std::mem::replace(&mut self.last, at);
        let step = || format!("the time goes back from {} to {}", time_of_day::format(last), time_of_day::format(at));
        if at + UNSORTED_MS_MAX < last {
            let fix = "add dates, as in 2026-07-24 19:00, or sort the orders of a single day";
            return Err(format!("{}, which may or may not be a new day: {fix}", step()));
        }
        if at + USUAL_MS_MAX < last {
            self.note.get_or_insert_with(|| format!("In line {line}, {}. This was read as the same day.", step()));
        }
        Ok(at)
    }
}
