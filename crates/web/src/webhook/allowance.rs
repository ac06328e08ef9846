//! Rations the messages that are not urgent, for a service that takes only a certain number a day. Alarms then always have room.

use reqwest::Url;

/// This service takes 250 messages a day from one sender.
const RATIONED_HOST: &str = "ntfy.sh";
/// With `BURST`, this allows 96 messages a day.
const INTERVAL_MS: u64 = 20 * 60_000;
const BURST: u64 = 24;

#[derive(Default)]
pub(super) struct Allowance {
    /// The time at which a whole burst is allowed again.
    full_at: u64,
}

impl Allowance {
    pub(super) fn has_room(&self, url: &str, now_ms: u64) -> bool {
        self.full_at <= now_ms + (BURST - 1) * INTERVAL_MS
            || Url::parse(url).is_ok_and(|url| url.host_str() != Some(RATIONED_HOST))
    }

    pub(super) fn count_message(&mut self, now_ms: u64) {
        self.full_at = self.full_at.max(now_ms) + INTERVAL_MS;
    }
}
