//! Tells the owner when a kitchen has gone silent, and when it is back. Each instance sends these messages.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use brigade_protocol::Id;
use brigade_web::webhook::Damper;
use brigade_web::webhook::alerts::{ALERTS, Alert, Outbox, Receiver};

use crate::Backend;
use crate::store::{Error, Store};

const CHECK_INTERVAL: Duration = Duration::from_secs(5);
/// How long a kitchen must count as unreachable before anyone is told, in milliseconds.
const PATIENCE_MS: u64 = 15_000;
/// Maximum number of kitchens that a message names. If the backend's own network fails, all of them go silent at once.
const NAMES_MAX: usize = 20;

/// Runs until this future is dropped.
pub(crate) async fn follow(backend: Backend) {
    let (mut dampers, mut told) = (BTreeMap::<Id, Damper>::new(), BTreeSet::new());
    let mut outbox = Outbox::default();
    loop {
        tokio::time::sleep(CHECK_INTERVAL).await;
        let (now, present) = (backend.now(), list_silent(&backend));
        for kitchen in &present {
            dampers.entry(kitchen.clone()).or_default();
        }
        let mut silent = BTreeSet::new();
        for (kitchen, damper) in &mut dampers {
            if damper.observe(present.contains(kitchen), PATIENCE_MS, now.ms) {
                silent.insert(kitchen.clone());
            }
        }
        // The database is asked only when there is something to send.
        if silent == told && outbox.is_empty() {
            continue;
        }
        let Ok(receivers) = list_receivers(backend.store()).await else { continue };
        // A receiver that is down for good must not hold back the news for the others.
        if silent != told {
            outbox.replace(describe_change(&mut told, &silent), receivers.clone());
        }
        outbox.send_if_due(&backend.0.webhook_sender, &receivers, now.ms).await;
    }
}

/// Omits kitchens that are retired, or that have never reported.
fn list_silent(backend: &Backend) -> BTreeSet<Id> {
    let directory = backend.directory();
    let silent = directory.list_silent(backend.options(), backend.now()).into_iter().map(|silence| silence.kitchen);
    silent.filter(|kitchen| directory.row(kitchen).is_some_and(|row| row.report.is_some())).collect()
}

/// Returns the message about the kitchens that have gone silent, or else about those that are back, and records it in `told`.
fn describe_change(told: &mut BTreeSet<Id>, silent: &BTreeSet<Id>) -> Alert {
    let gone: Vec<Id> = silent.difference(told).cloned().collect();
    if gone.is_empty() {
        let back = join_names(&told.difference(silent).cloned().collect::<Vec<_>>());
        told.clone_from(silent);
        return Alert::new("kitchen.reachable", &back, &format!("No longer missing: {back}."));
    }
    let names = join_names(&gone);
    told.extend(gone);
    Alert::new("kitchen.silent", &names, &format!("Head office has lost contact with {names}."))
}

fn join_names(kitchens: &[Id]) -> String {
    let names = kitchens.iter().take(NAMES_MAX).map(Id::as_str).collect::<Vec<_>>().join(", ");
    if kitchens.len() > NAMES_MAX { format!("{names} and {} more", kitchens.len() - NAMES_MAX) } else { names }
}

pub(crate) async fn list_receivers(store: &Store) -> Result<Vec<Receiver>, Error> {
    let mut receivers = Vec::new();
    for webhook in store.list_webhooks().await?.into_iter().filter(|webhook| webhook.shop.as_deref() == Some(ALERTS)) {
        receivers.extend(store.read_endpoint(&webhook).await?.map(|endpoint| (webhook, endpoint)));
    }
    Ok(receivers)
}
