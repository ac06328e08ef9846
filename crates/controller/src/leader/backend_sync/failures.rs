//! Logs and publishes the failures of the two loops of the exchange. The success of one never hides the failure of the other.

use parking_lot::Mutex;
use tracing::{info, warn};

use brigade_host::clock::boottime_ms;
use brigade_kitchen::Millis;
use brigade_protocol::exchange::ExchangeAnswer;

use super::contact;
use super::exchange::Error;
use crate::leader::{BackendProblem, Status};

/// Time for which the kitchen's news may fail to reach the backend before that is a problem.
const MUTE_MS: Millis = 15_000;

#[derive(Clone, Copy)]
pub(super) enum Loop {
    Pull,
    Push,
}

/// The failure of each loop's latest request.
#[derive(Default)]
pub(super) struct Failures(Mutex<[Option<Failure>; 2]>);

struct Failure {
    text: String,
    is_rejection: bool,
    is_outage: bool,
    /// Since when the loop has failed without being asked for a pause, in milliseconds (CLOCK_BOOTTIME).
    since: Option<Millis>,
}

impl Failures {
    /// Returns true if the kitchen has been unable to send its news for a while, so that it can't start the backend's orders.
    pub(super) fn is_mute(&self, now: Millis) -> bool {
        let failures = self.0.lock();
        failures[Loop::Push as usize]
            .as_ref()
            .and_then(|failure| failure.since)
            .is_some_and(|since| now >= since + MUTE_MS)
    }

    /// Records the result of a request to `url`.
    pub(super) fn record(&self, status: &mut Status, of: Loop, url: &str, result: &Result<ExchangeAnswer, Error>) {
        let was_connected = status.backend.as_ref().is_some_and(|it| it.heard_ms.is_some() && it.error.is_none());
        let problem = status.backend_problem;
        self.replace_failure(of, url, result.as_ref().err());
        if let Ok(answer) = result {
            contact::note_answer(status, answer.recall);
            contact::note_order(status, answer.ordered_rules);
        }
        let is_mute = self.is_mute(boottime_ms());
        let failures = self.0.lock();
        let failures = || failures.iter().flatten();
        let backend = status.backend.get_or_insert_default();
        url.clone_into(&mut backend.url);
        backend.error = failures().map(|failure| failure.text.clone()).next();
        backend.is_in_outage = failures().any(|failure| failure.is_outage);
        if backend.error.is_none() && !was_connected {
            info!(url, "Connected to the backend");
        }
        // A single failure is not a problem, but it does not end one either.
        let is_silent = is_mute || (result.is_err() && problem.is_some());
        let rejected = failures().any(|failure| failure.is_rejection).then_some(BackendProblem::Rejected);
        status.backend_problem = rejected.or(is_silent.then_some(BackendProblem::Silent));
    }

    fn replace_failure(&self, of: Loop, url: &str, error: Option<&Error>) {
        let slot = &mut self.0.lock()[of as usize];
        let before = slot.take();
        let Some(error) = error else { return };
        let text = error.to_string();
        if before.as_ref().is_none_or(|before| before.text != text) {
            let work = match of {
                Loop::Pull => "Asking the backend for orders",
                Loop::Push => "Sending news to the backend",
            };
            warn!(url, %error, "{work} failed. The kitchen continues without it: {error}");
        }
        let since = before.and_then(|before| before.since).unwrap_or_else(boottime_ms);
        let since = error.retry_after().is_none().then_some(since);
        *slot = Some(Failure { text, is_rejection: error.is_rejection(), is_outage: error.is_outage(), since });
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use reqwest::StatusCode;

    use super::*;

    fn answer() -> Result<ExchangeAnswer, Error> {
        Ok(ExchangeAnswer::default())
    }

    #[test]
    fn answered_poll_does_not_hide_lost_news() {
        let failures = Failures::default();
        let mut status = Status::default();
        failures.record(&mut status, Loop::Push, "url", &Err(Error::Unreachable("timed out".to_owned())));
        failures.record(&mut status, Loop::Pull, "url", &answer());
        assert_eq!(status.backend.as_ref().unwrap().error.as_deref(), Some("no response: timed out"));
        assert!(failures.is_mute(boottime_ms() + MUTE_MS));
        failures.record(&mut status, Loop::Push, "url", &answer());
        assert_eq!(status.backend.unwrap().error, None);
        assert!(!failures.is_mute(boottime_ms() + MUTE_MS));
    }

    #[test]
    fn backend_that_asks_for_pauses_is_still_polled() {
        let failures = Failures::default();
        let retry_after = Some(Duration::from_secs(1));
        let busy = Error::Refused { status: StatusCode::SERVICE_UNAVAILABLE, detail: String::new(), retry_after };
        failures.record(&mut Status::default(), Loop::Push, "url", &Err(busy));
        assert!(!failures.is_mute(boottime_ms() + MUTE_MS));
    }
}
