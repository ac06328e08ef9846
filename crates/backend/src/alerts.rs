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
    let (mut dampers, mut known) = (BTreeMap::<Id, Damper>::new(), BTreeSet::new());
    let mut channels = BTreeMap::<String, Channel>::new();
    loop {
        tokio::time::sleep(CHECK_INTERVAL).await;
        let (now, present) = (backend.core.now(), list_silent(&backend));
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
        if silent == known && channels.values().all(|channel| channel.is_informed(&silent)) {
            continue;
        }
        let Ok(receivers) = list_receivers(backend.store()).await else { continue };
        let mut earlier = std::mem::take(&mut channels);
        let inform = receivers.iter().map(|receiver| {
            let (id, silent, sender) = (receiver.0.id.clone(), &silent, &backend.webhook_sender);
            let mut channel = earlier.remove(&id).unwrap_or_default();
            async move {
                channel.prepare(silent, receiver);
                channel.outbox.send_if_due(sender, std::slice::from_ref(receiver), now.ms).await;
                (id, channel)
            }
        });
        channels = futures::future::join_all(inform).await.into_iter().collect();
        known = silent;
    }
}

/// The messages for one receiver, so that a receiver that is down does not hold back the others.
#[derive(Default)]
struct Channel {
    /// The kitchens that are silent according to the messages so far, including the one in the outbox.
    told: BTreeSet<Id>,
    outbox: Outbox,
}

impl Channel {
    fn is_informed(&self, silent: &BTreeSet<Id>) -> bool {
        self.outbox.is_empty() && self.told == *silent
    }

    /// A message is never replaced, because the next one may be about other kitchens.
    fn prepare(&mut self, silent: &BTreeSet<Id>, receiver: &Receiver) {
        if self.outbox.is_empty() && self.told != *silent {
            self.outbox.replace(describe_change(&mut self.told, silent), vec![receiver.clone()]);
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

#[cfg(test)]
mod tests {
    use brigade_types::webhook::{Secret, Webhook};

    use super::*;

    #[test]
    fn message_that_was_not_taken_is_kept_when_another_kitchen_goes_silent() {
        let (id, url) = ("phone".to_owned(), "http://127.0.0.1:9".to_owned());
        let receiver = (Webhook { id, url, shop: None, secret: Secret([0; 32]) }, Default::default());
        let list = |names: &[&str]| names.iter().map(|name| name.parse().unwrap()).collect::<BTreeSet<Id>>();
        let mut channel = Channel::default();
        channel.prepare(&list(&["k1"]), &receiver);
        channel.prepare(&list(&["k1", "k2"]), &receiver);
        assert_eq!(channel.told, list(&["k1"]));
        channel.outbox = Outbox::default();
        channel.prepare(&list(&["k1", "k2"]), &receiver);
        assert_eq!(channel.told, list(&["k1", "k2"]));
    }
}
