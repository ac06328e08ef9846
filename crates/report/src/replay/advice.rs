//! Names the added device that saves the most lateness or, on a punctual day, the most time.

use brigade_api::Message;
use brigade_api::kitchen::replay::{ReplayResult, ReplayVariant};
use brigade_api::kitchen::report::ReportSentence;

use crate::wording::{to_sentence, with_time};

/// Smaller gains are within the replay's error: a minute of lateness, and a tenth of the time to ready.
const SAVED_MS_MIN: u64 = 60_000;
const GAIN_PERCENT_MIN: u64 = 10;

/// No device can save more lateness than the real day had.
pub(super) fn advise(variants: &[ReplayVariant], unchanged: &ReplayResult, actual: &ReplayResult) -> ReportSentence {
    let mean_ms = |result: &ReplayResult| result.ready_mean_ms.unwrap_or(0);
    let added =
        variants.iter().filter(|it| it.change > 0 && it.result.unfinished_orders <= unchanged.unfinished_orders);
    let advice = added.min_by_key(|it| (it.result.late_ms, mean_ms(&it.result))).and_then(|best| {
        let saved_ms = unchanged.late_ms.saturating_sub(best.result.late_ms).min(actual.late_ms);
        let gain_ms = mean_ms(unchanged).saturating_sub(mean_ms(&best.result));
        let say = |key, ms| with_time(Message::new(key).with("device", &best.device), ms);
        let saves_lateness = (saved_ms >= SAVED_MS_MIN).then(|| say("replay.saves_lateness", saved_ms));
        saves_lateness
            .or((gain_ms * 100 > GAIN_PERCENT_MIN * mean_ms(unchanged)).then(|| say("replay.saves_time", gain_ms)))
    });
    to_sentence(advice.unwrap_or_else(|| Message::new("replay.no_gain")))
}
