//! Chooses the broker to connect to, and how long to wait for it (rule 8).
//!
//! When a working broker fails, its neighbours usually still work, so the first attempts are quick. Each further failure doubles the times.

use std::collections::BTreeSet;
use std::time::Duration;

use brigade_protocol::Millis;

/// Maximum number of known brokers, whether configured or announced by the controller in charge.
const BROKERS_MAX: usize = 16;
/// Range of the upper limit for the reconnect backoff. The delay is randomized, so that a kitchen's devices don't all reconnect at once.
const BACK_OFF_MS: (Millis, Millis) = (50, 1_000);
/// Range of the connect timeout.
const CONNECT_MS: (Millis, Millis) = (375, 3_000);
/// Number of failures after which both times are at their maximum.
const FAILURES_MAX: u32 = 5;
/// A connection that has lasted this long counts as having worked.
const STABLE_MS: Millis = 2_000;

pub(crate) struct Brokers {
    urls: Vec<String>,
    /// Index of the broker in use.
    current: usize,
    /// The brokers in the controller's latest announcement.
    announced: Vec<String>,
    /// Brokers that were announced earlier, but no longer are. Their machines have probably been replaced.
    withdrawn: BTreeSet<String>,
    /// A suggested broker that is in use instead of `current`, and the number of suggestions that have been tried.
    detour: (Option<String>, usize),
    failures: u32,
    connected_at: Option<Millis>,
}

impl Brokers {
    pub(crate) fn new(urls: Vec<String>) -> Self {
        let (announced, withdrawn, detour) = Default::default();
        Self { urls, current: 0, announced, withdrawn, detour, failures: FAILURES_MAX, connected_at: None }
    }

    pub(crate) fn current(&self) -> String {
        self.detour.0.as_ref().or(self.urls.get(self.current)).cloned().unwrap_or_default()
    }

    /// Returns the brokers that may serve as a standby, beginning after the one in use.
    pub(crate) fn list_others(&self) -> Vec<&str> {
        let others = self.urls.iter().cycle().skip(self.current + 1).take(self.urls.len().saturating_sub(1));
        others.filter(|url| !self.withdrawn.contains(*url)).map(String::as_str).collect()
    }

    pub(crate) fn has_alternative(&self) -> bool {
        self.urls.len() > 1
    }

    pub(crate) fn connect_timeout(&self) -> Duration {
        Duration::from_millis((CONNECT_MS.0 << self.failures).min(CONNECT_MS.1))
    }

    pub(crate) fn note_connection(&mut self, now: Millis) {
        self.connected_at = Some(now);
    }

    /// Moves to the next broker, and returns the longest time to wait before connecting.
    pub(crate) fn switch(&mut self, now: Millis) -> Millis {
        let has_worked = self.connected_at.take().is_some_and(|at| now >= at + STABLE_MS);
        self.failures = if has_worked { 1 } else { (self.failures + 1).min(FAILURES_MAX) };
        let mut others = (1..=self.urls.len()).map(|step| (self.current + step) % self.urls.len());
        let is_worth_trying = |n: &usize| self.failures == FAILURES_MAX || !self.withdrawn.contains(&self.urls[*n]);
        self.current = others.find(is_worth_trying).filter(|_| self.detour.0.is_none()).unwrap_or(self.current);
        (BACK_OFF_MS.0 << self.failures).min(BACK_OFF_MS.1)
    }

    /// Call this after `switch`, if a standby has been waiting for `url` to accept it. A new connection would probably wait there too.
    pub(crate) fn skip_if_hanging(&mut self, url: &str, waited_ms: Millis) {
        let is_hanging = waited_ms >= CONNECT_MS.0 && self.current() == url;
        if is_hanging && let Some(next) = self.list_others().first().map(|next| (*next).to_owned()) {
            self.select(&next);
        }
    }

    /// Call this after `switch`, if the device uses its standby connection instead.
    pub(crate) fn select(&mut self, url: &str) {
        self.current = self.urls.iter().position(|known| known == url).unwrap_or(self.current);
        self.detour.0 = None;
    }

    /// Call this after `switch`. Returns true if the known brokers keep failing. Every second attempt then goes to a suggested one, so
    /// that wrong suggestions can't keep the device from a known broker that returns.
    pub(crate) fn try_suggestions(&mut self, suggested: &[String]) -> bool {
        let unknown: Vec<&String> = suggested.iter().filter(|url| !self.urls.contains(url)).collect();
        let is_lost = self.failures == FAILURES_MAX;
        if self.detour.0.take().is_none() && is_lost && !unknown.is_empty() {
            self.detour = (Some(unknown[self.detour.1 % unknown.len()].clone()), self.detour.1 + 1);
        }
        is_lost
    }

    /// Adds the brokers that the controller has announced. Returns false if the announcement is not new.
    pub(crate) fn learn(&mut self, announced: &[String]) -> bool {
        if self.announced == announced {
            return false;
        }
        self.withdrawn.extend(std::mem::replace(&mut self.announced, announced.to_vec()));
        self.withdrawn.retain(|url| !announced.contains(url) && self.urls.contains(url));
        for url in announced {
            if !self.urls.contains(url) && self.urls.len() < BROKERS_MAX {
                self.urls.push(url.clone());
            }
        }
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn urls(names: &str) -> Vec<String> {
        names.chars().map(String::from).collect()
    }

    #[test]
    fn waits_are_short_only_after_a_working_connection() {
        let mut brokers = Brokers::new(urls("ab"));
        assert_eq!((brokers.connect_timeout().as_millis(), brokers.switch(0)), (3_000, 1_000));
        brokers.note_connection(0);
        assert_eq!([5_000, 5_100, 5_300, 5_700, 6_500].map(|now| brokers.switch(now)), [100, 200, 400, 800, 1_000]);
        brokers.note_connection(7_000);
        assert_eq!(brokers.switch(7_010), 1_000, "a broker that closes the connection at once is not retried quickly");
    }

    #[test]
    fn broker_that_keeps_standby_waiting_is_skipped() {
        let choose = |(url, waited_ms)| {
            let mut brokers = Brokers::new(urls("abc"));
            brokers.switch(0);
            brokers.skip_if_hanging(url, waited_ms);
            brokers.current()
        };
        assert_eq!([("b", 500), ("b", 100), ("c", 500)].map(choose), ["c", "b", "b"]);
    }

    #[test]
    fn suggestions_alternate_with_all_known_brokers_once_these_fail() {
        let mut brokers = Brokers::new(urls("ab"));
        brokers.note_connection(0);
        let mut switch = || (brokers.switch(9_000), brokers.try_suggestions(&urls("xay")), brokers.current()).2;
        assert_eq!((0..10).map(|_| switch()).collect::<String>(), "babaxbyaxb");
    }

    #[test]
    fn withdrawn_broker_is_tried_only_after_the_others_have_failed() {
        let mut brokers = Brokers::new(urls("abc"));
        assert!(brokers.learn(&urls("abc")) && brokers.learn(&urls("acd")) && !brokers.learn(&urls("acd")));
        brokers.note_connection(0);
        let mut switch = || (brokers.switch(9_000), brokers.current()).1;
        assert_eq!((0..8).map(|_| switch()).collect::<String>(), "cdacdabc");
    }
}
