//! Decides when a fault is worth a message, so that neither an election nor a flapping fault floods a phone. This module does no I/O.

/// How long a fault must be absent before it is over, in milliseconds. The time doubles whenever the fault returns within an hour.
const CALM_MS: u64 = 30_000;
const HOUR_MS: u64 = 3_600_000;
/// Most time that one observation counts for, so that a paused process does not turn a glimpse into a lasting fault.
const STEP_MS_MAX: u64 = 10_000;

/// Follows one fault.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Damper {
    /// How long the fault has been present in total, since the last calm period.
    present_ms: u64,
    observed_at: Option<u64>,
    seen_at: u64,
    /// How often the fault has returned without a quiet hour in between.
    returns: u32,
    is_raised: bool,
}

impl Damper {
    /// Records whether the fault is present. Returns true from when it has lasted `patience_ms` in total, until it is over.
    pub fn observe(&mut self, is_present: bool, patience_ms: u64, now_ms: u64) -> bool {
        let step_ms = self.observed_at.replace(now_ms).map_or(0, |at| now_ms.saturating_sub(at).min(STEP_MS_MAX));
        let calm_ms = now_ms.saturating_sub(self.seen_at);
        if is_present {
            (self.present_ms, self.seen_at) = (self.present_ms + step_ms, now_ms);
            self.is_raised |= self.present_ms >= patience_ms;
        } else if self.is_raised {
            self.end_if_calm(now_ms);
        } else if calm_ms >= CALM_MS {
            (self.present_ms, self.returns) = (0, if calm_ms > HOUR_MS { 0 } else { self.returns });
        }
        self.is_raised
    }

    pub(super) fn is_raised(&self) -> bool {
        self.is_raised
    }

    /// Ends a fault that is absent now, if it will have stayed away for long enough at `at_ms`.
    pub(super) fn end_if_calm(&mut self, at_ms: u64) {
        if self.is_raised && at_ms.saturating_sub(self.seen_at) >= HOUR_MS.min(CALM_MS << self.returns.min(16)) {
            (self.is_raised, self.present_ms, self.returns) = (false, 0, self.returns + 1);
        }
    }

    /// Returns true if a new damper would do the same.
    pub(super) fn is_forgotten(&self, now_ms: u64) -> bool {
        !self.is_raised && self.returns == 0 && now_ms.saturating_sub(self.seen_at) >= CALM_MS
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the seconds of a day at which a message would be sent.
    fn list_changes(is_present: impl Fn(u64) -> bool) -> Vec<u64> {
        let (mut damper, mut sent) = (Damper::default(), false);
        let changes = |second: &u64| {
            let is_raised = damper.observe(is_present(*second), 15_000, second * 1_000);
            std::mem::replace(&mut sent, is_raised) != is_raised
        };
        (0..86_400).filter(changes).collect()
    }

    #[test]
    fn short_faults_send_nothing() {
        assert!(list_changes(|second| second % 60 < 10).is_empty());
    }

    #[test]
    fn lasting_faults_far_apart_are_raised_and_cleared_equally_soon() {
        assert_eq!(list_changes(|second| (100..200).contains(&(second % 50_000))), [114, 229, 50_114, 50_229]);
    }

    #[test]
    fn flapping_fault_is_raised_but_sends_no_flood() {
        for period in [2, 10, 40, 70, 300, 1_000, 3_000] {
            let count = list_changes(|second| second % period < period / 2).len();
            assert!((1..=15).contains(&count), "{count} messages in a day with a period of {period} s");
        }
    }
}
