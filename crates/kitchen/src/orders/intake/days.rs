//! Decides when business days begin. With opening hours past midnight, a day ends after closing.

use brigade_types::day_starts::DayStarts;

use crate::Kitchen;

/// Follows a change of the hours or of the configured start. `configured_before` is the start of the days before this version.
pub(crate) fn review_day_start(kitchen: &mut Kitchen, configured_before: u16) {
    let configured = kitchen.find_configured_start();
    let wanted = kitchen.hours().map_or(configured, |hours| hours.choose_day_start(configured));
    let mut starts = kitchen.day_starts().cloned().unwrap_or_else(|| DayStarts::always_at(configured_before));
    // A kitchen that has never had an order has no days to keep.
    if kitchen.has_had_orders() {
        starts.change(wanted, kitchen.numbering.to_local(kitchen.wall()));
    } else {
        starts = DayStarts::always_at(wanted);
    }
    if kitchen.day_starts() != Some(&starts) {
        kitchen.numbering.change_calendar(|calendar| calendar.starts = Some(starts));
    }
}

impl Kitchen {
    /// Returns the starts of all business days. None before rules version 10.
    pub fn day_starts(&self) -> Option<&DayStarts> {
        self.numbering.get(&0)?.starts.as_ref()
    }

    /// Returns the business day that contains a wall-clock time, as a local date in days since 1970.
    pub fn find_day(&self, wall: u64) -> u64 {
        self.numbering.find_day(wall)
    }

    /// Returns the wall-clock time at which a business day begins.
    pub fn find_day_start(&self, day: u64) -> u64 {
        let configured = DayStarts::always_at(self.find_configured_start());
        let local_ms = self.day_starts().unwrap_or(&configured).find_start(day);
        self.business_day().map_or(local_ms, |day| day.zone.to_wall(local_ms))
    }

    pub(crate) fn find_configured_start(&self) -> u16 {
        self.business_day().map_or(0, |day| day.starts_minute)
    }

    pub(crate) fn has_had_orders(&self) -> bool {
        self.orders.ended != [0; 4] || !self.orders.is_empty()
    }
}
