//! Simulates delayed and duplicate deliveries. Records the instructions on every broker and replays them later, including instructions from
//! previous tenures.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use brigade_mqtt::{Client, Event, Options, Publication, Qos};
use serde_json::Value;
use tokio::runtime::Runtime;
use tokio::task::JoinHandle;

use super::site::KITCHEN;

/// Timeout for connecting to a broker and publishing.
const TIMEOUT: Duration = Duration::from_secs(1);
/// Maximum number of recorded instructions. Beyond that, the oldest ones are dropped.
const INSTRUCTIONS_MAX: usize = 400;

/// Topic, payload and epoch.
type Instruction = (String, Vec<u8>, u64);

/// Records instructions until dropped.
pub struct Replayer {
    brokers: Vec<String>,
    instructions: Arc<Mutex<Vec<Instruction>>>,
    tasks: Vec<JoinHandle<()>>,
}

impl Replayer {
    /// Starts recording on the given brokers.
    pub fn listen(runtime: &Runtime, brokers: Vec<String>) -> Self {
        let instructions: Arc<Mutex<Vec<Instruction>>> = Arc::default();
        let tasks = brokers.iter().map(|broker| runtime.spawn(record(broker.clone(), instructions.clone()))).collect();
        Self { brokers, instructions, tasks }
    }

    /// Returns true if the recorded instructions span more than one leader epoch.
    pub fn has_outdated(&self) -> bool {
        let instructions = self.instructions.lock().unwrap();
        let latest = instructions.iter().map(|(_, _, epoch)| *epoch).max().unwrap_or(0);
        instructions.iter().any(|(_, _, epoch)| *epoch < latest)
    }

    /// Replays all recorded instructions on every broker. Returns how many were replayed.
    pub async fn replay(&self) -> usize {
        let instructions = self.instructions.lock().unwrap().clone();
        for broker in &self.brokers {
            let _ = tokio::time::timeout(TIMEOUT, publish(broker, &instructions)).await;
        }
        instructions.len()
    }
}

impl Drop for Replayer {
    fn drop(&mut self) {
        self.tasks.iter().for_each(JoinHandle::abort);
    }
}

async fn publish(broker: &str, instructions: &[Instruction]) {
    let Ok(mut client) = Client::connect(options(broker, "replay-pub")) else { return };
    while let Some(event) = client.events.next().await {
        if matches!(event, Event::Connected { .. } | Event::Subscribed) {
            break;
        }
    }
    for (topic, payload, _) in instructions {
        let publication = Publication::new(topic.clone(), payload.clone(), Qos::AtLeastOnce);
        let _ = client.publisher.publish(publication);
    }
    client.close(TIMEOUT).await;
}

fn options(broker: &str, name: &str) -> Options {
    let mut options = Options::new(broker, format!("{name}-{:x}", std::process::id()));
    options.connect_timeout = TIMEOUT;
    options
}

async fn record(broker: String, instructions: Arc<Mutex<Vec<Instruction>>>) {
    loop {
        let mut options = options(&broker, "replay-sub");
        options.subscriptions = vec![(format!("brigade/v1/{KITCHEN}/+/cmd"), Qos::AtLeastOnce)];
        if let Ok(mut client) = Client::connect(options) {
            while let Some(event) = client.events.next().await {
                if let Event::Message(message) = event {
                    add(&instructions, message.topic(), message.payload());
                }
            }
        }
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
}

fn add(instructions: &Mutex<Vec<Instruction>>, topic: &str, payload: &[u8]) {
    let Ok(cmd) = serde_json::from_slice::<Value>(payload) else { return };
    let mut instructions = instructions.lock().unwrap();
    let is_new = instructions.iter().all(|(_, known, _)| known != payload);
    if cmd["op"] == "task.start" && is_new {
        instructions.push((topic.to_owned(), payload.to_vec(), cmd["epoch"].as_u64().unwrap_or(0)));
        if instructions.len() > INSTRUCTIONS_MAX {
            instructions.remove(0);
        }
    }
}
