//! Publishes a person's actions to the simulated world, on `brigade-sim/v1/{kitchen}/world`. Used for trials without hardware.
//!
//! This topic stands in for the physical world and is not part of the device protocol. This code is not used in a real kitchen.

use std::time::Duration;

use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;

use brigade_device::runtime::Options;
use brigade_line_file::{ForeignAction, ForeignFact};
use brigade_mqtt as mqtt;
use brigade_mqtt::{Client, Publication, Qos};
use brigade_net::tls::Dialer;
use brigade_protocol::{Action, Id, TaskStart};

/// Maximum number of queued actions. A person can't perform this many actions in the time it takes to connect to the broker.
const WAITING_MAX: usize = 64;
const CLOSE_TIMEOUT: Duration = Duration::from_millis(500);

/// A handle that applies the person's actions to the simulated world.
pub(crate) struct Hands {
    device: Id,
    deeds: mpsc::Sender<ForeignFact>,
}

impl Hands {
    /// Starts a task that publishes the person's actions until `stop` is cancelled.
    pub(crate) fn of(device: &Options, stop: CancellationToken) -> Self {
        let (deeds, done) = mpsc::channel(WAITING_MAX);
        let kitchen = device.kitchen.clone();
        tokio::spawn(publish_actions(done, kitchen, device.brokers.clone(), device.dialer.clone(), stop));
        Self { device: Id::from(device.device.clone()), deeds }
    }

    /// Reports that the person has started a task.
    pub(crate) fn begin(&self, order: &TaskStart) {
        self.record_action(ForeignAction::Started, order);
    }

    /// Reports that the person has completed a task.
    pub(crate) fn complete(&self, order: &TaskStart) {
        let deed = match order.act.known() {
            Some(Action::Load) => ForeignAction::Placed,
            Some(Action::Unload) => ForeignAction::Picked,
            Some(Action::Finish) => ForeignAction::Packed,
            Some(Action::Discard) => ForeignAction::Discarded,
            Some(Action::Prep | Action::Shelve | Action::Inspect | Action::Bake) | None => ForeignAction::Finished,
        };
        self.record_action(deed, order);
    }

    fn record_action(&self, ev: ForeignAction, order: &TaskStart) {
        let fact = ForeignFact {
            ev,
            device: self.device.clone(),
            lane: order.lane,
            oven: order.params.oven.clone().map(Id::from),
            slot: order.params.slot,
            pizza: Some(order.pizza.clone()),
            task: Some(order.attempt.id.clone()),
            att: Some(order.attempt.att),
            act: order.act.as_str().parse().ok(),
            epoch: None,
        };
        if self.deeds.try_send(fact).is_err() {
            tracing::warn!(
                "Dropped a person's action in the simulated world: the queue is full, because no broker accepts messages"
            );
        }
    }
}

async fn publish_actions(
    mut done: mpsc::Receiver<ForeignFact>,
    kitchen: Id,
    brokers: Vec<String>,
    dialer: Dialer,
    stop: CancellationToken,
) {
    let topic = format!("brigade-sim/v1/{kitchen}/world");
    loop {
        let fact = tokio::select! {
            () = stop.cancelled() => return,
            fact = done.recv() => fact,
        };
        let Some(fact) = fact else { return };
        let text = serde_json::to_string(&fact).expect("a fact can always be serialized");
        for broker in &brokers {
            let mut options =
                mqtt::Options::new(broker.clone(), format!("{kitchen}.hands.{:08x}", rand::random::<u32>()));
            options.dialer = dialer.clone();
            let Ok(client) = Client::connect(options) else { continue };
            let publication = Publication::new(topic.clone(), text.clone(), Qos::AtLeastOnce);
            let is_published = client.publisher.publish_acknowledged(publication).await.is_ok();
            client.close(CLOSE_TIMEOUT).await;
            if is_published {
                break;
            }
        }
    }
}
