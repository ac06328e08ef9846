//! Tells the owner of each kitchen's problems, of kitchens that have gone silent, and of the backend's own upkeep.
//!
//! Each instance sends these messages. At its start, it learns from the delivery log what each receiver knows.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use brigade_api::Message;
use brigade_host::backups::Status;
use brigade_protocol::Id;
use brigade_protocol::health::KitchenProblem;
use brigade_types::webhook::AlertLog;
use brigade_web::webhook::alerts::{ALERTS, Alert, Outbox, Receiver, UPKEEP, convert_pause};
use brigade_web::webhook::{Damper, ProblemList, Problems, describe_upkeep, dispatch};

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
    /// True once `receivers` and `logs` have been read.
    is_loaded: bool,
}

impl Alerting {
    async fn check(&mut self, backend: &Backend) {
        let now = backend.core.now();
        let silent = self.observe_kitchens(&list_silent(backend), now.ms);
        let mut present = list_problems(&backend.housekeeping.backups.borrow());
        present.extend(self.list_failing_receivers());
        let own = self.problems.follow(present, &[], now.ms);
        self.record_attempts(backend).await;
        let are_all_green = self.logs.values().flat_map(AlertLog::list_open_topics).all(|topic| !is_reported(topic));
        let kitchens = list_kitchen_problems(backend, are_all_green);
        let is_well = silent.is_empty() && own.lasting.is_empty() && kitchens.is_empty();
        // The database is asked only when there may be something to send.
        if self.is_loaded && is_well && are_all_green && self.outbox.is_empty() {
            return;
        }
        if let Err(error) = self.read_receivers(backend).await {
            tracing::debug!(%error, "Could not read the receivers of alerts: {}", error.explain());
        }
        self.outbox.follow_receivers(&self.receivers, now.ms);
        for (webhook, _) in &self.receivers {
            let Some(log) = self.logs.get(&webhook.id) else { continue };
            self.report_silence(backend, &webhook.id, log, &silent);
            self.outbox.report_problems(&webhook.id, UPKEEP, SOURCE, &own, log);
            for (kitchen, problems) in &kitchens {
                for topic in [ALERTS, UPKEEP].map(|topic| format!("{topic} {kitchen}")) {
                    self.outbox.report_problems(&webhook.id, &topic, kitchen.as_str(), problems, log);
                }
            }
        }
    }

    async fn read_receivers(&mut self, backend: &Backend) -> Result<(), Error> {
        let (receivers, now) = (list_receivers(backend.store()).await?, backend.core.now());
        for (webhook, endpoint) in &receivers {
            let old = self.receivers.iter().find(|(old, _)| old.id == webhook.id);
            match (old, self.logs.get_mut(&webhook.id)) {
                (Some((old, own)), Some(log)) if (&old.url, &own.headers) != (&webhook.url, &endpoint.headers) => {
                    log.doubt()
                }
                (Some(_), Some(_)) => {}
                _ => _ = self.logs.insert(webhook.id.clone(), backend.store().read_alert_log(&webhook.id).await?),
            }
        }
        self.logs.retain(|id, _| receivers.iter().any(|(webhook, _)| webhook.id == *id));
        self.receivers = receivers.into_iter().map(|receiver| convert_pause(receiver, now.wall, now.ms)).collect();
        self.is_loaded = true;
        Ok(())
    }

    /// A kitchen that was missing before this instance started stays missing until it has made contact.
    fn report_silence(&self, backend: &Backend, webhook: &str, log: &AlertLog, silent: &BTreeSet<Id>) {
        let told = self.outbox.find_told(webhook, ALERTS, log).unwrap_or_default();
        let is_unheard = |kitchen: &Id| backend.kitchens.directory().is_unheard(kitchen);
        let unheard = told.split_whitespace().filter_map(|name| name.parse().ok()).filter(is_unheard);
        let missing = silent.iter().cloned().chain(unheard).collect();
        self.outbox.inform(webhook, describe_change(&told.split_whitespace().collect(), &missing), log);
    }

    fn list_failing_receivers(&self) -> Vec<KitchenProblem> {
        let failing = self.logs.iter().filter(|(_, log)| log.is_failing());
        failing.map(|(id, _)| describe_upkeep(Message::new("upkeep.receiver_fails").with("webhook", id))).collect()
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

/// Returns false for the topic of tests, about which no further message follows.
fn is_reported(topic: &str) -> bool {
    topic.starts_with(ALERTS) || topic.starts_with(UPKEEP)
}

/// Returns the lasting problems of each kitchen whose problems are known.
fn list_kitchen_problems(backend: &Backend, omits_well: bool) -> Vec<(Id, ProblemList)> {
    let describe = |row: &store::KitchenRow| {
        let problems =
            row.health.as_ref()?.problems.as_ref().filter(|problems| !(omits_well && problems.is_empty()))?;
        Some((row.registration.id.clone(), ProblemList::of_report(problems)))
    };
    backend.kitchens.directory().rows().filter_map(describe).collect()
}

fn list_problems(backups: &Status) -> Vec<KitchenProblem> {
    let summaries = [
        backups.failure.as_ref().map(|_| Message::new("upkeep.office_backup")),
        backups.copy_failure.as_ref().map(|_| Message::new("upkeep.office_copy")),
        backups.full_in_days.map(|days| Message::new("upkeep.office_disk").with("days", days + 1)),
    ];
    summaries.into_iter().flatten().map(describe_upkeep).collect()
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
