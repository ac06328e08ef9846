//! Simulates a person in the kitchen who removes misplaced pizzas and resolves incidents correctly.

use std::time::Duration;

use brigade_check_history::{DeviceFact, History};
use brigade_mqtt::{Client, Event, Options, Publication, Qos};
use reqwest::Method;
use serde_json::{Value, json};

use super::api::Api;
use super::site::KITCHEN;

/// Timeout for connecting to a broker and publishing.
const TIMEOUT: Duration = Duration::from_secs(2);

/// Resolves all open incidents. If a pizza can't be removed yet, its incident stays open until the next call.
pub async fn decide_incidents(api: &Api, brokers: &[String], history: impl Fn() -> History) {
    let open = api.get_any("/v1/incidents?open=true").await.unwrap_or_default();
    for incident in open["items"].as_array().into_iter().flatten() {
        let (place, decision) = match incident["kind"].as_str() {
            Some("clear_lane" | "slot_disputed") => (place_in(incident), "lane_clear"),
            // Without a lock, a robot may still be sent for the pizza.
            Some("remove_from_oven") if incident["message"]["values"]["variant"] == "locked" => {
                (place_in(incident), "lane_clear")
            }
            Some("where_is_pizza") => (incident["pizza"].as_str().and_then(|p| place_of(&history(), p)), "pizza_gone"),
            // A robot that can still go home needs no help.
            Some("robot_in_the_way") if incident["message"]["key"] == "question.robot_in_the_way" => (None, "resolved"),
            Some("item_fails") => (None, "retry"),
            Some("judge_pizza") => (None, "good"),
            Some(
                "remove_from_counter" | "obeys_another_controller" | "ignores_instructions" | "twin_devices" | "refill",
            ) => (None, "resolved"),
            _ => continue,
        };
        let is_clear = match place {
            Some(place) => clear(brokers, place).await,
            None => true,
        };
        if is_clear {
            decide(api, incident, decision).await;
        }
    }
}

async fn decide(api: &Api, incident: &Value, decision: &str) {
    let body = json!({ "decision": decision, "actor": "cook", "reason": "looked" });
    let path = format!("/v1/incidents/{}/decision", incident["id"]);
    for node in api.nodes() {
        if api.send(Method::POST, node, &path, &body).await.status == 200 {
            return;
        }
    }
}

/// A device, and one of its lanes.
type Place = (String, u64);

fn place_in(incident: &Value) -> Option<Place> {
    Some((incident["device"].as_str()?.to_owned(), incident["lane"].as_u64()?))
}

/// Returns a pizza's location according to the device facts in the history.
fn place_of(history: &History, pizza: &str) -> Option<Place> {
    let moves = |fact: &DeviceFact| match fact.event.as_str() {
        "started" if fact.op.as_deref() == Some("prep") => Some(Some((fact.device.clone(), 0))),
        "picked" => Some(Some((fact.device.clone(), 0))),
        "placed" => Some(Some((fact.oven.clone()?, u64::from(fact.slot?)))),
        "packed" | "discarded" | "cleared" => Some(None),
        _ => None,
    };
    let its = history.devices().filter(|(_, fact)| fact.pizza.as_deref() == Some(pizza));
    its.filter_map(|(_, fact)| moves(fact)).last().flatten()
}

/// Removes the pizza from the given place in the simulated world. Returns false if no broker accepted the message.
async fn clear(brokers: &[String], (device, lane): Place) -> bool {
    // Despite their names, the `oven` and `slot` fields can also identify a robot and its gripper.
    let fact_json = json!({ "ev": "discarded", "device": "cook", "oven": device, "slot": lane });
    for broker in brokers {
        if tokio::time::timeout(TIMEOUT, publish(broker, &fact_json)).await.unwrap_or(false) {
            return true;
        }
    }
    false
}

async fn publish(broker: &str, fact_json: &Value) -> bool {
    let Ok(mut client) = Client::connect(Options::new(broker, format!("cook-{:x}", rand::random::<u32>()))) else {
        return false;
    };
    while let Some(event) = client.events.next().await {
        match event {
            Event::Connected { .. } => break,
            Event::Ended(_) => return false,
            Event::Subscribed | Event::Message(_) => {}
        }
    }
    let topic = format!("brigade-sim/v1/{KITCHEN}/world");
    let said =
        client.publisher.publish_acknowledged(Publication::new(topic, fact_json.to_string(), Qos::AtLeastOnce)).await;
    client.close(TIMEOUT).await;
    said.is_ok()
}
