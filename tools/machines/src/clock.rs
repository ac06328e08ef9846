//! A machine's clock, which can run faster or slower than true time.

use std::time::Duration;

const MILLION: i128 = 1_000_000;

#[derive(Clone, Copy, Default)]
pub(crate) struct Clock {
    /// True time and reading at the last change of the rate.
    changed_at: Duration,
    reading: Duration,
    drift_ppm: i32,
}

impl Clock {
    pub fn set_drift(&mut self, now: Duration, drift_ppm: i32) {
        *self = Self { changed_at: now, reading: self.read(now), drift_ppm };
    }

    pub fn read(&self, now: Duration) -> Duration {
        let passed_ns = (now - self.changed_at).as_nanos() as i128;
        self.reading + Duration::from_nanos((passed_ns * self.rate() / MILLION) as u64)
    }

    /// Returns a true time at which the clock has just reached `reading`.
    pub fn find_time(&self, reading: Duration) -> Duration {
        let ahead_ns = reading.saturating_sub(self.reading).as_nanos() as i128;
        self.changed_at + Duration::from_nanos(((ahead_ns * MILLION + self.rate() - 1) / self.rate()) as u64)
    }

    fn rate(&self) -> i128 {
        MILLION + i128::from(self.drift_ppm)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn drift_accumulates_and_deadline_is_never_early() {
        let (mut clock, ms) = (Clock::default(), Duration::from_millis);
        clock.set_drift(ms(1_000), -10_000);
        assert_eq!(clock.read(ms(2_000)), ms(1_990));
        clock.set_drift(ms(2_000), 333);
        assert!((2_000..3_000).all(|reading| clock.read(clock.find_time(ms(reading))) >= ms(reading)));
    }
}
