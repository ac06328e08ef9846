//! Chooses the dates of new certificates. Brigade's programs ignore them (see `trust`), but browsers and other clients check them.

use std::ops::Range;

use time::{Duration, OffsetDateTime};

/// The longest period that Brigade issues. Apple's systems refuse more than 825 days.
pub(super) const PERIOD_DAYS: i64 = 820;
/// How far a new certificate is dated back. This covers a hardware clock that runs in local time.
pub(super) const NEW_BACK_DAYS: i64 = 2;
/// How far a renewed certificate is dated back, so that screens still accept it if all nodes' clocks are up to a year ahead.
const RENEWED_BACK_DAYS: i64 = 370;
/// The years 2026 to 2079, in seconds since 1970. A clock with a flat battery starts outside this range.
const PLAUSIBLE_S: Range<i64> = 1_767_225_600..3_471_292_800;
/// The end of the year 9999, which means that a certificate does not expire (RFC 5280, section 4.1.2.5).
const NEVER_S: i64 = 253_402_300_799;

/// The first and the last moment at which a certificate is valid.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Validity {
    pub from: OffsetDateTime,
    pub until: OffsetDateTime,
}

impl Validity {
    /// Returns the period of a CA. A CA can't be renewed, so its dates must not depend on the clock of the machine that creates it.
    pub(super) fn unlimited() -> Self {
        let epoch = OffsetDateTime::UNIX_EPOCH;
        Self { from: epoch, until: epoch + Duration::seconds(NEVER_S) }
    }

    pub(super) fn starting_now(days: i64) -> Self {
        let now = guess_now();
        Self { from: now - Duration::days(NEW_BACK_DAYS), until: now + Duration::days(days) }
    }

    pub(super) fn renewed_now() -> Self {
        let from = guess_now() - Duration::days(RENEWED_BACK_DAYS);
        Self { from, until: from + Duration::days(PERIOD_DAYS) }
    }

    pub fn has_begun(&self) -> bool {
        self.from <= OffsetDateTime::now_utc()
    }

    /// Returns the number of whole days until the end; negative afterwards.
    pub fn count_days_left(&self) -> i64 {
        (self.until - OffsetDateTime::now_utc()).whole_seconds().div_euclid(86_400)
    }
}

/// Returns false if this machine's clock shows a year that must be wrong.
pub fn is_clock_plausible() -> bool {
    PLAUSIBLE_S.contains(&OffsetDateTime::now_utc().unix_timestamp())
}

/// Returns the current time, or the earliest plausible one if the clock must be wrong.
fn guess_now() -> OffsetDateTime {
    match is_clock_plausible() {
        true => OffsetDateTime::now_utc(),
        false => OffsetDateTime::UNIX_EPOCH + Duration::seconds(PLAUSIBLE_S.start),
    }
}
