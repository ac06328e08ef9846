//! Lets the long polls of many kitchens end together. Waking up for a single empty poll costs more than answering it.
//!
//! A wait only ever becomes shorter, so a silent kitchen is noticed no later.

use brigade_protocol::Millis;

const TICK_MS: Millis = 250;
/// A shorter wait stays as it is, because it would lose too much of its time.
const WAIT_MS_MIN: Millis = 5_000;

/// Returns the time from `now_ms` until the last tick within the wait.
pub(super) fn align_wait_ms(wait_ms: Millis, now_ms: Millis) -> Millis {
    if wait_ms < WAIT_MS_MIN { wait_ms } else { wait_ms - (now_ms + wait_ms) % TICK_MS }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_waits_end_together_and_never_late() {
        let ends = [1_000, 1_001, 1_249, 1_250].map(|now_ms| now_ms + align_wait_ms(10_000, now_ms));
        assert_eq!(ends, [11_000, 11_000, 11_000, 11_250]);
        assert_eq!([0, 100].map(|wait_ms| align_wait_ms(wait_ms, 1_001)), [0, 100]);
    }
}
