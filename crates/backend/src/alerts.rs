//! Tells the owner when a kitchen has gone silent or is back, and when the backend's backups fail. Each instance sends these messages.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use brigade_net::backups::Status;
use brigade_protocol::Id;
use brigade_types::webhook::AlertLog;
use brigade_web::webhook::alerts::{ALERTS, Alert, Outbox, Receiver, convert_pause};
use brigade_web::webhook::{Damper, Problems, dispatch};

use crate::Backend;
use crate::store::{self, Error, Store};

const CHECK_INTERVAL: Duration = Duration::from_secs(5);
/// How long a kitchen must count as unreachable before anyone is told, in milliseconds.
const PATIENCE_MS: u64 = 15_000;
/// Maximum number of kitchens that a message names. If the backend's own network fails, all of them go silent at once.
const NAMES_MAX: usize = 20;
const SOURCE: &str = "head office";

/// Runs until this future is dropped.
pub(crate) async fn follow(backend: Backend) {
    let mut alerting = Alerting::default();
    let sending = dispatch(alerting.outbox.clone(), backend.webhook_sender.clone());
    let checking = async {
        loop {
            tokio::time::sleep(CHECK_INTERVAL).await;
            alerting.check(&backend).await;
        }
    };
    tokio::join!(sending, checking);
}

#[derive(Default)]
struct Alerting {
    outbox: Outbox,
    dampers: BTreeMap<Id, Damper>,
    problems: Problems,
    /// The receivers as they were last read. A failed database must not stop the alerts.
    receivers: Vec<Receiver>,
    /// The number of the last attempt that has been stored.
    recorded: u64,
    logs: BTreeMap<String, AlertLog>,
}

impl Alerting {
    async fn check(&mut self, backend: &Backend) {
        let now = backend.core.now();
        let silent = self.observe_kitchens(&list_silent(backend), now.ms);
        let mut present = list_problems(&backend.housekeeping.backups.borrow());
        present.extend(self.list_failing_receivers());
        let problems = self.problems.observe(&present, now.ms).unwrap_or_default();
        self.record_attempts(backend).await;
        let attempts = self.outbox.list_attempts();
        let are_all_green = attempts.iter().all(|last| last.result.is_delivered && last.notice.reference.is_empty());
        // The database is asked only when there may be something to send.
        if silent.is_empty() && problems.is_empty() && are_all_green && self.outbox.is_empty() {
            return;
        }
        if let Ok(receivers) = list_receivers(backend.store()).await {
            self.receivers = receivers.into_iter().map(|receiver| convert_pause(receiver, now.wall, now.ms)).collect();
        }
        self.outbox.follow_receivers(&self.receivers, now.ms);
        let nothing = AlertLog::default();
        for (webhook, _) in &self.receivers {
            let told = self.outbox.find_told(&webhook.id, ALERTS, &nothing).unwrap_or_default();
            self.outbox.inform(&webhook.id, describe_change(&told.split_whitespace().collect(), &silent), &nothing);
            self.outbox.inform(&webhook.id, Alert::of_upkeep(SOURCE, &problems), &nothing);
        }
    }

    fn list_failing_receivers(&self) -> Vec<(String, String)> {
        let ids = self.receivers.iter().map(|(webhook, _)| &webhook.id);
        let failing = ids.filter(|id| self.logs.get(*id).is_some_and(AlertLog::is_failing));
        failing.map(|id| (format!("receiver:{id}"), format!("Head office's alerts don't reach {id}."))).collect()
    }

    fn observe_kitchens(&mut self, present: &BTreeSet<Id>, now_ms: u64) -> BTreeSet<Id> {
        for kitchen in present {
            self.dampers.entry(kitchen.clone()).or_default();
        }
        let observe = |(kitchen, damper): (&Id, &mut Damper)| {
            damper.observe(present.contains(kitchen), PATIENCE_MS, now_ms).then(|| kitchen.clone())
        };
        self.dampers.iter_mut().filter_map(observe).collect()
    }

