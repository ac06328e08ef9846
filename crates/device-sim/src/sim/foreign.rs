//! Lets third-party robots take part in a simulated kitchen. They update the simulated world by publishing to the MQTT topic
//! `brigade-sim/v1/{kitchen}/world`. Third-party ovens can request a list of all occupied lanes by publishing to `…/look`. The response
//! arrives on `…/places`.
//!
//! These topics stand in for the physical world and are not part of the device protocol. Real devices don't need them.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use tokio_util::sync::CancellationToken;

use super::world::{Place, World};
use brigade_history::DeviceFact;
use brigade_line_file::{ForeignAction, ForeignFact, Mirror};
use brigade_mqtt::{Client, Event, Options, Publication, Qos};
use brigade_net::tls::Dialer;
use brigade_protocol::{Id, Lane};

/// Delay between connection attempts.
const BACK_OFF: Duration = Duration::from_millis(500);

impl Mirror for World {
    /// If the action is physically impossible, records a `failed` event.
    fn mirror(&self, fact: &ForeignFact) {
        let gripper = Place::new(fact.device.clone(), fact.lane);
        let slot = fact.oven.clone().map(|oven| Place::new(oven, fact.slot.unwrap_or(0)));
        let mut gone = None;
        let event = match (fact.ev, slot) {
            (ForeignAction::Started, _) => {
                if let Some(pizza) = fact.pizza.clone().filter(|_| is_prep(fact)) {
                    let _ = self.make(gripper, pizza);
                }
                "started"
            }
            (ForeignAction::Finished, _) => "finished",
            (ForeignAction::Rejected, _) => "rejected",
            (ForeignAction::Placed, Some(slot)) => place(fact, self, &gripper, slot),
            (ForeignAction::Picked, Some(slot)) => self.carry(&slot, gripper).map_or("failed", |_| "picked"),
            (ForeignAction::Packed, _) => self.take_away(&gripper).map_or("failed", |_| "packed"),
            (ForeignAction::Discarded, slot) => {
                gone = self.take_within_reach(&slot.unwrap_or(gripper)).map(|pizza| pizza.to_string());
                "discarded"
            }
            (ForeignAction::Failed, _) | (ForeignAction::Placed | ForeignAction::Picked, None) => "failed",
        };
        let recorded = describe(fact, event);
        // A robot that empties a slot or gripper may not know which pizza was in it. Use the pizza ID from the simulated world if there is
        // one.
        let pizza = gone.or_else(|| recorded.pizza.clone());
        self.record().write(DeviceFact { pizza, ..recorded });
    }
}

fn is_prep(fact: &ForeignFact) -> bool {
    fact.act.as_ref().is_some_and(|act| act.as_str() == "prep")
}

fn place(fact: &ForeignFact, world: &World, gripper: &Place, slot: Place) -> &'static str {
    let carried = match (world.pizza_at(gripper), fact.pizza.clone()) {
        (Some(_), _) => world.carry(gripper, slot).map(drop),
        (None, Some(pizza)) => world.put(slot, pizza),
        (None, None) => return "failed",
    };
    carried.map_or("failed", |()| "placed")
}

fn describe(fact: &ForeignFact, event: &str) -> DeviceFact {
    let text = |id: &Option<Id>| id.as_ref().map(Id::to_string);
    DeviceFact {
        pizza: text(&fact.pizza),
        task: text(&fact.task),
        op: text(&fact.act),
        att: fact.att,
        epoch: fact.epoch,
        oven: text(&fact.oven),
        slot: fact.slot,
        ..DeviceFact::new(&fact.device, event)
    }
}

/// Subscribes to world updates on one broker and applies them until `stop` is cancelled. Reconnects if the connection is lost.
pub async fn follow(world: Arc<World>, kitchen: Id, broker: String, dialer: Dialer, stop: CancellationToken) {
    while !stop.is_cancelled() {
        let mut options = Options::new(broker.clone(), format!("{kitchen}.world.{:08x}", rand::random::<u32>()));
        options.dialer = dialer.clone();
        options.subscriptions =
            ["world", "look"].map(|leaf| (format!("brigade-sim/v1/{kitchen}/{leaf}"), Qos::AtLeastOnce)).to_vec();
        if let Ok(client) = Client::connect(options) {
            tokio::select! {
                () = stop.cancelled() => return,
                () = listen(&world, client) => {}
            }
        }
        tokio::select! {
            () = stop.cancelled() => return,
            () = tokio::time::sleep(BACK_OFF) => {}
        }
    }
}

/// Returns the occupied lanes as JSON, such as `{"oven1": [0]}`.
fn list_places(world: &World) -> String {
    let (mut places, mut lanes) = (Vec::new(), BTreeMap::<Id, Vec<Lane>>::new());
    world.refresh_occupied(&mut places);
    places.into_iter().for_each(|place| lanes.entry(place.device).or_default().push(place.lane));
    serde_json::json!(lanes).to_string()
}

async fn listen(world: &World, mut client: Client) {
    while let Some(event) = client.events.next().await {
        let Event::Message(message) = event else { continue };
        if let Some(prefix) = message.topic().strip_suffix("/look") {
            // If the response is lost, the oven repeats its request.
            let _ = client.publisher.publish(Publication::new(
                format!("{prefix}/places"),
                list_places(world),
                Qos::AtMostOnce,
            ));
            continue;
        }
        // A message with an `id` counts only once, even if it arrives through two brokers.
        let id = serde_json::from_slice::<serde_json::Value>(message.payload()).ok().and_then(|it| it["id"].as_u64());
        match serde_json::from_slice::<ForeignFact>(message.payload()) {
            Ok(_) if id.is_some_and(|id| !world.foreign_ids.lock().insert(id)) => {}
            Ok(fact) => fact.apply_to(world),
            Err(error) => tracing::warn!(%error, "Ignored an invalid message from a foreign robot"),
        }
    }
}