    /// Adds the new attempts to the delivery log. A receiver that keeps failing becomes an escalation, which the page shows.
    async fn record_attempts(&mut self, backend: &Backend) {
        for attempt in
            self.outbox.list_attempts().into_iter().filter(|attempt| attempt.number > self.recorded).collect::<Vec<_>>()
        {
            let log = self.logs.entry(attempt.receiver.0.id.clone()).or_default();
            let was_failing = log.is_failing();
            log.record(&attempt.notice, &attempt.result);
            let escalates = (log.is_failing() && !was_failing) || attempt.retry.is_gone;
            self.recorded = attempt.number;
            if let Err(error) =
                backend.store().write(move |c| Box::pin(store::record_alert(c, attempt, escalates))).await
            {
                tracing::debug!(%error, "Could not record an alert: {}", error.explain());
            }
        }
    }
}

/// Omits kitchens that are retired, or that have never reported.
fn list_silent(backend: &Backend) -> BTreeSet<Id> {
    let directory = backend.kitchens.directory();
    let silent =
        directory.list_silent(backend.options(), backend.core.now()).into_iter().map(|silence| silence.kitchen);
    silent.filter(|kitchen| directory.row(kitchen).is_some_and(|row| row.report.is_some())).collect()
}

fn list_problems(backups: &Status) -> Vec<(String, String)> {
    let problems = [
        (
            "backup",
            backups.failure.as_ref().map(|_| "The backend's backups fail: run brigade doctor there.".to_owned()),
        ),
        (
            "copy",
            backups
                .copy_failure
                .as_ref()
                .map(|_| "The backend can't copy its backups: run brigade doctor there.".to_owned()),
        ),
        ("disk", backups.full_in_days.map(|days| format!("The backend's disk will be full within {} days.", days + 1))),
    ];
    problems.into_iter().filter_map(|(code, text)| Some((code.to_owned(), text?))).collect()
}

/// Returns the message about the kitchens that have gone silent, or else about those that are back. Its state lists the kitchens that are
/// missing according to all messages so far.
fn describe_change(told: &BTreeSet<&str>, silent: &BTreeSet<Id>) -> Alert {
    let silent: BTreeSet<&str> = silent.iter().map(Id::as_str).collect();
    let join = |kitchens: &BTreeSet<&str>| kitchens.iter().copied().collect::<Vec<_>>().join(" ");
    let gone = join_names(&(&silent - told));
    let back = join_names(&(told - &silent));
    if !gone.is_empty() {
        let text = format!("Head office has lost contact with {gone}.");
        return Alert::new("kitchen.silent", &gone, &text).reporting(ALERTS, &join(&(told | &silent)));
    }
    let alert = match back.is_empty() {
        true => Alert::new("kitchen.reachable", SOURCE, "No kitchen is missing."),
        false => Alert::new("kitchen.reachable", &back, &format!("No longer missing: {back}.")),
    };
    alert.reporting(ALERTS, &join(&silent))
}

fn join_names(kitchens: &BTreeSet<&str>) -> String {
    let names = kitchens.iter().take(NAMES_MAX).copied().collect::<Vec<_>>().join(", ");
    if kitchens.len() > NAMES_MAX { format!("{names} and {} more", kitchens.len() - NAMES_MAX) } else { names }
}

pub(crate) async fn list_receivers(store: &Store) -> Result<Vec<Receiver>, Error> {
    let mut receivers = Vec::new();
    for webhook in store.list_webhooks().await?.into_iter().filter(|webhook| webhook.shop.as_deref() == Some(ALERTS)) {
        receivers.extend(store.read_endpoint(&webhook).await?.map(|endpoint| (webhook, endpoint)));
    }
    Ok(receivers)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn loss_is_reported_before_a_return_and_neither_is_forgotten() {
        let describe = |told: &[&str], silent: &[&str]| {
            let silent = silent.iter().map(|name| name.parse().unwrap()).collect();
            format!("{:?}", describe_change(&told.iter().copied().collect(), &silent))
        };
        let first = describe(&["k1"], &["k2"]);
        assert!(first.contains("lost contact with k2.") && first.contains("reference: \"k1 k2\""), "{first}");
        let second = describe(&["k1", "k2"], &["k2"]);
        assert!(second.contains("No longer missing: k1.") && second.contains("reference: \"k2\""), "{second}");
    }
}
